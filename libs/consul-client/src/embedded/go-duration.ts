/** Durations in Go's syntax, which Consul's API uses: `15s`, `1m30s`. A number means nanoseconds. */
import { Fault } from '@ringwatch/kernel';

const UNITS_MS: Readonly<Record<string, number>> = {
  ns: 1e-6,
  us: 1e-3,
  µs: 1e-3,
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
};
const PART = /(\d{1,9}(?:\.\d{1,9})?)(ns|us|µs|ms|s|m|h)/g;

/**
 * Parses `value` to milliseconds.
 * @throws {Fault} `invalid_argument`, naming the field `name`.
 */
export function durationMs(name: string, value: unknown): number {
  if (typeof value === 'number' && value >= 0) return value / 1e6;
  const parts = typeof value === 'string' ? [...value.matchAll(PART)] : [];
  if (parts.length === 0 || parts.map(([part]) => part).join('') !== value)
    throw new Fault('invalid_argument', `Invalid ${name}: ${String(value).slice(0, 40)}`);
  return parts.reduce(
    (sum, [, count, unit]) => sum + Number(count) * (UNITS_MS[unit as string] as number),
    0,
  );
}
