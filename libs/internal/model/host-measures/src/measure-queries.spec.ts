import { evaluate, MemorySource, parse, parseSelector, type Labels } from '@ringwatch/promql';
import { hostOfSeries } from '@ringwatch/samples';
import { expect, test } from 'vitest';
import { measureExpr, type FleetOptions } from './measure-queries.ts';
import { customMeasure, MEASURE_BY_ID, MEASURES, type MeasureMetrics } from './measures.ts';
import { literalPattern } from './promql-text.ts';
import { usedShare } from './used-share.ts';

const NOW = 600;

/** The value of a gauge or the rate of a counter, by selector. */
type Metrics = Readonly<Record<string, number>>;
type Target = readonly [Labels, Metrics];

const AGENT: Metrics = {
  'cpu_seconds_total{mode="idle"}': 0.5,
  'cpu_seconds_total{mode="iowait"}': 0.25,
  'cpu_seconds_total{mode="user"}': 0.25,
  memory_total_bytes: 10,
  memory_available_bytes: 4,
  load1: 3,
  'network_receive_bytes_total{device="eth0"}': 10,
  'network_transmit_bytes_total{device="eth0"}': 10,
  'network_transmit_bytes_total{device="lo"}': 10,
  filesystem_size_bytes: 100,
  filesystem_free_bytes: 90,
  filesystem_available_bytes: 30,
  disk_read_bytes_total: 20,
  disk_written_bytes_total: 20,
  uptime_seconds: 500,
};

const perDevice = (id: 'network' | 'disk', devices: string): Metrics =>
  Object.fromEntries(
    MEASURE_BY_ID[id].exporter.names.flatMap((name) =>
      devices.split(' ').map((device) => [`${name}{device="${device}"}`, 10]),
    ),
  );

const fileSystem = (fstype: string, free: number, available: number, readOnly = 0): Metrics => ({
  [`node_filesystem_size_bytes{fstype="${fstype}"}`]: 100,
  [`node_filesystem_free_bytes{fstype="${fstype}"}`]: free,
  [`node_filesystem_avail_bytes{fstype="${fstype}"}`]: available,
  [`node_filesystem_readonly{fstype="${fstype}"}`]: readOnly,
});

const EXPORTER: Metrics = {
  'node_cpu_seconds_total{cpu="0",mode="idle"}': 1,
  'node_cpu_seconds_total{cpu="0",mode="iowait"}': 0,
  'node_cpu_seconds_total{cpu="1",mode="idle"}': 0,
  'node_cpu_seconds_total{cpu="1",mode="iowait"}': 0.5,
  'node_cpu_seconds_total{cpu="1",mode="user"}': 0.5,
  node_memory_MemTotal_bytes: 10,
  node_memory_MemAvailable_bytes: 4,
  node_load1: 3,
  ...perDevice('network', 'eth0 eth0.7 lo bond0 docker0 veth12ab br-9f wg0'),
  ...perDevice('disk', 'sda nvme0n1 sda1 nvme0n1p2 nvme0c0n1 dm-0 md127 loop3'),
  ...fileSystem('ext4', 90, 30),
  ...fileSystem('tmpfs', 0, 0),
  ...fileSystem('nfs4', 0, 0),
  ...fileSystem('xfs', 0, 0, 1),
  node_boot_time_seconds: 100,
};

const EXPECTED = { cpu: 0.25, memory: 0.6, load: 3, network: 20, space: 0.25, disk: 40, uptime: 500 };

/** Returns the `instance` and the value of each series in the result. */
async function query(
  measure: MeasureMetrics,
  targets: readonly Target[],
  options: Partial<FleetOptions> = {},
): Promise<unknown[]> {
  const source = new MemorySource();
  for (const [target, metrics] of targets) {
    for (const [selector, level] of Object.entries(metrics)) {
      const labels = Object.fromEntries(parseSelector(selector).map(({ name, value }) => [name, value]));
      const isCounter = labels['__name__']?.endsWith('_total');
      const times = [NOW - 45, NOW - 30, NOW - 15, NOW];
      source.add(
        { ...labels, ...target },
        times.map((time) => [time * 1_000, isCounter ? level * time : level] as const),
      );
    }
  }
  const expression = parse(measureExpr(measure, { window: '60s', ...options }));
  const { value } = await evaluate(expression, { source, time: NOW * 1_000 });
  const series = 'series' in value ? value.series : [];
  return series.map(({ labels, values }) => [labels['instance'], Number(values[0]?.toFixed(9))]);
}

test.each(MEASURES)('$id is equal for both sources, and counts replicas once', async (measure) => {
  const targets: Target[] = [
    [{ job: 'ringwatch', instance: 'a' }, AGENT],
    [{ job: 'node', instance: 'b:9100', sender: '1' }, EXPORTER],
    [{ job: 'node', instance: 'b:9100', sender: '2' }, EXPORTER],
    [{ job: 'other', instance: 'b:9200' }, EXPORTER],
  ];
  const expected = ['a', 'b'].map((host) => [host, EXPECTED[measure.id]]);
  for (const options of [
    {},
    { isLarge: true },
    { isInstant: true },
    { omitsDown: true },
    { peak: 'max' },
    { peak: 'min' },
  ] as const)
    expect(await query(measure, targets, options)).toEqual(expected);
});

test("a machine with both sources has the agent's value, and aliases add no host", async () => {
  const targets: Target[] = [
    [{ job: 'ringwatch', instance: 'a' }, { load1: 1 }],
    [{ job: 'node', instance: 'a:9100' }, { node_load1: 9 }],
    [
      { job: 'ringwatch', instance: 'b:1' },
      { load1: 2, node_load1: 2 },
    ],
    [{ job: 'without-a-machine' }, { node_load1: 9 }],
  ];
  expect(await query(MEASURE_BY_ID.load, targets)).toEqual([
    ['a', 1],
    ['b:1', 2],
  ]);
});

