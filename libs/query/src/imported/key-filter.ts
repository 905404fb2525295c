/** Applies all matchers of a selector to the keys of imported series. */
import { metricName, type Schema } from '@ringwatch/metrics';
import { compileMatcher, METRIC_NAME, type Matcher } from '@ringwatch/promql';
import { SeriesFilter } from '../port/series-filter.ts';
import { labelsOfKey } from './key-labels.ts';

/** The results that one matcher remembers. Label values repeat, and regular expressions are slow. */
const REMEMBERED_VALUES_MAX = 10_000;

export class KeyFilter {
  readonly #names: SeriesFilter;
  readonly #matchesName: (name: string) => boolean;
  /** Text that every matching key contains. It rejects most keys without parsing them. */
  readonly #needles: readonly string[];
  readonly #tests: readonly { readonly name: string; readonly test: (value: string) => boolean }[];
  readonly #columns = new Map<string, readonly number[]>();

  /** @throws {Fault} `invalid_argument` for an invalid regular expression. */
  constructor(matchers: readonly Matcher[]) {
    const ofLabels = matchers.filter(({ name }) => name !== METRIC_NAME);
    this.#names = new SeriesFilter(matchers.filter(({ name }) => name === METRIC_NAME));
    this.#matchesName = remembering((name) => this.#names.matchesName(name));
    this.#needles = ofLabels
      .filter(({ type, value }) => type === '=' && /^[^"\\\n]+$/.test(value))
      .map(({ value }) => `="${value}"`);
    this.#tests = ofLabels.map((one) => ({ name: one.name, test: remembering(compileMatcher(one)) }));
  }

  matches(key: string): boolean {
    return this.#matchesName(metricName(key)) && this.#matchesLabels(key);
  }

  /** The columns of the matching series, ascending. */
  columnsOf(schema: Schema): readonly number[] {
    const named = this.#names.columnsOf(schema);
    if (named.length === 0 || this.#tests.length === 0) return named;
    let columns = this.#columns.get(schema.hash);
    if (columns === undefined) {
      columns = named.filter((column) => this.#matchesLabels(schema.keys[column] as string));
      this.#columns.set(schema.hash, columns);
    }
    return columns;
  }

  #matchesLabels(key: string): boolean {
    if (this.#tests.length === 0) return true;
    if (!this.#needles.every((needle) => key.includes(needle))) return false;
    const labels = labelsOfKey(key);
    return this.#tests.every(({ name, test }) => test(labels[name] ?? ''));
  }
}

function remembering(test: (value: string) => boolean): (value: string) => boolean {
  const results = new Map<string, boolean>();
  return (value) => {
    let result = results.get(value);
    if (result !== undefined) return result;
    result = test(value);
    if (results.size < REMEMBERED_VALUES_MAX) results.set(value, result);
    return result;
  };
}
