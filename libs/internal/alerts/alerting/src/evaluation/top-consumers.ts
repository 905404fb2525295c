/** Finds the program that uses the most CPU or memory on each of some hosts, with one query. */
import { literalPattern, reportMatcher, selectorOf } from '@ringwatch/host-measures';
import type { ConsumedResource } from '../built-in/definition.ts';
import type { RuleSample } from '../rule-state.ts';

/** For more hosts, the query selects all agents instead of listing them. */
export const LISTED_HOSTS_MAX = 100;
/** A longer name of a program or a user is cut. */
const NAME_LENGTH_MAX = 100;
const BYTE_UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];

interface Usage {
  /** The end of the metric names. */
  readonly suffix: string;
  readonly read: (selector: string) => string;
  readonly format: (value: number) => string;
}

const USAGE: Readonly<Record<ConsumedResource, Usage>> = {
  cpu: { suffix: 'cpu_ratio', read: (selector) => selector, format: (cores) => `${cores.toFixed(2)} cores` },
  memory: { suffix: 'resident_bytes', read: (selector) => selector, format: formatBytes },
  // A killed process has no current sample.
  'peak-memory': {
    suffix: 'resident_bytes',
    read: (selector) => `max_over_time(${selector}[6m])`,
    format: (bytes) => `up to ${formatBytes(bytes)}`,
  },
};

/** Selects the top program of each host, or its top process group if the host reports no programs. */
export function topConsumersExpr(resource: ConsumedResource, hostIds: readonly string[]): string {
  const { suffix, read } = USAGE[resource];
  const matchers = ['job="ringwatch"'];
  if (hostIds.length <= LISTED_HOSTS_MAX)
    matchers.push(reportMatcher({ operator: '=~', pattern: hostIds.map(literalPattern).join('|') }));
  const top = (prefix: string): string =>
    `topk by (instance) (1, ${read(selectorOf(`${prefix}_${suffix}`, ...matchers))})`;
  const groups = `label_replace(${top('process_group')}, "program", "$1", "name", "(.*)")`;
  return `${top('program')} or on (instance) max by (job, instance, program) (${groups})`;
}

/** Such as `python3 export.py (user billing), 812 MiB`. */
export function describeConsumer(resource: ConsumedResource, { labels, value }: RuleSample): string {
  const cut = (name = ''): string => name.slice(0, NAME_LENGTH_MAX).toWellFormed();
  const user = labels['user'] ? ` (user ${cut(labels['user'])})` : '';
  const container = labels['container'] ? ` in ${cut(labels['container'])}` : '';
  return `${cut(labels['program'])}${container}${user}, ${USAGE[resource].format(value)}`;
}

function formatBytes(bytes: number): string {
  const power = Math.min(Math.floor(Math.log2(Math.max(1, bytes)) / 10), BYTE_UNITS.length - 1);
  const scaled = bytes / 1_024 ** power;
  return `${scaled.toFixed(scaled < 10 ? 1 : 0)} ${BYTE_UNITS[power]}`;
}
