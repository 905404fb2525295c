/**
 * Parses the Prometheus text format and OpenMetrics 1.0.
 *
 * 1. Parsing has two steps. {@link parseExposition} returns each series as the text that the target wrote,
 *    and {@link parseSeries} validates that text. A scraper caches the second step between scrapes.
 * 2. The parser accepts CRLF line ends, a byte order mark and extra blanks. It does not check that the
 *    samples of a family agree with its type, and it skips exemplars.
 * 3. OpenMetrics must end with `# EOF`, which detects a truncated response.
 * 4. As in Prometheus, a label value may span lines, commas between labels are optional, and a line that
 *    starts with a NUL byte ends the text.
 * 5. Every pattern runs in linear time.
 */
import { Fault } from '@ringwatch/kernel';
import { parseSeriesKey, type SeriesKey } from '@ringwatch/metrics';

export type ExpositionFormat = 'text' | 'openmetrics';

export interface ExposedSample {
  readonly kind: 'sample';
  /** The metric name and labels, as written. */
  readonly series: string;
  readonly value: number;
  /** Unix milliseconds, if the target states a timestamp. */
  readonly timeMs: number | undefined;
  readonly line: number;
}

/** A `# HELP`, `# TYPE` or `# UNIT` line. */
export interface ExposedDescriptor {
  readonly kind: 'help' | 'type' | 'unit';
  readonly name: string;
  readonly text: string;
}

/** A sample whose line exceeds the limit. Such a line is not parsed. */
export interface OversizedSample {
  readonly kind: 'oversized';
  readonly excerpt: string;
}

/** Maximum characters in a line. */
export const LINE_LENGTH_MAX = 65_536;
const EXCERPT_LENGTH = 60;

const NAME = String.raw`[a-zA-Z_:][\w:]*`;
const QUOTED = String.raw`"[^"\\]*(?:\\.[^"\\]*)*"`;
const BRACES = String.raw`\{[^"{}]*(?:${QUOTED}[^"{}]*)*\}`;
const SERIES = new RegExp(String.raw`^(?:(?:${NAME}[ \t]*)?${BRACES}|${NAME}(?=[ \t]|[+.-]\S+$))`, 's');
const WHOLE_LABELS = new RegExp(String.raw`^[^"{}\n]*\{[^"{}\n]*(?:${QUOTED}[^"{}\n]*)*\}`, 's');
const QUOTED_AND_NEXT = new RegExp(String.raw`(${QUOTED}) *(?=([\w"])?)`, 'gs');
const STRICT_LABELS = /^\{(?:\w+="[^"\\\t\n]*",)*(?:\w+="[^"\\\t\n]*")?\}$/;
const DESCRIPTOR = new RegExp(String.raw`^#[ \t]+(HELP|TYPE|UNIT)[ \t]+(${NAME}|${QUOTED})(?:[ \t]|$)`, 's');
const EXEMPLAR = new RegExp(String.raw`^#[ \t]+${BRACES}[ \t]+\S+(?:[ \t]+\S+)?$`, 's');
const QUOTED_OR_TAB = new RegExp(String.raw`${QUOTED}|\t`, 'gs');
const LABEL = new RegExp(String.raw`(\w+|${QUOTED})(?:[ \t]*=[ \t]*(${QUOTED}))?`, 'gs');
const BLANKS = /[ \t]+/;
const DECIMAL = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i;
const NOT_FINITE = /^[+-]?(?:nan|inf|infinity)$/i;
const INTEGER = /^-?\d+$/;
const TYPES = new Set([
  'counter',
  'gauge',
  'histogram',
  'gaugehistogram',
  'summary',
  'info',
  'stateset',
  'unknown',
]);

