/** The steps that the drills of backups and accidents share. */
import { basename } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { startSeaweedFs, type SeaweedFs } from '../../../../tools/services/index.mjs';
import { request } from '../json-request.ts';
import { encodeWriteRequest, remoteWrite } from '../prometheus/remote-write.ts';
import type { BackupSystem } from './backup-system.ts';

export const WAIT = { timeout: 120_000, interval: 2_000 };
export const PARTITIONS = 2;

interface Listing {
  readonly blocks: readonly { readonly resolution: string; readonly isRolledUp: boolean }[];
  readonly unsealed: readonly { readonly ranges: readonly Record<'start' | 'end', number>[] }[];
}

export async function startS3(port?: number): Promise<SeaweedFs> {
  const server = await startSeaweedFs({ port });
  if (server.reason !== undefined) throw new Error(server.reason);
  onTestFinished(() => server.stop());
  return server;
}

export async function routeToBucket(system: BackupSystem, history: SeaweedFs): Promise<void> {
  const bucket = {
    kind: 's3',
    endpoint: history.url,
    bucket: history.bucket,
    credentials: basename(history.credentialsFile),
  };
  const route = { hosts: '*', storageCluster: 'main', bucket: 'history' };
  // config-sync first has to learn the cluster version from a broker.
  const addBucket = (): Promise<unknown> =>
    system.attempt('config', 'put', 'buckets/history', `--value=${JSON.stringify(bucket)}`);
  await expect.poll(addBucket, WAIT).toMatchObject({ code: 0 });
  await system.run('config', 'put', 'routes/all', `--value=${JSON.stringify(route)}`);
}

/** Redis is written at the end of a window, or at once for a deletion. So each partition gets one. */
export async function flushPartitions(system: BackupSystem): Promise<void> {
  const markers = Array.from({ length: 8 }, (_, i) => {
    return {
      labels: { __name__: 'marker', job: 'drill', instance: `marker-${i}` },
      timesMs: [Date.now()],
      values: [1],
    };
  });
  await remoteWrite(system.first.http, encodeWriteRequest(markers));
  await system.run('series', 'delete', 'marker', '--start=now-5m', '--yes');
}

export async function sealHistory(system: BackupSystem): Promise<void> {
  await flushPartitions(system);
  for (let partition = 0; partition < PARTITIONS; partition++) {
    const listWaiting = async (): Promise<unknown> => {
      const urls = system.cluster.brokers.map(
        ({ http }) => `${http}/api/v1/backup/partitions/${partition}/blocks`,
      );
      const { blocks, unsealed } = (await Promise.any(urls.map((url) => request(url)))) as Listing;
      const unrolled = blocks.filter(({ resolution, isRolledUp }) => resolution === 'raw' && !isRolledUp);
      // The raw tier of a new cluster keeps a few of the old reports for some minutes.
      return {
        unsealed: unsealed.filter(
          ({ ranges }) => ranges.reduce((sum, { start, end }) => sum + end - start, 0) > 4 * 3_600,
        ),
        unrolled,
      };
    };
    await expect.poll(listWaiting, WAIT).toEqual({ unsealed: [], unrolled: [] });
  }
}
