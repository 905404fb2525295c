/** Converts the times of a typed query to Unix seconds, before its parameters are validated. */
import { parseTime } from '@ringwatch/kernel/text';

const TIME_PARAMETERS = new Set(['at', 'start', 'end']);

/** All relative times refer to the same `nowMs`. An invalid time stays as it is, for the schema to reject. */
export function resolveTimes(parameters: unknown, nowMs: number): unknown {
  if (typeof parameters !== 'object' || parameters === null || Array.isArray(parameters)) return parameters;
  const resolve = (name: string, value: unknown): unknown =>
    TIME_PARAMETERS.has(name) && typeof value === 'string' ? (secondsOf(value, nowMs) ?? value) : value;
  return Object.fromEntries(Object.entries(parameters).map(([name, value]) => [name, resolve(name, value)]));
}

/** A plus sign that the client did not escape in the URL, as in `+01:00`, arrives as a space. */
function secondsOf(text: string, nowMs: number): number | undefined {
  return parseTime(text, nowMs) ?? parseTime(text.replace(/ (?=\d[^ ]*$)/, '+'), nowMs);
}
