/**
 * Removes the deleted data of one host from decoded values. Reads hide data with a mask, and stores rewrite
 * data with the same mask, so both agree. Each method returns its argument if nothing is deleted.
 */
import { schemaHash, STATS, type Report, type Schema, type Summary } from '@ringwatch/metrics';
import type { SampleSeries } from '@ringwatch/samples';
import {
  coveredColumns,
  coversHost,
  coversKey,
  coversSpan,
  touchesSpan,
  widenToHours,
  type SeriesOrigin,
  type SpanMs,
  type Tombstone,
} from './tombstone.ts';

const VALUE_BYTES = 8;
const PROJECTIONS_MAX = 10_000;

/** The columns that remain of a schema. */
interface Projection {
  readonly schema: Schema;
  readonly columns: readonly number[];
}

export class Mask {
  /** By the hash of a schema and the positions of the tombstones that apply. */
  readonly #projections = new Map<string, Projection>();

  private constructor(readonly tombstones: readonly Tombstone[]) {}

  /** Returns undefined if no tombstone concerns the host. */
  static of(tombstones: readonly Tombstone[], hostId: string, origin: SeriesOrigin): Mask | undefined {
    const own = tombstones.filter((tombstone) => coversHost(tombstone, hostId, origin));
    return own.length === 0 ? undefined : new Mask(own);
  }

  /** The span that contains all deleted data. */
  get span(): SpanMs {
    return {
      firstMs: Math.min(...this.tombstones.map(({ startMs = 0 }) => startMs)),
      lastMs: Math.max(...this.tombstones.map(({ endMs = Infinity }) => endMs)),
    };
  }

  /** The mask for hourly rollups. */
  widenToHours(): Mask {
    return new Mask(this.tombstones.map(widenToHours));
  }

  touches(span: SpanMs): boolean {
    return this.tombstones.some((tombstone) => touchesSpan(tombstone, span));
  }

  /** Whether a table with this schema may have deleted data within the span. */
  mayChange(schema: Schema, span: SpanMs): boolean {
    return this.tombstones.some(
      (tombstone) =>
        touchesSpan(tombstone, span) &&
        (tombstone.selectors === undefined || coveredColumns(tombstone, schema).length > 0),
    );
  }

  /** Returns a test for the deleted timestamps of a series, or undefined if it has none. */
  deletedTimesOf(key: string): ((timeMs: number) => boolean) | undefined {
    const own = this.tombstones.filter((tombstone) => coversKey(tombstone, key));
    if (own.length === 0) return undefined;
    return (timeMs) =>
      own.some(({ startMs = -Infinity, endMs = Infinity }) => startMs <= timeMs && timeMs <= endMs);
  }

  /** Returns the schema without the keys that are deleted throughout the span. */
  schema(schema: Schema, span: SpanMs): Schema {
    return this.#project(schema, span).schema;
  }

  /** Returns undefined if no sample remains. */
  series(series: SampleSeries): SampleSeries | undefined {
    const { key, timestamps, values, stale } = series;
    const isDeleted = this.deletedTimesOf(key);
    if (isDeleted === undefined || !timestamps.some(isDeleted)) return series;
    const isKept = (_: number, row: number): boolean => !isDeleted(timestamps[row] as number);
    const kept = timestamps.filter(isKept);
    if (kept.length === 0) return undefined;
    const markers = stale?.filter(isKept);
    return {
      key,
      timestamps: kept,
      values: values.filter(isKept),
      stale: markers?.some((marker) => marker === 1) ? markers : undefined,
    };
  }

  /** Whether the report at `timestamp` (Unix seconds) is deleted as a whole. */
  deletesReport(timestamp: number): boolean {
    const instant = toInstant(timestamp);
    return this.tombstones.some((one) => one.selectors === undefined && coversSpan(one, instant));
  }

  /** Returns undefined if the report is deleted as a whole. A report without keys remains a report. */
  report(report: Report): Report | undefined {
    return this.deletesReport(report.timestamp) ? undefined : this.reportValues(report);
  }

  /** Removes only values. A host's latest report remains even if it is deleted as a whole. */
  reportValues<T extends Pick<Report, 'timestamp' | 'schema' | 'values'>>(report: T): T {
    const { schema, columns } = this.#project(report.schema, toInstant(report.timestamp));
    if (columns.length === report.schema.keys.length) return report;
    const values = Buffer.allocUnsafe(columns.length * VALUE_BYTES);
    for (const [i, column] of columns.entries())
      report.values.copy(values, i * VALUE_BYTES, column * VALUE_BYTES, (column + 1) * VALUE_BYTES);
    return { ...report, schema, values };
  }

  /**
   * Masks the rollup of an hour of reports. Call it on the result of {@link widenToHours}.
   * @param hour the start of the hour, in Unix seconds.
   */
  summary<T extends Summary>(summary: T, hour: number): T | undefined {
    if (this.deletesReport(hour)) return undefined;
    const { schema, columns } = this.#project(summary.schema, toInstant(hour));
    if (columns.length === summary.schema.keys.length) return summary;
    const stats = new Float64Array(columns.length * STATS);
    for (const [i, column] of columns.entries())
      stats.set(summary.stats.subarray(column * STATS, (column + 1) * STATS), i * STATS);
    return { ...summary, schema, stats };
  }

  #project(schema: Schema, span: SpanMs): Projection {
    const positions = this.tombstones.flatMap((tombstone, i) =>
      !tombstone.isRefill && coversSpan(tombstone, span) ? i : [],
    );
    const id = `${schema.hash} ${positions.join()}`;
    const known = this.#projections.get(id);
    if (known !== undefined) return known;
    const deleted = new Set(
      positions.flatMap((i) => coveredColumns(this.tombstones[i] as Tombstone, schema)),
    );
    const columns = [...schema.keys.keys()].filter((column) => !deleted.has(column));
    const keys = columns.map((column) => schema.keys[column] as string);
    const projection = { columns, schema: deleted.size === 0 ? schema : { hash: schemaHash(keys), keys } };
    if (this.#projections.size >= PROJECTIONS_MAX) this.#projections.clear();
    this.#projections.set(id, projection);
    return projection;
  }
}

/** Queries round the timestamp of a report to a millisecond, and so do deletions. */
export function toInstant(timestamp: number): SpanMs {
  const timeMs = Math.round(timestamp * 1_000);
  return { firstMs: timeMs, lastMs: timeMs };
}
