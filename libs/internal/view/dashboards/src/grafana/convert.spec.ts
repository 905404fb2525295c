/** Each test converts Grafana JSON, and checks what the panel would show. */
import { Fault } from '@ringwatch/kernel';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { seedCount } from '../../../../../../tools/services/seeds.mjs';
import { appearanceOf, framesOf, keyOfTitle, readingsOf, styleFrames, transformFrames } from '../index.ts';
import { importJson as read, SAMPLE } from '../samples.suite.ts';

const panelOf = (panel: object) =>
  read({ panels: [{ type: 'stat', targets: [{ expr: 'used' }], ...panel }] }).dashboard.rows[0]!.panels[0]!;
const series = (metric: Record<string, string>, ...values: number[]) => ({
  metric,
  values: values.map((value, at) => [at, String(value)] as const),
});
const RESULTS = {
  used: [series({ job: 'j', pod: 'a' }, 1), series({ job: 'j', pod: 'b' }, 6)],
  limit: [series({ job: 'j', pod: 'c' }, 5), series({ job: 'j', pod: 'b' }, 8)],
  total: [series({ job: 'j' }, 7)],
  counter: [series({ pod: 'a' }, 2, 10, 3, Number.NaN)],
  buckets: [series({ le: '+Inf' }, 10), series({ le: '10' }, 9), series({ le: '2' }, 4)],
  none: [],
};

function framesFor(given: object) {
  const panel = panelOf(given);
  expect(panel.unsupported).toBeUndefined();
  const results = panel.queries!.map((query) => ({ query, series: RESULTS[query.expr as 'used'] }));
  return styleFrames(transformFrames(framesOf(results, new Map()), panel.transforms), panel, new Map());
}

const tables = (...names: string[]) => names.map((expr) => ({ expr, format: 'table', instant: true }));

function columns(targets: object[], steps: Record<string, object>) {
  const transformations = Object.entries(steps).map(([id, options]) => ({ id, options }));
  const fields = framesFor({ type: 'table', targets, transformations }).flat();
  return fields.filter(({ type }) => type !== 'time').map(({ name, values }) => `${name}=${values.join()}`);
}

test('merge matches rows by their common labels, also when a query has no result', () => {
  expect(columns(tables('used', 'none', 'limit'), { merge: {} })).toEqual([
    'job=j,j,j',
    'pod=a,b,c',
    'Value #A=1,6,',
    'Value #B=,,',
    'Value #C=,8,5',
  ]);
  expect(columns(tables('used', 'total'), { merge: {} })).toContain('Value #B=7,7');
});

test('join numbers equal names, and organize hides, orders and renames them', () => {
  const organize = {
    excludeByName: { 'job 2': true, pod: false },
    indexByName: { pod: 1, 'Value #B': 0 },
    renameByName: { 'Value #B': 'Limit', pod: '' },
  };
  expect(columns(tables('used', 'limit'), { joinByField: { byField: 'pod' }, organize })).toEqual([
    'Limit=,8,5',
    'pod=a,b,c',
    'job 1=j,j,',
    'Value #A=1,6,',
  ]);
  expect(columns(tables('used', 'limit'), { joinByField: { byField: 'pod', mode: 'inner' } })).toContain(
    'pod=b',
  );
});

test('the other transformations calculate, group, filter and reshape', () => {
  const calculateField = {
    mode: 'binary',
    alias: 'Share',
    replaceFields: true,
    binary: { left: 'Value #A', operator: '/', right: { matcher: { id: 'byName', options: 'Value #B' } } },
  };
  expect(columns(tables('used', 'limit'), { merge: {}, calculateField })).toEqual(['Share=,0.75,']);
  const groupBy = {
    fields: { job: { operation: 'groupby' }, Value: { operation: 'aggregate', aggregations: ['sum'] } },
  };
  expect(
    columns(tables('used'), { groupBy, renameByRegex: { regex: 'Value \\((.*)\\)', renamePattern: '$1' } }),
  ).toEqual(['job=j', 'sum=7']);
  const filterByValue = {
    type: 'exclude',
    filters: [{ fieldName: 'Value', config: { id: 'lower', options: { value: 2 } } }],
  };
  expect(
    columns(tables('used'), { filterByValue, filterFieldsByName: { include: { pattern: 'p.*' } } }),
  ).toEqual(['pod=b']);
  const lines = [{ expr: 'used', legendFormat: '{{ pod }}' }];
  expect(
    columns(lines, {
      reduce: { reducers: ['max'] },
      sortBy: { sort: [{ field: 'Max', desc: true }] },
      limit: { limitField: 1 },
    }),
  ).toEqual(['Field=b', 'Max=6']);
  expect(columns(lines, { labelsToFields: { keepLabels: ['pod'] }, merge: {} })).toEqual([
    'Value=1,6',
    'pod=a,b',
  ]);
  expect(columns(lines, { calculateField: { replaceFields: true } })).toEqual(['Total=7']);
  expect(columns(lines, { seriesToRows: {} })).toEqual(['Metric=a,b', 'Value=1,6']);
});

