/** Compares reducers, transformations and automatic intervals with Grafana's own library. */
import { createRequire } from 'node:module';
import type { DataFrame, DataTransformerInfo } from '@grafana/data';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { caseCount } from '../../../../../../tools/services/seeds.mjs';
import type { Frame } from '../data/frame.ts';
import { framesOf, reduceCells, secondsOf, transformFrames } from '../index.ts';
import { importJson } from '../samples.suite.ts';
import { autoInterval } from '../variables/auto-interval.ts';
import { convertCalculation, findReducer } from './reducers.ts';

// Only a bundler can load the library's ES modules.
const grafana: typeof import('@grafana/data') = createRequire(import.meta.url)('@grafana/data');
const RUNS = { numRuns: caseCount(100) };
const CALCULATIONS = grafana.fieldReducers.list().filter(({ id }) => findReducer(id) !== undefined);

type Cells = (number | null)[];
const numbersOf = (cells: Cells): number[] => cells.filter((cell): cell is number => Number.isFinite(cell));
/** Removes the cases in which ringwatch differs on purpose. The manual lists them. */
const COMPARABLE: Record<string, (cells: Cells) => Cells> = {
  first: (cells) => [1, ...cells],
  sum: (cells) => [...cells, 1],
  median: (cells) => [...numbersOf(cells), 1],
  delta: (cells) => [0, ...numbersOf(cells).sort((a, b) => a - b)],
};

test.each(CALCULATIONS)('the calculation $id has the same title and value', async ({ id, name }) => {
  expect(convertCalculation(id).name).toBe(name);
  const cell = fc.oneof(fc.nat(9), fc.nat(1_000), fc.constantFrom(null, Number.NaN));
  const property = fc.property(fc.array(cell, { minLength: 1 }), (cells) => {
    const values = COMPARABLE[id]?.(cells) ?? cells;
    const field = { name: 'a', type: grafana.FieldType.number, config: {}, values };
    const expected: unknown = grafana.reduceField({ field, reducers: [id] })[id];
    expect(reduceCells(values, findReducer(id)!)).toBe(expected);
  });
  await fc.assert(property, RUNS);
});

test('an automatic interval has the same length', async () => {
  const property = fc.property(
    fc.integer({ min: 50, max: 260 }),
    fc.integer({ min: 1, max: 100 }),
    (power, steps) => {
      const seconds = Math.round(2 ** (power / 10));
      const ends = { from: grafana.dateTime(0), to: grafana.dateTime(seconds * 1_000) };
      const { intervalMs } = grafana.rangeUtil.calculateInterval({ ...ends, raw: ends }, steps, '1s');
      expect(secondsOf(autoInterval({ steps, min: '1s' }, seconds))).toBe(intervalMs / 1_000);
    },
  );
  await fc.assert(property, { numRuns: caseCount(1_000) });
});

type Steps = Record<string, object>;

/** Builds the frame that Grafana's Prometheus data source returns for the same result. */
function toGrafana(frame: Frame): DataFrame {
  const types = {
    time: grafana.FieldType.time,
    number: grafana.FieldType.number,
    text: grafana.FieldType.string,
  };
  return {
    refId: frame.at(-1)!.query!,
    length: frame[0]!.values.length,
    fields: frame.map(({ name, origin, type, values, labels }) => ({
      name: origin ?? name,
      type: types[type],
      values: [...values],
      config: labels ? { displayNameFromDS: name } : {},
      ...(labels && { labels }),
    })),
  };
}

function transformInGrafana(frames: readonly Frame[], steps: Steps) {
  let data = frames.map(toGrafana);
  const transformers = Object.values(grafana.standardTransformers) as DataTransformerInfo[];
  for (const [id, options] of Object.entries(steps)) {
    const { operator, defaultOptions } = transformers.find((each) => each.id === id)!;
    const apply = operator(
      { ...defaultOptions, ...structuredClone(options) },
      { interpolate: (text) => text },
    );
    apply(grafana.transformDataFrame([], data)).subscribe((result) => (data = result));
    for (const field of data.flatMap(({ fields }) => fields)) field.state = null;
  }
  return data.map((frame) =>
    frame.fields.map((field) => ({
      name: grafana.getFieldDisplayName(field, frame, data),
      values: field.values,
    })),
  );
}

/** Only a sort defines the order of rows. */
function describeFrames(
  frames: readonly (readonly { name: string; values: readonly unknown[] }[])[],
  isSorted: boolean,
) {
  return frames.map((frame) => {
    const rows = Array.from(frame[0]?.values ?? [], (_, row) =>
      JSON.stringify(frame.map(({ values }) => values[row])),
    );
    return [frame.map(({ name }) => name).join(), ...(isSorted ? rows : rows.sort())].join(' ');
  });
}

