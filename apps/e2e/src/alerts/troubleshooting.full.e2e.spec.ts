/** Injects the faults of docs/operations/troubleshooting.md, with default settings where the fault allows. */
// @module-tag redis
// @module-tag consul
// @module-tag strace
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stopAll, type ChildApp } from '@ringwatch/testing';
import { afterAll, expect, test, vi } from 'vitest';
import { askRedis, freePort, startConsul } from '../../../../tools/services/index.mjs';
import { configure } from '../chaos/configuration.ts';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { SmallDisk } from '../durability/failing-disk.ts';
import { SLOW_FAULTS } from '../fleet/slow-faults.ts';
import { exportOfReplicas } from '../prometheus/pod-resources.ts';
import { required } from '../required-server.ts';
import { ROOT } from '../system.ts';
import { promql } from './instant-query.ts';
import { runCli, WatchedBroker } from './watched-broker.ts';

const WAIT = { timeout: 300_000, interval: 3_000 };
const TEST = { timeout: 600_000 };
/** Data reaches the store and leaves the log within seconds, instead of 15 minutes. */
const SHORT_LOG = ['--retained-ms=1000', '--trim-delay-ms=1000', '--history-window-seconds=10'];

/** Resolves when the output of `ringwatch health` has the line. */
type Names = (line: RegExp, ...flags: string[]) => Promise<void>;

interface Drill {
  /** The headings of the page whose faults `run` injects. */
  readonly sections: readonly string[];
  readonly needsRoot?: boolean;
  readonly run: (system: WatchedBroker, names: Names) => Promise<void>;
}

/** The sections without a drill here. */
const ELSEWHERE = [
  // install/kubernetes/rollout.full.e2e.spec.ts.
  'Broker pods keep crashing after a corrected upgrade',
  // health.e2e.spec.ts.
  'A start has omitted a flag',
  // storage/corrupt-replica.full.e2e.spec.ts.
  'A history block is corrupt or cannot be written',
];

afterAll(stopAll);

const sample = (name: string, timeMs = Date.now()) => ({
  labels: { __name__: name, instance: 'db-1' },
  timesMs: [timeMs],
  values: [1],
});

async function expectLine(broker: string, line: RegExp, ...flags: string[]): Promise<void> {
  const check = async (): Promise<void> => {
    const { code, output } = await runCli(broker, 'health', '--strict', ...flags);
    expect(output).toMatch(line);
    expect(code === 0).toBe(output === 'all is well\n');
  };
  await vi.waitFor(check, WAIT);
}

async function drillBrokers(system: WatchedBroker): Promise<void> {
  await system.configure('brokers/settings', {});
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-drill-'));
  const cluster = await BrokerCluster.start(3, folder, system.consulFlags);
  const [witness, second, victim] = cluster.brokers as [ChildApp, ChildApp, ChildApp];
  const names = (line: RegExp): Promise<void> => expectLine(witness.http, line);
  const subject = `\\(${new URL(victim.http).host}\\)`;
  await names(/^all is well/);
  system.broker = witness;
  system.repeat(() => system.post('/api/v1/reports', { hostId: 'web-1', metrics: { load1: 1 } }));
  await SLOW_FAULTS['stalled-disk']!.inject(victim, system.folder, () =>
    names(new RegExp(`${subject} is far slower than its peers: its disk stalls`)),
  );
  await SLOW_FAULTS['throttle']!.inject(victim, system.folder, () =>
    names(new RegExp(`${subject} is far slower than its peers: its main thread stalls`)),
  );
  // A broker kills itself like this after a failed sync.
  await victim.kill();
  await names(new RegExp(`${subject} (has been silent|is far slower)`));
  const wal = join(cluster.folderOf(2), 'raft', 'wal');
  const path = join(wal, readdirSync(wal).toSorted()[0] as string);
  writeFileSync(path, readFileSync(path).fill(0xff, 200, 400));
  await expect(cluster.restart(2)).rejects.toThrow(/corrupt|checksum|damaged/);
  await names(new RegExp(`${subject} has been silent`));
  await second.kill();
  await names(/the control group has no quorum/);
  await witness.kill();
  await names(/cannot reach/);
}

