import { metricName } from './series-key.ts';
import { SeriesSelector } from './series-selector.ts';
import { schemaOf, type Schema } from './schema.ts';
import type { Report } from './report.ts';

/** Maximum number of schemas whose selection is cached. */
const SELECTIONS_MAX = 10_000;

export interface SelectedColumns {
  readonly schema: Schema;
  readonly columns: readonly number[];
}

/**
 * Projects reports to the requested metrics. A bare metric name selects all series of that metric. A series
 * key selects that series, or if a report lacks it, the series that have at least its labels. An empty list
 * selects everything. The projection is cached per schema.
 */
export class MetricSelection {
  readonly #selectors: readonly SeriesSelector[];
  readonly #bySchema = new Map<string, SelectedColumns>();

  /** Identifies the selection, for use as a cache key. */
  readonly id: string;

  constructor(names: readonly string[]) {
    this.id = JSON.stringify(names);
    this.#selectors = [...new Set(names)].map((name) => new SeriesSelector(name));
  }

  /** The selected metric names. Undefined: all. */
  get names(): string[] | undefined {
    return this.#selectors.length === 0 ? undefined : this.#selectors.map(({ name }) => name);
  }

  /** Returns the projected schema and the original index of each of its columns. */
  of(schema: Schema): SelectedColumns {
    if (this.#selectors.length === 0) return { schema, columns: [...schema.keys.keys()] };
    return this.#bySchema.get(schema.hash) ?? this.#project(schema);
  }

  apply(report: Report): Report {
    if (this.#selectors.length === 0) return report;
    const { schema, columns } = this.of(report.schema);
    if (columns.length === report.schema.keys.length) return report;
    const values = Buffer.allocUnsafe(columns.length * 8);
    columns.forEach((column, i) => report.values.copy(values, i * 8, column * 8, column * 8 + 8));
    return { ...report, schema, values };
  }

  #project(full: Schema): SelectedColumns {
    const byName = new Map(this.#selectors.map(({ name }): [string, string[]] => [name, []]));
    for (const key of full.keys) byName.get(metricName(key))?.push(key);
    const keys = new Set(this.#selectors.flatMap((one) => one.select(byName.get(one.name) ?? [])));
    const columns = full.keys.flatMap((key, column) => (keys.has(key) ? column : []));
    const selected = { schema: schemaOf(columns.map((column) => full.keys[column] as string)), columns };
    if (this.#bySchema.size >= SELECTIONS_MAX) this.#bySchema.clear();
    this.#bySchema.set(full.hash, selected);
    return selected;
  }
}
