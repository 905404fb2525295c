/** The rules about machines with node exporter. They read `ALERTS`, so the tests evaluate them in steps. */
import { evaluate, MemorySource, parse, type Labels } from '@ringwatch/promql';
import { expect, test } from 'vitest';
import { IS_FULL } from '../../../../../../tools/services/seeds.mjs';
import { HOST_RESOURCES, HOSTS } from './hosts.ts';
import { MINUTE, type Definition } from './definition.ts';

const STEP_MS = 30_000;
/** The resources change steadily, and their rules do not read `ALERTS`. */
const RESOURCE_INTERVAL_MS = IS_FULL ? STEP_MS : 5 * MINUTE;
const END_MS = 45 * MINUTE;
const TARGET = { job: 'node', instance: 'db-1:9100', team: 'data' };
const MACHINE = { ...TARGET, instance: 'db-1' };
const AGENT = { job: 'ringwatch', instance: 'db-1', role: 'db' };

type Metrics = Readonly<Record<string, number | 'stale'>>;
/** The labels of a target, and its samples at each minute. */
type Sender = readonly [Labels, (minute: number) => Metrics];

interface Firing {
  readonly name: string;
  readonly labels: Labels;
  /** Minutes. */
  readonly from: number;
  to: number;
}

const RUNNING: Metrics = { up: 1, node_load1: 1 };
const FAILING: Metrics = { up: 0, node_load1: 'stale' };
const REMOVED: Metrics = { up: 'stale', node_load1: 'stale' };
const SILENT: Metrics = {};

/** A target that changes at the minutes 5 and 30. */
function target(second: Metrics, third = second, labels: Labels = TARGET): Sender {
  return [labels, (minute) => (minute < 5 ? RUNNING : minute < 30 ? second : third)];
}

function sourceOf(senders: readonly Sender[], nowMs: number): MemorySource {
  const source = new MemorySource();
  for (const [labels, metricsAt] of senders) {
    const byName = new Map<string, [number, number | 'stale'][]>();
    for (let timeMs = 0; timeMs <= nowMs; timeMs += STEP_MS)
      for (const [name, value] of Object.entries(metricsAt(timeMs / MINUTE))) {
        const samples = byName.get(name) ?? [];
        samples.push([timeMs, value]);
        byName.set(name, samples);
      }
    for (const [name, samples] of byName) source.add({ ...labels, __name__: name }, samples);
  }
  return source;
}

async function firings(rules: readonly Definition[], ...senders: Sender[]): Promise<Firing[]> {
  const all = new Set<Firing>();
  let active = new Map<string, Firing>();
  const parsed = rules.map((rule) => ({ ...rule, tree: parse(rule.expression) }));
  const intervalMs = rules === HOST_RESOURCES ? RESOURCE_INTERVAL_MS : STEP_MS;
  for (let time = 0; time <= END_MS; time += intervalMs) {
    const source = sourceOf(senders, time);
    for (const alert of active.values()) {
      const alertstate = all.has(alert) ? 'firing' : 'pending';
      const own = { __name__: 'ALERTS', alertname: alert.name, alertstate, severity: 'critical' };
      source.add({ ...alert.labels, ...own }, [[time - STEP_MS, 1]]);
    }
    const next = new Map<string, Firing>();
    for (const { name, tree, forMs } of parsed) {
      const { value } = await evaluate(tree, { source, time });
      for (const series of 'series' in value ? value.series : []) {
        const { __name__: _name, ...labels } = series.labels;
        const key = name + JSON.stringify(labels, Object.keys(labels).sort());
        const alert = active.get(key) ?? { name, labels, from: (time + forMs) / MINUTE, to: 0 };
        alert.to = time / MINUTE;
        next.set(key, alert);
        if (alert.to >= alert.from) all.add(alert);
      }
    }
    active = next;
  }
  return [...all];
}

const replica = (name: string): Labels => ({ ...TARGET, prometheus_replica: name });
const agent = (up: number): Sender => [AGENT, (minute) => ({ up: minute < 5 ? 1 : up })];
const service: Sender = [{ job: 'sql', instance: 'db-1:9104' }, (minute) => ({ up: Number(minute < 5) })];

test.each<readonly [string, number, number, Sender[]]>([
  ['scrapes fail', 5.5, 45, [target(FAILING)]],
  ['scrapes fail without staleness markers', 5.5, 45, [target({ up: 0 })]],
  ['all targets of the machine fail', 5.5, 45, [target(FAILING), service]],
  ['the sender stops', 8, 45, [target(SILENT)]],
  ['scrapes fail and the sender stops later', 5.5, 45, [target(FAILING, SILENT)]],
  ['the machine returns', 5.5, 29.5, [target(FAILING, RUNNING)]],
  ['the sender returns', 8, 29.5, [target(SILENT, RUNNING)]],
  ['a failing target is removed', 5.5, 29.5, [target(FAILING, REMOVED)]],
  ['both replicas fail', 5.5, 45, ['a', 'b'].map((name) => target(FAILING, FAILING, replica(name)))],
])('if %s, one HostOffline fires from minute %s to %s', async (_event, from, to, senders) => {
  expect(await firings(HOSTS, ...senders)).toEqual([{ name: 'HostOffline', labels: MACHINE, from, to }]);
});

