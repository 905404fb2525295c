/**
 * The worker's proxy for a state machine that runs in the main thread. Entries count as applied once they are
 * in the stream to the main thread, because every response that depends on them follows in the same stream.
 * The bytes in flight are bounded. Snapshots are transferred in slices, so that entries can be applied and
 * other groups can run in between.
 */
import { toFault, type Fault } from '@ringwatch/kernel';
import type { Entry } from '@ringwatch/raft';
import type { GroupId, SnapshotSource } from '../peers/peer-transport.ts';
import type { StateMachine } from '../group/state-machine.ts';
import { CHUNKS_PER_SLICE, TO_MAIN, type RecordWriter } from './thread-protocol.ts';

/** Backpressure limit on the bytes of entries in flight to the main thread. */
const IN_FLIGHT_BYTES_MAX = 8 * 1024 * 1024;
/** The limit while entries are copied, as in a replay, which all groups run at once. */
const COPYING_BYTES_MAX = 512 * 1024;

/** The parts of the worker that the proxy uses. */
export interface MachineContext {
  readonly group: GroupId;
  readonly writer: RecordWriter;
  /** Returns the call id of the main thread's pending proposal with this data buffer, if any. */
  readonly proposalOf: (data: Uint8Array) => number | undefined;
  /** Calls `run` after other work. */
  readonly defer: (run: () => void) => void;
  /** Called when another snapshot chunk has arrived from the main thread. */
  readonly onState: () => void;
  /** Called if the snapshot being restored cannot be read. */
  readonly onFault: (fault: Fault) => void;
}

export class ThreadMachine implements StateMachine {
  #inFlightBytes = 0;
  #inFlightBytesMax = IN_FLIGHT_BYTES_MAX;
  #waiting: (() => void) | undefined;
  readonly #jobs = new Map<number, StateStream>();
  #lastJob = 0;

  #isStopped = false;

  constructor(private readonly context: MachineContext) {}

  apply(entries: readonly Entry[], done: () => void): void {
    const { writer, group, proposalOf } = this.context;
    writer.begin(TO_MAIN.apply);
    writer.varint(group);
    writer.varint(entries.length);
    for (const { index, term, data } of entries) {
      const id = proposalOf(data);
      writer.varint(index);
      writer.varint(term);
      writer.varint(id === undefined ? 0 : id + 1);
      if (id === undefined) writer.sized(data);
      this.#inFlightBytes += data.length;
      this.#inFlightBytesMax = id === undefined ? COPYING_BYTES_MAX : IN_FLIGHT_BYTES_MAX;
    }
    if (this.#inFlightBytes <= this.#inFlightBytesMax) done();
    else this.#waiting = done;
  }

  /** Records that the main thread has applied `bytes` more bytes. */
  taken(bytes: number): void {
    this.#inFlightBytes -= bytes;
    if (this.#waiting === undefined || this.#inFlightBytes > this.#inFlightBytesMax / 2) return;
    const done = this.#waiting;
    this.#waiting = undefined;
    done();
  }

  snapshot(done: (source: SnapshotSource) => void): void {
    const job = ++this.#lastJob;
    const stream = new StateStream(() => this.#jobs.delete(job));
    this.#jobs.set(job, stream);
    const { writer, group } = this.context;
    writer.begin(TO_MAIN.snapshot);
    writer.varint(group);
    writer.varint(job);
    done(stream);
  }

  /** Receives a chunk of the state that {@link ThreadMachine.snapshot} requested. An empty chunk ends it. */
  state(job: number, chunk: Uint8Array): void {
    this.#jobs.get(job)?.push(chunk);
    this.context.onState();
  }

  restore(index: number, source: SnapshotSource, done: () => void): void {
    const { defer, onFault } = this.context;
    const slice = (): void => {
      try {
        if (!this.#isStopped && this.#restoreSlice(index, source)) return defer(slice);
      } catch (error) {
        source.close();
        onFault(toFault(error));
        return;
      }
      source.close();
      if (this.#isStopped) return;
      this.#restore(index, new Uint8Array(0));
      done();
    };
    slice();
  }

  /** Stops sending, so that the rest of a snapshot cannot reach a group reopened with the same id. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Sends one slice of a snapshot. Returns false at its end. */
  #restoreSlice(index: number, source: SnapshotSource): boolean {
    for (let i = 0; i < CHUNKS_PER_SLICE; i++) {
      const chunk = source.next();
      if (chunk === undefined) return false;
      if (chunk.length > 0) this.#restore(index, chunk);
    }
    return true;
  }

  #restore(index: number, chunk: Uint8Array): void {
    const { writer, group } = this.context;
    writer.begin(TO_MAIN.restore);
    writer.varint(group);
    writer.varint(index);
    writer.sized(chunk);
  }
}

/** A snapshot source fed by the chunks that the main thread sends. */
class StateStream implements SnapshotSource {
  #chunks: Uint8Array[] = [];
  #ended = false;

  constructor(private readonly onClosed: () => void) {}

  get isReady(): boolean {
    return this.#ended || this.#chunks.length > 0;
  }

  /** Adds a chunk. An empty chunk marks the end. */
  push(chunk: Uint8Array): void {
    if (chunk.length > 0) this.#chunks.push(chunk);
    else this.#ended = true;
  }

  next(): Uint8Array | undefined {
    return this.#chunks.shift();
  }

  close(): void {
    this.#chunks = [];
    this.onClosed();
  }
}