test.each(['heatmap', 'time_series'])('a heatmap of native histograms in the format %s is kept', (format) => {
  const expr = 'sum(rate(request_seconds[$__rate_interval]))';
  const options = { calculate: false, yAxis: { unit: 's' }, rowsFrame: { layout: 'auto' } };
  const panel = panelOf({ type: 'heatmap', targets: [{ expr, format }], options });
  expect(panel).toMatchObject({ type: 'heatmap', queries: [{ expr }], style: { unit: 's' } });
});

test('histogram buckets are ordered and subtracted', () => {
  expect(columns([{ expr: 'buckets', format: 'heatmap' }], {})).toEqual(['2=4', '10=5', '+Inf=1']);
});

test.each(
  Object.entries({ lastNotNull: 3, last: Number.NaN, mean: 5, median: 3, delta: 11, diff: 1, range: 8 }),
)('the calculation %s gives %d', (id, value) => {
  const given = { targets: [{ expr: 'counter' }], options: { reduceOptions: { calcs: [id] } } };
  expect(readingsOf(framesFor(given), panelOf(given))).toMatchObject([{ name: 'a', value }]);
});

const STYLED = {
  targets: [{ expr: 'used', legendFormat: '{{pod}}' }],
  fieldConfig: {
    defaults: {
      unit: 'bytes',
      thresholds: {
        mode: 'percentage',
        steps: [
          { color: 'green', value: 0 },
          { color: 'dark-red', value: 50 },
        ],
      },
      mappings: [
        { type: 'value', options: { 0: { text: 'off', color: 'rgb(1, 2, 3)' } } },
        { type: 'special', options: { match: 'null', result: { text: 'N/A' } } },
      ],
    },
    overrides: [
      {
        matcher: { id: 'byRegexp', options: '/B/i' },
        properties: [
          { id: 'unit', value: 's' },
          { id: 'displayName', value: 'in ${__field.labels.job}' },
        ],
      },
    ],
  },
};

test('thresholds, mappings and overrides apply', () => {
  const [a, b] = framesFor(STYLED).map((frame) => frame[1]!);
  expect([a, b]).toMatchObject([
    { name: 'a', style: { unit: 'bytes' } },
    { name: 'in j', style: { unit: 's' } },
  ]);
  expect([-1, 0, 5, null].map((cell) => appearanceOf(cell, a!.style, { min: 0, max: 10 }))).toEqual([
    { colour: 'green' },
    { text: 'off', colour: '#010203' },
    { colour: 'red' },
    { text: 'N/A' },
  ]);
});

const OLD = {
  title: 'Old',
  templating: {
    list: [
      { type: 'query', name: 'host', query: 'label_values(up{a="x,y"}, instance)', multi: true },
      { type: 'custom', name: 'c', query: 'One : 1, a\\,b' },
    ],
  },
  rows: [
    {
      title: 'R',
      showTitle: true,
      repeat: 'host',
      height: '150px',
      panels: [
        {
          type: 'graph',
          span: 8,
          stack: true,
          targets: [{ expr: 'a' }, { expr: 'b', hide: true }],
          yaxes: [{ format: 'Bps' }, { format: 's' }],
          seriesOverrides: [{ alias: '/out/', yaxis: 2 }],
        },
        {
          type: 'singlestat',
          span: 4,
          targets: [{ expr: 'a' }],
          gauge: { show: true, maxValue: 9 },
          thresholds: '7',
          colors: ['#0f0', '#f00'],
        },
        {
          type: 'table',
          span: 12,
          targets: tables('used'),
          styles: [
            { pattern: 'Value', alias: 'Used', type: 'number', unit: 's' },
            { pattern: '/.*/', type: 'hidden' },
          ],
        },
      ],
    },
  ],
};

