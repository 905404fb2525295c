/** How far back the charts reach: a valid duration, such as `90m` or `1d12h`. */
export type Range = string;

/** `15d` equals the default history retention. */
export const PRESETS: readonly Range[] = '1m 5m 15m 30m 1h 3h 6h 12h 24h 2d 7d 15d 30d 90d'.split(' ');

/** PromQL's units, and Grafana's `M` for a month. */
const UNIT_SECONDS = { y: 31_536_000, M: 2_592_000, w: 604_800, d: 86_400, h: 3_600, m: 60, s: 1 };
export const RANGE_MAX_SECONDS = 10 * UNIT_SECONDS.y;
export const RANGE_FORM = 'a duration from 1s to 10y, such as 90m or 3d';
const PART = /(\d+)([yMwdhms])/g;

export function secondsOfRange(range: Range): number {
  let seconds = 0;
  for (const [, count, unit] of range.matchAll(PART))
    seconds += Number(count) * UNIT_SECONDS[unit as keyof typeof UNIT_SECONDS];
  return seconds;
}

export function isRange(text: string): boolean {
  if (!/^(\d{1,9}[yMwdhms]){1,7}$/.test(text)) return false;
  const seconds = secondsOfRange(text);
  return seconds >= 1 && seconds <= RANGE_MAX_SECONDS;
}

/** Returns the range of this length, in whole seconds and within the limits. PromQL accepts it too. */
export function rangeOfSeconds(seconds: number): Range {
  let rest = Math.min(RANGE_MAX_SECONDS, Math.max(1, Math.round(seconds)));
  const preset = PRESETS.find((range) => secondsOfRange(range) === rest);
  if (preset !== undefined) return preset;
  let range = '';
  for (const unit of ['d', 'h', 'm', 's'] as const) {
    const count = Math.floor(rest / UNIT_SECONDS[unit]);
    if (count > 0) range += `${count}${unit}`;
    rest %= UNIT_SECONDS[unit];
  }
  return range;
}
