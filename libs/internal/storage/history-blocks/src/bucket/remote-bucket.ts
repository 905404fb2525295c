/** A bucket on a server. Its client loads on first use, so a thread with only folders never loads it. */
import { toFault } from '@ringwatch/kernel';
import type { ByteRange } from '../format/part.ts';
import { describeBucket, type RemoteAddress } from './bucket-address.ts';
import { bucketUnavailable, withOperation } from './bucket-fault.ts';
import type { Bucket, BucketClient, ObjectContent, RemoteReads, StoredObject } from './bucket.ts';

/** An S3 request costs far more than a pipelined Redis command, in CPU and in latency. */
const S3_READS: RemoteReads = { sliceBytes: 64 * 1024, gapBytes: 256 * 1024 };
const REDIS_READS: RemoteReads = { sliceBytes: 16 * 1024, gapBytes: 16 * 1024 };

export class RemoteBucket implements Bucket {
  readonly gapBytes: number;
  keepsVersions = false;
  #client: Promise<BucketClient> | undefined;
  #isClosed = false;

  constructor(private readonly address: RemoteAddress) {
    this.gapBytes = this.remoteReadsOf().gapBytes;
  }

  remoteReadsOf(): RemoteReads {
    return this.address.kind === 'redis' ? REDIS_READS : S3_READS;
  }

  put(name: string, content: ObjectContent): Promise<void> {
    return this.#run('write', name, (client) => client.put(name, content));
  }

  read(name: string, ranges: readonly ByteRange[], signal?: AbortSignal): Promise<Uint8Array[]> {
    return this.#run('read', name, (client) => client.read(name, ranges, signal));
  }

  async list(folder: string): Promise<StoredObject[]> {
    const objects = await this.#run('list', `${folder}/`, (client) => client.list(folder));
    return objects.sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  delete(name: string): Promise<void> {
    return this.#run('delete', name, async (client) => {
      await client.delete(name);
      this.keepsVersions = client.keepsVersions ?? false;
    });
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    const client = await this.#client?.catch(() => undefined);
    await client?.close();
  }

  async #run<T>(verb: string, name: string, operation: (client: BucketClient) => Promise<T>): Promise<T> {
    try {
      if (this.#isClosed) throw bucketUnavailable('its client is closed; retry the operation');
      this.#client ??= openClient(this.address).catch((error: unknown) => {
        this.#client = undefined;
        throw bucketUnavailable(toFault(error).detail, error);
      });
      return await operation(await this.#client);
    } catch (error) {
      throw withOperation(error, `cannot ${verb} ${name} in ${describeBucket(this.address)}`);
    }
  }
}

async function openClient(address: RemoteAddress): Promise<BucketClient> {
  if (address.kind === 'unresolved') throw bucketUnavailable(address.problem);
  if (address.kind === 's3') {
    const { S3Bucket } = await import('./s3/s3-bucket.ts');
    return new S3Bucket(address);
  }
  const { RedisBucket } = await import('./redis/redis-bucket.ts');
  return RedisBucket.open(address);
}
