/** The buckets of one thread as one bucket. The first segment of an object's name selects its bucket. */
import type { Clock } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { LRUCache } from 'lru-cache';
import type { ByteRange } from '../format/part.ts';
import { describeBucket, type BucketAddress, type BucketMap } from './bucket-address.ts';
import { bucketUnavailable } from './bucket-fault.ts';
import type { Bucket, ObjectContent, RemoteReads, StoredObject } from './bucket.ts';
import { FOLDER_GAP_BYTES } from './folder-bucket.ts';
import { openBucket } from './open-bucket.ts';
import { ReadBreaker } from './read-breaker.ts';

/** Beyond this number, the least recently used client is closed. Its next use opens it again. */
const CLIENTS_MAX = 64;
const LOCAL_NAME = /^\d/;

export interface BucketSetOptions {
  readonly open?: ((address: BucketAddress) => Bucket) | undefined;
  readonly clock?: Clock | undefined;
}

interface Client {
  readonly bucket: Bucket;
  /** Undefined for a folder. */
  readonly breaker: ReadBreaker | undefined;
}

export class BucketSet implements Bucket {
  readonly gapBytes = FOLDER_GAP_BYTES;
  /** By the address as JSON, which is also the form of the addresses below. */
  readonly #clients = new LRUCache<string, Client>({
    max: CLIENTS_MAX,
    dispose: (client) => void closeClient(client),
  });
  readonly #folders = new Map<string, string>();
  #local: string | undefined;
  #isClosed = false;

  constructor(private readonly options: BucketSetOptions = {}) {}

  /** Adds or replaces addresses. A folder that the map omits keeps its address. */
  update({ local, folders }: BucketMap): void {
    if (local !== undefined) this.#local = JSON.stringify(local);
    for (const [folder, address] of Object.entries(folders)) {
      const previous = this.#folders.get(folder);
      const next = JSON.stringify(address);
      if (next === previous) continue;
      this.#folders.set(folder, next);
      if (previous !== undefined && ![...this.#folders.values()].includes(previous))
        this.#clients.delete(previous);
    }
  }

  /** Returns the client of an address, which bypasses the circuit breaker. Call it for each operation. */
  open(address: BucketAddress): Bucket {
    return this.#clientAt(JSON.stringify(address)).bucket;
  }

  remoteReadsOf(name: string): RemoteReads | undefined {
    if (LOCAL_NAME.test(name)) return undefined;
    return this.#find(name)?.bucket.remoteReadsOf?.(name);
  }

  async put(name: string, content: ObjectContent): Promise<void> {
    await this.#require(name).bucket.put(name, content);
  }

  read(name: string, ranges: readonly ByteRange[], signal?: AbortSignal): Promise<Uint8Array[]> {
    const client = this.#find(name);
    if (client === undefined) return Promise.reject(unknownFolder(name));
    return (client.breaker ?? client.bucket).read(name, ranges, signal);
  }

  async list(folder: string): Promise<StoredObject[]> {
    return this.#require(folder).bucket.list(folder);
  }

  async delete(name: string): Promise<void> {
    await this.#require(name).bucket.delete(name);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all(Array.from(this.#clients.values(), closeClient));
  }

  #require(name: string): Client {
    const client = this.#find(name);
    if (client === undefined) throw unknownFolder(name);
    return client;
  }

  #find(name: string): Client | undefined {
    const key = LOCAL_NAME.test(name) ? this.#local : this.#folders.get(name.split('/', 1)[0] as string);
    return key === undefined ? undefined : this.#clientAt(key);
  }

  #clientAt(key: string): Client {
    const known = this.#clients.get(key);
    if (known !== undefined) return known;
    const { open = openBucket, clock = systemClock } = this.options;
    const address = JSON.parse(key) as BucketAddress;
    const bucket = open(address);
    const breaker =
      address.kind === 'folder' ? undefined : new ReadBreaker(bucket, describeBucket(address), clock);
    const client = { bucket, breaker };
    this.#clients.set(key, client);
    if (this.#isClosed) void closeClient(client);
    return client;
  }
}

async function closeClient({ bucket, breaker }: Client): Promise<void> {
  breaker?.close();
  await bucket.close?.();
}

function unknownFolder(name: string): Error {
  return bucketUnavailable(`cannot locate ${name}: its bucket is unknown; check the buckets documents`);
}
