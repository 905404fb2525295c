/** Durations in the notation of Prometheus. */

/** The duration units in descending order, in milliseconds. */
export const UNITS = {
  y: 31_536_000_000,
  w: 604_800_000,
  d: 86_400_000,
  h: 3_600_000,
  m: 60_000,
  s: 1_000,
  ms: 1,
};
const DURATION = /^(?:(\d+)y)?(?:(\d+)w)?(?:(\d+)d)?(?:(\d+)h)?(?:(\d+)m)?(?:(\d+)s)?(?:(\d+)ms)?$/;

/** Parses a duration such as `1h30m`. @returns milliseconds, or undefined for any other text. */
export function parseDuration(text: string): number | undefined {
  const counts = text === '' ? undefined : DURATION.exec(text)?.slice(1);
  return counts && Object.values(UNITS).reduce((sum, unitMs, i) => sum + unitMs * Number(counts[i] ?? 0), 0);
}

const UNIT_NAMES = [
  ['day', UNITS.d],
  ['hour', UNITS.h],
  ['minute', UNITS.m],
  ['second', UNITS.s],
] as const;

/** Returns a rounded duration for a message, such as `1.44 minutes`. */
export function describeDuration(durationMs: number): string {
  const [unit, unitMs] = UNIT_NAMES.find(([, lengthMs]) => durationMs >= lengthMs) ?? UNIT_NAMES[3];
  const count = Number((durationMs / unitMs).toFixed(2));
  return `${count} ${unit}${count === 1 ? '' : 's'}`;
}
