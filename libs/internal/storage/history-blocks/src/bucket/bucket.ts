/** The storage of immutable objects. bucket.suite.ts is the contract of every implementation. */
import type { ByteRange } from '../format/part.ts';

export const VERSIONING_WARNING =
  'the bucket is versioned, so deleted objects stay and are billed; ' +
  'make sure that a lifecycle rule expires noncurrent versions';

export interface StoredObject {
  readonly name: string;
  readonly bytes: number;
}

export type ObjectContent = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

export interface RemoteReads extends Pick<Bucket, 'gapBytes'> {
  /** The unit in which an object is fetched and cached. */
  readonly sliceBytes: number;
}

/** Each method throws a `Fault`: `unavailable` if it may succeed later, `resource_exhausted` when full. */
export interface Bucket {
  /** Ranges that are at most this many bytes apart are cheaper to read as one range. */
  readonly gapBytes: number;
  /** True if the latest deletion has only hidden its object, as in a versioned S3 bucket. */
  readonly keepsVersions?: boolean;
  /** Resolves when the object is durable. A failed call leaves the whole object or none. */
  put(name: string, content: ObjectContent): Promise<void>;
  /** @throws {Fault} `data_loss` if the object is missing or shorter. */
  read(name: string, ranges: readonly ByteRange[], signal?: AbortSignal): Promise<Uint8Array[]>;
  /** Returns the objects of `folder`, without those of its subfolders, sorted by name. */
  list(folder: string): Promise<StoredObject[]>;
  /** Ignores a missing object. */
  delete(name: string): Promise<void>;
  /** Returns undefined for a local object, which needs neither a cache nor a prefetch. */
  remoteReadsOf?(name: string): RemoteReads | undefined;
  /** Closes the connections. */
  close?(): Promise<void>;
}

/** The protocol of a remote bucket. Its listing has any order. */
export type BucketClient = Required<Pick<Bucket, 'put' | 'read' | 'list' | 'delete' | 'close'>> &
  Pick<Bucket, 'keepsVersions'>;
