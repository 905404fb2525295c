/**
 * Reduces runs of samples to the few that give one range function the same results (cpp/condense.h). The
 * series of a host share their timestamps, and then also the timestamps of their results. Hot path.
 */
import { allocateCells } from './allocate-cells.ts';
import { loadPart, type PartRows } from './block-part.ts';
import { Kernel } from './kernel.ts';
import { CONDENSATIONS, condensationOf, type Condensation, type RangeSpec } from './operations.ts';

/** Stands for all samples of a series from its first timestamp to its last. */
export interface Condensed {
  /** Unix milliseconds. */
  readonly timestamps: Float64Array;
  /** Their meaning depends on the range function. */
  readonly values: Float64Array;
  /** For each timestamp: the number of original samples up to it. */
  readonly counts: Float64Array;
}

/** Shorter pieces save less work than they cost. */
const PIECE_ROWS_MIN = 6;

interface Pieces {
  /** Returns the time of a row in milliseconds. */
  readonly timeAt: (row: number) => number;
  /** The row after each piece. */
  readonly ends: Int32Array;
  /** The kept rows of the latest series. */
  clock?: Omit<Condensed, 'values'>;
}

export class Condenser {
  readonly condensation: Condensation;
  readonly #mode: number;
  /** By the array of times. Null if its rows are not worth condensing. */
  readonly #pieces = new WeakMap<Float64Array, Pieces | null>();

  /** @param truncatesTimes rounds down to milliseconds, so that steps in exact seconds keep their rows. */
  constructor(
    private readonly spec: RangeSpec,
    readonly truncatesTimes = false,
  ) {
    this.condensation = condensationOf(spec.function);
    this.#mode = CONDENSATIONS.indexOf(this.condensation);
  }

  /** Whether all bounds of ranges from `firstMs` to `lastMs` are multiples of `intervalMs`. */
  keepsIntervals(intervalMs: number, firstMs: number, lastMs: number): boolean {
    return [0, this.spec.rangeMs].every((offsetMs) => {
      const boundMs = nextBound(this.spec, firstMs, offsetMs);
      if (boundMs > lastMs) return true;
      const isOnly = nextBound(this.spec, boundMs + 1, offsetMs) > lastMs;
      return boundMs % intervalMs === 0 && (isOnly || this.spec.stepMs % intervalMs === 0);
    });
  }

  /**
   * @param times of the part's rows, in units of `msPerUnit`.
   * @returns undefined if the rows must be decoded: they are few, corrupt, not finite, or have a marker.
   */
  condensePart(part: PartRows, times: Float64Array, msPerUnit: number): Condensed | undefined {
    const pieces = this.#piecesOf(times, msPerUnit);
    if (pieces === null) return undefined;
    const { kernel, bytes, slices } = loadPart(part, outputBytes(times.length));
    const count = kernel.call.condensePart(
      bytes,
      part.bytes.length,
      slices,
      part.slices.length,
      this.#mode,
      ...loadPieces(kernel, pieces, times.length),
    );
    return count < 0 ? undefined : takeKept(kernel, count, pieces, times.length);
  }

  /** As {@link condensePart}, for decoded samples. */
  condenseSamples(timesMs: Float64Array, values: Float64Array): Condensed | undefined {
    const pieces = this.#piecesOf(timesMs, 1);
    if (pieces === null) return undefined;
    const rows = values.length;
    const kernel = Kernel.borrow(outputBytes(rows) + values.byteLength);
    const input = kernel.heap + outputBytes(rows);
    kernel.doubles.set(values, input / 8);
    const count = kernel.call.condenseValues(input, rows, this.#mode, ...loadPieces(kernel, pieces, rows));
    return count < 0 ? undefined : takeKept(kernel, count, pieces, rows);
  }

  #piecesOf(times: Float64Array, msPerUnit: number): Pieces | null {
    let pieces = this.#pieces.get(times);
    if (pieces === undefined) {
      const round = this.truncatesTimes ? Math.floor : Math.round;
      const timeAt = (row: number): number => round((times[row] as number) * msPerUnit);
      const ends = findPieceEnds(this.spec, times.length, timeAt);
      const mayRepeat = ends !== undefined && msPerUnit > 1 && hasCloseTimes(times, 2 / msPerUnit);
      pieces = ends === undefined || mayRepeat ? null : { ends, timeAt };
      this.#pieces.set(times, pieces);
    }
    return pieces;
  }
}

/** The heap begins with the kept values, the kept rows and the ends of the pieces. */
function outputBytes(rows: number): number {
  return 16 * rows;
}

function loadPieces(
  { heap, integers }: Kernel,
  { ends }: Pieces,
  rows: number,
): [ends: number, keptRows: number, keptValues: number] {
  integers.set(ends, heap / 4 + 3 * rows);
  return [heap + 12 * rows, heap + 8 * rows, heap];
}

function takeKept(
  { heap, integers, doubles }: Kernel,
  count: number,
  pieces: Pieces,
  rows: number,
): Condensed {
  const at = heap / 4 + 2 * rows;
  if (pieces.clock === undefined || !hasRows(pieces.clock.counts, integers, at, count)) {
    pieces.clock = { timestamps: new Float64Array(count), counts: new Float64Array(count) };
    for (let i = 0; i < count; i++) {
      const row = integers[at + i] as number;
      pieces.clock.timestamps[i] = pieces.timeAt(row);
      pieces.clock.counts[i] = row + 1;
    }
  }
  const { timestamps, counts } = pieces.clock;
  const values = allocateCells(count);
  values.set(doubles.subarray(heap / 8, heap / 8 + count));
  return { timestamps, counts, values };
}

function hasRows(counts: Float64Array, rows: Int32Array, at: number, count: number): boolean {
  if (counts.length !== count) return false;
  for (let i = 0; i < count; i++) if (counts[i] !== (rows[at + i] as number) + 1) return false;
  return true;
}

/** Splits the rows at each bound of a range. @returns undefined if that gives too many pieces. */
function findPieceEnds(spec: RangeSpec, rows: number, timeAt: Pieces['timeAt']): Int32Array | undefined {
  const ends: number[] = [];
  for (let row = 0; row < rows;) {
    if (ends.length + 1 > rows / PIECE_ROWS_MIN) return undefined;
    const boundMs = Math.min(nextBound(spec, timeAt(row), 0), nextBound(spec, timeAt(row), spec.rangeMs));
    let high = rows;
    for (row++; row < high;) {
      const middle = (row + high) >>> 1;
      if (timeAt(middle) > boundMs) high = middle;
      else row = middle + 1;
    }
    ends.push(row);
  }
  return ends.length === 0 ? undefined : Int32Array.from(ends);
}

/** Returns the first time from `timeMs` on that precedes a step by `offsetMs`. */
function nextBound({ startMs, stepMs, steps }: RangeSpec, timeMs: number, offsetMs: number): number {
  const firstMs = startMs - offsetMs;
  if (timeMs <= firstMs) return firstMs;
  const step = Math.ceil((timeMs - firstMs) / stepMs);
  return step < steps ? firstMs + step * stepMs : Infinity;
}

/** Such times may round to the same millisecond, of which only the first sample counts. */
function hasCloseTimes(times: Float64Array, distance: number): boolean {
  for (let row = 1; row < times.length; row++)
    if ((times[row] as number) - (times[row - 1] as number) < distance) return true;
  return false;
}
