/**
 * Decides which keys of reports a request selects, beyond its matchers.
 *
 * A metric with labels selects exactly that key. In a report that lacks the key, it selects the *fallbacks*:
 * the keys that have at least those labels. So a fallback depends on the other keys of each report.
 */
import {
  metricName,
  MetricSelection,
  queriedSeriesKey,
  SeriesSelector,
  type Schema,
} from '@ringwatch/metrics';

/** The number of keys whose outcome is cached. */
const CACHED_KEYS_MAX = 100_000;
const NO_KEYS: readonly string[] = [];

export interface KeyRequest {
  /** The metrics of a typed query. Undefined or empty: all keys. */
  readonly metrics?: readonly string[] | undefined;
}

export class KeySelection {
  readonly #metrics: readonly { readonly selector: SeriesSelector; readonly exactKey: string }[];
  readonly #bySchema: MetricSelection | undefined;
  /** By key: the result of {@link preferredTo}, or null if no metric selects the key. */
  readonly #outcomes = new Map<string, readonly string[] | null>();

  constructor({ metrics = NO_KEYS }: KeyRequest) {
    this.#metrics = metrics.map((metric) => ({
      selector: new SeriesSelector(metric),
      exactKey: queriedSeriesKey(metric),
    }));
    this.#bySchema = metrics.length === 0 ? undefined : new MetricSelection(metrics);
  }

  /** Returns the selected keys of a report. */
  keysIn(schema: Schema): readonly string[] {
    return (this.#bySchema?.of(schema).schema ?? schema).keys;
  }

  /** Whether the key is selected in any report. */
  maySelect(key: string): boolean {
    return this.#outcomeOf(key) !== null;
  }

  /** A fallback is not selected in a report that has all of the returned keys. Any other key has none. */
  preferredTo(key: string): readonly string[] {
    return this.#outcomeOf(key) ?? NO_KEYS;
  }

  /** Whether a metric names exactly this key. */
  isExact(key: string): boolean {
    return this.#metrics.some(({ exactKey }) => exactKey === key);
  }

  #outcomeOf(key: string): readonly string[] | null {
    if (this.#metrics.length === 0) return NO_KEYS;
    const known = this.#outcomes.get(key);
    if (known !== undefined) return known;
    const outcome = this.#evaluate(key);
    if (this.#outcomes.size < CACHED_KEYS_MAX) this.#outcomes.set(key, outcome);
    return outcome;
  }

  #evaluate(key: string): readonly string[] | null {
    const name = metricName(key);
    const preferred: string[] = [];
    for (const { selector, exactKey } of this.#metrics) {
      if (selector.name !== name || selector.select([key]).length === 0) continue;
      if (selector.select([key, exactKey]).includes(key)) return NO_KEYS;
      preferred.push(exactKey);
    }
    return preferred.length === 0 ? null : preferred;
  }
}
