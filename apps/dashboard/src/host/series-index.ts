import { parseSeriesKey } from '@ringwatch/metrics';
import { naturalOrder } from '../format/natural-order.ts';

export interface IndexedSeries {
  readonly key: string;
  readonly labels: Readonly<Record<string, string>>;
}

/** Series keys by metric name, in natural order. Panels remove the series that they draw. */
export class SeriesIndex {
  readonly #byName = new Map<string, IndexedSeries[]>();

  constructor(keys: readonly string[]) {
    for (const key of [...keys].sort(naturalOrder)) {
      const { name, labels } = parseSeriesKey(key);
      const series = { key, labels: Object.fromEntries(labels) };
      const known = this.#byName.get(name);
      if (known === undefined) this.#byName.set(name, [series]);
      else known.push(series);
    }
  }

  /** Removes and returns the series of a metric that satisfy `wanted`. */
  take(name: string, wanted: (series: IndexedSeries) => boolean = () => true): readonly IndexedSeries[] {
    const series = this.#byName.get(name) ?? [];
    const left = series.filter((each) => !wanted(each));
    if (left.length > 0) this.#byName.set(name, left);
    else this.#byName.delete(name);
    return series.filter(wanted);
  }

  /** Returns the sorted names of the metrics that no panel has taken. */
  names(): readonly string[] {
    return [...this.#byName.keys()].sort();
  }
}
