/**
 * Saves cluster snapshots. A snapshot is a directory on one broker's disk with that broker's log, embedded
 * store and identity, and with the logs and stores of enough other brokers to cover every partition. It does
 * not include data in Redis.
 *
 * 1. Each partition comes from one replica, and has every report acknowledged before the snapshot began.
 * 2. A snapshot is visible only when complete, because its directory is renamed last.
 * 3. A failure leaves no files, here or on a source. Leftovers of a crash are removed at the next start.
 *
 * Tested by snapshots.spec.ts.
 */
import { existsSync } from 'node:fs';
import { readdir, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { CopyReplicasRequest, ReplicaCopy, ReplicaCopyFrame } from '@ringwatch/contracts';
import { Fault, toFault } from '@ringwatch/kernel';
import { openClusterFile } from '../membership/cluster-file.ts';
import { listFiles, MANIFEST, verifySnapshot, type Manifest } from './manifest.ts';
import { CANNOT_WRITE, copyReplicas, framesOf, receiveCopy, type LocalReplicas } from './replica-copy.ts';

/** The other brokers, as sources of the partitions that this broker lacks. */
export interface SnapshotSources {
  /** Returns the gRPC addresses of the other brokers that can send the partition, the best first. */
  readonly addressesOf: (partition: number) => readonly string[];
  readonly copy: (address: string, partitions: readonly number[]) => AsyncIterable<ReplicaCopyFrame>;
}

export interface SnapshotsOptions extends LocalReplicas {
  readonly dataDir: string;
  readonly clusterId: string;
  readonly sources: SnapshotSources;
}

export interface SavedSnapshot {
  readonly name: string;
  readonly folder: string;
  readonly takenAtMs: number;
  readonly bytes: number;
  readonly lostUntil?: number;
}

/** The copies that make up a snapshot, by folder. */
type Copies = Map<string, ReplicaCopy>;

const NAME = /^[\w-]{1,64}$/;
const UNFINISHED = '.part';

export class Snapshots {
  #isBusy = false;

  private constructor(private readonly options: SnapshotsOptions) {}

  /** Removes the unfinished snapshots that a crash left. */
  static async open(options: SnapshotsOptions): Promise<Snapshots> {
    const snapshots = new Snapshots(options);
    const names = await readdir(snapshots.#folderOf('.')).catch(() => []);
    for (const name of names) if (name.endsWith(UNFINISHED)) await remove(snapshots.#folderOf(name));
    return snapshots;
  }

  /**
   * @throws {Fault} `unavailable` if a snapshot is in progress, a partition has no current replica that
   *   responds, or the disk is full.
   */
  async save(): Promise<SavedSnapshot> {
    this.#acquire();
    const name = new Date().toISOString().replaceAll(/\W/g, '-').slice(0, -1);
    const part = this.#folderOf(name + UNFINISHED);
    try {
      await this.#write(part);
      await rename(part, this.#folderOf(name));
      return await this.verify(name);
    } catch (error) {
      await remove(part);
      await remove(this.#folderOf(name));
      throw toFault(error, 'unavailable');
    } finally {
      this.#isBusy = false;
    }
  }

  /**
   * Verifies a snapshot's checksums.
   * @throws {Fault} `not_found`; `data_loss` if it is corrupt.
   */
  async verify(name: string): Promise<SavedSnapshot> {
    const folder = this.#folderOf(name);
    if (!NAME.test(name) || !existsSync(folder))
      throw new Fault('not_found', `snapshot ${name} does not exist`, { reason: 'unknown_snapshot' });
    const { takenAtMs, files, lostUntil } = await verifySnapshot(folder);
    const bytes = files.reduce((sum, file) => sum + file.bytes, 0);
    return { name, folder, takenAtMs, bytes, ...(lostUntil !== undefined && { lostUntil }) };
  }

  /** Streams a copy of this broker's log and store to a broker that is saving a snapshot. */
  async *serve({ clusterId, partitions }: CopyReplicasRequest): AsyncGenerator<ReplicaCopyFrame> {
    if (clusterId !== this.options.clusterId)
      throw new Fault('invalid_argument', `this broker belongs to cluster ${this.options.clusterId}`);
    this.#acquire();
    const folder = this.#folderOf(`outgoing${UNFINISHED}`);
    try {
      yield* framesOf(await copyReplicas(this.options, [...new Set(partitions)], folder), folder);
    } finally {
      await remove(folder).finally(() => (this.#isBusy = false));
    }
  }

  #acquire(): void {
    if (this.#isBusy)
      throw new Fault('unavailable', 'a snapshot is already in progress', { reason: 'snapshot_busy' });
    this.#isBusy = true;
  }

  #folderOf(name: string): string {
    return join(this.options.dataDir, 'snapshots', name);
  }

  async #write(folder: string): Promise<void> {
    const { dataDir, partitions, readIndex } = this.options;
    const all = Array.from({ length: partitions.count }, (_, partition) => partition);
    const holdsAll = all.every((partition) => partitions.serves(partition));
    const [behind] = holdsAll ? await readIndex.catchUp() : [];
    if (behind !== undefined) throw new Fault('unavailable', behind.why, { reason: 'behind' });
    const broker = await openClusterFile(dataDir);
    const copies = await this.#collect(all, folder);
    const covered = [...copies.values()].flatMap((copy) => copy.partitions);
    const gaps = covered.flatMap(({ lostUntil }) => lostUntil ?? []);
    const parts = Array.from(copies, ([name, copy]) => ({
      folder: name,
      partitions: copy.partitions.map(({ partition }) => partition),
    }));
    const manifest: Manifest = {
      version: parts.length === 1 ? 1 : 2,
      takenAtMs: Date.now(),
      broker,
      lastIndexes: covered.toSorted((a, b) => a.partition - b.partition).map(({ lastIndex }) => lastIndex),
      ...(gaps.length > 0 && { lostUntil: Math.max(...gaps) }),
      ...(parts.length > 1 && { parts }),
      files: await listFiles(folder),
    };
    await writeFile(join(folder, MANIFEST), JSON.stringify(manifest));
  }

  /** Copies this broker, then other brokers one at a time until every partition is covered. */
  async #collect(all: readonly number[], folder: string): Promise<Copies> {
    const { sources } = this.options;
    const own = await copyReplicas(this.options, all, folder);
    const copies: Copies = new Map([['.', own]]);
    const problems = own.problem === '' ? [] : [own.problem];
    const tried = new Set<string>();
    for (let missing = notIn(own, all); missing.length > 0;) {
      const untried = missing.map((one) => sources.addressesOf(one).filter((at) => !tried.has(at)));
      const uncovered = missing.filter((_, i) => untried[i]?.length === 0);
      if (uncovered.length > 0) throw uncoveredFault(uncovered, problems);
      const address = mostFrequent(untried.flat());
      tried.add(address);
      const name = `peers/${copies.size}`;
      try {
        const copy = await receiveCopy(sources.copy(address, missing), join(folder, name));
        if (copy.partitions.length === 0) throw new Fault('unavailable', copy.problem || 'it has no replica');
        if (copy.windowSeconds !== own.windowSeconds)
          throw new Fault('failed_precondition', 'its kind of store or window width differs from this one');
        if (copy.problem !== '') problems.push(`${address}: ${copy.problem}`);
        copies.set(name, copy);
        missing = notIn(copy, missing);
      } catch (error) {
        const fault = toFault(error);
        if (fault.reason === CANNOT_WRITE) throw fault;
        problems.push(`${address}: ${fault.detail}`);
        await remove(join(folder, name));
      }
    }
    return copies;
  }
}

function notIn(copy: ReplicaCopy, partitions: readonly number[]): readonly number[] {
  return partitions.filter((one) => !copy.partitions.some(({ partition }) => partition === one));
}

/** The source with the most missing partitions keeps the snapshot small, because it sends all its files. */
function mostFrequent(addresses: readonly string[]): string {
  const counts = new Map<string, number>();
  for (const address of addresses) counts.set(address, (counts.get(address) ?? 0) + 1);
  return [...counts].reduce((best, one) => (one[1] > best[1] ? one : best))[0];
}

function uncoveredFault(partitions: readonly number[], problems: readonly string[]): Fault {
  const which = `partition${partitions.length > 1 ? 's' : ''} ${partitions.join(', ')}`;
  const why = problems.length === 0 ? '' : ` (${problems.join('; ')})`;
  const detail = `cannot save a snapshot: no current replica of ${which} is available${why}`;
  return new Fault('unavailable', `${detail}; see ringwatch health`, { reason: 'snapshot_incomplete' });
}

function remove(folder: string): Promise<void> {
  return rm(folder, { recursive: true, force: true });
}
