/**
 * Encodes batches for another broker, as one message of the wire format. Samples and rollups have the
 * lossless column encoding of chunks. Consecutive series with equal timestamps share them.
 */
import { ByteReader, ByteWriter, readColumn, writeColumn } from '@ringwatch/metrics';
import type { Labels } from '@ringwatch/promql';
import { rollupOfSample, type Rollup } from '@ringwatch/samples';
import type { RolledRange } from '../model/expiry.ts';
import { labelsOfKey } from '../model/key-labels.ts';
import type { KeyedSeries } from '../model/rolled-series.ts';
import { decodeWire, deflateWire, encodeWire, inflateWire } from '../port/wire-format.ts';
import { createBatch, REPORTS_KEY, type Batch } from './batch.ts';
import type { Feedback } from './source.ts';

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
/** The cells that are encoded together. */
const RUN_CELLS = 512;
/** The decoder reads whole words, also at the end of the last column. */
const PADDING_BYTES = 4;

/** The position of an encoded column in the message's `columns`, and its number of cells. */
type Cells = readonly [offset: number, count: number];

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
  /** The compressed `WireBatch` list. */
  readonly batches: Uint8Array;
  readonly columns: Uint8Array;
}

export class BatchWriter {
  readonly #batches = new Map<Batch, WireBatch>();
  readonly #columns = new ByteWriter();
  #lastClock: { readonly timestamps: Float64Array; readonly cells: Cells } | undefined;
  #cellCount = 0;
  #textBytes = 0;

  /** The estimated size of the decoded message. */
  get bytes(): number {
    return this.#textBytes + this.#cellCount * Float64Array.BYTES_PER_ELEMENT;
  }

  /** Adds one series of the batch. */
  write(batch: Batch, { key, labels, timestamps, values, stale, rolled }: KeyedSeries): void {
    const { origin, unit } = batch;
    const host = { hostId: batch.host.hostId };
    const wire = this.#batches.getOrInsertComputed(batch, () => ({ host, origin, unit, series: [] }));
    this.#textBytes += SERIES_BYTES + 2 * key.length;
    wire.series.push({
      key,
      labels: origin === 'imported' ? undefined : labels,
      timestamps: this.#placeClock(timestamps),
      values: this.#place(values),
      stale,
      rolled: rolled && {
        rollups: this.#place(packRollups(rolled.rollups), ROLLUP_CELLS),
        expired: rolled.expired,
      },
    });
  }

  finish(): Uint8Array {
    const batches = deflateWire([...this.#batches.values()]);
    this.#columns.reserve(PADDING_BYTES);
    const columns = this.#columns.bytes.subarray(0, this.#columns.at + PADDING_BYTES);
    return encodeWire({ batches, columns } satisfies Message);
  }

  #placeClock(timestamps: Float64Array): Cells {
    if (this.#lastClock === undefined || !areEqual(this.#lastClock.timestamps, timestamps))
      this.#lastClock = { timestamps, cells: this.#place(timestamps) };
    return this.#lastClock.cells;
  }

  /** @param width the number of interleaved fields, each of which is encoded separately. */
  #place(cells: Float64Array, width = 1): Cells {
    const offset = this.#columns.at;
    const rows = cells.length / width;
    for (let field = 0; field < width; field++)
      for (let row = 0; row < rows; row += RUN_CELLS)
        writeColumn(this.#columns, cells, Math.min(RUN_CELLS, rows - row), row * width + field, width);
    this.#cellCount += cells.length;
    return [offset, cells.length];
  }
}

function areEqual(a: Float64Array, b: Float64Array): boolean {
  return a === b || (a.length === b.length && a.every((value, row) => value === b[row]));
}

const run = new Float64Array(RUN_CELLS);

function readCells(columns: DataView, [offset, count]: Cells, width = 1): Float64Array {
  const reader = new ByteReader(columns, offset);
  const cells = new Float64Array(count);
  const rows = count / width;
  for (let field = 0; field < width; field++) {
    for (let row = 0; row < rows; row += RUN_CELLS) {
      const length = Math.min(RUN_CELLS, rows - row);
      readColumn(reader, run, length);
      for (let i = 0; i < length; i++) cells[(row + i) * width + field] = run[i] as number;
    }
  }
  return cells;
}

/** Decodes one batch at a time, without the series of reports that `wants` rejects. */
export function* decodeBatches(bytes: Uint8Array, { wants = () => true }: Feedback): Generator<Batch> {
  const message = decodeWire(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)) as Message;
  const columns = new DataView(message.columns.buffer);
  for (const batch of inflateWire(message.batches) as WireBatch[]) {
    const clocks = new Map<string, Float64Array>();
    const isWanted = ({ key }: WireSeries): boolean =>
      batch.origin === 'imported' || key === REPORTS_KEY || wants(batch.host.hostId, key);
    const decode = ({ key, labels, timestamps: range, values, stale, rolled }: WireSeries): KeyedSeries => {
      const clock = range.join();
      const timestamps = clocks.getOrInsertComputed(clock, () => readCells(columns, range));
      return {
        key,
        labels: labels === undefined ? labelsOfKey(key) : Object.assign(Object.create(null), labels),
        timestamps,
        values: readCells(columns, values),
        stale,
        rolled: rolled && {
          ...rolled,
          rollups: unpackRollups(readCells(columns, rolled.rollups, ROLLUP_CELLS)),
        },
      };
    };
    yield createBatch(batch, batch.series.filter(isWanted).map(decode));
  }
}

function packRollups(rollups: readonly Rollup[]): Float64Array {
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

function unpackRollups(cells: Float64Array): Rollup[] {
  const rollups: Rollup[] = [];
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
