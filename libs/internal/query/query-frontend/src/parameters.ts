/** Reads the parameters of a Prometheus API request, in the formats that Prometheus accepts. */
import { Fault } from '@ringwatch/kernel';
import { ISO_TIME_EXAMPLE, parseIsoTime } from '@ringwatch/kernel/text';
import { parseDuration } from '@ringwatch/promql';

const DECIMAL = /^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i;
const RFC_3339 = /^.{10}T\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/;
/** The range of a JavaScript date, in both directions. */
const TIME_MS_MAX = 8.64e15;
/** Go clients send these for an unbounded range. */
const EXTREME_TIMES = new Map([
  ['-292273086-05-16T16:47:06Z', -Infinity],
  ['292277025-08-18T07:12:54.999999999Z', Infinity],
]);
/** The longest duration of Prometheus, about 292 years. */
const DURATION_MS_MAX = 2 ** 63 / 1e6;
const LIMIT_MAX = 2 ** 32 - 1;
const VALUE_CHARS_SHOWN = 64;

/** An empty parameter counts as absent. Every reader throws `invalid_argument` for a malformed value. */
export class Parameters {
  readonly #pairs: URLSearchParams;

  /** A value in the form takes precedence over one in the URL. */
  constructor(url: string, form = '') {
    const start = url.indexOf('?');
    const query = start < 0 ? '' : url.slice(start + 1);
    this.#pairs = new URLSearchParams(form === '' ? query : `${form}&${query}`);
  }

  get entries(): [name: string, value: string][] {
    return [...this.#pairs];
  }

  all(name: string): string[] {
    return this.#pairs.getAll(name);
  }

  text(name: string): string {
    return this.#pairs.get(name) ?? '';
  }

  flag(name: string): boolean {
    const text = this.text(name);
    if (!['', 'false', '0', 'true', '1'].includes(text))
      throw this.#malformed(name, 'boolean', 'use true or false');
    return text === 'true' || text === '1';
  }

  /** An evaluation time in Unix milliseconds. */
  timeMs(name: string): number | undefined {
    const timeMs = this.#parseTime(name);
    if (timeMs === undefined || Math.abs(timeMs) <= TIME_MS_MAX) return timeMs;
    throw this.#malformed(name, 'timestamp', `use at most ${TIME_MS_MAX / 1_000} Unix seconds`);
  }

  /** One end of the range of a listing, in Unix milliseconds. It may be arbitrarily far away. */
  boundMs(name: string): number | undefined {
    const timeMs = this.#parseTime(name);
    return timeMs === undefined ? undefined : Math.max(-TIME_MS_MAX, Math.min(TIME_MS_MAX, timeMs));
  }

  durationMs(name: string): number | undefined {
    const text = this.text(name);
    if (text === '') return undefined;
    const durationMs = DECIMAL.test(text) ? Math.round(Number(text) * 1_000) : parseDuration(text);
    if (durationMs !== undefined && Math.abs(durationMs) <= DURATION_MS_MAX) return durationMs;
    throw this.#malformed(name, 'duration', 'use seconds or a duration such as 1m30s, up to 292y');
  }

  /** A maximum number of results. 0 means no limit, and so does a negative number with `allowsNegative`. */
  limit(allowsNegative = false, name = 'limit'): number {
    const text = this.text(name) || '0';
    if (!(allowsNegative ? /^[+-]?\d+$/ : /^\+?\d+$/).test(text))
      throw this.#malformed(name, 'limit', 'use a non-negative integer');
    return Math.max(0, Math.min(LIMIT_MAX, Number(text)));
  }

  #parseTime(name: string): number | undefined {
    const text = this.text(name);
    if (text === '') return undefined;
    if (DECIMAL.test(text)) return Math.round(Number(text) * 1_000);
    // Prometheus rounds a Unix time to milliseconds, but truncates an RFC 3339 time.
    const time = RFC_3339.test(text) ? parseIsoTime(text.replace(/(\.\d{3})\d+/, '$1')) : undefined;
    const timeMs = time === undefined ? EXTREME_TIMES.get(text) : Math.round(time.seconds * 1_000);
    if (timeMs !== undefined) return timeMs;
    throw this.#malformed(name, 'timestamp', `use Unix seconds or RFC 3339, such as ${ISO_TIME_EXAMPLE}`);
  }

  #malformed(name: string, type: string, remedy: string): Fault {
    const shown = JSON.stringify(this.text(name).slice(0, VALUE_CHARS_SHOWN));
    return invalidParameter(name, `cannot parse ${shown} to a valid ${type}; ${remedy}`);
  }
}

export function invalidParameter(name: string, problem: string): Fault {
  return new Fault('invalid_argument', `invalid parameter "${name}": ${problem}`, {
    reason: 'invalid_query',
  });
}

/**
 * Decodes a label name from a URL path. After the prefix `U__`, `__` is an underscore and `_2e_` is the code
 * point U+002E. As in Prometheus, a name that is not escaped correctly is used literally.
 */
export function unescapeName(name: string): string {
  if (!name.startsWith('U__')) return name;
  let isValid = true;
  const decoded = name.slice(3).replaceAll(/__|_([\da-f]{1,6})_|_/gi, (escape, hex?: string) => {
    if (escape === '__') return '_';
    const code = Number.parseInt(hex ?? '', 16);
    isValid &&= code <= 0x10_ffff && (code < 0xd800 || code > 0xdfff);
    return isValid ? String.fromCodePoint(code) : '';
  });
  return isValid ? decoded : name;
}
