/** Parses the test scripts of Prometheus (`promqltest`). */
import { NO_LABELS, withLabels } from '../src/labels.ts';
import type { Labels } from '../src/series-source.ts';
import { IDENTIFIER, LABEL_NAME, Scanner } from '../src/syntax/scanner.ts';
import { parseDuration, parseSampleValue } from '../src/text.ts';
import { expandHistograms, type ScriptHistogram } from './histogram-notation.ts';

/** `undefined` is an omitted sample. */
export type Point = number | 'stale' | ScriptHistogram | undefined;

export interface SeriesLine {
  readonly labels: Labels;
  readonly points: readonly Point[];
  /** True for a line that gives start timestamps, not samples. */
  readonly isStartTimes: boolean;
}

export interface Range {
  readonly startMs: number;
  readonly endMs: number;
  readonly stepMs: number;
}

export interface Expectation {
  /** `fail`, `warn`, `info`, `no_warn`, `no_info`, `ordered` or `string`. */
  readonly kind: string;
  readonly matches: (text: string) => boolean;
}

export interface Eval {
  readonly kind: 'eval';
  readonly line: number;
  readonly query: string;
  readonly time: number | Range;
  /** The times of the expected points. */
  readonly resultTimes: number | Range;
  readonly expectations: readonly Expectation[];
  readonly series: readonly SeriesLine[];
}

export type Command =
  | { readonly kind: 'clear' }
  | {
      readonly kind: 'load';
      readonly stepMs: number;
      readonly withNativeHistograms: boolean;
      readonly series: readonly SeriesLine[];
    }
  | Eval;

const COMMAND = /^(?:clear\b|load(?:_with_nhcb)?\s|eval(?:_\w+)?\s)/;
const EVAL = /^eval(?:_(\w+))?\s+(?:instant(?:\s+at\s+(\S+))?|range\s+(from(?:\s+\S+){5}))\s+(.*)$/;
const RANGE = /from\s+(\S+)\s+to\s+(\S+)\s+step\s+(\S+)/;
const SERIES = /^([\w:]*\s*(?:\{(?!\{)(?:"(?:[^"\\]|\\.)*"|'[^']*'|`[^`]*`|[^"'`}])*\})?)(@st)?(.*)$/;
const NUMBER = String.raw`(?:inf|nan|[\d.]+(?:e[+-]?\d+)?)`;
const EXPANSION = new RegExp(`^([+-]?${NUMBER})([+-]${NUMBER})?x(\\d+)$`, 'i');

/** @throws an error that names the line of a command that it does not understand. */
export function parseScript(text: string): Command[] {
  const blocks: { line: number; head: string; body: string[] }[] = [];
  for (const [i, raw] of text.split('\n').entries()) {
    const line = raw.trim();
    if (line === '' || line.startsWith('#')) continue;
    if (COMMAND.test(line)) blocks.push({ line: i + 1, head: line, body: [] });
    else blocks.at(-1)?.body.push(line);
  }
  return blocks.map(({ line, head, body }) => {
    try {
      if (head.startsWith('clear')) return { kind: 'clear' };
      if (head.startsWith('eval')) return parseEval(line, head, body);
      const [command, step = ''] = head.split(/\s+/);
      return {
        kind: 'load',
        stepMs: timeOf(step),
        withNativeHistograms: command !== 'load',
        series: body.map(parseSeries),
      };
    } catch (cause) {
      throw new Error(`line ${line}: ${String(cause)}`, { cause });
    }
  });
}

function parseEval(line: number, head: string, body: readonly string[]): Eval {
  const [, legacy, at, range, query = ''] = EVAL.exec(head) ?? [];
  const time = range === undefined ? timeOf(at ?? '0') : rangeOf(range);
  const expectations: Expectation[] = legacy === undefined ? [] : [{ kind: legacy, matches: () => true }];
  const series: SeriesLine[] = [];
  let resultTimes = time;
  for (const text of body) {
    if (/^expect\s+range vector/.test(text)) resultTimes = rangeOf(text);
    else if (/^expect(?:ed_fail_\w+)?\s/.test(text)) expectations.push(parseExpectation(text));
    else series.push(parseSeries(parseSampleValue(text) === undefined ? text : `{} ${text}`));
  }
  return { kind: 'eval', line, query, time, resultTimes, expectations, series };
}

function parseExpectation(text: string): Expectation {
  const modern = text
    .replace('expected_fail_message', 'expect fail msg:')
    .replace('expected_fail_regexp', 'expect fail regex:');
  const [, kind = '', form, rest = ''] = /^expect\s+(\w+)\s*(?:(msg|regex):)?\s*(.*)$/.exec(modern) ?? [];
  if (kind === 'string') return { kind, matches: (value) => value === new Scanner(rest).readString() };
  if (form === 'regex') return { kind, matches: (value) => new RegExp(rest).test(value) };
  return { kind, matches: (value) => form === undefined || value === rest };
}

function parseSeries(text: string): SeriesLine {
  const [, metric = '', startTimes, values = ''] = SERIES.exec(text) ?? [];
  const labels = parseLabels(metric);
  if (startTimes !== undefined) return { labels, points: [], isStartTimes: true };
  const items = values.replace(/#.*/, '').match(/(?:\{\{.*?\}\}|\S)+/g) ?? [];
  return { labels, points: items.flatMap(expand), isStartTimes: false };
}

function parseLabels(text: string): Labels {
  const scanner = new Scanner(text);
  const pairs: [string, string | undefined][] = [['__name__', scanner.read(IDENTIFIER)]];
  for (scanner.accept('{'); !scanner.isAtEnd && !scanner.accept('}'); scanner.accept(',')) {
    const name = scanner.readString() ?? scanner.read(LABEL_NAME);
    if (name === undefined) throw scanner.unexpected('labels');
    pairs.push(scanner.accept('=') ? [name, scanner.readString()] : ['__name__', name]);
  }
  return withLabels(NO_LABELS, pairs);
}

/** `a+bxn` is `a` followed by n values that each add b. `_xn` omits n samples. */
function expand(item: string): Point[] {
  const times = Number(/x(\d+)$/.exec(item)?.[1] ?? Number.NaN);
  if (item.startsWith('_')) return Array.from({ length: Number.isNaN(times) ? 1 : times }, () => undefined);
  if (item.startsWith('{{')) return expandHistograms(item);
  if (item === 'stale') return [item];
  const [, first = item, increment = '0'] = EXPANSION.exec(item) ?? [];
  const [start, step] = [parseSampleValue(first), parseSampleValue(increment)];
  if (start === undefined || step === undefined) throw new Error(`cannot parse the value ${item}`);
  const points = [start];
  for (let i = 0; i < times; i++) points.push((points[i] as number) + step);
  return points;
}

function rangeOf(text: string): Range {
  const [startMs = 0, endMs = 0, stepMs = 0] = RANGE.exec(text)?.slice(1).map(timeOf) ?? [];
  return { startMs, endMs, stepMs };
}

function timeOf(text: string): number {
  const timeMs = parseDuration(text) ?? Math.round(Number(text) * 1_000);
  if (Number.isNaN(timeMs)) throw new Error(`cannot parse the time ${text}`);
  return timeMs;
}
