import { expect, test } from 'vitest';
import type { DataPoint, ExportRequest, Metric, Scope } from './messages.ts';
import { attributesOf, CUMULATIVE, DELTA, linesOf, requestOf } from './requests.suite.ts';
import { translate } from './translate.ts';

type Attributes = Record<string, string>;

const SHOP = { 'service.name': 'shop' };
const UNIQUE = { ...SHOP, 'service.instance.id': 'a' };
const POD = { 'k8s.pod.name': 'web-0', 'k8s.container.name': 'app' };
const MINUTE_NS = 60_000_000_000n;
const POINT: DataPoint = { timeUnixNano: 2n * MINUTE_NS, asInt: 1n };

function gauge(point: DataPoint = {}): Metric {
  return { name: 'g', gauge: { dataPoints: [{ ...POINT, ...point }] } };
}

function batchOf(...requests: ExportRequest[]): ExportRequest {
  return { resourceMetrics: requests.flatMap(({ resourceMetrics = [] }) => resourceMetrics) };
}

function keysOf(request: ExportRequest): string[] {
  const keys = linesOf(translate(request)).map((line) => line.replace(/ \S+ \S+$/, ''));
  return keys.filter((key) => !key.startsWith('target_info'));
}

const data = { aggregationTemporality: CUMULATIVE, dataPoints: [POINT] };
const KINDS: Metric[] = [
  gauge(),
  { name: 's', sum: data },
  { name: 'd', sum: { ...data, aggregationTemporality: DELTA } },
  { name: 'h', histogram: data },
  { name: 'e', exponentialHistogram: data },
  { name: 'q', summary: data },
];

test.each<[string, Attributes]>([
  ['k8s.pod.name', {}],
  ['k8s.pod.uid', {}],
  ['k8s.container.name', POD],
  ['k8s.cluster.uid', POD],
  ['container.id', { 'container.name': 'app' }],
  ['process.pid', { ...POD, 'host.name': 'web' }],
  ['process.command_line', {}],
  ['host.id', { 'host.name': 'localhost' }],
  ['service.version', {}],
  ['shard', {}],
  ['job', {}],
  ['le', {}],
  ['quantile', {}],
])('resources that differ only in %s share no series, alone or in one request', (key, common) => {
  const requests = ['1', '2'].map((value) => requestOf(KINDS, { ...SHOP, ...common, [key]: value }));
  const keys = requests.flatMap(keysOf);
  expect(new Set(keys).size).toBe(keys.length);
  expect(keysOf(batchOf(...requests)).sort()).toEqual(keys.sort());
});

test.each<[Attributes, string]>([
  [{ ...UNIQUE, ...POD, 'process.pid': '7' }, 'g{instance="a",job="shop"}'],
  [{ ...SHOP, 'telemetry.sdk.version': '2' }, 'g{job="shop"}'],
  [
    { ...SHOP, 'host.name': 'web', 'host.arch': 'arm64', 'os.type': 'linux' },
    'g{host_name="web",job="shop"}',
  ],
  [{ 'process.pid': '7', 'process.creation.time': 'now' }, 'g{process_pid="7"}'],
  [
    { ...POD, 'k8s.pod.uid': '1', 'k8s.container.restart_count': '2', 'container.id': '3' },
    'g{k8s_container_name="app",k8s_pod_name="web-0"}',
  ],
])('the resource %j gets only the labels that it needs', (resource, key) => {
  expect(keysOf(requestOf([gauge()], resource))).toEqual([key]);
});

test("a point's attribute does not hide the resource's", () => {
  const metric = gauge({ attributes: attributesOf({ zone: 'own' }) });
  expect(keysOf(requestOf([metric], { zone: 'eu' }))).toEqual(['g{exported_zone="eu",zone="own"}']);
  expect(keysOf(requestOf([metric], { zone: 'own' }))).toEqual(['g{zone="own"}']);
});

test('resources with one instance id are kept apart if they write a series at the same time', () => {
  const exportOf = (pid: string, point?: DataPoint) => requestOf([gauge(point)], { ...UNIQUE, pid });
  expect(keysOf(batchOf(exportOf('1'), exportOf('2')))).toEqual([
    'g{instance="a",job="shop",pid="1"}',
    'g{instance="a",job="shop",pid="2"}',
  ]);
  const restarted = batchOf(exportOf('1'), exportOf('2', { timeUnixNano: 3n * MINUTE_NS }));
  expect(new Set(keysOf(restarted))).toEqual(new Set(['g{instance="a",job="shop"}']));
});

test.each<[Scope, string]>([
  [{ name: 'b' }, 'otel_scope_name="b"'],
  [{ name: 'a', version: '2' }, 'otel_scope_name="a",otel_scope_version="2"'],
  [{ name: 'a', attributes: attributesOf({ id: 'x' }) }, 'otel_scope_id="x",otel_scope_name="a"'],
])('the scope %j labels only the series that another scope writes too', (scope, labels) => {
  const own = gauge({ attributes: attributesOf({ own: '1' }) });
  const scopeMetrics = [
    { scope: { name: 'a' }, metrics: [gauge(), own] },
    { scope, metrics: [gauge()] },
  ];
  expect(keysOf({ resourceMetrics: [{ scopeMetrics }] })).toEqual([
    'g{otel_scope_name="a"}',
    'g{own="1"}',
    `g{${labels}}`,
  ]);
});

function placeDelta(resource: Attributes, point: DataPoint = {}): number | undefined {
  const dataPoints = [{ ...POINT, startTimeUnixNano: MINUTE_NS, ...point }];
  const metric = { name: 'd', sum: { aggregationTemporality: DELTA, dataPoints } };
  return translate(requestOf([metric], resource)).batch.hosts[0]?.timesMs[0];
}

test('deltas of one second get their own milliseconds if anything tells their senders apart', () => {
  const startsNs = [1n, 1_000_000n, -1_000_000n, 1_000_000_000n, 30_000_000_000n];
  const timesMs = [
    placeDelta(SHOP),
    placeDelta({ ...SHOP, 'telemetry.sdk.version': '2' }),
    ...startsNs.map((offsetNs) => placeDelta(SHOP, { startTimeUnixNano: MINUTE_NS + offsetNs })),
  ];
  expect(new Set(timesMs).size).toBe(timesMs.length);
  expect(timesMs.map((timeMs = 0) => Math.ceil(timeMs / 1_000))).toEqual(timesMs.map(() => 120));
});

test('other deltas are stored at their end time', () => {
  expect(placeDelta(UNIQUE, { startTimeUnixNano: 5n })).toBe(120_000);
  expect(placeDelta(SHOP, { timeUnixNano: 120_007_000_000n })).toBe(120_007);
  expect(placeDelta(SHOP, { startTimeUnixNano: 119_900_000_000n })).toBe(120_000);
});
