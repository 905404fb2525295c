/** An hour of 60 probes, of which the last is down, and a dashboard of them. */
import { request } from '../json-request.ts';
import type { Launched } from '../launcher.ts';
import { encodeWriteRequest, remoteWrite } from '../prometheus/remote-write.ts';

export const SCRIPT_URL = 'javascript:alert(1)';

const UP = [{ expr: 'probe_up', legend: '{{target}}' }];
const LAST_UP = [{ expr: 'probe_up{target=~"site-5[789]"}', legend: '{{target}}' }];
const WAITS = [{ expr: 'probe_wait_seconds', legend: '{{zone}}' }];
const mappings = [
  { value: '0', text: 'Down', colour: 'red' },
  { value: '1', text: 'Up', colour: 'green' },
];
const links = [{ title: 'Zone', url: '/d/z1/zone?var-zone=${__field.labels.zone}' }];
const colourScale = ['green', 'red'];

/** Places three panels side by side. */
export function toRows(panels: readonly object[]): object[] {
  return [
    {
      panels: panels.map((panel, at) => ({
        x: (at % 3) * 8,
        y: Math.floor(at / 3) * 6,
        w: 8,
        h: 6,
        ...panel,
      })),
    },
  ];
}

export async function saveDashboard(url: string, key: string, value: object): Promise<void> {
  await request(`${url}api/v1/dashboards/${key}`, 'PUT', { value, version: null });
}

const PROBES = {
  title: 'Blackbox / Views / Probes',
  description: 'All probes',
  tags: ['probes'],
  variables: [{ name: 'zone', type: 'text', default: ['west'] }],
  links: [{ tags: ['probes'], keepTime: true, keepVariables: true }],
  rows: toRows([
    {
      type: 'stat',
      title: 'Map',
      queries: UP,
      background: true,
      style: { mappings },
      description: 'Probes of **$zone**',
      links: [{ title: 'Details', url: '/d/z1?var-zone=$zone' }],
    },
    { type: 'timeline', title: 'Timeline', queries: LAST_UP, style: { mappings } },
    { type: 'timeline', title: 'History', queries: LAST_UP, style: { mappings, draw: 'bars' } },
    {
      type: 'timeseries',
      title: 'Wait / $__interval',
      queries: WAITS,
      minStep: '1m',
      stepFactor: 2,
      h: 8,
      legend: ['max', 'mean'],
      legendSort: { by: 'max', descending: true },
      style: { unit: 's', log: true, axisLabel: 'Wait per $__interval', links },
    },
    {
      type: 'table',
      title: 'Zones',
      queries: [{ expr: 'sum by (zone, job) (probe_wait_seconds)', format: 'table', instant: true }],
      style: { cell: 'background', colourScale },
      overrides: [
        { match: { names: ['Time', 'job'] }, style: { hidden: true } },
        {
          match: { names: ['zone'] },
          style: { links: [{ url: 'd/z1?var-zone=${__data.fields.job}-${__value.raw}' }] },
        },
      ],
    },
    { type: 'stat', title: 'Tiles', queries: WAITS, style: { unit: 's', colourScale, links } },
    {
      type: 'timeseries',
      title: 'Zeros',
      queries: [{ expr: '0 * probe_wait_seconds' }],
      legend: false,
      h: 4,
      style: { stack: 'normal', colour: 'red' },
    },
    {
      type: 'timeseries',
      title: 'Availability',
      queries: [{ expr: '0.995 + 0.0049 * min(probe_up)' }, { expr: 'sum(' }],
      legend: false,
      style: { unit: 'percentunit' },
    },
    { type: 'alerts', title: 'Alerts', alerts: { selector: '{zone="$zone"}' } },
    { type: 'stat', title: 'Small map', queries: UP, h: 2, style: { mappings } },
    { type: 'dashboards', title: 'Related', h: 2, dashboards: { search: 'zone', tags: ['probes'] } },
  ]),
};

const ZONE = {
  title: 'Blackbox / Zone',
  uid: 'z1',
  tags: ['probes', 'zones'],
  variables: [{ name: 'zone', type: 'text' }],
  rows: toRows([{ type: 'text', title: 'Zone $zone' }]),
};

export const PROBE_RULE = {
  expression: 'last_over_time(probe_wait_seconds[1h]) > 1',
  severity: 'warning',
  intervalMs: 1_000,
  summary: 'Probes of {{ $labels.zone }} are slow',
  annotations: {
    runbook_url: '{{ $labels.link }}',
    description: `<a href="${SCRIPT_URL}">a</a> [b](${SCRIPT_URL})`,
    runbook: 'http://127.0.0.1/runbook',
  },
};

export async function createProbes({ broker, url }: Pick<Launched, 'broker' | 'url'>): Promise<void> {
  const nowMs = Date.now();
  const timesMs = Array.from({ length: 61 }, (_, minute) => nowMs - (60 - minute) * 60_000);
  const series = (labels: object, valueAt: (minute: number) => number) => ({
    labels: { job: 'probe', instance: 'prober:9115', ...labels },
    timesMs,
    values: timesMs.map((_, minute) => valueAt(minute)),
  });
  const probes = Array.from({ length: 60 }, (_, site) =>
    series({ __name__: 'probe_up', target: `site-${String(site).padStart(2, '0')}` }, (minute) =>
      Number(site < 59 || minute < 45),
    ),
  );
  const waits = Object.entries({ east: 0.02, north: 40, west: 3 }).map(([zone, seconds]) =>
    series({ __name__: 'probe_wait_seconds', zone, link: SCRIPT_URL }, () => seconds),
  );
  await remoteWrite(broker, encodeWriteRequest([...probes, ...waits]));
  await saveDashboard(url, 'probes', PROBES);
  await saveDashboard(url, 'zone', ZONE);
}
