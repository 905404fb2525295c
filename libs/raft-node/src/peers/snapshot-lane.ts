/**
 * Sends snapshots to a peer sequentially over one connection: a MsgSnap frame, the data chunks and an end
 * frame. The peer responds to each snapshot with one outcome, which comes early if it declines the snapshot.
 * The next snapshot starts only after that outcome.
 *
 * 1. A chunk is read only after the previous chunk was sent, and at most one per event-loop tick, so that a
 *    slow peer cannot fill memory and a fast peer cannot starve other work.
 * 2. `done` is called once per snapshot, after its source is closed, and never from within `send`.
 *
 * Tested by tcp-transport.isolated.spec.ts and peer-transport.suite.ts.
 */
import { Fault } from '@ringwatch/kernel';
import type { NodeId } from '@ringwatch/raft';
import { ByteWriter } from '../byte-writer.ts';
import { encodeMessage } from './message-codec.ts';
import { PeerDialer, type PeerContext } from './peer-dialer.ts';
import { beginFrame, endFrame, type FrameKind } from './peer-frame.ts';
import type { PeerAddress } from './peer-socket.ts';
import type { GroupMessage, SnapshotSource } from './peer-transport.ts';
import { CHUNK_BYTES_MAX } from '../group/snapshot-files.ts';

/** Maximum number of queued snapshots. Further snapshots fail immediately, and Raft retries them. */
export const SNAPSHOTS_WAITING_MAX = 64;
/** The connection is dropped if the peer neither reads a chunk nor sends an outcome for this long. */
export const SNAPSHOT_STALL_MS = 30_000;

interface Job {
  readonly snapshot: GroupMessage;
  readonly chunks: SnapshotSource;
  readonly done: (accepted: boolean) => void;
  /** The unsent remainder of a source chunk that exceeds CHUNK_BYTES_MAX. */
  rest: Uint8Array | undefined;
  /** False once the end or abort frame has been written. */
  sending: boolean;
}

export class SnapshotLane {
  readonly #context: PeerContext;
  readonly #to: NodeId;
  readonly #dialer: PeerDialer;
  readonly #writer = new ByteWriter();
  readonly #waiting: Job[] = [];
  #current: Job | undefined;
  /** True while the socket still uses the writer's bytes. */
  #blocked = false;
  #cancelStall: () => void = () => undefined;

  constructor(context: PeerContext, to: NodeId, address: PeerAddress) {
    this.#context = context;
    this.#to = to;
    this.#dialer = new PeerDialer(context, to, address, 'snapshot', {
      onUp: () => this.#advance(),
      onDown: () => this.#failAll(),
      onWritten: () => this.#onWritten(),
      onFrame: (kind, body) => this.#outcome(kind, body),
    });
  }

  /** Queues a snapshot, and connects if necessary. */
  send(snapshot: GroupMessage, chunks: SnapshotSource, done: (accepted: boolean) => void): void {
    const job: Job = { snapshot, chunks, done, rest: undefined, sending: true };
    if (this.#dialer.isWaiting || this.#waiting.length >= SNAPSHOTS_WAITING_MAX) {
      queueMicrotask(() => end(job, false));
      return;
    }
    this.#waiting.push(job);
    this.#dialer.dial();
    this.#advance();
  }

  /** Drops the connection and fails all pending snapshots, which Raft retries. */
  drop(why: string): void {
    this.#dialer.drop(why);
  }

  close(): void {
    this.#dialer.close();
    this.#failAll();
  }

  /** Sends the next frame once the socket has sent the previous frame. */
  #advance(): void {
    if (!this.#dialer.isUp || this.#writer.length > 0) return;
    if (this.#current === undefined) this.#begin();
    else if (this.#current.sending) this.#pump(this.#current);
  }

  #begin(): void {
    const job = this.#waiting.shift();
    if (job === undefined) return;
    this.#current = job;
    const { group, message } = job.snapshot;
    const at = beginFrame(this.#writer, 'snapshot');
    encodeMessage(this.#writer, this.#context.nodeId, this.#to, group, message);
    endFrame(this.#writer, at);
    this.#write();
  }

  /** Sends the next chunk, or the end or abort frame. */
  #pump(job: Job): void {
    const chunk = this.#chunkOf(job);
    job.sending = typeof chunk !== 'string';
    const at = beginFrame(this.#writer, typeof chunk === 'string' ? chunk : 'chunk');
    if (typeof chunk !== 'string') this.#writer.data(chunk);
    endFrame(this.#writer, at);
    this.#write();
  }

  #chunkOf(job: Job): Uint8Array | 'end' | 'abort' {
    try {
      const chunk = job.rest ?? job.chunks.next();
      if (chunk === undefined) return 'end';
      job.rest = chunk.length > CHUNK_BYTES_MAX ? chunk.subarray(CHUNK_BYTES_MAX) : undefined;
      return chunk.subarray(0, CHUNK_BYTES_MAX);
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      const fields = { peer: this.#to, group: job.snapshot.group, fault: error.message };
      this.#context.logger.error(fields, 'failed to read a snapshot; aborting its transfer');
      return 'abort';
    }
  }

  #write(): void {
    this.#restartStallTimer();
    this.#blocked = !this.#dialer.write([this.#writer]);
    if (this.#blocked) return;
    this.#writer.reset();
    setImmediate(() => this.#advance());
  }

  #onWritten(): void {
    if (!this.#blocked) return;
    this.#blocked = false;
    this.#writer.reset();
    this.#advance();
  }

  #restartStallTimer(): void {
    this.#cancelStall();
    this.#cancelStall = this.#context.clock.after(SNAPSHOT_STALL_MS, () =>
      this.#dialer.drop('snapshot transfer stalled'),
    );
  }

  #outcome(kind: FrameKind, body: Buffer): void {
    const job = this.#current;
    if (kind !== 'outcome' || body.length !== 1 || job === undefined) {
      this.#dialer.drop('unexpected frame');
      return;
    }
    this.#cancelStall();
    this.#current = undefined;
    end(job, body[0] === 1);
    this.#advance();
  }

  #failAll(): void {
    this.#cancelStall();
    this.#writer.reset();
    const jobs = this.#waiting.splice(0);
    if (this.#current !== undefined) jobs.unshift(this.#current);
    this.#current = undefined;
    for (const job of jobs) end(job, false);
  }
}

function end({ chunks, done }: Job, accepted: boolean): void {
  chunks.close();
  done(accepted);
}
