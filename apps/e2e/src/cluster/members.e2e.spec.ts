import { execFile } from 'node:child_process';
import { cpSync, rmSync } from 'node:fs';
import { hostname } from 'node:os';
import { execPath } from 'node:process';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { Cluster, ClusterMember } from '@ringwatch/contracts';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ReportHistory } from '../durability/report-history.ts';
import { BrokerCluster } from './broker-cluster.ts';
import { clusterAt, memberAt, settled } from './cluster-state.ts';

afterAll(stopAll);

const PER_SECOND = process.env['FULL_TESTS'] === 'true' ? 1_000 : 250;
/** A shorter hold-down time than in production. */
const FLAGS = ['--hold-down-ms', '1000', '--partitions', '4'];

/** Returns the output of the `ringwatch` command. Rejects if the command fails. */
async function ringwatch(broker: ChildApp, ...words: readonly string[]): Promise<string> {
  const main = fileURLToPath(new URL('../../../cli/ringwatch.mjs', import.meta.url));
  const { stdout } = await promisify(execFile)(execPath, [main, '--broker', broker.http, ...words]);
  return stdout;
}

/** Waits until a member can stop safely. The others report their gaps about a second later. */
async function mayStop(broker: ChildApp, address: string): Promise<void> {
  const health = (): Promise<string> =>
    ringwatch(broker, 'health', '--without', address).catch(({ stdout }: { stdout: string }) => stdout);
  await expect.poll(health, { timeout: 60_000, interval: 250 }).toBe('all is well\n');
}

/** A removed broker logs the cause and exits without a signal. */
async function expectExit(broker: ChildApp): Promise<void> {
  expect(await broker.ended).toBe(0);
  expect(broker.lines.join('\n')).toContain('the cluster has removed this broker');
}

test('a broker joins under load, another leaves, and the remaining ones have all data', async () => {
  const cluster = await BrokerCluster.start(3, undefined, FLAGS);
  const [first, ...others] = cluster.brokers as [ChildApp, ChildApp, ChildApp];
  const before = await clusterAt(first);
  const history = new ReportHistory();
  const load = history.send(others[0], PER_SECOND);
  await load.more(1_000);
  const joined = await cluster.join();
  const { members } = await settled(joined, 4);
  const known = ({ id, addresses }: ClusterMember): object => ({ id, addresses });
  expect(members.slice(0, 3).map(known)).toEqual(before.members.map(known));
  await load.more(1_000);
  const leaving = members.find(({ addresses }) => first.http.endsWith(addresses['http'] as string));
  const address = leaving?.addresses['http'] as string;
  await mayStop(joined, address);
  expect(await ringwatch(first, 'leave', address)).toBe(leftMessage(address));
  const after = await settled(joined, 3);
  expect(after.members.map(known)).toEqual(members.filter((member) => member !== leaving).map(known));
  await expectExit(first);
  await load.more(1_000);
  expect(load.isOver).toBe(false);
  await load.end();
  for (const { grpc } of [...others, joined]) {
    const { checked, missing } = await history.check(grpc);
    expect({ checked: checked >= 3_000, missing }).toEqual({ checked: true, missing: 0 });
  }
});

test('a single broker becomes a cluster and keeps all its data', { tags: ['full'] }, async () => {
  const cluster = await BrokerCluster.start(1, undefined, FLAGS);
  const history = new ReportHistory();
  const load = history.send(cluster.brokers[0] as ChildApp, PER_SECOND);
  await load.more(1_000);
  await load.end();
  await cluster.brokers[0]?.stop();
  await cluster.plan(2);
  const [first, ...newcomers] = await Promise.all([0, 1, 2].map((index) => cluster.restart(index)));
  await settled(newcomers[0] as ChildApp, 3);
  await first?.kill();
  for (const { grpc } of newcomers) {
    const { checked, missing } = await history.check(grpc);
    expect({ checked: checked >= 1_000, missing }).toEqual({ checked: true, missing: 0 });
  }
});

