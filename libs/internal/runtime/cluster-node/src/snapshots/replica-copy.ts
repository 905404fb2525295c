/** Copies one broker's log and embedded store to a folder, and streams such a copy to another broker. */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { appendFile, mkdir, statfs, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { ReplicaCopy, ReplicaCopyFrame } from '@ringwatch/contracts';
import { Fault, toFault } from '@ringwatch/kernel';
import { EmbeddedStore, type MetricsStore } from '@ringwatch/metrics-store';
import type { RaftThread } from '@ringwatch/raft-node';
import { groupIdOf } from '../hosting/initial-replicas.ts';
import type { PartitionHost } from '../hosting/partition-host.ts';
import type { ReadIndex } from '../hosting/read-index.ts';
import type { ReplicaSet } from '../hosting/replica-set.ts';
import { listFiles } from './manifest.ts';

export interface LocalReplicas {
  readonly partitions: Pick<ReplicaSet, 'count' | 'local' | 'serves'>;
  readonly readIndex: Pick<ReadIndex, 'catchUp'>;
  readonly host: Pick<PartitionHost, 'handOver'>;
  readonly raft: Pick<RaftThread, 'copyTo'>;
  readonly store: MetricsStore;
}

const FRAME_BYTES = 1024 * 1024;
const FILE_PATH = /^(raft\/wal|raft\/snapshots|store|store\/blocks\/\d+)\/\w[\w.-]*$/;
/** The reason of a fault that no other source can remedy. */
export const CANNOT_WRITE = 'snapshot_write_failed';

/**
 * Copies this broker's log and store. The copy covers those of the `wanted` partitions for which it has every
 * report that was acknowledged before the call. The result lists no files.
 */
export async function copyReplicas(
  { partitions, readIndex, host, raft, store }: LocalReplicas,
  wanted: readonly number[],
  folder: string,
): Promise<ReplicaCopy> {
  const served = wanted.filter((partition) => partitions.serves(partition));
  const gaps = await Promise.all(served.map((partition) => readIndex.catchUp(partition)));
  const current = served.filter((_, i) => gaps[i]?.length === 0);
  const opened = new Map(partitions.local);
  await mkdir(join(folder, 'store'), { recursive: true });
  await host.handOver();
  const indexes = await raft.copyTo(join(folder, 'raft'));
  // Copy the store after the log, so that it holds every entry that was truncated from the log.
  if (store instanceof EmbeddedStore) await store.copyTo(join(folder, 'store'));
  const covered = current.flatMap((partition) => {
    const hosted = partitions.local.get(partition);
    const lastIndex = indexes.get(groupIdOf(partition));
    // A move may have dropped the replica during the copy.
    if (lastIndex === undefined || hosted !== opened.get(partition) || !partitions.serves(partition))
      return [];
    return [{ partition, lastIndex, lostUntil: hosted?.replica.flush.lostUntil }];
  });
  const windowSeconds = store instanceof EmbeddedStore ? store.windowSeconds : 0;
  return { partitions: covered, windowSeconds, problem: gaps.flat()[0]?.why ?? '', files: [] };
}

/** Yields the description of the copy in `folder`, and then the bytes of its files in order. */
export async function* framesOf(copy: ReplicaCopy, folder: string): AsyncGenerator<ReplicaCopyFrame> {
  const files = copy.partitions.length === 0 ? [] : await listFiles(folder);
  yield { copy: { ...copy, files: [...files] }, data: Buffer.alloc(0) };
  for (const { path } of files)
    for await (const data of createReadStream(join(folder, path), { highWaterMark: FRAME_BYTES }))
      yield { copy: undefined, data: data as Buffer };
}

/**
 * Writes a streamed copy to `folder`, one frame at a time, and verifies each file's checksum.
 * @throws {Fault} with the reason {@link CANNOT_WRITE} if the local disk fails; any other if the source does.
 */
export async function receiveCopy(
  stream: AsyncIterable<ReplicaCopyFrame>,
  folder: string,
): Promise<ReplicaCopy> {
  const frames = stream[Symbol.asyncIterator]();
  const next = async (): Promise<ReplicaCopyFrame> => {
    const result = await frames.next();
    if (result.done === true) throw new Fault('data_loss', 'the copy ended early');
    return result.value;
  };
  try {
    const { copy } = await next();
    if (copy === undefined || !copy.files.every(({ path }) => FILE_PATH.test(path)))
      throw new Fault('data_loss', 'the copy does not start with a valid list of files');
    const totalBytes = copy.files.reduce((sum, { bytes }) => sum + bytes, 0);
    await writing(() => checkSpace(folder, totalBytes));
    for (const { path, bytes, sha256 } of copy.files) {
      const file = join(folder, path);
      const hash = createHash('sha256');
      await writing(() => mkdir(dirname(file), { recursive: true }).then(() => writeFile(file, '')));
      for (let received = 0; received < bytes;) {
        const { data } = await next();
        received += data.length;
        hash.update(data);
        await writing(() => appendFile(file, data));
      }
      if (hash.digest('hex') !== sha256) throw new Fault('data_loss', `${path} fails its checksum`);
    }
    return copy;
  } finally {
    await frames.return?.();
  }
}

/** Fails before the copy fills the disk, which the broker's own log needs. */
async function checkSpace(folder: string, bytes: number): Promise<void> {
  await mkdir(folder, { recursive: true });
  const { bavail, bsize } = await statfs(folder);
  if (bytes > bavail * bsize)
    throw new Fault('unavailable', `it needs ${bytes} more bytes, and the disk has ${bavail * bsize} free`);
}

async function writing(write: () => Promise<void>): Promise<void> {
  try {
    await write();
  } catch (error) {
    const why = error instanceof Fault || !(error instanceof Error) ? toFault(error).detail : error.message;
    const detail = `cannot write the snapshot: ${why}; free disk space and retry`;
    throw new Fault('unavailable', detail, { reason: CANNOT_WRITE, cause: error });
  }
}
