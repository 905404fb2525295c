/**
 * Restores a snapshot into an empty data directory. The restored cluster has a new id, and the broker that
 * saved the snapshot is its only member once `Recovery` has removed the others.
 *
 * Tested by snapshots.spec.ts.
 */
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { cp, mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { xxh32 } from '@ringwatch/hash-ring';
import { FolderBucket, LocalCatalogue, totalBytes } from '@ringwatch/history-blocks';
import { Fault } from '@ringwatch/kernel';
import { importPartitions } from '@ringwatch/metrics-store';
import type { NodeId } from '@ringwatch/raft';
import { BLOCKS_FOLDER } from '@ringwatch/sealing';
import { writeClockFile } from '../clock/clock-file.ts';
import { groupIdOf } from '../hosting/initial-replicas.ts';
import { checkName, saveClusterFile } from '../membership/cluster-file.ts';
import { CONTROL_GROUP_ID } from '../membership/control-group.ts';
import { numberOf } from '../node-id.ts';
import { importGroups } from './import-groups.ts';
import { corruptSnapshot, verifySnapshot, type Manifest } from './manifest.ts';

export interface RestoreTarget {
  readonly dataDir: string;
  readonly logBytesMax: number;
  readonly storeBytesMax?: number | undefined;
}

/** Opening a log or a store writes to its folder, so each part is opened in a copy. */
const SCRATCH = 'restoring.part';
const BLOCKS = join('store', BLOCKS_FOLDER);

/**
 * A directory in use is left unchanged. A failed restore leaves no data behind.
 * @param name the name in the broker's certificate, if it has one.
 * @throws {Fault} `data_loss` if the snapshot is corrupt; `failed_precondition` if it has an unknown version
 *   or exceeds a size limit of this broker.
 */
export async function restoreSnapshot(folder: string, target: RestoreTarget, name?: string): Promise<void> {
  const { dataDir } = target;
  const begun = join(dataDir, 'restoring');
  const isUsed = existsSync(join(dataDir, 'cluster.json')) || existsSync(join(dataDir, 'raft', 'wal'));
  // An interrupted restore starts again.
  if (isUsed && !existsSync(begun)) return;
  const manifest = await verifySnapshot(folder);
  const { broker, lastIndexes } = manifest;
  checkName(folder, broker, name);
  const { founding } = broker;
  if (founding === undefined) throw corruptSnapshot(folder, 'it names no cluster');
  await writeFile(begun, '');
  try {
    await clear(dataDir);
    if (manifest.version === 1) await copyPart(folder, dataDir);
    else await mergeParts(folder, manifest, broker.nodeId ?? numberOf(founding, broker.brokerId), target);
  } catch (error) {
    await clear(dataDir);
    throw error;
  }
  // The copied files have this machine's time, which may be wrong.
  await writeClockFile(dataDir, { wallMs: manifest.takenAtMs });
  const clusterId = randomBytes(16).toString('hex');
  const before = { clusterId: founding.clusterId, lastIndexes };
  await saveClusterFile(dataDir, { ...broker, founding: { ...founding, clusterId }, before });
  await rm(begun);
}

/** Builds one log and one store from the partitions that the manifest assigns to each part. */
async function mergeParts(
  folder: string,
  { parts = [], lastIndexes }: Manifest,
  nodeId: NodeId,
  { dataDir, logBytesMax, storeBytesMax = Infinity }: RestoreTarget,
): Promise<void> {
  const scratch = join(dataDir, SCRATCH);
  const between = (name: string) => ({ from: join(scratch, name), to: join(dataDir, name) });
  const partitionOf = (hostId: string): number => xxh32(hostId) % lastIndexes.length;
  let [logBytes, storeBytes] = [0, 0];
  await mkdir(join(dataDir, 'store'), { recursive: true });
  for (const { folder: part, partitions } of parts) {
    await copyPart(join(folder, part), scratch);
    const groups = [...partitions.map(groupIdOf), ...(part === '.' ? [CONTROL_GROUP_ID] : [])];
    logBytes = await importGroups({ ...between('raft'), groups, nodeId, logBytesMax });
    if (existsSync(join(scratch, 'store', 'data.mdb')))
      storeBytes += await importPartitions({ ...between('store'), partitions, partitionOf });
    for (const partition of partitions) storeBytes += await copyBlocks(between(BLOCKS), partition);
    await rm(scratch, { recursive: true });
  }
  // One broker now holds the data of many. At its limits it would reject reports or drop history.
  checkLimit('log', logBytes, logBytesMax);
  checkLimit('store', storeBytes, storeBytesMax);
}

/** @returns the bytes of the raw blocks, which count towards the store's limit. */
async function copyBlocks({ from, to }: Record<'from' | 'to', string>, partition: number): Promise<number> {
  const { blocks } = await LocalCatalogue.open(new FolderBucket(from), partition);
  if (blocks.length > 0)
    await cp(join(from, String(partition)), join(to, String(partition)), { recursive: true });
  return totalBytes(blocks.filter(({ resolution }) => resolution === 'raw'));
}

function checkLimit(name: 'log' | 'store', bytes: number, bytesMax: number): void {
  if (bytes <= bytesMax) return;
  const excess = `its ${name} has ${bytes} bytes (limit ${bytesMax})`;
  const detail = `cannot restore the snapshot: ${excess}; set --${name}-bytes-max to ${2 * bytes} or more`;
  throw new Fault('failed_precondition', detail, { reason: 'snapshot_too_large' });
}

async function copyPart(from: string, to: string): Promise<void> {
  // With Redis, the store is an empty folder, which some archive tools omit.
  for (const name of ['raft', 'store'])
    if (existsSync(join(from, name))) await cp(join(from, name), join(to, name), { recursive: true });
}

/** Keeps the folders `raft` and `store` themselves, which may be mount points. */
async function clear(dataDir: string): Promise<void> {
  const stored = await readdir(join(dataDir, 'store')).catch(() => []);
  const files = stored.filter((name) => name.endsWith('.mdb')).map((name) => join('store', name));
  for (const path of [SCRATCH, BLOCKS, 'raft/wal', 'raft/snapshots', ...files])
    await rm(join(dataDir, path), { recursive: true, force: true });
}
