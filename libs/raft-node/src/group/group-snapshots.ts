/**
 * Manages one group's snapshot files: writes the state machine's snapshots, a few chunks per turn so that
 * other groups are not delayed, and sends and receives snapshots. The log records which snapshot is current.
 */
import { Fault, toFault, type Logger } from '@ringwatch/kernel';
import type { GroupId, SnapshotSink, SnapshotSource } from '../peers/peer-transport.ts';
import { FIRST_INDEX } from './group-options.ts';
import type { SnapshotFiles, SnapshotName } from './snapshot-files.ts';
import type { SnapshotMeta } from '../wal/wal-section.ts';

/** The empty data of the bootstrap snapshot, which represents a state machine's initial state. */
const NO_STATE: SnapshotSource = { next: () => undefined, close: () => undefined };

/** Maximum number of snapshot chunks written in one turn. */
const CHUNKS_PER_TURN_MAX = 4;

interface Writing {
  readonly meta: SnapshotMeta;
  readonly source: SnapshotSource;
  readonly sink: SnapshotSink;
  readonly done: (meta: SnapshotMeta | undefined) => void;
  finishing: boolean;
}

export class GroupSnapshots {
  /** Whether the latest attempt to write a snapshot of the state machine failed. */
  isFailing = false;
  #writing: Writing | undefined;
  /** A snapshot that failed to read. It is treated as missing. */
  #corrupt: SnapshotMeta | undefined;
  /** The last logged failure, used to suppress repeats. */
  #lastLogged = '';

  /** Removes all of the group's snapshots except `current`. They are leftovers of a crash. */
  constructor(
    private readonly group: GroupId,
    private readonly files: SnapshotFiles,
    private readonly logger: Logger,
    current: SnapshotMeta | undefined,
  ) {
    files.remove(group, ({ index, term }) => index !== current?.index || term !== current.term);
  }

  /** True while there are chunks to write in the next turn. */
  get busy(): boolean {
    return this.#writing !== undefined && !this.#writing.finishing && this.#writing.source.isReady !== false;
  }

  has(meta: SnapshotMeta): boolean {
    return !this.#isCorrupt(meta) && this.files.has(this.#name(meta));
  }

  open(meta: SnapshotMeta): SnapshotSource {
    return this.files.open(this.#name(meta));
  }

  /**
   * Opens a snapshot to send to a peer. A snapshot that fails to read is logged and marked as corrupt, so
   * that a new snapshot is taken.
   */
  openToSend(meta: SnapshotMeta): SnapshotSource {
    if (meta.index === FIRST_INDEX) return NO_STATE;
    const reading = <T>(read: () => T): T => {
      try {
        return read();
      } catch (error) {
        if (this.has(meta)) this.#markCorrupt(meta, toFault(error));
        throw error;
      }
    };
    const source = reading(() => this.open(meta));
    return { next: () => reading(() => source.next()), close: () => source.close() };
  }

  /**
   * Returns a sink for a snapshot from a peer, or undefined if the file cannot be created, as on a full disk.
   * Calls `onStored` once the snapshot is complete and durable.
   */
  receive(meta: SnapshotMeta, onStored: () => void): SnapshotSink | undefined {
    try {
      const sink = this.files.create(this.#name(meta));
      const finish = (done: (stored: boolean) => void): void =>
        sink.finish((stored) => {
          if (stored) onStored();
          done(stored);
        });
      return { write: (chunk) => sink.write(chunk), abort: () => sink.abort(), finish };
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      this.#logWriteFailure(error);
      return undefined;
    }
  }

  /** Removes the snapshots older than `meta`, which the log has recorded. A newer one may be pending. */
  removeBefore(meta: SnapshotMeta): void {
    this.files.remove(this.group, ({ index }) => index < meta.index);
  }

  /** Starts writing the state at `meta.index`. On failure, `done` is called with undefined. */
  write(meta: SnapshotMeta, source: SnapshotSource, done: Writing['done']): void {
    try {
      this.#writing = { meta, source, sink: this.files.create(this.#name(meta)), done, finishing: false };
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      this.#logWriteFailure(error);
      this.isFailing = true;
      source.close();
      done(undefined);
    }
  }

  /** Abandons the snapshot being written, because the group has stopped. */
  stop(): void {
    const writing = this.#writing;
    this.#writing = undefined;
    if (writing === undefined || writing.finishing) return;
    writing.source.close();
    try {
      writing.sink.abort();
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      this.#logWriteFailure(error);
    }
  }

  /** Writes a few chunks. */
  turn(): void {
    const writing = this.#writing;
    if (writing === undefined || writing.finishing) return;
    try {
      for (let i = 0; i < CHUNKS_PER_TURN_MAX && writing.source.isReady !== false; i++) {
        const chunk = writing.source.next();
        if (chunk === undefined) {
          this.#finish(writing);
          return;
        }
        writing.sink.write(chunk);
      }
    } catch (error) {
      this.#logWriteFailure(toFault(error));
      writing.sink.abort();
      this.#end(writing, undefined);
    }
  }

  #isCorrupt({ index, term }: SnapshotMeta): boolean {
    return this.#corrupt?.index === index && this.#corrupt.term === term;
  }

  #markCorrupt(meta: SnapshotMeta, { message: fault }: Fault): void {
    this.#corrupt = meta;
    const fields = { group: this.group, index: meta.index, fault };
    this.logger.error(fields, 'snapshot is corrupt; taking a new snapshot');
  }

  #logWriteFailure(fault: Fault): void {
    if (fault.message === this.#lastLogged) return;
    this.#lastLogged = fault.message;
    this.logger.error({ group: this.group, fault: fault.message }, 'failed to write a snapshot');
  }

  #finish(writing: Writing): void {
    writing.finishing = true;
    writing.sink.finish((stored) => this.#end(writing, stored ? writing.meta : undefined));
  }

  #end(writing: Writing, meta: SnapshotMeta | undefined): void {
    writing.source.close();
    if (this.#writing !== writing) return;
    this.#writing = undefined;
    this.isFailing = meta === undefined;
    if (meta !== undefined) {
      this.#lastLogged = '';
      if (this.#isCorrupt(meta)) this.#corrupt = undefined;
    }
    writing.done(meta);
  }

  #name({ index, term }: SnapshotMeta): SnapshotName {
    return { group: this.group, index, term };
  }
}