test('the old layout and the old panel types convert', () => {
  expect(read(OLD).dashboard).toMatchObject({
    variables: [
      { type: 'label', expr: 'up{a="x,y"}', labelName: 'instance', multiple: true },
      { options: [{ value: '1', text: 'One' }, { value: 'a,b' }] },
    ],
    rows: [
      {
        title: 'R',
        repeat: 'host',
        panels: [
          {
            type: 'timeseries',
            x: 0,
            w: 16,
            h: 4,
            queries: [{ expr: 'a' }],
            style: { stack: 'normal', unit: 'Bps' },
            overrides: [{ style: { unit: 's', rightAxis: true } }],
          },
          {
            type: 'gauge',
            x: 16,
            reduce: 'mean',
            style: { max: 9, thresholds: [{ colour: '#00ff00' }, { from: 7 }] },
          },
          { x: 0, y: 4 },
        ],
      },
    ],
  });
  expect(framesFor(OLD.rows[0]!.panels[2]!)).toMatchObject([
    [{ name: 'Used', values: [1, 6], style: { unit: 's' } }],
  ]);
});

test.each([
  [{ type: 'geomap' }, 'panel type "geomap"'],
  [{ datasource: { type: 'loki' } }, 'data source "loki"'],
  [{ transformations: [{ id: 'regression' }] }, 'transformation "regression"'],
  [{ options: { reduceOptions: { calcs: ['variance'] } } }, 'calculation "variance"'],
  [{ targets: [{ expr: 'up{job!="$job"}' }] }, 'variable $job'],
  [{ timeFrom: 'now/d' }, 'expected a duration'],
])('a panel with %j shows its cause and no number', (given, cause) => {
  const { dashboard, notes, panels } = read({
    panels: [{ type: 'stat', title: 'P', targets: [{ expr: 'up' }], ...given }],
  });
  expect(notes).toEqual([{ place: 'panel "P"', message: expect.stringContaining(cause) }]);
  expect(dashboard.rows[0]?.panels[0]).not.toHaveProperty('queries');
  expect(panels).toEqual({ total: 1, converted: 0 });
});

test('a converted document and an API response read the same, and other files name their fault', () => {
  const { dashboard } = read(OLD);
  expect(read(dashboard).dashboard).toEqual(dashboard);
  expect(read({ dashboard: OLD, meta: {} }).dashboard).toEqual(dashboard);
  expect(() => read({ groups: [] })).toThrow('a.json: the file is not a dashboard');
  expect(() => read({ spec: { elements: {} } })).toThrow('"layout"');
  expect(() => read({ panels: Array.from({ length: 501 }, () => ({})) })).toThrow('the limit is 500');
  expect(new Set(['概览', '节点', 'Café / API'].map(keyOfTitle)).size).toBe(3);
});

test('a file with values of any type imports or is refused, and never crashes the converter', async () => {
  const source = {
    ...OLD,
    panels: [
      {
        type: 'table',
        ...STYLED,
        gridPos: { x: 0, y: 0, w: 4, h: 4 },
        transformations: [{ id: 'organize', options: { indexByName: { a: 1 } } }],
      },
    ],
  };
  const replacement = fc.oneof(
    fc.jsonValue({ maxDepth: 2 }),
    fc.constantFrom('constructor', '/(/', 1e308, -1),
  );
  await fc.assert(
    fc.property(fc.dictionary(fc.nat(140).map(String), replacement, { maxKeys: 4 }), (changes) => {
      let position = 0;
      const changed = JSON.parse(JSON.stringify(source), (_, value) =>
        ++position in changes ? changes[position] : value,
      );
      try {
        expect(read(changed).key).toMatch(/^[a-z0-9]/);
      } catch (error) {
        expect(error).toBeInstanceOf(Fault);
      }
    }),
    { numRuns: seedCount('CONVERT_RUNS', { quick: 100, full: 1_000 }) },
  );
});

test('a series outside the stack is not added to it, and an uncoloured stat has no thresholds', () => {
  const styleOf = (group: unknown) =>
    panelOf({ fieldConfig: { defaults: { unit: 'short', custom: { stacking: { mode: 'normal', group } } } } })
      .style;
  expect(['A', 'B', false].map(styleOf)).toEqual([
    { stack: 'normal' },
    { stack: 'normal', stackGroup: 'B' },
    undefined,
  ]);
  expect(panelOf({ ...STYLED, options: { colorMode: 'none' } }).style).not.toHaveProperty('thresholds');
});

