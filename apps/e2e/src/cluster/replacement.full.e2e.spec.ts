import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execPath } from 'node:process';
import { promisify } from 'node:util';
import { BrokerQueries, IngestStream, reportOf } from '@ringwatch/broker-client';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { afterAll, expect, test } from 'vitest';
import { HOUR, hourlySteps, OLD_HOUR, storeOldRollup } from '../storage/rollup-fixture.ts';
import { appMain } from '../system.ts';
import { BrokerCluster } from './broker-cluster.ts';
import { clusterAt, memberAt } from './cluster-state.ts';

afterAll(stopAll);

const PATIENCE = { timeout: 120_000, interval: 500 };
/** Short waits, and a log that is trimmed after a minute: the history must come from the stores. */
const FLAGS = [
  ['--partitions', '2'],
  ['--hold-down-ms', '1000'],
  ['--offline-after-ms', '3000'],
  ['--retained-ms', '1000'],
  ['--history-window-seconds', '5'],
].flat();

function health({ http }: ChildApp): Promise<string> {
  return promisify(execFile)(execPath, [appMain('cli'), '--broker', http, 'health']).then(
    ({ stdout }) => stdout,
    ({ stdout }: { stdout: string }) => stdout,
  );
}

async function isLogTrimmed({ http }: ChildApp): Promise<boolean> {
  const status = await (await fetch(`${http}/api/v1/status`)).json();
  return (status as { partitions: { firstIndex: number }[] }).partitions.every(
    ({ firstIndex }) => firstIndex > 1,
  );
}

async function reportCountOf({ grpc }: ChildApp, hostId: string, start: number): Promise<number> {
  const queries = new BrokerQueries({ brokers: [grpc], deadlineMs: 30_000 });
  const when = { $case: 'range', value: { start, end: start + 1 } } as const;
  const { reports } = await queries.getMetrics({ hostId, when, metrics: [], limit: 0 });
  queries.close();
  return reports.length;
}

test('three brokers are replaced by empty ones without a command, and keep their history', async () => {
  const data = mkdtempSync(join(tmpdir(), 'ringwatch-sync-'));
  const args = ['--http-port=0', '--grpc-port=0', `--data-dir=${data}`];
  const sync = await ChildApp.start({ main: appMain('config-sync'), args });
  const cluster = await BrokerCluster.start(3, undefined, [...FLAGS, `--consul-url=${sync.http}`]);
  const broker = (index: number): ChildApp => cluster.brokers[index % 3] as ChildApp;
  const timestamp = Math.floor(Date.now() / 1_000) - 1;
  const hostIds = ['a', 'b', 'c', 'd', 'e', 'f'];
  const ingest = new IngestStream({ brokers: [broker(0).grpc], key: 'test' });
  // Two entries in each partition, because the last entry of a log is never trimmed.
  for (const at of [timestamp, timestamp + 0.5])
    await ingest.send(hostIds.map((hostId) => reportOf({ hostId, timestamp: at, metrics: { load1: 1 } })));
  ingest.close();
  for (const one of cluster.brokers) await storeOldRollup(one, 'a');
  for (const one of cluster.brokers) await expect.poll(() => isLogTrimmed(one), PATIENCE).toBe(true);
  for (const index of [0, 1, 2]) {
    const { id } = memberAt(await clusterAt(broker(index + 1)), broker(index));
    await broker(index).kill();
    rmSync(cluster.folderOf(index), { recursive: true });
    await cluster.restart(index);
    await expect.poll(async () => (await clusterAt(broker(index + 1))).voters, PATIENCE).not.toContain(id);
    await expect.poll(() => health(broker(index + 1)), PATIENCE).toBe('all is well\n');
  }
  for (const one of cluster.brokers) {
    const { steps } = await hourlySteps(one, 'a', OLD_HOUR, timestamp + HOUR);
    expect(steps.map(({ metrics }) => metrics['load1'])).toEqual([7, 1]);
    expect(await reportCountOf(one, 'f', timestamp)).toBe(2);
  }
});
