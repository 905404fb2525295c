/** The rule of `hostOfSeries` in PromQL. measure-queries.spec.ts compares the two. */
import { promqlString } from './promql-text.ts';

/** The labels that name the host of an imported series, by precedence. */
export const HOST_LABELS: readonly string[] = ['host_name', 'instance', 'host'];
/** The usual labels that distinguish the senders of a high-availability pair. */
export const REPLICA_LABELS: readonly string[] = ['replica', '__replica__', 'prometheus_replica'];
/** A temporary label. It keeps the targets of one host distinct, which `label_replace` requires. */
export const HOST_KEY = '__host__';
/** Excludes the agent's series, which can also appear under node exporter's names. */
export const IMPORTED = 'job!="ringwatch"';

const PORT = String.raw`(?::\d{1,5})?`;
/** A host id omits control characters. Patterns cover the usual place: a line end after the value. */
const LINE_END = String.raw`[\r\n]*`;
/** Matches the host labels, one per line: `instance` without its port, or else the first line with text. */
const HOST_ID = String.raw`(?s)\n(?:\[([^\n]+)\]|([^:\r\n]+))${PORT}\r?\n.*|\n*([^\r\n]*).*`;

/** Sets `label` of each imported series to its host id. The series also get {@link HOST_KEY}. */
export function withHostId(expr: string, label = 'instance'): string {
  const sources = HOST_LABELS.map((name) => promqlString(name)).join(', ');
  const joined = String.raw`label_join(${expr}, "${HOST_KEY}", "\n", ${sources})`;
  return `label_replace(${joined}, "${label}", "$1$2$3", "${HOST_KEY}", ${promqlString(HOST_ID)})`;
}

/** Like {@link withHostId}, but merges the replicas of each series. All other labels stay. */
export function mergedByHost(aggregation: 'min' | 'max', expr: string): string {
  return `${aggregation} without (${[HOST_KEY, ...REPLICA_LABELS].join(', ')}) (${withHostId(expr)})`;
}

/** Selects hosts by a regular expression for their ids. */
export interface HostFilter {
  readonly operator: '=~' | '!~';
  readonly pattern: string;
}

/** Returns the matcher for the reports of the hosts. */
export function reportMatcher({ operator, pattern }: HostFilter): string {
  return `instance${operator}${promqlString(pattern)}`;
}

/** Returns disjoint lists of matchers that together select the imported series of the hosts. */
export function importMatchers({ operator, pattern }: HostFilter): string[][] {
  return HOST_LABELS.map((label, i) => {
    const absent = HOST_LABELS.slice(0, i).map((earlier) => `${earlier}=""`);
    const values = label === 'instance' ? String.raw`\[?(?:${pattern})\]?${PORT}` : pattern;
    return [...absent, `${label}!=""`, `${label}${operator}${promqlString(`(?:${values})${LINE_END}`)}`];
  });
}
