/**
 * Cluster snapshots. A snapshot is a directory on one broker's disk with that broker's log, embedded store
 * and identity. It does not include data in Redis. Every broker replicates every partition, so one snapshot
 * covers the cluster. `--restore` starts a new cluster from it.
 *
 *     snapshot.json  {version, takenAtMs, broker, lastIndexes, lostUntil, files: [{path, bytes, sha256}, …]}
 *     raft/, store/  as in a data directory
 *
 * 1. The log is copied at one point in time. Other brokers lead the partitions meanwhile.
 * 2. A snapshot is visible only when complete, because its directory is renamed last.
 * 3. A restored cluster has a new id and one member. The former members are removed.
 */
import { createHash, randomBytes } from 'node:crypto';
import { createReadStream, existsSync } from 'node:fs';
import { cp, mkdir, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { pipeline } from 'node:stream/promises';
import {
  checkName,
  openClusterFile,
  saveClusterFile,
  type ClusterFile,
  type Partitions,
} from '@ringwatch/cluster-node';
import { Fault, toFault } from '@ringwatch/kernel';
import { EmbeddedStore, type MetricsStore } from '@ringwatch/metrics-store';
import type { RaftThread } from '@ringwatch/raft-node';
import type { SnapshotAnswer } from '../rest-schemas.ts';

interface SnapshotFile {
  readonly path: string;
  readonly bytes: number;
  readonly sha256: string;
}

interface Manifest {
  readonly version: 1;
  readonly takenAtMs: number;
  /** The identity of the broker that took the snapshot. */
  readonly broker: ClusterFile;
  /** The last log index of each partition. The store may be ahead of it. */
  readonly lastIndexes: readonly number[];
  /** The store had a gap up to this time, in Unix seconds. */
  readonly lostUntil?: number;
  readonly files: readonly SnapshotFile[];
}

export interface SnapshotsOptions {
  readonly dataDir: string;
  readonly partitions: Pick<Partitions, 'count' | 'lostUntil' | 'catchUp' | 'handOver'>;
  readonly raft: Pick<RaftThread, 'copyTo'>;
  readonly store: MetricsStore;
}

const MANIFEST = 'snapshot.json';
const NAME = /^[\w-]{1,64}$/;

export class Snapshots {
  #isBusy = false;

  constructor(private readonly options: SnapshotsOptions) {}

  /** @throws {Fault} `unavailable` if a snapshot is in progress, this broker lags, or the disk is full. */
  async save(): Promise<SnapshotAnswer> {
    if (this.#isBusy)
      throw new Fault('unavailable', 'a snapshot is already in progress', { reason: 'snapshot_busy' });
    this.#isBusy = true;
    const name = new Date().toISOString().replaceAll(/\W/g, '-').slice(0, -1);
    const part = this.#folderOf(`${name}.part`);
    try {
      await this.#copyTo(part);
      await rename(part, this.#folderOf(name));
      return await this.verify(name);
    } catch (error) {
      await rm(part, { recursive: true, force: true });
      throw toFault(error, 'unavailable');
    } finally {
      this.#isBusy = false;
    }
  }

  /**
   * Verifies a snapshot's checksums.
   * @throws {Fault} `not_found`; `data_loss` if it is corrupt.
   */
  async verify(name: string): Promise<SnapshotAnswer> {
    const folder = this.#folderOf(name);
    if (!NAME.test(name) || !existsSync(folder))
      throw new Fault('not_found', `snapshot ${name} does not exist`, { reason: 'unknown_snapshot' });
    const { takenAtMs, files, lostUntil } = await verified(folder);
    const bytes = files.reduce((sum, file) => sum + file.bytes, 0);
    return { name, folder, takenAtMs, bytes, ...(lostUntil !== undefined && { lostUntil }) };
  }

  #folderOf(name: string): string {
    return join(this.options.dataDir, 'snapshots', name);
  }

  async #copyTo(folder: string): Promise<void> {
    const { dataDir, partitions, raft, store } = this.options;
    const [behind] = await partitions.catchUp();
    if (behind !== undefined) throw new Fault('unavailable', behind.why, { reason: 'behind' });
    const broker = await openClusterFile(dataDir);
    await mkdir(join(folder, 'store'), { recursive: true });
    await partitions.handOver();
    const indexes = await raft.copyTo(join(folder, 'raft'));
    // Copy the store after the log, so that it holds every entry that was truncated from the log.
    if (store instanceof EmbeddedStore) await store.copyTo(join(folder, 'store'));
    const { lostUntil } = partitions;
    const manifest: Manifest = {
      version: 1,
      takenAtMs: Date.now(),
      broker,
      lastIndexes: Array.from(
        { length: partitions.count },
        (_, partition) => indexes.get(partition + 1) ?? 0,
      ),
      ...(lostUntil !== undefined && { lostUntil }),
      files: await filesOf(folder),
    };
    await writeFile(join(folder, MANIFEST), JSON.stringify(manifest));
  }
}

/**
 * Restores a snapshot into an empty data directory. A directory in use is left unchanged.
 * @throws {Fault} `data_loss` if the snapshot is corrupt, `failed_precondition` if it has another version.
 */
export async function restoreSnapshot(folder: string, dataDir: string, name?: string): Promise<void> {
  const begun = join(dataDir, 'restoring');
  const isUsed = existsSync(join(dataDir, 'cluster.json')) || existsSync(join(dataDir, 'raft', 'wal'));
  // An interrupted restore starts again.
  if (isUsed && !existsSync(begun)) return;
  const { broker, lastIndexes } = await verified(folder);
  checkName(folder, broker, name);
  const { founding } = broker;
  if (founding === undefined) throw corruptFault(folder, 'it names no cluster');
  await writeFile(begun, '');
  for (const part of ['raft', 'store'])
    await cp(join(folder, part), join(dataDir, part), { recursive: true });
  const clusterId = randomBytes(16).toString('hex');
  const before = { clusterId: founding.clusterId, lastIndexes };
  await saveClusterFile(dataDir, { ...broker, founding: { ...founding, clusterId }, before });
  await rm(begun);
}

async function verified(folder: string): Promise<Manifest> {
  let manifest: Manifest;
  try {
    manifest = JSON.parse(await readFile(join(folder, MANIFEST), 'utf8')) as Manifest;
  } catch (error) {
    throw corruptFault(folder, `its ${MANIFEST} cannot be read: ${toFault(error).detail}`);
  }
  if ((manifest.version as number) !== 1) {
    const detail = `the snapshot in ${folder} has version ${String(manifest.version)}; expected 1`;
    throw new Fault('failed_precondition', detail, { reason: 'snapshot_version' });
  }
  const found = new Map((await filesOf(folder)).map((file) => [file.path, file.sha256]));
  for (const { path, sha256 } of manifest.files)
    if (found.get(path) !== sha256) throw corruptFault(folder, `${path} is missing or fails its checksum`);
  return manifest;
}

async function filesOf(folder: string): Promise<readonly SnapshotFile[]> {
  const files: SnapshotFile[] = [];
  for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
    const file = join(entry.parentPath, entry.name);
    const path = relative(folder, file);
    if (!entry.isFile() || path === MANIFEST) continue;
    const hash = createHash('sha256');
    await pipeline(createReadStream(file), hash);
    files.push({ path, bytes: (await stat(file)).size, sha256: hash.digest('hex') });
  }
  return files;
}

function corruptFault(folder: string, detail: string): Fault {
  return new Fault('data_loss', `the snapshot in ${folder} is corrupt: ${detail}`, {
    reason: 'snapshot_damaged',
  });
}
