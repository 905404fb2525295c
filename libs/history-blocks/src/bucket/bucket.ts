/** The storage of immutable objects. bucket.spec.ts is the contract of every implementation. */
import type { ByteRange } from '../format/part.ts';

export interface StoredObject {
  readonly name: string;
  readonly bytes: number;
}

/** Each method throws a `Fault`: `unavailable` if it may succeed later, `resource_exhausted` when full. */
export interface Bucket {
  /** Ranges that are at most this many bytes apart are cheaper to read as one range. */
  readonly gapBytes: number;
  /** Resolves when the object is durable. A failed call leaves the whole object or none. */
  put(name: string, content: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<void>;
  /** @throws {Fault} `data_loss` if the object is missing or shorter. */
  read(name: string, ranges: readonly ByteRange[], signal?: AbortSignal): Promise<Uint8Array[]>;
  /** Returns the objects whose names begin with `folder` and a slash, sorted by name. */
  list(folder: string): Promise<StoredObject[]>;
  /** Ignores a missing object. */
  delete(name: string): Promise<void>;
}

/** Describes a bucket to another thread. */
export interface BucketAddress {
  readonly kind: 'folder';
  readonly path: string;
}
