/** The single values that stat, gauge, bar gauge and pie panels show. */
import type { Panel } from '../schema.ts';
import { appearanceOf, type StyledField, type StyledFrame } from './field-style.ts';
import { fieldTest } from './frame.ts';
import { reduceCells, type Cell } from './reduce.ts';

export interface Reading {
  readonly name: string;
  readonly value: Cell;
  readonly field: StyledField;
  /** The source of the value, for data links. A reduced value has the last row. */
  readonly frame: StyledFrame;
  readonly row: number;
  /** The last value of a series that has ended before the time shown. `value` is null then. */
  readonly ended?: { readonly value: Cell; readonly timeMs: number };
}

/** Returns the reading of a panel without data, if the panel gives a missing value a colour. */
export function missingReadingOf({ type, style = {} }: Panel): Reading | undefined {
  if (type === 'pie' || appearanceOf(null, style, { min: 0, max: 0 }).colour === undefined) return undefined;
  const shown = { ...style, name: undefined, links: undefined, noValue: style.noValue ?? 'No data' };
  const field: StyledField = { name: 'No data', type: 'number', values: [null], style: shown };
  return { name: 'No data', value: null, field, frame: [field], row: 0 };
}

/** @param endMs the last time at which the queries were evaluated. */
export function readingsOf(frames: readonly StyledFrame[], panel: Panel, endMs = -Infinity): Reading[] {
  const readings = reduceFrames(frames, panel);
  if (!(panel.reduce ?? 'last').startsWith('last')) return readings;
  const marked = readings.map((reading) => markEnded(reading, endMs));
  const current = marked.filter(({ ended }) => ended === undefined);
  if (panel.type === 'pie') return current;
  // After a change of labels, the newest series of a name continues the others.
  const byName = Map.groupBy(marked, ({ name }) => name);
  const isContinued = ({ name, ended }: Reading): boolean =>
    ended !== undefined &&
    (byName.get(name) ?? []).some((other) => (other.ended?.timeMs ?? Infinity) > ended.timeMs);
  return marked.filter((reading) => !isContinued(reading));
}

function markEnded(reading: Reading, endMs: number): Reading {
  const { value, field, frame } = reading;
  const row = field.values.findLastIndex((cell) => cell !== null);
  const timeMs = frame.find(({ type }) => type === 'time')?.values[row];
  if (value === null || typeof timeMs !== 'number' || timeMs >= endMs) return reading;
  return { ...reading, value: null, ended: { value, timeMs } };
}

function reduceFrames(frames: readonly StyledFrame[], { reduce = 'lastNumber', fields }: Panel): Reading[] {
  const isShown = fieldTest(fields ?? { type: 'number' });
  return frames.flatMap((frame) => {
    const shown = frame.filter((field) => isShown(field) && field.values.length > 0);
    if (reduce !== 'rows')
      return shown.map((field) => ({
        name: field.name,
        value: reduceCells(field.values, reduce),
        field,
        frame,
        row: field.values.length - 1,
      }));
    const texts = frame.filter((field) => field.type === 'text' && !shown.includes(field));
    return shown.flatMap((field) =>
      field.values.map((value, row) => {
        const parts = texts.map(({ values }) => values[row]);
        if (parts.length === 0 || shown.length > 1) parts.push(field.name);
        return { name: parts.join(' '), value, field, frame, row };
      }),
    );
  });
}