async function drillSenders(system: WatchedBroker, names: Names): Promise<void> {
  const failing = await system.listen(createServer((_request, response) => response.writeHead(503).end()));
  // Without their names, the series have equal labels.
  await system.configure('alert-rules/Many', { severity: 'info', expression: '{__name__=~"many.*"}' });
  await system.start(`--webhook-url=http://${failing}`);
  const prometheus = join(system.folder, 'prometheus.yml');
  const jobs = [
    { job_name: 'down', static_configs: [{ targets: [failing] }], scrape_interval: '10s' },
    { job_name: 'unlisted', file_sd_configs: [{ files: ['absent.json'] }] },
  ];
  writeFileSync(prometheus, JSON.stringify({ scrape_configs: jobs }));
  const brokers = `--brokers=${system.broker.grpc}`;
  await system.startApp('agent', '--host-id=web-1', brokers, `--prometheus-config=${prometheus}`);
  const ahead = { hostId: 'ahead', timestamp: Date.now() / 1_000 + 3_600, metrics: { load1: 1 } };
  system.repeat(() => system.post('/api/v1/reports', ahead));
  system.repeat(() => system.post('/v1/metrics', exportOfReplicas('pod.memory')));
  system.repeat(() => system.write(sample('old', 1_000), sample('many_a'), sample('many_b')));
  await names(/RingwatchSenderRejected: .*timestamp_in_future/);
  await names(/RingwatchSamplesRefused: .*timestamp_too_old/);
  await names(/RingwatchTargetDown: Target \S+ of job down/);
  await names(/RingwatchDiscoveryFailing: .* job unlisted/);
  await names(/RingwatchRuleFailing: Evaluations of rule Many fail/);
  await names(/RingwatchNotificationsFailing: /);
  await names(/RingwatchResourcesCollide: .* pod_memory/);
}

/** Starts the broker and config-sync on a Redis and a Consul. */
async function startOnServers(system: WatchedBroker, ...brokerFlags: string[]) {
  const redis = await system.startRedis();
  const consul = await required(startConsul());
  system.onClose(() => consul.kill());
  const servers = [`--consul-url=${consul.url}`, `--redis-url=${redis.url}`];
  await system.start(...servers, ...brokerFlags);
  // config-sync registers these ports in Consul.
  const ports = [`--http-port=${await freePort()}`, `--grpc-port=${await freePort()}`];
  const sync = await system.startApp('config-sync', ...ports, ...servers, `--brokers=${system.broker.grpc}`);
  return { redis, consul, sync };
}

async function drillConfiguration(system: WatchedBroker, names: Names): Promise<void> {
  const { redis, consul, sync } = await startOnServers(system);
  const gateway = await system.startApp('visualization-gateway', `--consul-url=${consul.url}`);
  for (const key of ['a', 'b', 'c', 'd'])
    await configure(sync, `routes/${key}`, { hosts: `${key}-*`, storageCluster: 'main' });
  await names(/^all is well/, `--gateway=${gateway.http}`);
  const keys = `${consul.url}/v1/kv/ringwatch/config`;
  await fetch(`${keys}/brokers/settings`, { method: 'PUT', body: '{"intervalMs":' });
  await names(/brokers\/settings/);
  await configure(sync, 'brokers/settings', {});
  await askRedis(redis.port, 'HSET', 'ringwatch:config:routes', 'a', 'edited');
  await names(/RingwatchConfigurationDrift: /);
  await fetch(`${keys}/routes/?recurse`, { method: 'DELETE' });
  await names(/Consul has lost documents .*routes\/a.*config refill/);
  await names(/held until released: routes/);
  await sync.kill();
  await names(/config-sync at \S+ is unreachable from only/);
  await gateway.kill();
  await names(/gateway \(\S+\) does not respond/, `--gateway=${gateway.http}`);
  await consul.kill();
  await names(/Consul at \S+ is unreachable from only/);
}

