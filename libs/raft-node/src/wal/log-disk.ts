/**
 * The file system interface of the write-ahead log. Calls are synchronous, because the worker has a dedicated
 * thread and a synchronous write plus sync takes one to two thirds of the time of the asynchronous calls.
 * Only the completion of a sync is a callback, so that a simulated disk can delay it in virtual time.
 *
 * A failed operation throws a {@link Fault}: `resource_exhausted`, reason `disk_full`, if there is no space,
 * and `unavailable` otherwise. Any other exception is a bug or a simulated crash.
 */
import type { Fault } from '@ringwatch/kernel';

export interface LogDisk {
  /** Creates a folder and its parents. Succeeds if it already exists. */
  makeFolder(path: string): void;
  /** Returns the names in a folder, in no particular order. */
  list(path: string): string[];
  /** Opens a file for reading and writing; creates it when `create` is true, otherwise it must exist. */
  open(path: string, create: boolean): LogFile;
  /** Replaces `to` when it exists. */
  rename(from: string, to: string): void;
  remove(path: string): void;
  /** Makes creations, renames and removals in a folder durable. */
  syncFolder(path: string): void;
}

export interface LogFile {
  sizeBytes(): number;
  /** Fills `target` and returns the number of bytes read, which is lower at the end of the file. */
  read(target: Uint8Array, position: number): number;
  /** Writes all of `source`; the file grows as needed. */
  write(source: Uint8Array, position: number): void;
  truncate(sizeBytes: number): void;
  /**
   * Makes all previous writes durable (fdatasync). Calls `done` exactly once, with a fault on failure, and
   * never throws a fault itself. The real disk calls `done` synchronously.
   */
  sync(done: (fault?: Fault) => void): void;
  close(): void;
}
