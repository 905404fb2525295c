/**
 * Detects a second, different value for the newest timestamp of a series. It runs on the leader, which sees
 * all senders, and is not replicated. Hot path: it keeps 16 bytes per series, and looks up no known key.
 */
import type { PartitionState } from '@ringwatch/partition';
import { findCut } from '@ringwatch/samples';
import type { TalliedSlice } from './sample-submissions.ts';

export type OnConflict = (key: string, timeMs: number) => void;

type SeriesTable = NonNullable<ReturnType<PartitionState['series']['tableOf']>>;

interface NewestSamples {
  readonly freedIndex: number;
  /** By series number, a timestamp and a value. */
  readonly pairs: Float64Array;
}

const GROWTH = 1.25;

export class ConflictDetector {
  readonly #newest = new WeakMap<SeriesTable, NewestSamples>();

  constructor(private readonly onConflict: OnConflict | undefined) {}

  /**
   * Ignores staleness markers and the results of rules, which overlap when a target or a rule moves.
   * @param numbers the series number of each sample of the slice. Without it, the keys are looked up.
   */
  observe(
    table: SeriesTable,
    { samples, from, to, isDerived }: TalliedSlice,
    numbers?: ArrayLike<number>,
  ): void {
    if (isDerived || this.onConflict === undefined) return;
    const { keys, timesMs, values } = samples;
    const pairs = this.#pairsOf(table);
    let reportedTo = from;
    for (let i = from; i < to; i++) {
      const number = numbers === undefined ? table.numberOf(keys[i] as string) : numbers[i - from];
      if (number === undefined || samples.isStaleAt(i)) continue;
      const timeMs = timesMs[i] as number;
      const newestMs = pairs[2 * number] as number;
      if (timeMs > newestMs) {
        pairs[2 * number] = timeMs;
        pairs[2 * number + 1] = values[i] as number;
      } else if (timeMs === newestMs && i >= reportedTo && !Object.is(values[i], pairs[2 * number + 1])) {
        // The cells of a histogram sample are one conflict, which its anchor names.
        reportedTo = findCut(samples, i + 1);
        this.onConflict(keys[reportedTo - 1] as string, timeMs);
      }
    }
  }

  /** A freed number may belong to another series, so a trim discards the samples of its table. */
  #pairsOf(table: SeriesTable): Float64Array {
    const { freedIndex, capacity } = table;
    const known = this.#newest.get(table);
    const isCurrent = known?.freedIndex === freedIndex;
    if (isCurrent && known.pairs.length >= 2 * capacity) return known.pairs;
    const pairs = new Float64Array(2 * Math.ceil(isCurrent ? capacity * GROWTH : capacity));
    if (isCurrent) pairs.set(known.pairs);
    this.#newest.set(table, { freedIndex, pairs });
    return pairs;
  }
}
