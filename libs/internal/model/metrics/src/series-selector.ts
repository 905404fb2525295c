import { upgradeSeriesKey } from './key-upgrade.ts';
import { parseSeriesKey, queriedSeriesKey, type SeriesKey } from './series-key.ts';

/**
 * One entry of a query's list of metrics.
 *
 * 1. A bare metric name selects all series of that metric.
 * 2. A name with labels selects exactly that series, if it exists.
 * 3. Otherwise it selects every series of that metric that has all of those labels.
 */
export class SeriesSelector {
  readonly name: string;
  readonly #canonical: string;
  /** Undefined if the text is not a valid series key. */
  readonly #labels: SeriesKey['labels'] | undefined;

  /** Text that is not a valid series key selects only a stored key or a metric with exactly that text. */
  constructor(private readonly text: string) {
    this.#canonical = queriedSeriesKey(text);
    const parsed = tryParse(text);
    this.name = parsed?.name ?? text.replace(/(?<=.)\{.*/s, '');
    this.#labels = parsed?.labels;
  }

  get hasLabels(): boolean {
    return (this.#labels?.length ?? 0) > 0;
  }

  /** Returns the selected keys. `keys` are the series of one report whose metric name is {@link name}. */
  select(keys: readonly string[]): readonly string[] {
    if (this.text === this.name) return keys;
    const exact = keys.filter((key) => key === this.text || upgradeSeriesKey(key) === this.#canonical);
    const wanted = this.#labels;
    if (exact.length > 0 || wanted === undefined) return exact;
    return keys.filter((key) => {
      const { name, labels = [] } = tryParse(upgradeSeriesKey(key)) ?? {};
      const own = new Map(labels);
      return name === this.name && wanted.every(([label, value]) => own.get(label) === value);
    });
  }
}

function tryParse(text: string): SeriesKey | undefined {
  try {
    return parseSeriesKey(text);
  } catch {
    return undefined;
  }
}
