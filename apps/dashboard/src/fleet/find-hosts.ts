/**
 * The syntax of the search field. A host must match every word.
 *
 * - `web` and `web-*` match anywhere in its name.
 * - `role:db` and `role=d*` match a label by a prefix of its value.
 * - `cpu>50` and `queue_depth<=10k` compare a measure or a metric. `value` names the map's metric.
 * - A leading `-` or `!` negates a word, and so does `role!=db`.
 */
import { compileGlob } from '@ringwatch/kernel';
import { parseValue } from '../format/parse-value.ts';
import { exampleOf, readValue } from '../format/typed-value.ts';
import { FLEET_METRICS, fleetMetric, type FleetMetric } from './fleet-metrics.ts';
import { valueOf, type FleetHost, type HostReadings } from './fleet-store.ts';

type HostTest = (host: Pick<FleetHost, 'id' | 'labels'> & HostReadings) => boolean;

export interface HostSearch {
  /** Tests the words about names and labels. The result changes only with a host's labels. */
  readonly matchesIdentity: HostTest;
  /** Tests the comparisons. The result may change with each report. */
  readonly matchesValues: HostTest;
  /** The metrics that the comparisons read. */
  readonly metrics: readonly FleetMetric[];
  /** Explains the first word that looks like a comparison, but is none. */
  readonly hint: string | undefined;
}

interface Word {
  readonly test: HostTest;
  /** The metric that the word compares, if it is a comparison. */
  readonly metric?: FleetMetric;
  readonly hint?: string | undefined;
}

const COMPARISON = /^([a-z_][\w.:-]*)([<>]=?)(.*)$/i;
const COMPARE: Readonly<Record<string, (value: number, limit: number) => boolean>> = {
  '>': (value, limit) => value > limit,
  '>=': (value, limit) => value >= limit,
  '<': (value, limit) => value < limit,
  '<=': (value, limit) => value <= limit,
};

/** Compiles the search text. Empty text matches every host. @param shown the metric of the map. */
export function compileFind(find: string, shown: FleetMetric): HostSearch {
  const texts = find.replaceAll(/\s*([<>]=?|!=)\s*/g, '$1').split(/\s+/);
  const words = texts.flatMap((text) => compileSigned(text, shown) ?? []);
  const allOf =
    (some: readonly Word[]): HostTest =>
    (host) =>
      some.every(({ test }) => test(host));
  return {
    matchesIdentity: allOf(words.filter(({ metric }) => metric === undefined)),
    matchesValues: allOf(words.filter(({ metric }) => metric !== undefined)),
    metrics: [...new Set(words.flatMap(({ metric }) => metric ?? []))],
    hint: words.find(({ hint }) => hint !== undefined)?.hint,
  };
}

/** Returns undefined for an unfinished word such as `-` or `cpu>`, so that typing does not empty the map. */
function compileSigned(signed: string, shown: FleetMetric): Word | undefined {
  const [, sign = '', text = ''] = /^([-!]?)(.*)$/s.exec(signed.replace(/^([^-!].*?)!=/, '-$1=')) ?? [];
  const [, name, operator = '', limit] = COMPARISON.exec(text) ?? [];
  if (text === '' || limit === '') return undefined;
  const comparison = name === undefined ? undefined : compileComparison(name, operator, limit ?? '', shown);
  const word = { test: compileIdentity(text.toLowerCase()), hint: explainEquality(text), ...comparison };
  return sign === '' ? word : { ...word, test: (host) => !word.test(host) };
}

function compileComparison(name: string, operator: string, text: string, shown: FleetMetric): Partial<Word> {
  const builtIn = FLEET_METRICS.find(({ id }) => id === name.toLowerCase());
  const metric = name === 'value' ? shown : (builtIn ?? fleetMetric(name));
  const [limit, compare] = [parseValue(text, metric.unit), COMPARE[operator]];
  // The unit of another metric is only a guess from its name.
  const hasOtherUnit = FLEET_METRICS.includes(metric) && readValue(text, metric.unit).kind === 'refused';
  if (limit === undefined || compare === undefined || hasOtherUnit) {
    const example = `${name}${operator}${exampleOf(metric.unit).split(' ')[0]}`;
    return { hint: `${metric.title} cannot be compared with “${text}”. Enter a word such as ${example}.` };
  }
  const test: HostTest = (host) => {
    const value = valueOf(host, metric);
    return value !== undefined && compare(value, limit);
  };
  return { test, metric };
}

function explainEquality(word: string): string | undefined {
  const name = /^(\w+)==?\d/.exec(word)?.[1]?.toLowerCase();
  const metric = FLEET_METRICS.find(({ id }) => id === name);
  return metric && `To compare ${metric.title}, use <, <=, > or >=. With =, the word matches a label.`;
}

function compileIdentity(word: string): HostTest {
  const inName = compileGlob(`*${word}*`);
  const [, label, value] = /^([^:=]+)[:=](.*)$/.exec(word) ?? [];
  if (label === undefined) return ({ id }) => inName(id.toLowerCase());
  const hasValue = compileGlob(`${value}*`);
  return ({ id, labels }) =>
    inName(id.toLowerCase()) || // Host names may contain colons too.
    Object.entries(labels).some(
      ([name, text]) => name.toLowerCase() === label && hasValue(text.toLowerCase()),
    );
}
