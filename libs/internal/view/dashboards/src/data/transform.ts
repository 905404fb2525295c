/** Applies a panel's transformations to its frames. */
import { patternReplacer } from '../pattern.ts';
import type { Transform } from '../schema.ts';
import { joinFrames, mergeFrames, seriesToRows } from './combine-frames.ts';
import {
  COMPARISONS,
  fieldTest,
  findField,
  labelOf,
  pickRows,
  renamed,
  rowsOf,
  sortedRows,
  TIME,
  type Field,
  type Frame,
} from './frame.ts';
import { reduceCells, type Cell } from './reduce.ts';

const NAME_CHARACTERS_MAX = 2_000;

export function transformFrames(
  frames: readonly Frame[],
  transforms: readonly Transform[] = [],
): readonly Frame[] {
  return transforms.reduce(applyTransform, frames);
}

function applyTransform(frames: readonly Frame[], transform: Transform): readonly Frame[] {
  switch (transform.type) {
    case 'merge':
      return frames.length > 1 ? [mergeFrames(frames)] : frames;
    case 'join':
      return joinFrames(frames, transform.field, transform.inner);
    case 'rows':
      return frames.every(isSeries) ? [seriesToRows(frames)] : frames;
    case 'reduce':
      return [reduceSeries(frames, transform)];
    case 'keep': {
      const isKept = fieldTest(transform.match);
      return frames.map((frame) => frame.filter(isKept));
    }
    case 'order': {
      const ranks = new Map(transform.names.map((name, rank) => [name, rank]));
      const rankOf = ({ name }: Field): number => ranks.get(name) ?? transform.names.length;
      return frames.map((frame) => frame.toSorted((a, b) => rankOf(a) - rankOf(b)));
    }
    case 'rename': {
      const names = new Map(transform.names.map(({ from, to }) => [from, to]));
      return frames.map((frame) => frame.map((field) => renamed(field, names.get(field.name))));
    }
    case 'replace': {
      const replace = patternReplacer(transform.pattern, transform.replacement);
      return frames.map((frame) =>
        frame.map((field) => renamed(field, replace(field.name)?.slice(0, NAME_CHARACTERS_MAX))),
      );
    }
    case 'sort':
      return frames.map((frame) => {
        const field = findField(frame, transform.field);
        return field === undefined ? frame : pickRows(frame, sortedRows(field, transform.descending));
      });
    case 'limit':
      return frames.map((frame) => pickRows(frame, rowsOf(frame).slice(0, transform.rows)));
    case 'filter':
      return frames.map((frame) => filterRows(frame, transform));
    case 'labels':
      return frames.map((frame) => frame.flatMap((field) => labelsToFields(field, transform)));
    case 'group':
      return frames.flatMap((frame) => groupRows(frame, transform));
    case 'calculate':
    case 'combine': {
      const areSeries = frames.flat().every(({ type }) => type !== 'text');
      return (areSeries ? joinFrames(frames, TIME) : frames).map((frame) => addColumn(frame, transform));
    }
  }
}

/** A table has label columns, which a list of samples would lose. */
function isSeries(frame: Frame): boolean {
  return frame.some(({ type }) => type === 'time') && frame.every(({ type }) => type !== 'text');
}

const OPERATORS = {
  '+': (a, b) => a + b,
  '-': (a, b) => a - b,
  '*': (a, b) => a * b,
  '/': (a, b) => a / b,
} satisfies Record<string, (a: number, b: number) => number>;

function filterRows(frame: Frame, { conditions, all, except = false }: Transform<'filter'>): Frame {
  const tests = conditions.flatMap(({ field, operator, value }) => {
    const values = findField(frame, field)?.values;
    return values === undefined ? [] : [(row: number) => COMPARISONS[operator](values[row] ?? null, value)];
  });
  if (tests.length === 0) return frame;
  const matches = (row: number): boolean =>
    all ? tests.every((test) => test(row)) : tests.some((test) => test(row));
  return pickRows(
    frame,
    rowsOf(frame).filter((row) => matches(row) !== except),
  );
}

function labelsToFields(field: Field, { names, valueLabel = '' }: Transform<'labels'>): Field[] {
  if (field.labels === undefined) return [field];
  const labels = Object.entries(field.labels).filter(
    ([name]) => name !== valueLabel && (names?.includes(name) ?? true),
  );
  return [
    { ...field, name: labelOf(field.labels, valueLabel) ?? field.origin ?? field.name, labels: undefined },
    ...labels.map(([name, value]): Field => ({ name, type: 'text', values: field.values.map(() => value) })),
  ];
}

function reduceSeries(frames: readonly Frame[], { reducers, labels }: Transform<'reduce'>): Frame {
  const fields = frames.flat().filter(({ type, values }) => type !== 'time' && values.length > 0);
  const labelNames = labels ? [...new Set(fields.flatMap((field) => Object.keys(field.labels ?? {})))] : [];
  return [
    {
      name: 'Field',
      type: 'text',
      values: fields.map(({ name, origin = name }) => (labels ? origin : name)),
    },
    ...labelNames.map((name): Field => ({
      name,
      type: 'text',
      values: fields.map((field) => labelOf(field.labels, name) ?? null),
    })),
    ...reducers.map(({ name, reducer }): Field => ({
      name,
      type: 'number',
      values: fields.map(({ values }) => reduceCells(values, reducer)),
    })),
  ];
}

/** A frame that has none of the key columns is dropped. */
function groupRows(frame: Frame, { by, reducers }: Transform<'group'>): Frame[] {
  const keys = frame.filter(fieldTest({ names: by }));
  if (by.length > 0 && keys.length === 0) return [];
  const groups = [
    ...Map.groupBy(rowsOf(frame), (row) => JSON.stringify(keys.map(({ values }) => values[row]))).values(),
  ];
  const reduced = frame.flatMap((field) =>
    reducers
      .filter((each) => each.field === field.name)
      .map(({ name, reducer }): Field => ({
        name,
        type: reducer === 'count' || reducer === 'distinct' ? 'number' : field.type,
        values: groups.map((rows) =>
          reduceCells(
            rows.map((row) => field.values[row] ?? null),
            reducer,
          ),
        ),
      })),
  );
  const firstRows = groups.map(([first]) => first);
  return [[...pickRows(keys, firstRows), ...reduced]];
}

function addColumn(frame: Frame, transform: Transform<'calculate' | 'combine'>): Frame {
  const values = transform.type === 'calculate' ? calculate(frame, transform) : combine(frame, transform);
  const kept = transform.replace ? frame.filter(({ type }) => type === 'time') : frame;
  return [...kept, { name: transform.name, type: 'number', values }];
}

/** A missing operand gives a missing result, not that of a zero. */
function calculate(frame: Frame, { left, operator, right }: Transform<'calculate'>): Cell[] {
  const cellOf = (operand: string | number, row: number): Cell =>
    typeof operand === 'number' ? operand : (findField(frame, operand)?.values[row] ?? null);
  return rowsOf(frame).map((row) => {
    const a = cellOf(left, row);
    const b = cellOf(right, row);
    return a === null || b === null ? null : OPERATORS[operator](Number(a), Number(b));
  });
}

function combine(frame: Frame, { names, reducer }: Transform<'combine'>): Cell[] {
  const fields = frame.filter(fieldTest(names === undefined ? { type: 'number' } : { names }));
  return rowsOf(frame).map((row) =>
    reduceCells(
      fields.map(({ values }) => values[row] ?? null),
      reducer,
    ),
  );
}
