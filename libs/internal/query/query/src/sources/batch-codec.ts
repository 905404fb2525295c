/**
 * Encodes batches for another broker, as one message of the wire format. All samples and rollups are in one
 * array of cells, so their bits are exact. Series that share their timestamps share them in the message too.
 */
import type { Labels } from '@ringwatch/promql';
import { rollupOfSample } from '@ringwatch/samples/internal';
import type { RolledRange } from '../model/expiry.ts';
import { labelsOfKey } from '../model/key-labels.ts';
import type { KeyedSeries, SeriesRollup } from '../model/rolled-series.ts';
import { decodeWire, encodeWire } from '../port/wire-format.ts';
import { createBatch, REPORTS_KEY, type Batch } from './batch.ts';

/** The cells of a rollup. A last cell is 1 for `isWholeHour`. */
const ROLLUP_FIELDS = [
  'firstMs',
  'lastMs',
  'staleMs',
  'count',
  'first',
  'last',
  'min',
  'max',
  'sum',
  'falls',
  'loss',
  'dips',
] as const;
const ROLLUP_CELLS = ROLLUP_FIELDS.length + 1;
/** The estimated size of a series' JSON, without its key. */
const SERIES_BYTES = 200;

/** A range of the cells. */
type Cells = readonly [start: number, end: number];

interface WireSeries extends Pick<KeyedSeries, 'key' | 'stale'> {
  /** Undefined for an imported series, whose key has its labels. */
  readonly labels: Labels | undefined;
  readonly timestamps: Cells;
  readonly values: Cells;
  readonly rolled: { readonly rollups: Cells; readonly expired: readonly RolledRange[] } | undefined;
}

interface WireBatch extends Pick<Batch, 'host' | 'origin' | 'unit'> {
  readonly series: WireSeries[];
}

interface Message {
  readonly batches: readonly WireBatch[];
  readonly cells: Float64Array;
}

export class BatchWriter {
  readonly #batches = new Map<Batch, WireBatch>();
  readonly #columns = new Map<Float64Array, Cells>();
  #cellCount = 0;
  #textBytes = 0;

  /** The estimated size of the message. */
  get bytes(): number {
    return this.#textBytes + this.#cellCount * Float64Array.BYTES_PER_ELEMENT;
  }

  /** Adds one series of the batch. */
  write(batch: Batch, { key, labels, timestamps, values, stale, rolled }: KeyedSeries): void {
    const { origin, unit } = batch;
    const host = key === REPORTS_KEY ? batch.host : { hostId: batch.host.hostId };
    const wire = this.#batches.get(batch) ?? { host, origin, unit, series: [] };
    this.#batches.set(batch, wire);
    this.#textBytes += SERIES_BYTES + 2 * key.length;
    wire.series.push({
      key,
      labels: origin === 'imported' ? undefined : labels,
      timestamps: this.#place(timestamps),
      values: this.#place(values),
      stale,
      rolled: rolled && { rollups: this.#place(packRollups(rolled.rollups)), expired: rolled.expired },
    });
  }

  finish(): Uint8Array {
    const cells = new Float64Array(this.#cellCount);
    for (const [column, [start]] of this.#columns) cells.set(column, start);
    return encodeWire({ batches: [...this.#batches.values()], cells } satisfies Message);
  }

  #place(column: Float64Array): Cells {
    const known = this.#columns.get(column);
    if (known !== undefined) return known;
    const cells = [this.#cellCount, this.#cellCount + column.length] as const;
    this.#columns.set(column, cells);
    this.#cellCount += column.length;
    return cells;
  }
}

/** Columns are copies, so that a series which a consumer keeps does not keep the whole message. */
export function* decodeBatches(bytes: Uint8Array): Generator<Batch> {
  const { batches, cells } = decodeWire(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)) as Message;
  for (const batch of batches) {
    const clocks = new Map<string, Float64Array>();
    const decode = ({ key, labels, timestamps: range, values, stale, rolled }: WireSeries): KeyedSeries => {
      const clock = range.join();
      const timestamps = clocks.get(clock) ?? cells.slice(...range);
      clocks.set(clock, timestamps);
      return {
        key,
        labels: labels === undefined ? labelsOfKey(key) : Object.assign(Object.create(null), labels),
        timestamps,
        values: cells.slice(...values),
        stale,
        rolled: rolled && { ...rolled, rollups: unpackRollups(cells.subarray(...rolled.rollups)) },
      };
    };
    yield createBatch(batch, batch.series.map(decode));
  }
}

function packRollups(rollups: readonly SeriesRollup[]): Float64Array {
  const cells = new Float64Array(rollups.length * ROLLUP_CELLS);
  for (const [row, rollup] of rollups.entries()) {
    const at = row * ROLLUP_CELLS;
    ROLLUP_FIELDS.forEach((field, i) => {
      cells[at + i] = rollup[field];
    });
    cells[at + ROLLUP_FIELDS.length] = rollup.isWholeHour ? 1 : 0;
  }
  return cells;
}

function unpackRollups(cells: Float64Array): SeriesRollup[] {
  const rollups: SeriesRollup[] = [];
  for (let at = 0; at < cells.length; at += ROLLUP_CELLS) {
    const rollup = rollupOfSample(0, 0);
    ROLLUP_FIELDS.forEach((field, i) => {
      rollup[field] = cells[at + i] as number;
    });
    const isWholeHour = cells[at + ROLLUP_FIELDS.length] === 1;
    rollups.push(isWholeHour ? Object.assign(rollup, { isWholeHour }) : rollup);
  }
  return rollups;
}
