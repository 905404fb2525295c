/**
 * Reads a `*.prom` file with the scraper's parser of samples.
 *
 * 1. A file is accepted whole or not at all. The last sample must end with a line feed, because a file that
 *    is still being written could otherwise yield a truncated number.
 * 2. Comments, including `# HELP` and `# TYPE`, are ignored: a series is a counter if it ends in `_total`.
 * 3. NaN and infinite values become absent values, because a report cannot contain them.
 * 4. A byte order mark and CRLF line ends are accepted. Timestamps are rejected, as in node exporter.
 */
import { isUtf8 } from 'node:buffer';
import { Fault } from '@ringwatch/kernel';
import { DEFAULT_LIMITS, formatSeriesKey } from '@ringwatch/metrics';
import { excerpt, parseSample, parseSeries } from '@ringwatch/scrape';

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
    if (line.includes('\r')) throw invalidLine(i + 1, 'a carriage return; end lines with a line feed');
    if (line === '' || line.startsWith('#')) continue;
    if (i === lines.length - 1)
      throw invalidLine(i + 1, 'the file may be incomplete; end it with a line feed');
    const { key, value } = readSample(line, i + 1);
    if (values.has(key))
      throw invalidLine(i + 1, `the series ${excerpt(key)} occurs twice; remove one sample`);
    if (values.size >= seriesMax)
      throw invalidLine(i + 1, `more than ${seriesMax} series; write fewer series`);
    values.set(key, value);
  }
  return values;
}

function readSample(text: string, line: number): { key: string; value: number } {
  const sample = parseSample(text, line, 'text');
  if (sample.timeMs !== undefined)
    throw invalidLine(line, `"${sample.timeMs}" follows the value; remove it (timestamps are not supported)`);
  const { name, labels } = parseSeries(sample);
  const key = formatSeriesKey(name, Object.fromEntries(labels));
  const { seriesKeyBytesMax } = DEFAULT_LIMITS;
  if (Buffer.byteLength(key) > seriesKeyBytesMax)
    throw invalidLine(
      line,
      `the series ${excerpt(key)} is longer than ${seriesKeyBytesMax} bytes; shorten its labels`,
    );
  return { key, value: Number.isFinite(sample.value) ? sample.value : Number.NaN };
}

function invalidLine(line: number, problem: string): Fault {
  return invalid(`line ${line}: ${problem}`);
}

function invalid(message: string): Fault {
  return new Fault('invalid_argument', message, { reason: 'textfile_malformed' });
}
