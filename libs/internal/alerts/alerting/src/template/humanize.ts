/** The `humanize` functions of Prometheus' templates. */
import { formatFloat } from './float.ts';
import { timeAt } from './time.ts';

const DECIMAL_PREFIXES = ['k', 'M', 'G', 'T', 'P', 'E', 'Z', 'Y'];
const BINARY_PREFIXES = DECIMAL_PREFIXES.map((prefix) => `${prefix}i`);
const FRACTION_PREFIXES = ['m', 'u', 'n', 'p', 'f', 'a', 'z', 'y'];
/** Go holds times and durations in 64-bit integers. */
const INT64_LIMIT = 2 ** 63;

const fourDigits = (value: number): string => formatFloat(value, 'g', 4);

function scaledDown(value: number, base: number, prefixes: readonly string[]): string {
  let [scaled, steps] = [value, 0];
  for (; steps < prefixes.length && Math.abs(scaled) >= base; steps++) scaled /= base;
  return fourDigits(scaled) + (prefixes[steps - 1] ?? '');
}

function scaledUp(value: number): string {
  let [scaled, steps] = [value, 0];
  for (; steps < FRACTION_PREFIXES.length && scaled !== 0 && Math.abs(scaled) < 1; steps++) scaled *= 1_000;
  return fourDigits(scaled) + (FRACTION_PREFIXES[steps - 1] ?? '');
}

function duration(seconds: number): string | undefined {
  if (Math.abs(seconds) < 60) return `${scaledUp(seconds)}s`;
  if (Math.abs(seconds) >= INT64_LIMIT) return undefined;
  const whole = BigInt(Math.trunc(Math.abs(seconds)));
  const counts = [whole / 86_400n, (whole / 3_600n) % 24n, (whole / 60n) % 60n, whole % 60n];
  const parts = counts.map((count, index) => `${count}${'dhms'.charAt(index)}`);
  return (seconds < 0 ? '-' : '') + parts.slice(counts.findIndex((count) => count > 0n)).join(' ');
}

function timestamp(seconds: number): string | undefined {
  return Math.abs(seconds * 1e9) > INT64_LIMIT ? undefined : timeAt(seconds).text;
}

/** Returns undefined for a value that is out of range. */
export type Humanizer = (value: number) => string | undefined;

const ifFinite =
  (humanizer: Humanizer): Humanizer =>
  (value) =>
    Number.isFinite(value) ? humanizer(value) : fourDigits(value);

export const HUMANIZERS: ReadonlyMap<string, Humanizer> = new Map([
  [
    'humanize',
    ifFinite((value) => (Math.abs(value) < 1 ? scaledUp(value) : scaledDown(value, 1_000, DECIMAL_PREFIXES))),
  ],
  ['humanize1024', ifFinite((value) => scaledDown(value, 1_024, BINARY_PREFIXES))],
  ['humanizeDuration', ifFinite(duration)],
  ['humanizePercentage', (value) => `${fourDigits(value * 100)}%`],
  ['humanizeTimestamp', ifFinite(timestamp)],
]);
