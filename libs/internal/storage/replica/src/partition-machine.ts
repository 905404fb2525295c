/**
 * Adapts a partition's replica to the state machine interface of a Raft group. An unreadable entry or
 * snapshot stops only this partition on this node.
 */
import { Fault } from '@ringwatch/kernel';
import { PartitionState, SnapshotReader, writeSnapshot, type PartitionSettings } from '@ringwatch/partition';
import type { PartitionReplica } from './replica.ts';

/** A committed entry, as the log driver delivers it. */
export interface CommittedEntry {
  readonly index: number;
  readonly data: Uint8Array;
}

/** A snapshot as a sequence of parts. `next` returns undefined after the last part. */
export interface SnapshotParts {
  next(): Uint8Array | undefined;
  close(): void;
}

/** Structurally implements `StateMachine` of `@ringwatch/raft-node`. */
export class ReplicaMachine<R extends Pick<PartitionReplica, 'state' | 'apply'> = PartitionReplica> {
  /** The size of the latest snapshot that was written or restored, or 0. */
  snapshotBytes = 0;
  /** The size of all entries that this machine has applied. */
  appliedBytes = 0;
  #replica: R;
  /** The most recently started snapshot. */
  #parts: ReturnType<typeof writeSnapshot> | undefined;

  /** @param replicaOf creates the replica for a state. Restoring a snapshot creates a new one. */
  constructor(
    settings: PartitionSettings,
    private readonly onFailed: (fault: Fault) => void,
    private readonly replicaOf: (state: PartitionState) => R,
  ) {
    this.#replica = replicaOf(new PartitionState(settings));
  }

  get replica(): R {
    return this.#replica;
  }

  apply(entries: readonly CommittedEntry[], done: () => void): void {
    for (const { data } of entries) this.appliedBytes += data.length;
    this.#unlessUnreadable(() => {
      for (const { index, data } of entries) this.#replica.apply(index, asBuffer(data));
    }, done);
  }

  snapshot(done: (source: SnapshotParts) => void): void {
    // Only one snapshot can be open. If the previous one is unfinished, its reader has abandoned it.
    this.#parts?.return();
    const parts = writeSnapshot(this.#replica.state);
    this.#parts = parts;
    // Create the first part now, which fixes the state that the snapshot captures.
    let next: IteratorResult<Buffer, void> | undefined = parts.next();
    let bytes = 0;
    done({
      next: () => {
        const { value } = next ?? parts.next();
        next = undefined;
        if (value === undefined) this.snapshotBytes = bytes;
        else bytes += value.length;
        return value ?? undefined;
      },
      close: () => void parts.return(),
    });
  }

  restore(_index: number, source: SnapshotParts, done: () => void): void {
    this.#unlessUnreadable(() => {
      const reader = new SnapshotReader();
      this.snapshotBytes = 0;
      for (let part = source.next(); part !== undefined; part = source.next()) {
        this.snapshotBytes += part.length;
        reader.push(asBuffer(part));
      }
      this.#replica = this.replicaOf(reader.end());
    }, done);
    source.close();
  }

  /** On a fault, `done` is never called. That halts the log, because later entries depend on this one. */
  #unlessUnreadable(work: () => void, done: () => void): void {
    try {
      work();
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      this.onFailed(error);
      return;
    }
    done();
  }
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