async function drillRedis(system: WatchedBroker, names: Names): Promise<void> {
  const redis = await system.startRedis();
  const flags = [`--redis-url=${redis.url}`, ...SHORT_LOG];
  await system.start(...flags);
  await system.write(sample('flag'));
  const findKey = async () => (await askRedis(redis.port, 'KEYS', 'monitor:pages:*db-1*')).trim();
  const [key = ''] = (await vi.waitUntil(findKey, WAIT)).split('\n');
  const gateway = await system.startApp('visualization-gateway', `--brokers=${system.broker.grpc}`);
  await vi.waitUntil(
    async () => {
      await askRedis(redis.port, 'HSET', key, '0', 'overwritten');
      // Only a restarted broker lacks the sample in memory, once its log has dropped it.
      await system.start(...flags);
      await promql(gateway.http, 'flag[1h]').catch(() => undefined);
      return /corrupt/.test((await system.cli('losses')).output);
    },
    { ...WAIT, interval: 15_000 },
  );
  await names(/RingwatchHistoryCorrupt: /);
  await redis.kill();
  await names(/Redis at \S+ is unreachable from only/);
  await system.startRedis(redis.port);
  await names(/RingwatchHistoryLost: /);
}

async function drillBucket(system: WatchedBroker, names: Names): Promise<void> {
  const { sync } = await startOnServers(system, `--credentials-dir=${system.folder}`, ...SHORT_LOG);
  const endpoint = await system.listen(createServer((_request, response) => response.writeHead(503).end()));
  writeFileSync(join(system.folder, 's3.json'), JSON.stringify({ user: 'key', password: 'secret' }));
  const bucket = { kind: 's3', endpoint: `http://${endpoint}`, bucket: 'history', credentials: 's3.json' };
  await vi.waitFor(() => configure(sync, 'buckets/history', bucket), WAIT);
  await configure(sync, 'routes/all', { hosts: '*', storageCluster: 'main', bucket: 'history' });
  await system.write(sample('old', Date.now() - 5 * 3_600_000), sample('new'));
  await names(/^only .*bucket/m);
  expect((await system.cli('status')).output).toContain('history: bucket history, unreachable from only');
}

async function drillDisk(system: WatchedBroker, names: Names): Promise<void> {
  const disk = new SmallDisk(join(system.folder, 'broker', 'raft'), 128);
  system.onClose(() => disk.unmount());
  await system.start(`--log-bytes-max=${64 * 2 ** 20}`);
  disk.fill(0);
  // The log first uses up its preallocated segments. Each request has about 1 MiB.
  system.repeat(() => {
    const timesMs = Array.from({ length: 1_000 }, (_, i) => Date.now() - 1_000 + i);
    const create = (i: number) => ({ ...sample(`m${i}`), timesMs, values: timesMs.map(Math.random) });
    return system.write(...Array.from({ length: 130 }, (_, i) => create(i)));
  });
  await names(/the log's disk is full/);
}

const OUTAGES = 'Behaviour during an outage';
const DRILLS: readonly Drill[] = [
  { sections: [OUTAGES, 'A broker hangs', 'A disk sync failed', 'The log is corrupt'], run: drillBrokers },
  {
    sections: [
      'Reports are rejected',
      'OpenTelemetry series are missing or mixed',
      'remote_write fails',
      'Scraping fails',
      'Alerts are missing or do not resolve',
    ],
    run: drillSenders,
  },
  { sections: [OUTAGES, 'Configuration was edited directly'], run: drillConfiguration },
  { sections: [OUTAGES, 'History is lost', 'A broker logs "cannot read from the store"'], run: drillRedis },
  { sections: [OUTAGES], run: drillBucket },
  { sections: ['The disk is full'], run: drillDisk, needsRoot: true },
];

test('every section of the page has a drill', () => {
  const page = readFileSync(join(ROOT, 'docs/operations/troubleshooting.md'), 'utf8');
  const headings = Array.from(page.matchAll(/^## (.*)/gm), ([, heading]) => heading);
  expect(new Set(headings)).toEqual(new Set([...DRILLS.flatMap(({ sections }) => sections), ...ELSEWHERE]));
});

for (const { run, needsRoot = false } of DRILLS) {
  const skip = needsRoot && process.getuid?.() !== 0;
  test.concurrent(`health names each fault of ${run.name}`, { ...TEST, skip }, async ({ onTestFinished }) => {
    const system = new WatchedBroker();
    onTestFinished(() => system.close());
    const names: Names = (line, ...flags) => expectLine(system.broker.http, line, ...flags);
    await expect(run(system, names)).resolves.toBeUndefined();
  });
}
