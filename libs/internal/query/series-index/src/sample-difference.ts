/** Finds the part of a series that a load changes, which is usually a few late samples. Hot path. */
import type { Samples, TimeSpan } from './sample-buffer.ts';

export interface Difference {
  /** Both series have the same samples outside it. */
  readonly span: TimeSpan;
  /** The wanted samples in the span. */
  readonly samples: Samples;
}

/** @returns undefined if both are equal. */
export function findDifference(own: Samples, wanted: Samples): Difference | undefined {
  let ownEnd = own.values.length;
  let end = wanted.values.length;
  let first = 0;
  while (first < Math.min(ownEnd, end) && areEqual(own, first, wanted, first)) first++;
  while (first < Math.min(ownEnd, end) && areEqual(own, ownEnd - 1, wanted, end - 1)) {
    ownEnd--;
    end--;
  }
  const samples = {
    timestamps: wanted.timestamps.subarray(first, end),
    values: wanted.values.subarray(first, end),
    stale: wanted.stale?.subarray(first, end),
  };
  const parts = [own.timestamps.subarray(first, ownEnd), samples.timestamps];
  const bounds = parts.flatMap((part) => (part.length === 0 ? [] : ([part[0], part.at(-1)] as number[])));
  if (bounds.length === 0) return undefined;
  return { span: { startMs: Math.min(...bounds), endMs: Math.max(...bounds) }, samples };
}

function areEqual(a: Samples, i: number, b: Samples, k: number): boolean {
  return (
    a.timestamps[i] === b.timestamps[k] &&
    Object.is(a.values[i], b.values[k]) &&
    (a.stale?.[i] ?? 0) === (b.stale?.[k] ?? 0)
  );
}
