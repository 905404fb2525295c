/** The forms of a time that queries and commands accept. */
import { ISO_TIME_EXAMPLE, parseIsoTime } from './iso-time.ts';

/** For error messages and help texts. */
export const TIME_FORMS = `Unix seconds, ISO 8601 such as ${ISO_TIME_EXAMPLE}, now or now-1h`;

const UNIT_MS = { y: 31_536e6, w: 6_048e5, d: 864e5, h: 36e5, m: 6e4, s: 1e3, ms: 1 };
/** Units go from the longest to the shortest, as in a PromQL duration. */
const COUNTS = Object.keys(UNIT_MS).map((unit) => String.raw`(?:(\d{1,15})${unit})?`);
const RELATIVE = new RegExp(String.raw`^now(?:([+-])(?=\d)${COUNTS.join('')})?$`);
const UNIX_SECONDS = /^\d+(\.\d+)?$/;

/**
 * Parses Unix seconds, ISO 8601 (UTC unless it has an offset), `now`, or an offset such as `now-1h30m`.
 * @returns Unix seconds, or undefined for any other text. The caller checks the range of the result.
 */
export function parseTime(text: string, nowMs: number): number | undefined {
  if (UNIX_SECONDS.test(text)) return Number(text);
  const relative = RELATIVE.exec(text);
  if (relative === null) return parseIsoTime(text)?.seconds;
  const [, sign, ...counts] = relative;
  const offsetMs = Object.values(UNIT_MS).reduce((sum, ms, i) => sum + ms * Number(counts[i] ?? 0), 0);
  return (sign === '-' ? nowMs - offsetMs : nowMs + offsetMs) / 1_000;
}
