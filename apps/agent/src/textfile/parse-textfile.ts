/**
 * Parses the Prometheus text exposition format, version 0.0.4.
 *
 * 1. A file is accepted whole or not at all. The last sample must end with a line feed, because a file that
 *    is still being written could otherwise yield a truncated number.
 * 2. Comments, including `# HELP` and `# TYPE`, are ignored: a series is a counter if it ends in `_total`.
 * 3. NaN and infinite values become absent values, because a report cannot contain them.
 * 4. A byte order mark and CRLF line ends are accepted. Timestamps are rejected, as in node exporter.
 */
import { isUtf8 } from 'node:buffer';
import { Fault } from '@ringwatch/kernel';
import { canonicalSeriesKey, DEFAULT_LIMITS } from '@ringwatch/metrics';

const NAME = /^(?:[a-zA-Z_:][a-zA-Z0-9_:]*)?/;
const DECIMAL = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i;
const NOT_FINITE = /^[+-]?(?:nan|inf|infinity)$/i;
const EXCERPT_LENGTH = 60;

/**
 * Returns the values by canonical series key.
 * @throws {Fault} `invalid_argument`, with the line number and the remedy.
 */
export function parseTextfile(bytes: Buffer, seriesMax: number): Map<string, number> {
  if (!isUtf8(bytes) || bytes.includes(0)) throw invalid('the file is not UTF-8 text; save it as UTF-8');
  const lines = bytes.toString('utf8').split('\n');
  const values = new Map<string, number>();
  for (const [i, raw] of lines.entries()) {
    const line = raw.trim(); // Also removes a byte order mark and a carriage return.
    if (line.includes('\r')) throw invalid(`line ${i + 1}: a carriage return; end lines with a line feed`);
    if (line === '' || line.startsWith('#')) continue;
    try {
      if (i === lines.length - 1) throw invalid('the file may be incomplete; end it with a line feed');
      const [key, value] = parseSample(line);
      if (values.has(key)) throw invalid(`the series ${excerpt(key)} occurs twice; remove one sample`);
      if (values.size >= seriesMax) throw invalid(`more than ${seriesMax} series; write fewer series`);
      values.set(key, value);
    } catch (error) {
      throw error instanceof Fault ? invalid(`line ${i + 1}: ${error.detail}`) : error;
    }
  }
  return values;
}

function parseSample(line: string): [key: string, value: number] {
  const name = NAME.exec(line)?.[0] ?? '';
  const afterName = line.slice(name.length);
  const hasBraces = /^[ \t]*\{/.test(afterName);
  if (!hasBraces && (name === '' || !/^[ \t]/.test(afterName)))
    throw invalid(`expected a metric name ([a-zA-Z_:][a-zA-Z0-9_:]*) and a value, got ${excerpt(line)}`);
  const { braces, rest } = hasBraces ? splitBraces(afterName.trimStart()) : { braces: '', rest: afterName };
  const key = canonicalSeriesKey(name + braces);
  const { seriesKeyBytesMax } = DEFAULT_LIMITS;
  if (Buffer.byteLength(key) > seriesKeyBytesMax)
    throw invalid(`the series ${excerpt(key)} is longer than ${seriesKeyBytesMax} bytes; shorten its labels`);
  const [text = '', further] = rest.trim().split(/[ \t]+/, 2);
  if (!DECIMAL.test(text) && !NOT_FINITE.test(text))
    throw invalid(`the value ${excerpt(text)} is not a number; write it like 1234.5`);
  if (further !== undefined)
    throw invalid(`${excerpt(further)} follows the value; remove it (timestamps are not supported)`);
  const value = Number(text);
  return [key, Number.isFinite(value) ? value : Number.NaN];
}

/** Splits `text` after its closing brace, and replaces the tabs between its items with spaces. */
function splitBraces(text: string): { braces: string; rest: string } {
  let braces = '';
  let isQuoted = false;
  for (let at = 0; at < text.length; at++) {
    const char = text.charAt(at);
    if (isQuoted && char === '\\') braces += char + text.charAt(++at);
    else braces += !isQuoted && char === '\t' ? ' ' : char;
    if (char === '"') isQuoted = !isQuoted;
    if (char === '}' && !isQuoted) return { braces, rest: text.slice(at + 1) };
  }
  throw invalid(`a closing ${isQuoted ? 'quote' : 'brace'} is missing in ${excerpt(text)}`);
}

function excerpt(text: string): string {
  return JSON.stringify(text.length > EXCERPT_LENGTH ? `${text.slice(0, EXCERPT_LENGTH)}…` : text);
}

function invalid(message: string): Fault {
  return new Fault('invalid_argument', message, { reason: 'textfile_malformed' });
}