test.each<Labels>([
  { instance: 'db.1:9100' },
  { instance: 'db', host: 'ignored' },
  { instance: 'db:123456' },
  { instance: '[2001:db8::1]:9100' },
  { instance: '[::1]' },
  { instance: '2001:db8::1' },
  { instance: 'https://db:9100' },
  { instance: 'other:9100', host_name: 'a|"$1\\:80' },
  { host: 'db:80' },
  { instance: 'db\n' },
  { instance: 'db:9100\r\n' },
  { host_name: 'db\r' },
])('the host of %o is that of hostOfSeries, also in a filter', async (labels) => {
  const hostId = hostOfSeries((name) => labels[name]);
  const targets: Target[] = [
    [labels, { node_load1: 1 }],
    [{ instance: 'other:9100' }, { node_load1: 2 }],
  ];
  const filtered = (operator: '=~' | '!~'): Promise<unknown[]> =>
    query(MEASURE_BY_ID.load, targets, { hosts: { operator, pattern: literalPattern(hostId) } });
  expect(await filtered('=~')).toEqual([[hostId, 1]]);
  expect(await filtered('!~')).toEqual([['other', 2]]);
});

test.each([
  [5, 0, 1],
  [100, 95, 0],
  [undefined, 40, 0.6],
])('of 100 blocks, %s free and %s available are a utilization of %s', async (free, available, used) => {
  const metrics = {
    filesystem_size_bytes: 100,
    filesystem_available_bytes: available,
    ...(free !== undefined && { filesystem_free_bytes: free }),
  };
  expect(usedShare(100, available, free)).toBe(used);
  expect(await query(MEASURE_BY_ID.space, [[{ instance: 'a' }, metrics]])).toEqual([['a', used]]);
});

test('a custom counter adds its series, but not its replicas', async () => {
  const metrics = { 'jobs_total{queue="a"}': 1, 'jobs_total{queue="b"}': 2 };
  const targets = ['1', '2'].map((replica): Target => [{ instance: 'a:80', replica }, metrics]);
  expect(await query(customMeasure('jobs_total', 'rate'), targets)).toEqual([['a', 3]]);
});

/** Returns the values of an agent whose series have samples at `times`. */
async function agentValues(
  measure: MeasureMetrics,
  times: readonly number[],
  metrics: Readonly<Record<string, (time: number) => number>>,
  options: Partial<FleetOptions>,
): Promise<number[]> {
  const source = new MemorySource();
  for (const [selector, valueAt] of Object.entries(metrics)) {
    const labels = Object.fromEntries(parseSelector(selector).map(({ name, value }) => [name, value]));
    source.add(
      { ...labels, instance: 'a' },
      times.map((time) => [time * 1_000, valueAt(time)] as const),
    );
  }
  const expression = parse(measureExpr(measure, { window: '60s', ...options }));
  const { value } = await evaluate(expression, { source, time: NOW * 1_000 });
  return ('series' in value ? value.series : []).map(({ values }) => Number(values[0]?.toFixed(9)));
}

test.each([
  [0, 1, [0]],
  [1, 0, [1]],
  [0, 0, []],
])(
  'a CPU with the busy rate %i and the idle rate %i has the utilization %j',
  async (busy, idle, expected) => {
    const metrics = { 'cpu_seconds_total{mode="user"}': busy, 'cpu_seconds_total{mode="idle"}': idle };
    const result = await query(MEASURE_BY_ID.cpu, [[{ instance: 'a' }, metrics]]);
    expect(result).toEqual(expected.map((value) => ['a', value]));
  },
);

test('an idle agent that stops within the window does not appear busy in a large fleet', async () => {
  const metrics = {
    'cpu_seconds_total{mode="idle"}': (time: number) => time,
    uptime_seconds: (time: number) => time,
  };
  const valuesAt = (ages: number[]): Promise<number[]> =>
    agentValues(
      MEASURE_BY_ID.cpu,
      ages.map((age) => NOW - age),
      metrics,
      { isLarge: true },
    );
  expect(await valuesAt([50, 40, 30, 20, 10, 0])).toEqual([0]);
  expect(await valuesAt([50, 40, 30])).toEqual([]);
});

test.each([
  ['max', 0.9],
  ['min', 0.2],
] as const)('the %s of a utilization within the window is %f', async (peak, expected) => {
  const available = new Map([
    [NOW - 20, 1],
    [NOW - 10, 8],
    [NOW, 5],
  ]);
  const metrics = {
    memory_total_bytes: () => 10,
    memory_available_bytes: (time: number) => available.get(time) ?? 0,
  };
  expect(await agentValues(MEASURE_BY_ID.memory, [...available.keys()], metrics, { peak })).toEqual([
    expected,
  ]);
});

test.each(MEASURES)('$id omits a host whose up is 0 for all senders', async (measure) => {
  const targets: Target[] = [
    [
      { job: 'ringwatch', instance: 'a' },
      { ...AGENT, up: 0 },
    ],
    [
      { job: 'node', instance: 'b:9100' },
      { ...EXPORTER, up: 0 },
    ],
    [{ job: 'node', instance: 'c:9100', sender: '1' }, { up: 0 }],
    [
      { job: 'node', instance: 'c:9100', sender: '2' },
      { ...EXPORTER, up: 1 },
    ],
    [{ job: 'ringwatch', instance: 'c' }, { up: 0 }],
  ];
  expect(await query(measure, targets, { omitsDown: true })).toEqual([['c', EXPECTED[measure.id]]]);
});
