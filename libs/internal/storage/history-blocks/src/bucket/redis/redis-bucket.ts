/** A bucket in a standalone Redis, behind Sentinels or in a Redis Cluster (docs/reference/redis-keys.md). */
import { randomBytes } from 'node:crypto';
import { posix } from 'node:path';
import type { Clock } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { parseRedisUrl, RedisClient } from '@ringwatch/redis-client';
import { Keyspace } from '@ringwatch/redis-keyspace';
import { BLOCK_FIELDS, BLOCK_PIECE_BYTES, type BlockEntry } from '@ringwatch/redis-keyspace/internal';
import { LRUCache } from 'lru-cache';
import { corruptBlock, type ByteRange } from '../../format/part.ts';
import type { RedisBucketAddress } from '../bucket-address.ts';
import { bucketUnavailable } from '../bucket-fault.ts';
import type { BucketClient, ObjectContent, StoredObject } from '../bucket.ts';
import { splitContent } from '../split-content.ts';
import { awaitFsync, awaitReplicas, checkEvictionPolicy } from './redis-durability.ts';
import { RedisFolder } from './redis-folder.ts';

/** An upload without a new piece for this long is deleted. If its writer is alive, the write fails. */
export const ABANDONED_MS = 3_600_000;
const KNOWN_ENTRIES_MAX = 10_000;
const UPLOAD_LOST = 'Redis lost a part of the upload, as in a failover; retry the write';

export class RedisBucket implements BucketClient {
  /** By name. The pieces of an outdated entry are deleted, so a read notices it. */
  readonly #known = new LRUCache<string, BlockEntry>({ max: KNOWN_ENTRIES_MAX });

  private constructor(
    private readonly client: RedisClient,
    private readonly keyspace: Keyspace,
    private readonly clock: Clock,
  ) {}

  /** @throws {Fault} for an invalid address. An unreachable server fails the operations instead. */
  static async open({ url, prefix }: RedisBucketAddress, clock = systemClock): Promise<RedisBucket> {
    const profile = parseRedisUrl(url).mode === 'cluster' ? 'tagged' : 'bare';
    const keyspace = new Keyspace({ profile, ...(prefix && { prefix }) });
    const client = new RedisClient({ url });
    await client.ready().catch(() => undefined);
    return new RedisBucket(client, keyspace, clock);
  }

  async put(name: string, content: ObjectContent): Promise<void> {
    const { folder, field } = this.#locate(name);
    await checkEvictionPolicy(folder);
    const upload = randomBytes(8).toString('hex');
    try {
      const entry = await this.#writePieces(folder, upload, content);
      await folder.move(entry, BLOCK_FIELDS.upload + upload, field);
    } catch (error) {
      await this.#collect(folder, upload).catch(() => undefined);
      throw error;
    }
    await Promise.all([awaitReplicas(folder, this.clock), awaitFsync(folder, this.clock)]);
    const entries = await this.#collect(folder);
    if (entries.get(field)?.upload !== upload) throw bucketUnavailable(UPLOAD_LOST);
  }

  async read(name: string, ranges: readonly ByteRange[], signal?: AbortSignal): Promise<Uint8Array[]> {
    const { folder, field } = this.#locate(name);
    let entry = this.#known.get(name);
    // It repeats only while the object is being replaced.
    for (;;) {
      signal?.throwIfAborted();
      const parts = entry && (await folder.read(entry, ranges));
      if (parts !== undefined) return parts;
      const current = await folder.find(field);
      if (current === undefined) throw await missingObject(folder, name);
      if (current.upload === entry?.upload) throw corruptBlock(name, 'its object is truncated');
      this.#known.set(name, current);
      entry = current;
    }
  }

  async list(folder: string): Promise<StoredObject[]> {
    const entries = await this.#collect(new RedisFolder(this.client, this.keyspace, folder));
    return [...entries]
      .filter(([field]) => field.startsWith(BLOCK_FIELDS.object))
      .map(([field, { bytes }]) => ({ name: `${folder}/${field.slice(BLOCK_FIELDS.object.length)}`, bytes }));
  }

  async delete(name: string): Promise<void> {
    const { folder, field } = this.#locate(name);
    await folder.discard(field, await folder.find(field));
  }

  close(): Promise<void> {
    return this.client.close();
  }

  #locate(name: string): { readonly folder: RedisFolder; readonly field: string } {
    const folder = new RedisFolder(this.client, this.keyspace, posix.dirname(name));
    return { folder, field: BLOCK_FIELDS.object + posix.basename(name) };
  }

  async #writePieces(folder: RedisFolder, upload: string, content: ObjectContent): Promise<BlockEntry> {
    let entry: BlockEntry | undefined;
    for await (const { bytes } of splitContent(content, BLOCK_PIECE_BYTES)) {
      const next = {
        upload,
        bytes: (entry?.bytes ?? 0) + bytes.length,
        writtenMs: Math.floor(this.clock.nowMs()),
      };
      const isAppended = await folder.append(entry, next, bytes);
      if (!isAppended) throw bucketUnavailable(UPLOAD_LOST);
      entry = next;
    }
    return entry as BlockEntry;
  }

  /** Deletes garbage, abandoned uploads and the upload `failed`. Returns the entries that it has read. */
  async #collect(folder: RedisFolder, failed?: string): Promise<ReadonlyMap<string, BlockEntry>> {
    const entries = await folder.entries();
    for (const [field, entry] of entries) {
      const isOver = entry.upload === failed || this.clock.nowMs() - entry.writtenMs >= ABANDONED_MS;
      const isAbandoned = field.startsWith(BLOCK_FIELDS.upload) && isOver;
      if (isAbandoned || field.startsWith(BLOCK_FIELDS.garbage)) await folder.discard(field, entry);
    }
    return entries;
  }
}

/** A folder outlives its objects. Without it, this may be the wrong Redis, which proves no loss. */
async function missingObject(folder: RedisFolder, name: string): Promise<Error> {
  if ((await folder.call('exists', folder.key)) === 1) return corruptBlock(name, 'its object is missing');
  const remedy = 'check the address and the prefix of the storage cluster, or restore its data';
  return bucketUnavailable(`Redis has no key ${folder.key}; ${remedy}`);
}
