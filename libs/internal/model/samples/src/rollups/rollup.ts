/**
 * Splits an imported series into rollups, each within one hour. A sample exactly on the hour has a
 * rollup of its own, so that both PromQL's ranges (a, b] and the ranges [a, b) consist of whole rollups.
 *
 * A series that disappears and returns within an hour has one rollup for each stay, so that it never seems to
 * coexist with the series that replaced it.
 */
import { addImportedSample, addRollup, rollupOfSample, type Rollup } from '@ringwatch/metrics';
import type { SampleSeries } from '../sample-series.ts';

export { MANY_FALLS, rollupOfSample, roundSums, type Rollup } from '@ringwatch/metrics';

export const HOUR_MS = 3_600_000;
export const DAY_MS = 24 * HOUR_MS;
export const ROLLUP_RETENTION_MS = 400 * DAY_MS;
/** PromQL's default lookback. A series without a staleness marker disappears after this time. */
const ABSENT_MS = 300_000;
/** The last of this many rollups covers the rest of its hour. */
const STAYS_PER_HOUR_MAX = 8;

export function hourStartMs(timeMs: number): number {
  return Math.floor(timeMs / HOUR_MS) * HOUR_MS;
}

export function dayStartMs(timeMs: number): number {
  return Math.floor(timeMs / DAY_MS) * DAY_MS;
}

/**
 * Adds samples that follow all of `rollups`. Hot path.
 * @param continues false if the samples must not join the last rollup.
 */
export function appendSamples(
  rollups: Rollup[],
  { timestamps, values, stale }: SampleSeries,
  continues = true,
): void {
  let open = rollups.at(-1);
  let openUntilMs = open !== undefined && continues ? slotEndMs(open.firstMs) : 0;
  for (let i = 0; i < timestamps.length; i++) {
    const timeMs = timestamps[i] as number;
    const value = values[i] as number;
    if (stale?.[i] === 1) {
      if (open !== undefined && Number.isNaN(open.staleMs) && isEndedBy(open, timeMs)) open.staleMs = timeMs;
    } else if (open !== undefined && timeMs < openUntilMs && !beginsStay(rollups, open, timeMs))
      addImportedSample(open, timeMs, value);
    else {
      open = rollupOfSample(timeMs, value);
      openUntilMs = slotEndMs(timeMs);
      rollups.push(open);
    }
  }
}

function isEndedBy({ firstMs, lastMs }: Rollup, markerMs: number): boolean {
  return hourStartMs(markerMs) <= firstMs || markerMs - lastMs <= ABSENT_MS;
}

/** Whether a later sample of the hour of `last`, the last of `rollups`, needs a new rollup. */
function beginsStay(rollups: readonly Rollup[], last: Rollup, timeMs: number): boolean {
  if (Number.isNaN(last.staleMs) && !isPause(last, timeMs - last.lastMs)) return false;
  const earlier = rollups.at(-STAYS_PER_HOUR_MAX);
  return earlier === undefined || slotEndMs(earlier.firstMs) <= timeMs;
}

/** The usual interval of a slow series is no pause. */
function isPause({ firstMs, lastMs, count }: Rollup, silentMs: number): boolean {
  return silentMs > ABSENT_MS && silentMs * (count - 1) > 2 * (lastMs - firstMs);
}

/**
 * Merges two ascending lists of one series, idempotently. Where rollups overlap, those with more samples
 * remain, and those of `preferred` on a tie. Disjoint parts of one stay are joined. Other rollups are not
 * copied.
 */
export function mergeRollups(preferred: readonly Rollup[], others: readonly Rollup[]): Rollup[] {
  const disjoint = chooseDisjoint([...preferred, ...others].sort((a, b) => a.firstMs - b.firstMs));
  const merged: Rollup[] = [];
  for (const next of disjoint) {
    const last = merged.at(-1);
    const isSameHour = last !== undefined && next.firstMs < slotEndMs(last.firstMs);
    if (isSameHour && !beginsStay(merged, last, next.firstMs)) {
      const joined = { ...last };
      addRollup(joined, next, 'imported');
      merged[merged.length - 1] = joined;
    } else merged.push(next);
  }
  return merged;
}

/**
 * Returns the disjoint rollups that have the most samples together. A late sample can split one stay into two
 * smaller stays, so a comparison of pairs would keep the outdated rollup.
 */
function chooseDisjoint(sorted: readonly Rollup[]): Rollup[] {
  const findNext = (at: number): number => {
    const { lastMs } = sorted[at] as Rollup;
    let next = at + 1;
    while (next < sorted.length && (sorted[next] as Rollup).firstMs <= lastMs) next++;
    return next;
  };
  /** By position: the most samples that the rollups from there on can have. */
  const most = new Array<number>(sorted.length + 1).fill(0);
  const countWith = (at: number): number => (sorted[at] as Rollup).count + (most[findNext(at)] as number);
  for (let at = sorted.length - 1; at >= 0; at--) most[at] = Math.max(countWith(at), most[at + 1] as number);
  const chosen: Rollup[] = [];
  for (let at = 0; at < sorted.length;) {
    const isSkipped = countWith(at) < (most[at] as number);
    if (!isSkipped) chosen.push(sorted[at] as Rollup);
    at = isSkipped ? at + 1 : findNext(at);
  }
  return chosen;
}

/** A rollup that begins at `firstMs` has only samples before the returned time. */
export function slotEndMs(firstMs: number): number {
  return firstMs % HOUR_MS === 0 ? firstMs + 1 : hourStartMs(firstMs) + HOUR_MS;
}

/** Returns the first stay of each hour, then the second stay of each hour that has two, and so on. */
export function groupByStay(rollups: readonly Rollup[]): Rollup[][] {
  const groups: Rollup[][] = [];
  let stay = 0;
  let endMs = 0;
  for (const rollup of rollups) {
    stay = rollup.firstMs < endMs ? stay + 1 : 0;
    endMs = slotEndMs(rollup.firstMs);
    const group = groups[stay] ?? [];
    group.push(rollup);
    groups[stay] = group;
  }
  return groups;
}