test.each<readonly [string, Sender[]]>([
  ['the target is removed', [target(REMOVED)]],
  ['one of two senders stops', [target(SILENT), target(RUNNING, RUNNING, { ...TARGET, sender: 'b' })]],
  ['the sender stops and the agent reports', [target(SILENT), agent(1)]],
])('no alert fires if %s', async (_event, senders) => {
  expect(await firings(HOSTS, ...senders)).toEqual([]);
});

test('a machine with both sources has the status of its agent', async () => {
  expect(await firings(HOSTS, target(FAILING), agent(0))).toEqual([
    { name: 'HostOffline', labels: AGENT, from: 5.5, to: 45 },
  ]);
  expect(await firings(HOSTS, target(FAILING), agent(1))).toEqual([
    { name: 'RingwatchTargetDown', labels: TARGET, from: 6, to: 45 },
  ]);
});

test('a failing service on a running machine is a target that is down', async () => {
  expect(await firings(HOSTS, target(RUNNING), service)).toMatchObject([{ name: 'RingwatchTargetDown' }]);
});

const exhausted = (minute: number): Metrics => ({
  node_filesystem_size_bytes: 1_000,
  node_filesystem_avail_bytes: 90 - minute,
  node_memory_MemTotal_bytes: 100,
  node_memory_MemAvailable_bytes: 5,
});

test("each resource has one alert per machine, with the agent's labels if it has an agent", async () => {
  const replicas = ['a', 'b'].map((name): Sender => [replica(name), exhausted]);
  const reports = (minute: number): Metrics => ({
    ...exhausted(minute), // The aliases.
    filesystem_size_bytes: 1_000,
    filesystem_available_bytes: 90 - minute,
    memory_total_bytes: 100,
    memory_available_bytes: 5,
  });
  const labelsOf = async (...senders: Sender[]): Promise<Labels[]> =>
    (await firings(HOST_RESOURCES, ...senders)).map(({ labels }) => labels);
  expect(await labelsOf(...replicas)).toEqual([MACHINE, MACHINE, MACHINE]);
  expect(await labelsOf(...replicas, [AGENT, reports])).toEqual([AGENT, AGENT, AGENT]);
});

test.each<readonly [string, string, Metrics]>([
  ['a large reserve', 'ext4', { node_filesystem_free_bytes: 90 }],
  ['a read-only mount', 'ext4', { node_filesystem_readonly: 1 }],
  ['a pseudo file system', 'tmpfs', {}],
])('%s raises no disk alert', async (_kind, fstype, more) => {
  const metrics = { node_filesystem_size_bytes: 100, node_filesystem_avail_bytes: 5, ...more };
  expect(await firings(HOST_RESOURCES, [{ ...TARGET, fstype }, () => metrics])).toEqual([]);
});

test("only an agent's writable file systems raise disk alerts", async () => {
  const mount = (mountpoint: string, filesystem_readonly: number): Sender[] => [
    [
      { ...AGENT, mountpoint },
      (minute) => ({ filesystem_size_bytes: 1_000, filesystem_available_bytes: 90 - minute }),
    ],
    [{ ...AGENT, mountpoint, device: 'sda' }, () => ({ filesystem_readonly })],
  ];
  const alerts = await firings(HOST_RESOURCES, ...mount('/archive', 1), ...mount('/data', 0));
  expect(alerts.map(({ labels }) => labels['mountpoint'])).toEqual(['/data', '/data']);
});

test.each([
  { available: 0.9, size: 10, min: 0.5, alerts: 0 },
  { available: 0.9, size: 10, min: 10, alerts: 1 },
  { available: 2, size: 1, min: 4, alerts: 0 },
  { available: 0.9, size: 64, min: 4, alerts: 1 },
])(
  "only the reclaimable part of a machine's own ARC is available: %j",
  async ({ available, size, min, alerts }) => {
    const reported = {
      memory_total_bytes: 16,
      memory_available_bytes: available,
      zfs_arc_size_bytes: size,
      zfs_arc_min_bytes: min,
    };
    const scraped = {
      node_memory_MemTotal_bytes: 16,
      node_memory_MemAvailable_bytes: available,
      node_zfs_arc_size: size,
      node_zfs_arc_c_min: min,
    };
    expect(await firings(HOST_RESOURCES, [AGENT, () => reported])).toHaveLength(alerts);
    expect(await firings(HOST_RESOURCES, [TARGET, () => scraped])).toHaveLength(alerts);
  },
);