describe('a sequence of operator actions on one cluster', { tags: ['full'] }, () => {
  const history = new ReportHistory();
  let cluster: BrokerCluster;
  /** The data of a broker of another cluster. */
  let elsewhere: string;
  beforeAll(async () => {
    cluster = await BrokerCluster.start(3, undefined, [...FLAGS, '--offline-after-ms', '3000']);
  });
  const broker = (index: number): ChildApp => cluster.brokers[index] as ChildApp;

  test('a broker leads no partition while in maintenance', async () => {
    const { id, addresses } = memberAt(await settled(broker(1), 3), broker(0));
    await mayStop(broker(1), addresses['http'] as string);
    const led = ({ partitions }: Cluster): number => partitions.filter(({ leader }) => leader === id).length;
    await ringwatch(broker(1), 'maintenance', id, 'on');
    const resting = await clusterAt(broker(1));
    expect([led(resting), resting.leader === id]).toEqual([0, false]);
    expect(await broker(0).stop()).toBe(0);
    await ringwatch(await cluster.restart(0), 'maintenance', id, 'off');
    expect(led(await settled(broker(1), 3))).toBeGreaterThan(0);
  });

  test('a new cluster is restored from a snapshot with all data', async () => {
    const load = history.send(broker(0), PER_SECOND);
    await load.more(2_000);
    const before = await clusterAt(broker(0));
    const untilMs = Date.now();
    const saved = await ringwatch(broker(0), '--json', 'snapshot', 'save');
    await load.end();
    const { name, folder } = JSON.parse(saved) as Readonly<Record<'name' | 'folder', string>>;
    expect(await ringwatch(broker(0), 'snapshot', 'verify', name)).toMatch(', intact');
    const other = await BrokerCluster.start(1, undefined, [...FLAGS, '--restore', folder]);
    const [restored] = other.brokers as [ChildApp];
    const { id, members } = await settled(restored, 1);
    expect([id === before.id, members[0]?.id]).toEqual([false, memberAt(before, broker(0)).id]);
    const { checked, missing } = await history.check(restored.grpc, 0, untilMs);
    expect({ checked: checked >= 2_000, missing }).toEqual({ checked: true, missing: 0 });
    await restored.stop();
    elsewhere = other.folderOf(0);
  });

  test('a directory of another cluster and a different partition count are rejected safely', async () => {
    const before = await clusterAt(broker(0));
    await cluster.plan(1);
    cpSync(elsewhere, cluster.folderOf(3), { recursive: true });
    await expect(cluster.restart(3)).rejects.toThrow('the data directory belongs to cluster');
    rmSync(cluster.folderOf(3), { recursive: true });
    const { flags } = cluster;
    cluster.flags = ['--partitions', '2'];
    await expect(cluster.restart(3)).rejects.toThrow('--partitions is 2, but the cluster has 4');
    cluster.flags = flags;
    const { epoch, members } = await clusterAt(broker(0));
    expect([epoch, members.length]).toEqual([before.epoch, 3]);
  });

  test('a recovered cluster keeps working, admits new brokers and rejects an old member', async () => {
    expect(await ringwatch(broker(0), 'recover')).toMatch('nothing to recover');
    await Promise.all([broker(1).kill(), broker(2).kill()]);
    while (!/\n3 /.test(await ringwatch(broker(0), 'recover'))) await delay(500);
    const gone = /^lost brokers: \S+-\d+, \S+-\d+\n/;
    expect(await ringwatch(broker(0), 'recover', '--unsafe')).toMatch(gone);
    await settled(broker(0), 1);
    expect(await history.check(broker(0).grpc)).toMatchObject({ missing: 0 });
    await expect(cluster.restart(1)).rejects.toThrow('has removed this broker');
    rmSync(cluster.folderOf(2), { recursive: true });
    await settled(await cluster.restart(2), 2);
  });

  test('a broker that has left reports it and exits', async () => {
    const address = memberAt(await clusterAt(broker(0)), broker(2)).addresses['http'] as string;
    expect(await ringwatch(broker(0), 'leave', address)).toBe(leftMessage(address));
    await expectExit(broker(2));
  });
});

/** A broker's default name is the machine's name and the HTTP port. */
function leftMessage(address: string): string {
  return `${hostname()}-${address.split(':')[1]} (${address}) has left and can be stopped\n`;
}
