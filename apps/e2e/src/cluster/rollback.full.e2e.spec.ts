import { execFile } from 'node:child_process';
import { cpSync, readFileSync, rmSync } from 'node:fs';
import { execPath } from 'node:process';
import { promisify } from 'node:util';
import { stopAll, type ChildApp } from '@ringwatch/testing';
import { afterAll, expect, test } from 'vitest';
import { appMain } from '../system.ts';
import { BrokerCluster } from './broker-cluster.ts';
import { clusterAt } from './cluster-state.ts';

afterAll(stopAll);

const PATIENCE = { timeout: 60_000, interval: 250 };

test('a broker on an old copy of its data directory exits, and members names the remedy', async () => {
  const cluster = await BrokerCluster.start(3, undefined, ['--partitions', '2']);
  const first = cluster.brokers[0] as ChildApp;
  const [folder, copy] = [cluster.folderOf(2), `${cluster.folderOf(2)}.copy`];
  const generationIn = (path: string): number =>
    (JSON.parse(readFileSync(`${path}/raft/generation.json`, 'utf8')) as { generation: number }).generation;
  await cluster.brokers[2]?.kill();
  cpSync(folder, copy, { recursive: true });
  const restarted = await cluster.restart(2);
  // Several heartbeats carry the first increment before the second one is stored.
  await expect.poll(() => generationIn(folder), PATIENCE).toBeGreaterThan(generationIn(copy) + 1);
  await restarted.kill();
  rmSync(folder, { recursive: true });
  cpSync(copy, folder, { recursive: true });

  await expect(cluster.restart(2)).rejects.toThrow('its data directory is an older copy');
  const members = async (): Promise<string> =>
    (await promisify(execFile)(execPath, [appMain('cli'), '--broker', first.http, 'members'])).stdout;
  await expect.poll(members, PATIENCE).toMatch(/older copy.*start it with an empty data directory/);

  rmSync(folder, { recursive: true });
  await cluster.restart(2);
  const problems = async (): Promise<boolean[]> =>
    (await clusterAt(first)).members.map(({ problem }) => problem !== undefined);
  await expect.poll(async () => (await problems()).slice(3), PATIENCE).toEqual([false]);
});
