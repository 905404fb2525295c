/** Applies label matchers in stages: to a host, to the columns of a schema, and to a whole series. */
import { metricName, type Schema, type SeriesKey } from '@ringwatch/metrics';
import { acceptedValues, compileMatcher, METRIC_NAME, type Labels, type Matcher } from '@ringwatch/promql';
import { seriesLabel } from './host-labels.ts';
import { labelsOfKey } from './key-labels.ts';

/** The columns of each metric name. An index lives as long as its schema. */
const nameIndexes = new WeakMap<Schema, ReadonlyMap<string, readonly number[]>>();

export class SeriesFilter {
  /** False if all matchers concern the metric name. */
  readonly hasLabelMatchers: boolean;
  readonly #tests: readonly { readonly name: string; readonly test: (value: string) => boolean }[];
  /** The only metric names that can match, if the matchers list them. */
  readonly names: readonly string[] | undefined;
  readonly #columns = new Map<string, readonly number[]>();
  readonly #matchingColumns = new Map<string, readonly number[]>();
  /** Text that every matching key contains. It rejects most keys without parsing them. */
  readonly #needles: readonly string[];

  /** @throws {Fault} `invalid_argument` for an invalid regular expression. */
  constructor(matchers: readonly Matcher[]) {
    this.#tests = matchers.map((matcher) => ({ name: matcher.name, test: compileMatcher(matcher) }));
    this.hasLabelMatchers = matchers.some(({ name }) => name !== METRIC_NAME);
    this.names = listedValues(matchers, METRIC_NAME);
    this.#needles = matchers
      .filter(({ name, type, value }) => name !== METRIC_NAME && type === '=' && /^[^"\\\n]+$/.test(value))
      .map(({ value }) => `="${value}"`);
  }

  /** False if no series of a host with these target labels can match. */
  mayMatchHost(target: Labels): boolean {
    return this.#tests.every(({ name, test }) => !(name in target) || test(target[name] as string));
  }

  matchesName(metric: string): boolean {
    return this.#tests.every(({ name, test }) => name !== METRIC_NAME || test(metric));
  }

  matches(labels: Labels): boolean {
    return this.#tests.every(({ name, test }) => test(labels[name] ?? ''));
  }

  /** As {@link matches}, for a series whose metric name and host are known to match. */
  matchesKey(target: Labels, key: SeriesKey): boolean {
    for (const { name, test } of this.#tests)
      if (name !== METRIC_NAME && !(name in target) && !test(seriesLabel(target, key, name) ?? ''))
        return false;
    return true;
  }

  /** As {@link matches}, for a key that has all labels of its series. */
  matchesFullKey(key: string): boolean {
    if (!this.matchesName(metricName(key))) return false;
    if (!this.hasLabelMatchers) return true;
    return this.#needles.every((needle) => key.includes(needle)) && this.matches(labelsOfKey(key));
  }

  /** The columns that pass {@link matchesFullKey}, ascending. */
  matchingColumnsOf(schema: Schema): readonly number[] {
    const named = this.columnsOf(schema);
    if (named.length === 0 || !this.hasLabelMatchers) return named;
    const columns =
      this.#matchingColumns.get(schema.hash) ??
      named.filter((column) => this.matchesFullKey(schema.keys[column] as string));
    this.#matchingColumns.set(schema.hash, columns);
    return columns;
  }

  /** The columns whose metric name matches, ascending. */
  columnsOf(schema: Schema): readonly number[] {
    let columns = this.#columns.get(schema.hash);
    if (columns === undefined) {
      const index = nameIndexOf(schema);
      const names = (this.names ?? [...index.keys()]).filter((name) => this.matchesName(name));
      columns = names.flatMap((name) => index.get(name) ?? []).sort((a, b) => a - b);
      this.#columns.set(schema.hash, columns);
    }
    return columns;
  }
}

/** The distinct values that the label `name` can have, if a matcher lists them; otherwise undefined. */
export function listedValues(matchers: readonly Matcher[], name: string): readonly string[] | undefined {
  for (const matcher of matchers) {
    const values = matcher.name === name ? acceptedValues(matcher) : undefined;
    if (values !== undefined) return [...new Set(values)];
  }
  return undefined;
}

function nameIndexOf(schema: Schema): ReadonlyMap<string, readonly number[]> {
  const known = nameIndexes.get(schema);
  if (known !== undefined) return known;
  const index = new Map<string, number[]>();
  for (const [column, key] of schema.keys.entries()) {
    const name = metricName(key);
    index.getOrInsert(name, []).push(column);
  }
  nameIndexes.set(schema, index);
  return index;
}