/** @throws {Fault} `invalid_argument` with the reason `exposition_malformed` and the line number. */
export function* parseExposition(
  text: string,
  format: ExpositionFormat,
): Generator<ExposedSample | ExposedDescriptor | OversizedSample> {
  let isEnded = false;
  let number = 0;
  for (let start = 0; start < text.length;) {
    let end = endOfLine(text, start);
    let line = text.slice(start, end).trim();
    const isSample = line[0] !== '#' && line.length <= LINE_LENGTH_MAX;
    let series = isSample ? SERIES.exec(line)?.[0] : undefined;
    const maySpanLines = isSample && series?.at(-1) !== '}' && line.includes('"');
    if (maySpanLines) {
      end = endOfEntry(text, start);
      line = text.slice(start, end).trim();
      series = undefined;
    }
    number++;
    start = end + 1;
    if (line[0] === '\0') break;
    if (line === '') continue;
    if (isEnded) throw malformedLine(number, 'there is data after "# EOF"');
    if (line.length > LINE_LENGTH_MAX) {
      if (line[0] !== '#') yield { kind: 'oversized', excerpt: excerpt(line) };
    } else if (line[0] !== '#') yield parseSample(line, number, format, series);
    else if (format === 'openmetrics' && line === '# EOF') isEnded = true;
    else {
      const descriptor = parseDescriptor(line, number, format);
      if (descriptor !== undefined) yield descriptor;
    }
    if (maySpanLines) number += line.split('\n').length - 1;
  }
  if (format === 'openmetrics' && !isEnded)
    throw malformedLine(number, 'OpenMetrics must end with "# EOF"; the response may be truncated');
}

/** Returns the end of the line at `start`, or of a later line if a label value contains a line feed. */
function endOfEntry(text: string, start: number): number {
  const series = WHOLE_LABELS.exec(text.slice(start, start + LINE_LENGTH_MAX))?.[0] ?? '';
  return endOfLine(text, start + series.length);
}

function endOfLine(text: string, from: number): number {
  const feed = text.indexOf('\n', from);
  return feed < 0 ? text.length : feed;
}

/** Returns the name and labels of a sample. @throws {Fault} as {@link parseExposition}. */
export function parseSeries({ series, line }: ExposedSample): SeriesKey {
  const brace = series.indexOf('{');
  if (brace < 0 && series !== '__proto__') return { name: series, labels: [] };
  const cut = brace < 0 ? series.length : brace;
  const braces = series.slice(cut);
  const strict = STRICT_LABELS.test(braces) ? braces : toStrictLabels(braces);
  try {
    return parseSeriesKey(series.slice(0, cut).trimEnd() + strict);
  } catch (error) {
    throw error instanceof Fault ? malformedLine(line, error.detail) : error;
  }
}

/** Adds the escapes and commas that a series key requires. */
function toStrictLabels(braces: string): string {
  const escaped = braces.replace(QUOTED_OR_TAB, toKeySyntax);
  return escaped.replace(QUOTED_AND_NEXT, (_, quoted: string, next?: string) =>
    next === undefined ? quoted : `${quoted},`,
  );
}

/** The names of the labels with an empty value, which {@link parseSeries} omits. */
export function emptyLabelsOf({ series }: ExposedSample): string[] {
  if (!series.includes('""')) return [];
  const empty = [...series.matchAll(LABEL)].filter(([, , value]) => value === '""');
  return empty.map(([, name = '']) => (name[0] === '"' ? unescapeText(name.slice(1, -1), true) : name));
}

/** Parses a number as Prometheus does. Returns undefined for other text, and for a number out of range. */
export function parseNumber(text: string): number | undefined {
  if (DECIMAL.test(text)) {
    const value = Number(text);
    return Number.isFinite(value) ? value : undefined;
  }
  if (!NOT_FINITE.test(text)) return undefined;
  if (/nan/i.test(text)) return Number.NaN;
  return text[0] === '-' ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY;
}

/** As in Prometheus, a backslash that starts no escape sequence stands for itself. */
function toKeySyntax(token: string): string {
  if (token === '\t') return ' ';
  return token
    .replace(/\\(.)/gs, (pair, char: string) => ('\\"n'.includes(char) ? pair : `\\${pair}`))
    .replaceAll('\n', '\\n');
}

