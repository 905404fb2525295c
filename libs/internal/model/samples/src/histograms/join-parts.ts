/** Rebuilds the histogram samples of a series from its anchor and its parts. */
import type { Series } from '@ringwatch/promql';
import {
  CUSTOM_SCHEMA,
  NO_BUCKETS,
  type Buckets,
  type Histogram,
} from '@ringwatch/promql/internal/histograms';
import { firstAfter } from '../pages/page.ts';
import { BOUND_PREFIX, decodeLayout, LAYOUT_PART, SUM_PART, ZERO_PREFIX } from './parts.ts';

export interface PartSeries extends Pick<Series, 'timestamps' | 'values'> {
  /** The value of the part label. */
  readonly part: string;
}

type Samples = Pick<Series, 'timestamps' | 'values' | 'stale' | 'histograms'>;

export interface JoinedSamples extends Samples {
  /** The timestamps of the omitted samples, whose cells do not match their layout. */
  readonly tornMs: readonly number[];
}

/** A part, with the anchor's row of each of its samples, or -1. */
interface Column {
  readonly part: string;
  readonly rows: Int32Array;
  readonly values: Float64Array;
}

interface BucketColumn extends Column {
  readonly schema: number;
  /** The index of an exponential bucket, or the upper bound of a custom one. */
  readonly position: number;
}

const EXPONENTIAL_PART = /^(-?\d)([pn])(-?\d+)$/;

/** Only the cells at the anchor's timestamps count. A sample without cells is a float. */
export function joinParts(anchor: Samples, parts: readonly PartSeries[]): JoinedSamples {
  const cells = new Cells(anchor.timestamps, parts);
  const histograms: (Histogram | undefined)[] = [];
  const tornRows = new Set<number>();
  for (let row = 0; row < anchor.timestamps.length; row++) {
    const isHistogram = cells.hasAny(row) && anchor.stale?.[row] !== 1;
    const histogram = isHistogram ? cells.build(row, anchor.values[row] as number) : undefined;
    if (isHistogram && histogram === undefined) tornRows.add(row);
    else histograms.push(histogram);
  }
  const keep = <T extends Float64Array | Uint8Array>(column: T): T =>
    tornRows.size === 0 ? column : (column.filter((_, row) => !tornRows.has(row)) as T);
  return {
    timestamps: keep(anchor.timestamps),
    values: keep(anchor.values),
    stale: anchor.stale && keep(anchor.stale),
    histograms: histograms.some((histogram) => histogram !== undefined) ? histograms : undefined,
    tornMs: Array.from(tornRows, (row) => anchor.timestamps[row] as number),
  };
}

/** The cells of all parts, by the row of the anchor. */
class Cells {
  readonly #totals: Int32Array;
  readonly #layouts: (number | undefined)[];
  readonly #sums: (number | undefined)[];
  readonly #zeros: ({ readonly threshold: number; readonly count: number } | undefined)[];
  readonly #positive: BucketRows;
  readonly #negative: BucketRows;

  constructor(timestamps: Float64Array, parts: readonly PartSeries[]) {
    const size = timestamps.length;
    this.#totals = new Int32Array(size);
    this.#layouts = Array.from({ length: size });
    this.#sums = Array.from({ length: size });
    this.#zeros = Array.from({ length: size });
    const positive: BucketColumn[] = [];
    const negative: BucketColumn[] = [];
    const rowsByTimes = new Map<Float64Array, Int32Array>();
    for (const { part, timestamps: own, values } of parts) {
      const rows = rowsByTimes.get(own) ?? findRows(timestamps, own);
      rowsByTimes.set(own, rows);
      for (const row of rows) if (row >= 0) (this.#totals[row] as number)++;
      const [, schema, side, index] = EXPONENTIAL_PART.exec(part) ?? [];
      if (schema !== undefined) {
        const column = { part, rows, values, schema: Number(schema), position: Number(index) };
        (side === 'p' ? positive : negative).push(column);
      } else if (part.startsWith(BOUND_PREFIX)) {
        const position = Number(part.slice(BOUND_PREFIX.length));
        positive.push({ part, rows, values, schema: CUSTOM_SCHEMA, position });
      } else this.#addField({ part, rows, values });
    }
    this.#positive = new BucketRows(size, positive);
    this.#negative = new BucketRows(size, negative);
  }

  hasAny(row: number): boolean {
    return this.#totals[row] !== 0;
  }

  /** Returns undefined if the sample is torn. */
  build(row: number, count: number): Histogram | undefined {
    const layout = this.#layouts[row];
    const sum = this.#sums[row];
    if (layout === undefined || sum === undefined) return undefined;
    const { schema, isGauge, cells } = decodeLayout(layout);
    const zero = this.#zeros[row];
    const buckets = this.#positive.count(row, schema) + this.#negative.count(row, schema);
    const known = buckets + (zero === undefined ? 1 : 2);
    if (known !== cells || this.#totals[row] !== cells + 1) return undefined;
    const custom = schema === CUSTOM_SCHEMA ? this.#positive.readCustom(row) : undefined;
    return {
      schema,
      count,
      sum,
      zeroThreshold: zero?.threshold ?? 0,
      zeroCount: zero?.count ?? 0,
      positive: custom?.buckets ?? this.#positive.read(row),
      negative: this.#negative.read(row),
      customBounds: custom?.bounds,
      resetHint: isGauge ? 'gauge' : 'unknown',
    };
  }

  #addField({ part, rows, values }: Column): void {
    const isZero = part.startsWith(ZERO_PREFIX);
    const threshold = Number(part.slice(ZERO_PREFIX.length));
    for (const [i, row] of rows.entries()) {
      const value = values[i] as number;
      if (row < 0) continue;
      if (isZero) this.#zeros[row] = { threshold, count: value };
      else if (part === SUM_PART) this.#sums[row] = value;
      else if (part === LAYOUT_PART) this.#layouts[row] = value;
    }
  }
}

/** The buckets on one side of zero, transposed from columns to rows. */
class BucketRows {
  /** Row r has the cells from `#starts[r]` up to `#starts[r + 1]`. */
  readonly #starts: Int32Array;
  /** The schema of all cells of each row, or NaN if they differ. */
  readonly #schemas: Float64Array;
  readonly #positions: Float64Array;
  readonly #counts: Float64Array;
  /** Consecutive samples with the same buckets share these, which the evaluator compares by identity. */
  #lastPositions: number[] = [];
  #lastCustom: { positions: number[]; indexes: number[]; bounds: number[] } | undefined;

