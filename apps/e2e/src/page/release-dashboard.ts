/** A dashboard with every panel type and nearly every field that release 0.2.0 accepts, and no later one. */
const queries = [{ id: 'A', expr: 'probe_wait_seconds{job=~"$job"}', legend: '{{zone}}' }];
const box = (index: number) => ({ x: (index % 4) * 6, y: Math.floor(index / 4) * 7, w: 6, h: 7 });
const thresholds = [{ colour: 'green' }, { from: 80, colour: '#cc0033' }];
const mappings = [
  { value: '40', text: 'Slow', colour: 'red' },
  { from: 100, to: 200, text: 'Stuck' },
  { pattern: '^x', text: 'X' },
  { missing: true, text: 'None' },
];
const panels = [
  {
    type: 'timeseries',
    queries,
    description: 'The *wait*',
    minStep: '$step',
    points: 100,
    range: '30m',
    shift: '1m',
    legend: ['max', 'min'],
    style: {
      unit: 'dtdurations',
      decimals: 1,
      min: 0,
      max: 50,
      thresholds,
      thresholdLines: true,
      draw: 'steps',
      stack: 'normal',
      stackGroup: 'B',
      fill: true,
    },
    overrides: [
      {
        match: { names: ['east'] },
        style: { name: 'East', colour: 'blue', dashed: true, mirrored: true, rightAxis: true },
      },
      { match: { pattern: 'none', query: 'Z' }, style: { hidden: true } },
    ],
  },
  {
    type: 'stat',
    queries,
    reduce: 'max',
    show: 'both',
    sparkline: true,
    fields: { type: 'number' },
    style: { mappings, noValue: '?' },
  },
  { type: 'gauge', queries, repeat: 'job', repeatColumns: 2, style: { thresholds, relative: true } },
  { type: 'bargauge', queries: [{ ...queries[0], instant: true }], reduce: 'rows' },
  {
    type: 'table',
    queries: [{ expr: 'sum by (zone) (probe_wait_seconds)', format: 'table', instant: true }],
    transforms: [
      { type: 'keep', match: { names: ['Time'], except: true } },
      { type: 'limit', rows: 5 },
    ],
    sort: { field: 'Value', descending: true },
    style: { cell: 'bar' },
  },
  { type: 'pie', queries, legend: false },
  { type: 'heatmap', queries: [{ ...queries[0], format: 'buckets' }] },
  { type: 'text', text: '**Notes**', unsupported: 'the panel type "geomap" is not supported' },
];

export const RELEASE_DASHBOARD = {
  title: 'Release',
  description: 'Saved earlier',
  tags: ['a, b', 'old'],
  range: '2h',
  refresh: '30s',
  scrapeInterval: '1m',
  variables: [
    {
      name: 'job',
      label: 'Job',
      type: 'label',
      labelName: 'job',
      expr: 'probe_wait_seconds',
      pattern: '(.+)',
      descending: true,
      multiple: true,
      all: true,
      allValue: '.+',
      regex: true,
    },
    { name: 'step', type: 'list', options: [{ value: '1m', text: 'minute' }], default: ['1m'], hidden: true },
  ],
  rows: [
    { panels: panels.map((panel, index) => ({ ...panel, ...box(index), title: panel.type })) },
    { title: 'More', collapsed: true, repeat: 'job', panels: [] },
  ],
};
