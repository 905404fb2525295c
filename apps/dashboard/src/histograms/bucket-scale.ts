/**
 * The vertical scale of a heatmap of native histograms. It is logarithmic on each side of zero. The buckets
 * that reach zero or infinity have a fixed height, because their logarithm is infinite.
 */
import type { HeatmapCell } from './heatmap-cells.ts';

/** The magnitudes of the finite bounds on one side of zero. */
interface Side {
  readonly least: number;
  readonly greatest: number;
}

export interface Tick {
  readonly position: number;
  readonly value: number;
}

/** The height of a bucket that reaches zero or infinity, as a share of the logarithmic parts. */
const EDGE_SHARE = 0.1;
/** The round numbers of a decade, from the most to the least preferred. */
const MANTISSAS = [[1], [1, 3], [1, 2, 5], [1, 1.5, 2, 3, 5, 7]];

/** A position is a number of doublings. Zero has the position 0. */
export class BucketScale {
  readonly low: number;
  readonly high: number;
  /** Differs between scales that have different ticks. */
  readonly id: string;
  readonly #bounds: readonly number[];
  readonly #sides: ReadonlyMap<number, Side | undefined>;
  readonly #edge: number;

  constructor(cells: readonly HeatmapCell[]) {
    // The usual zero threshold is 2^-128, which would leave most of the plot empty.
    const bounds = cells.flatMap((cell) => (isZeroBucket(cell) ? [] : [cell.lower, cell.upper]));
    this.#bounds = [...new Set(bounds)].sort((a, b) => a - b);
    this.#sides = new Map([-1, 1].map((sign) => [sign, findSide(this.#bounds, sign)]));
    const doublings = [...this.#sides.values()].reduce((sum, side) => sum + doublingsOf(side), 0);
    this.#edge = EDGE_SHARE * doublings || 1;
    const ends = cells.flatMap((cell) => this.extentOf(cell));
    this.low = ends.reduce((a, b) => Math.min(a, b), ends[0] ?? 0);
    this.high = ends.reduce((a, b) => Math.max(a, b), ends[0] ?? 1);
    this.id = JSON.stringify([this.low, this.high, ...this.#sides.values()]);
  }

  extentOf(cell: HeatmapCell): [bottom: number, top: number] {
    if (!isZeroBucket(cell)) return [this.#positionOf(cell.lower), this.#positionOf(cell.upper)];
    const half = this.#edge / 2;
    return [Math.min(-half, this.#positionOf(cell.lower)), Math.max(half, this.#positionOf(cell.upper))];
  }

  #positionOf(value: number): number {
    if (value === 0) return 0;
    const sign = Math.sign(value);
    const side = this.#sides.get(sign);
    const start = this.#edge / 2;
    if (side === undefined) return sign * start;
    if (!Number.isFinite(value)) return sign * (start + doublingsOf(side) + this.#edge);
    const doublings = Math.log2(Math.abs(value)) - Math.log2(side.least);
    return sign * (start + Math.min(doublingsOf(side), Math.max(0, doublings)));
  }

  /** Returns about `room` ascending ticks: zero, infinity, and round numbers or else bucket bounds. */
  ticks(room: number): Tick[] {
    const distanceMin = (this.high - this.low) / Math.max(2, room);
    const infinite = [-1, 1].filter(
      (sign) => this.#sides.get(sign) && this.#bounds.includes(sign * Infinity),
    );
    const sets = MANTISSAS.map((mantissas) => this.#roundNumbers(mantissas));
    const round = sets.findLast((values) => values.length <= room) ?? sets[0] ?? [];
    const values = round.length >= 2 ? round : this.#bounds.filter(Number.isFinite);
    const ticks: Tick[] = [];
    for (const value of [0, ...infinite.map((sign) => sign * Infinity), ...values]) {
      const position = this.#positionOf(value);
      const isFree = ticks.every((tick) => Math.abs(tick.position - position) >= distanceMin / 2);
      if (isFree && position >= this.low && position <= this.high) ticks.push({ position, value });
    }
    return ticks.sort((a, b) => a.position - b.position);
  }

  #roundNumbers(mantissas: readonly number[]): number[] {
    return [...this.#sides].flatMap(([sign, side]) => {
      if (side === undefined) return [];
      const first = Math.floor(Math.log10(side.least));
      const length = Math.floor(Math.log10(side.greatest)) - first + 1;
      return Array.from({ length }, (_, at) => mantissas.map((each) => Number(`${each}e${first + at}`)))
        .flat()
        .filter((value) => value >= side.least && value <= side.greatest)
        .map((value) => sign * value);
    });
  }
}

function isZeroBucket({ lower, upper }: HeatmapCell): boolean {
  return lower === -upper && Number.isFinite(upper);
}

function findSide(bounds: readonly number[], sign: number): Side | undefined {
  const magnitudes = bounds.map((bound) => sign * bound).filter((each) => each > 0 && each < Infinity);
  if (magnitudes.length === 0) return undefined;
  return {
    least: magnitudes.reduce((a, b) => Math.min(a, b)),
    greatest: magnitudes.reduce((a, b) => Math.max(a, b)),
  };
}

function doublingsOf(side: Side | undefined): number {
  return side === undefined ? 0 : Math.log2(side.greatest) - Math.log2(side.least);
}
