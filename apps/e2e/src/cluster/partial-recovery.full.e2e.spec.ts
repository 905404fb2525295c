/** Backup routes, snapshots and recovery in a cluster where no broker holds every partition. */
import { execFile } from 'node:child_process';
import { execPath } from 'node:process';
import { promisify } from 'node:util';
import { BrokerQueries, IngestStream, reportOf } from '@ringwatch/broker-client';
import type { Cluster } from '@ringwatch/contracts';
import { xxh32 } from '@ringwatch/hash-ring';
import { stopAll, type ChildApp } from '@ringwatch/testing';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { HOUR, hourlySteps, OLD_HOUR, storeOldRollup } from '../storage/rollup-fixture.ts';
import { appMain } from '../system.ts';
import { BrokerCluster } from './broker-cluster.ts';
import { clusterAt, memberAt, settled } from './cluster-state.ts';

const PARTITIONS = 5;
const FLAGS = [
  '--partitions',
  String(PARTITIONS),
  '--offline-after-ms',
  '4000',
  '--log-bytes-max',
  String(2 ** 24),
];
const PATIENCE = { timeout: 90_000, interval: 500 };
const HOSTS = Array.from({ length: 30 }, (_, i) => `host-${i}`);
const START = Math.floor(Date.now() / 1_000) - 60;
let brokers: readonly ChildApp[];
let view: Cluster;

async function ringwatch({ http }: ChildApp, ...words: readonly string[]): Promise<string> {
  return (await promisify(execFile)(execPath, [appMain('cli'), '--broker', http, ...words])).stdout;
}

async function send({ grpc }: ChildApp, timestamp: number): Promise<void> {
  const ingest = new IngestStream({ brokers: [grpc], key: 'test' });
  await ingest.send(HOSTS.map((hostId) => reportOf({ hostId, timestamp, metrics: { load1: 1 } })));
  ingest.close();
}

/** Returns each host's number of reports, followed by ` gap` if the response reports missing history. */
async function stored({ grpc }: ChildApp): Promise<readonly string[]> {
  const queries = new BrokerQueries({ brokers: [grpc], deadlineMs: 30_000 });
  const when = { $case: 'range', value: { start: START, end: START + 10 } } as const;
  const replies = await Promise.all(
    HOSTS.map((hostId) => queries.getMetrics({ hostId, when, metrics: [], limit: 0 })),
  ).finally(() => queries.close());
  return replies.map(({ reports, completeness }) => {
    return `${reports.length}${completeness?.missing.some(({ what }) => what === 'history') ? ' gap' : ''}`;
  });
}

const holds = (broker: ChildApp, partition: number): boolean =>
  view.partitions[partition]?.replicas.includes(memberAt(view, broker).id) === true;

beforeAll(async () => {
  ({ brokers } = await BrokerCluster.start(5, undefined, FLAGS));
  view = await clusterAt(brokers[0] as ChildApp);
  await send(brokers[0] as ChildApp, START);
});
afterAll(stopAll);

test('a broker without a partition stores its rollups, and saves a snapshot that restores all', async () => {
  const broker = brokers.find((one) => !holds(one, 0)) as ChildApp;
  for (const hostId of HOSTS) await storeOldRollup(broker, hostId);
  for (const hostId of HOSTS) {
    const response = await fetch(`${broker.http}/api/v1/backup/rollups?hostId=${hostId}`);
    expect(await response.json()).toMatchObject({ records: [{ day: OLD_HOUR }], corruptDays: [] });
  }
  const { folder } = JSON.parse(await ringwatch(broker, '--json', 'snapshot', 'save')) as { folder: string };
  const [restored] = (await BrokerCluster.start(1, undefined, ['--restore', folder])).brokers as [ChildApp];
  await settled(restored, 1);
  await send(restored, START + 1);
  expect(await stored(restored)).toEqual(HOSTS.map(() => '2'));
  for (const hostId of HOSTS) {
    const { steps } = await hourlySteps(restored, hostId, OLD_HOUR, OLD_HOUR + HOUR);
    expect(steps).toMatchObject([{ metrics: { load1: 7 } }]);
  }
  await restored.stop();
});

test('one broker recovers all groups, and restarts a lost partition only when it is named', async () => {
  const survivors = brokers.filter((one) => !holds(one, 0)) as [ChildApp, ChildApp];
  const [broker] = survivors;
  const lost = [...view.partitions.keys()].filter((one) => !survivors.some((at) => holds(at, one)));
  await Promise.all(brokers.filter((one) => holds(one, 0)).map((one) => one.kill()));
  await expect
    .poll(() => ringwatch(broker, 'recover'), PATIENCE)
    .toContain(`--restart-empty ${lost.join()}\n`);
  await expect(ringwatch(broker, 'snapshot', 'save')).rejects.toThrow(/no current replica of partitions? \d/);
  await expect(ringwatch(broker, 'recover', '--unsafe')).rejects.toThrow('have no surviving replica');
  const done = await ringwatch(broker, 'recover', '--unsafe', '--restart-empty', lost.join());
  expect(done).toContain('the control group was recovered');
  await send(broker, START + 1);
  await expect.poll(async () => (await clusterAt(broker)).members.length, PATIENCE).toBe(2);
  const expected = HOSTS.map((hostId) => (lost.includes(xxh32(hostId) % PARTITIONS) ? '1 gap' : '2'));
  for (const survivor of survivors) await expect.poll(() => stored(survivor), PATIENCE).toEqual(expected);
});