/** Parses a trimmed line that is no comment. @throws {Fault} as {@link parseExposition}. */
export function parseSample(
  text: string,
  line: number,
  format: ExpositionFormat,
  series = SERIES.exec(text)?.[0],
): ExposedSample {
  if (series === undefined) {
    const cause = text.includes('{') && !text.includes('}') ? 'a closing brace is missing: ' : '';
    throw malformedLine(
      line,
      `${cause}expected a sample such as name{label="value"} 1, got ${excerpt(text)}`,
    );
  }
  let rest = text.slice(series.length);
  const hash = format === 'openmetrics' ? rest.indexOf(' #') : -1;
  if (hash >= 0) {
    if (!EXEMPLAR.test(rest.slice(hash + 1)))
      throw malformedLine(line, `${excerpt(rest.slice(hash + 1))} is not an exemplar`);
    rest = rest.slice(0, hash);
  }
  const fields = rest.trim().split(BLANKS, 3);
  const value = parseNumber(fields[0] as string);
  if (value === undefined)
    throw malformedLine(
      line,
      `the value ${excerpt(fields[0] as string)} is not a 64-bit float; write it like 1234.5`,
    );
  if (fields[2] !== undefined) throw malformedLine(line, `${excerpt(fields[2])} follows the timestamp`);
  const timeMs = fields[1] === undefined ? undefined : parseTimestamp(fields[1], line, format);
  return { kind: 'sample', series, value, timeMs, line };
}

function parseTimestamp(text: string, line: number, format: ExpositionFormat): number {
  const isSeconds = format === 'openmetrics';
  const timeMs = Math.round(Number(text) * (isSeconds ? 1_000 : 1));
  // A time in nanoseconds costs only its sample, which the brokers refuse.
  if ((isSeconds ? DECIMAL : INTEGER).test(text) && Math.abs(Number(text)) <= 2 ** 63)
    return Math.max(Number.MIN_SAFE_INTEGER, Math.min(timeMs, Number.MAX_SAFE_INTEGER));
  const unit = isSeconds ? 'seconds' : 'whole milliseconds';
  throw malformedLine(line, `the timestamp ${excerpt(text)} is not a Unix time in ${unit}`);
}

/** Returns undefined for an ordinary comment. */
function parseDescriptor(
  comment: string,
  line: number,
  format: ExpositionFormat,
): ExposedDescriptor | undefined {
  const match = DESCRIPTOR.exec(comment);
  if (match === null) return undefined;
  const [head, keyword, written] = match as unknown as [string, string, string];
  const name = written[0] === '"' ? unescapeText(written.slice(1, -1), true) : written;
  const text = comment.slice(head.length).trimStart();
  if (keyword === 'HELP') return { kind: 'help', name, text: unescapeText(text, format === 'openmetrics') };
  if (keyword === 'UNIT') return format === 'openmetrics' ? { kind: 'unit', name, text } : undefined;
  const type = text === 'untyped' ? 'unknown' : text;
  if (!TYPES.has(type)) throw malformedLine(line, `${excerpt(text)} is not a metric type`);
  return { kind: 'type', name, text: type };
}

function unescapeText(text: string, hasEscapedQuotes: boolean): string {
  const escapes = hasEscapedQuotes ? /\\([\\n"])/g : /\\([\\n])/g;
  return text.replace(escapes, (_, char: string) => (char === 'n' ? '\n' : char));
}

export function excerpt(text: string): string {
  return JSON.stringify(text.length > EXCERPT_LENGTH ? `${text.slice(0, EXCERPT_LENGTH)}…` : text);
}

function malformedLine(line: number, problem: string): Fault {
  return new Fault('invalid_argument', `cannot parse line ${line}: ${problem}`, {
    reason: 'exposition_malformed',
  });
}