test('links, axes, legend orders, colours, timelines and lists convert', () => {
  const { dashboard, notes } = read(SAMPLE);
  expect(notes).toEqual([{ place: 'dashboard', message: 'the option timezone = "utc" is left out' }]);
  expect(dashboard).toMatchObject({
    uid: 'shop-1',
    links: [
      { tags: ['shop'], keepVariables: true },
      { title: 'Runbook', url: 'https://wiki.example/$job', newTab: true },
    ],
  });
  const thresholds = [{ colour: 'red' }, { from: 1, colour: 'green' }];
  expect(dashboard.rows[0]?.panels).toMatchObject([
    {
      title: 'Errors / $__interval',
      links: [{ url: '/d/pods', keepTime: true }],
      legendSort: { by: 'max', descending: true },
      style: { axisLabel: 'per $__interval', log: true, softMax: 5, centred: true, gaps: 'connect' },
    },
    { background: true, style: { colourScale: ['red', 'yellow', 'green'] } },
    {
      overrides: [
        { style: { cell: 'background', links: [{ url: '/d/pods?var-pod=${__data.fields.Pod}' }] } },
      ],
    },
    { type: 'timeline', style: { thresholds } },
    { type: 'timeline', style: { draw: 'bars', mappings: [{ value: '0', text: 'Down', colour: 'red' }] } },
    { type: 'alerts', alerts: { selector: '{job=~"$job"}', state: 'firing', limit: 5 } },
    { type: 'dashboards', dashboards: { search: 'pods', tags: ['shop'] } },
    {
      stepFactor: 2,
      legendSort: { by: 'mean' },
      style: { axisLabel: 'in', log: true, gaps: 'zero' },
      overrides: [{ match: { only: 'zero' }, style: { unlisted: true } }],
    },
    { background: true, style: { thresholds } },
    {
      overrides: [
        { style: { links: [{ url: '/d/pods?var-pod=${__value.raw}&var-job=${__data.fields[1]}' }] } },
      ],
    },
  ]);
});

test('an override by value applies to the series that meet its condition', () => {
  const frames = framesFor({ ...SAMPLE.panels[0], targets: [{ expr: 'used' }] });
  expect(frames.map((frame) => frame[1]?.style.unlisted)).toEqual([true, undefined]);
});

test('"series to rows" leaves tables unchanged', () => {
  expect(columns(tables('used', 'limit'), { merge: {}, seriesToRows: {} })).toEqual(
    columns(tables('used', 'limit'), { merge: {} }),
  );
});

test('a column is also hidden by the text "true", which the Prometheus mixin writes', () => {
  const overrides = ['Time', 'Value'].map((options) => ({
    matcher: { id: 'byName', options },
    properties: [{ id: 'custom.hidden', value: 'true' }],
  }));
  const [frame] = framesFor({ type: 'table', targets: tables('used'), fieldConfig: { overrides } });
  expect(frame?.map(({ name }) => name)).toEqual(['job', 'pod']);
});

test('a library panel converts with its model, and reports the options of the model', () => {
  const model = { type: 'stat', title: 'Shared', targets: [{ expr: 'up' }], subtitle: 'x' };
  const { panels, notes } = read({
    __elements: { a: { uid: 'a', model } },
    panels: [{ gridPos: { w: 4 }, libraryPanel: { uid: 'a' } }],
  });
  expect(panels.converted).toBe(1);
  expect(notes).toEqual([{ place: 'panel "Shared"', message: 'the option subtitle = "x" is left out' }]);
});

test('the format of a singlestat takes precedence over the unit that a generator adds', () => {
  const given = { type: 'singlestat', format: 'reqps', fieldConfig: { defaults: { unit: 'short' } } };
  expect(panelOf(given).style).toEqual({ unit: 'reqps' });
});

test('two overrides may set the thresholds and the colour mode of one field', () => {
  const overrides = [
    { id: 'thresholds', value: { steps: [{ color: 'blue' }] } },
    { id: 'color', value: { mode: 'thresholds' } },
  ].map((property) => ({ matcher: { id: 'byName', options: 'a' }, properties: [property] }));
  const frames = framesFor({ ...STYLED, fieldConfig: { ...STYLED.fieldConfig, overrides } });
  const colours = frames.map((frame) => appearanceOf(1, frame[1]!.style, { min: 0, max: 10 }).colour);
  expect(colours).toEqual(['blue', 'green']);
});
