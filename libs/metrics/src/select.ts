import { upgradeSeriesKey } from './legacy-keys.ts';
import { queriedSeriesKey, metricName } from './series-key.ts';
import { schemaOf, type Schema } from './schema.ts';
import type { Report } from './report.ts';

/** Maximum number of schemas whose selection is cached. */
const SELECTIONS_MAX = 10_000;

export interface SelectedColumns {
  readonly schema: Schema;
  readonly columns: readonly number[];
}

/**
 * Projects reports to the requested metrics. A series key selects one series, a bare metric name selects all
 * series of that metric, and an empty list selects everything. The projection is cached per schema.
 */
export class MetricSelection {
  readonly #names: ReadonlySet<string>;
  readonly #bySchema = new Map<string, SelectedColumns>();

  /** Identifies the selection, for use as a cache key. */
  readonly id: string;

  constructor(names: readonly string[]) {
    this.id = JSON.stringify(names);
    this.#names = new Set([...names, ...names.map(queriedSeriesKey)]);
  }

  /** Returns the projected schema and the original index of each of its columns. */
  of(schema: Schema): SelectedColumns {
    if (this.#names.size === 0) return { schema, columns: [...schema.keys.keys()] };
    return this.#bySchema.get(schema.hash) ?? this.#project(schema);
  }

  apply(report: Report): Report {
    if (this.#names.size === 0) return report;
    const { schema, columns } = this.of(report.schema);
    if (columns.length === report.schema.keys.length) return report;
    const values = Buffer.allocUnsafe(columns.length * 8);
    columns.forEach((column, i) => report.values.copy(values, i * 8, column * 8, column * 8 + 8));
    return { ...report, schema, values };
  }

  #project(full: Schema): SelectedColumns {
    const columns: number[] = [];
    full.keys.forEach((key, column) => {
      const names = [key, metricName(key), upgradeSeriesKey(key)];
      if (names.some((name) => this.#names.has(name))) columns.push(column);
    });
    const selected = { schema: schemaOf(columns.map((column) => full.keys[column] as string)), columns };
    if (this.#bySchema.size >= SELECTIONS_MAX) this.#bySchema.clear();
    this.#bySchema.set(full.hash, selected);
    return selected;
  }
}