  constructor(size: number, columns: BucketColumn[]) {
    const starts = new Int32Array(size + 1);
    for (const { rows } of columns) for (const row of rows) if (row >= 0) (starts[row + 1] as number)++;
    for (let row = 0; row < size; row++) (starts[row + 1] as number) += starts[row] as number;
    this.#starts = starts;
    this.#schemas = new Float64Array(size);
    this.#positions = new Float64Array(starts[size] as number);
    this.#counts = new Float64Array(starts[size] as number);
    const ends = starts.slice();
    for (const column of columns.sort((a, b) => a.position - b.position)) this.#fill(column, ends);
  }

  /** Returns the number of a row's cells, or 0 unless all of them have the schema. */
  count(row: number, schema: number): number {
    return this.#schemas[row] === schema
      ? (this.#starts[row + 1] as number) - (this.#starts[row] as number)
      : 0;
  }

  read(row: number): Buckets {
    const from = this.#starts[row] as number;
    const to = this.#starts[row + 1] as number;
    if (from === to) return NO_BUCKETS;
    return { indexes: this.#readPositions(from, to), counts: this.#counts.subarray(from, to) };
  }

  readCustom(row: number): { readonly buckets: Buckets; readonly bounds: readonly number[] } {
    const from = this.#starts[row] as number;
    const to = this.#starts[row + 1] as number;
    const positions = this.#readPositions(from, to);
    if (this.#lastCustom?.positions !== positions)
      this.#lastCustom = { positions, indexes: [...positions.keys()], bounds: positions.slice(0, -1) };
    const { indexes, bounds } = this.#lastCustom;
    return { buckets: { indexes, counts: this.#counts.subarray(from, to) }, bounds };
  }

  #fill({ rows, values, schema, position }: BucketColumn, ends: Int32Array): void {
    for (let i = 0; i < rows.length; i++) {
      const row = rows[i] as number;
      if (row < 0) continue;
      const at = ends[row] as number;
      ends[row] = at + 1;
      this.#schemas[row] = at === this.#starts[row] || this.#schemas[row] === schema ? schema : Number.NaN;
      this.#positions[at] = position;
      this.#counts[at] = values[i] as number;
    }
  }

  #readPositions(from: number, to: number): number[] {
    const last = this.#lastPositions;
    let isSame = last.length === to - from;
    for (let i = 0; isSame && i < last.length; i++) isSame = last[i] === this.#positions[from + i];
    if (!isSame) this.#lastPositions = Array.from(this.#positions.subarray(from, to));
    return this.#lastPositions;
  }
}

function findRows(anchorTimes: Float64Array, times: Float64Array): Int32Array {
  const rows = new Int32Array(times.length);
  let row = firstAfter(anchorTimes, (times[0] ?? 0) - 1);
  for (let i = 0; i < times.length; i++) {
    const timeMs = times[i] as number;
    while (row < anchorTimes.length && (anchorTimes[row] as number) < timeMs) row++;
    rows[i] = anchorTimes[row] === timeMs ? row : -1;
  }
  return rows;
}