const filter = (id: string, type = 'include') => ({
  type,
  match: 'any',
  filters: [{ fieldName: 'Value #A', config: { id, options: { value: 4 } } }],
});
const binary = (operator: string, right: string) => ({
  mode: 'binary',
  binary: { left: 'Value #A', operator, right },
});
const merge = {};
const ON_TABLES: Steps[] = [
  { groupBy: { fields: { 'Value #A': { operation: 'groupby' } } } },
  { merge },
  { seriesToRows: {} },
  { merge, seriesToRows: {} },
  { joinByField: { byField: 'pod' } },
  { joinByField: { byField: 'pod', mode: 'inner' } },
  {
    joinByField: { byField: 'pod' },
    organize: {
      excludeByName: { 'Time 1': true, 'Time 2': true },
      renameByName: { 'job 1': 'A', 'job 2': 'B' },
    },
  },
  {
    merge,
    organize: { excludeByName: { Time: true }, indexByName: { pod: 0 }, renameByName: { job: 'Job' } },
  },
  { merge, organize: { includeByName: { pod: true, job: {} } } },
  {
    merge,
    filterFieldsByName: { include: { names: ['pod'], pattern: 'Value.*' }, exclude: { pattern: '/#B/' } },
  },
  { merge, filterFieldsByName: { include: { pattern: '^(?!Time).*$' } } },
  { merge, renameByRegex: { regex: 'Value #(.*)', renamePattern: 'of $1' } },
  { merge, renameByRegex: { regex: 'Value', renamePattern: 'Sum' } },
  { merge, sortBy: { sort: [{ field: 'pod', desc: true }] }, limit: { limitField: 2 } },
  { sortBy: { sort: [{ field: 'Value #B', desc: true }] } },
  ...['equal', 'notEqual', 'greater', 'greaterOrEqual', 'lower', 'lowerOrEqual', 'isNull', 'isNotNull'].map(
    (id) => ({ merge, filterByValue: filter(id) }),
  ),
  { merge, filterByValue: filter('greater', 'exclude') },
  ...['+', '-', '*', '/'].map((operator) => ({ merge, calculateField: binary(operator, 'Value #B') })),
  { merge, calculateField: { ...binary('*', '100'), alias: 'Percent', replaceFields: true } },
  { merge, calculateField: { mode: 'reduceRow', reduce: { reducer: 'max' } } },
  {
    merge,
    groupBy: {
      fields: {
        job: { operation: 'groupby' },
        'Value #A': { operation: 'aggregate', aggregations: ['max', 'lastNotNull'] },
        pod: { operation: 'aggregate', aggregations: ['count'] },
      },
    },
  },
  { merge, groupBy: { fields: { 'Value #A': { operation: 'aggregate', aggregations: ['max'] } } } },
];
const ON_SERIES: Steps[] = [
  { seriesToRows: {} },
  { joinByField: {} },
  { reduce: { reducers: ['max', 'mean'] } },
  { reduce: { reducers: ['lastNotNull'], labelsToFields: true } },
  { labelsToFields: {} },
  { labelsToFields: { keepLabels: ['pod'] }, merge },
  { labelsToFields: { valueLabel: 'pod' } },
  { renameByRegex: { regex: '/p(\\d+)/', renamePattern: 'pod $1' } },
  { filterFieldsByName: { exclude: { pattern: 'A.*' } } },
  { calculateField: { mode: 'reduceRow', reduce: { reducer: 'sum' }, replaceFields: true } },
];

test.each([
  ...ON_TABLES.map((steps) => ['table', JSON.stringify(steps), steps] as const),
  ...ON_SERIES.map((steps) => ['time_series', JSON.stringify(steps), steps] as const),
])('queries of the format %s give the same frames after %s', async (format, _, steps) => {
  const targets = ['A', 'B'].map((id) => ({ expr: 'm', format, legendFormat: `${id} {{pod}}` }));
  const transformations = Object.entries(steps).map(([id, options]) => ({ id, options }));
  const panel = importJson({ panels: [{ type: 'table', targets, transformations }] }).dashboard.rows[0]!
    .panels[0]!;
  const samples = fc.array(fc.integer({ min: 1, max: 9 }), {
    minLength: 1,
    maxLength: format === 'table' ? 1 : 3,
  });
  const result = fc.dictionary(fc.constantFrom('p1', 'p2', 'p3', 'p40'), samples, { minKeys: 1 });
  const property = fc.property(fc.tuple(result, result), (results) => {
    // Grafana mistakes a table of one row for a series. The manual lists this difference.
    if (format === 'table' && 'seriesToRows' in steps)
      fc.pre(results.some((pods) => Object.keys(pods).length > 1));
    const data = panel.queries!.map((query, index) => ({
      query,
      series: Object.entries(results[index]!).map(([pod, values]) => ({
        metric: { job: `j${pod.length}`, pod },
        values: values.map((value, at) => [at + 1, String(value)] as const),
      })),
    }));
    const frames = framesOf(data, new Map());
    const expected = describeFrames(transformInGrafana(frames, steps), 'sortBy' in steps);
    expect(describeFrames(transformFrames(frames, panel.transforms), 'sortBy' in steps)).toEqual(expected);
  });
  await fc.assert(property, RUNS);
});
