/** The Grafana dashboards that several specs import. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { readDashboardFile, type ConvertedDashboard } from './index.ts';

export const CORPUS_DIR = process.env['ECOSYSTEM_DIR'];

export function readCorpus(): { name: string; bytes: Buffer }[] {
  return readdirSync(join(CORPUS_DIR!, 'dashboards'), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name !== 'LICENSE')
    .map(({ parentPath, name }) => ({ name, bytes: readFileSync(join(parentPath, name)) }));
}

export function importJson(json: unknown): ConvertedDashboard {
  return readDashboardFile(Buffer.from(JSON.stringify(json)), 'a.json').dashboards[0]!;
}

const targets = [{ expr: 'up{job=~"$job"}', legendFormat: '{{pod}}' }];
const steps = [{ color: 'red' }, { color: 'green', value: 1 }];
const CHART = {
  options: { legend: { calcs: ['max'], placement: 'right', sortBy: 'Max', sortDesc: true } },
  fieldConfig: {
    defaults: {
      unit: 's',
      custom: {
        axisLabel: 'per $__interval',
        axisSoftMax: 5,
        axisCenteredZero: true,
        scaleDistribution: { type: 'log', log: 2 },
        spanNulls: true,
      },
    },
    overrides: [
      {
        matcher: { id: 'byValue', options: { reducer: 'max', op: 'lt', value: 2 } },
        properties: [{ id: 'custom.hideFrom', value: { legend: true } }],
      },
    ],
  },
};

export const SAMPLE = {
  title: 'Shop',
  uid: 'shop-1',
  timezone: 'utc',
  time: { from: 'now-6h', to: 'now' },
  links: [
    { type: 'dashboards', tags: ['shop'], includeVars: true, asDropdown: true },
    { type: 'link', title: 'Runbook', url: 'https://wiki.example/$job', targetBlank: true },
  ],
  templating: {
    list: [
      { type: 'datasource', name: 'source', query: 'prometheus' },
      { type: 'query', name: 'job', query: { query: 'label_values(up, job)' }, sort: 2, multi: true },
      { type: 'interval', name: 'window', query: '1m', auto: true, auto_count: 30, auto_min: '5m' },
    ],
  },
  panels: [
    {
      type: 'timeseries',
      title: 'Errors / $__interval',
      targets,
      links: [{ url: 'd/pods', keepTime: true }],
      ...CHART,
    },
    {
      type: 'stat',
      targets,
      options: { colorMode: 'background' },
      fieldConfig: { defaults: { color: { mode: 'continuous-RdYlGr' } } },
    },
    {
      type: 'table',
      targets: [{ expr: 'up', format: 'table', instant: true }],
      transformations: [{ id: 'organize', options: { renameByName: { pod: 'Pod' } } }],
      fieldConfig: {
        overrides: [
          {
            matcher: { id: 'byName', options: 'Pod' },
            properties: [
              {
                id: 'links',
                value: [{ url: '/d/pods?${source:queryparam}&var-zone=$zone&var-pod=${__data.fields.Pod}' }],
              },
              { id: 'custom.cellOptions', value: { type: 'color-background' } },
            ],
          },
        ],
      },
    },
    { type: 'state-timeline', targets, fieldConfig: { defaults: { thresholds: { steps } } } },
    {
      type: 'status-history',
      targets,
      fieldConfig: {
        defaults: { mappings: [{ type: 'value', options: { 0: { text: 'Down', color: 'red' } } }] },
      },
    },
    {
      type: 'alertlist',
      options: {
        alertInstanceLabelFilter: 'job=~"$job"',
        maxItems: 5,
        stateFilter: { firing: true, pending: false },
      },
    },
    { type: 'dashlist', options: { showSearch: true, query: 'pods', tags: ['shop'] } },
    {
      type: 'graph',
      targets: [{ expr: 'up', intervalFactor: 2 }],
      nullPointMode: 'null as zero',
      legend: { values: true, avg: true, sort: 'avg', hideZero: true },
      yaxes: [{ format: 'Bps', label: 'in', logBase: 10 }],
    },
    { type: 'singlestat', targets, colorBackground: true, thresholds: '1', colors: ['red', 'green'] },
    {
      type: 'table-old',
      targets,
      styles: [{ pattern: 'pod', link: true, linkUrl: './d/pods?var-pod=$__cell&var-job=${__cell_1}' }],
    },
  ],
};

const dataQuery = (spec: object) => ({ kind: 'DataQuery', group: 'prometheus', version: 'v0', spec });
const element = (name: string) => ({ kind: 'ElementReference', name });
const panelV2 = (title: string, group: string, spec: object = {}) => ({
  kind: 'Panel',
  spec: {
    title,
    data: {
      kind: 'QueryGroup',
      spec: {
        queries: [{ kind: 'PanelQuery', spec: { refId: 'A', hidden: false, query: dataQuery(targets[0]!) } }],
        transformations: [{ kind: 'Transformation', group: 'limit', spec: { options: { limitField: 9 } } }],
        queryOptions: { timeShift: '1d' },
      },
    },
    vizConfig: { kind: 'VizConfig', group, version: '13.0.0', spec },
  },
});
const GRID = {
  kind: 'GridLayout',
  spec: {
    items: [{ kind: 'GridLayoutItem', spec: { x: 6, y: 0, width: 12, height: 8, element: element('a') } }],
  },
};
const AUTO_GRID = {
  kind: 'AutoGridLayout',
  spec: {
    maxColumnCount: 3,
    rowHeightMode: 'short',
    items: ['b', 'c'].map((name) => ({ kind: 'AutoGridLayoutItem', spec: { element: element(name) } })),
  },
};
const ROWS = {
  kind: 'RowsLayout',
  spec: {
    rows: [
      {
        kind: 'RowsLayoutRow',
        spec: { title: '$job', repeat: { mode: 'variable', value: 'job' }, layout: AUTO_GRID },
      },
    ],
  },
};

export const SAMPLE_V2 = {
  apiVersion: 'dashboard.grafana.app/v2',
  kind: 'Dashboard',
  metadata: { name: 'shop-2' },
  spec: {
    title: 'Shop V2',
    cursorSync: 'Off',
    timeSettings: { from: 'now-6h', to: 'now', autoRefresh: '1m', timezone: 'browser' },
    variables: [
      {
        kind: 'QueryVariable',
        spec: {
          name: 'job',
          hide: 'dontHide',
          sort: 'alphabeticalDesc',
          multi: true,
          query: dataQuery({ __legacyStringValue: 'label_values(up, job)' }),
        },
      },
      { kind: 'SwitchVariable', spec: { name: 'on', current: '1', enabledValue: '1', disabledValue: '0' } },
    ],
    elements: { a: panelV2('A', 'timeseries', CHART), b: panelV2('B', 'stat'), c: panelV2('C', 'gauge') },
    layout: {
      kind: 'TabsLayout',
      spec: {
        tabs: [
          { kind: 'TabsLayoutTab', spec: { title: 'Overview', layout: GRID } },
          { kind: 'TabsLayoutTab', spec: { title: 'Jobs', layout: ROWS } },
        ],
      },
    },
  },
};
