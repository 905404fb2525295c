import type { Missing } from '@ringwatch/contracts';

/** One gap of a response as text: `history from 2026-01-01T00:00:00.000Z to …: store unavailable`. */
export function describeMissing({ what, from, to, why }: Missing): string {
  const since = from === undefined ? '' : ` from ${formatTime(from)}`;
  const until = to === undefined ? '' : ` to ${formatTime(to)}`;
  return `${what}${since}${until}: ${why}`;
}

/** A query can name a time outside the range of `Date`; that time stays a number. */
function formatTime(seconds: number): string {
  const date = new Date(seconds * 1_000);
  return Number.isNaN(date.getTime()) ? String(seconds) : date.toISOString();
}
