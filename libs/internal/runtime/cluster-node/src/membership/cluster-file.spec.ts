import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { openClusterFile, saveClusterFile } from './cluster-file.ts';

const newFolder = (): string => mkdtempSync(join(tmpdir(), 'ringwatch-cluster-file-'));

const founding = { clusterId: 'c', partitions: 16, members: [], replicas: [] };

/** Creates the data directory of a broker that has written a log. */
async function usedFolder(): Promise<string> {
  const folder = newFolder();
  const file = await openClusterFile(folder);
  await saveClusterFile(folder, { ...file, founding, hasLog: true });
  mkdirSync(join(folder, 'raft', 'wal'), { recursive: true });
  return folder;
}

test('a directory with a log keeps its broker id and cluster', async () => {
  const folder = await usedFolder();
  const file = await openClusterFile(folder);
  expect(file).toMatchObject({ version: 1, founding });
  expect(await openClusterFile(folder)).toEqual(file);
});

test('a broker that exited before it created a log keeps its identity', async () => {
  const folder = newFolder();
  const file = { ...(await openClusterFile(folder)), founding };
  await saveClusterFile(folder, file);
  expect(await openClusterFile(folder)).toEqual(file);
});

test('a directory whose log was removed gets a new broker id and no cluster', async () => {
  const folder = await usedFolder();
  const { brokerId } = await openClusterFile(folder);
  rmSync(join(folder, 'raft'), { recursive: true });
  const file = await openClusterFile(folder);
  expect([file.brokerId === brokerId, file.founding]).toEqual([false, undefined]);
});

test('an empty disk mounted for the log does not count as a log', async () => {
  const folder = newFolder();
  mkdirSync(join(folder, 'raft', 'lost+found'), { recursive: true });
  expect(await openClusterFile(folder)).toMatchObject({ version: 1 });
});

test('a log without cluster.json is rejected instead of bootstrapping a new cluster', async () => {
  const folder = newFolder();
  mkdirSync(join(folder, 'raft', 'wal'), { recursive: true });
  await expect(openClusterFile(folder)).rejects.toMatchObject({ reason: 'cluster_file_damaged' });
});

test.each([
  { text: '', reason: 'cluster_file_damaged' },
  { text: 'null', reason: 'data_folder_version' },
  { text: '{"version":1}', reason: 'cluster_file_damaged' },
  { text: '{"version":1,"brokerId":"a"}', reason: 'cluster_file_damaged' },
  { text: '{"version":1,"brokerId":"a","founding":{}}', reason: 'cluster_file_damaged' },
  { text: '{"version":2,"brokerId":"a"}', reason: 'data_folder_version' },
])('$text is rejected as $reason', async ({ text, reason }) => {
  const folder = newFolder();
  mkdirSync(join(folder, 'raft', 'wal'), { recursive: true });
  writeFileSync(join(folder, 'cluster.json'), text);
  await expect(openClusterFile(folder)).rejects.toMatchObject({ reason });
});
