/**
 * The main thread's pending calls to the Raft worker. Limits and timeouts are enforced on this side, because
 * a worker whose disk hangs does not respond at all.
 *
 * 1. A call settles exactly once, by the worker's response or by a timeout.
 * 2. A timed-out call counts toward the limits until the worker responds, because it still uses the worker's
 *    memory.
 * 3. Timeouts are counted in ticks, not wall time, because a busy main thread may have responses in its
 *    queue.
 * 4. While the worker hangs, other members take over its groups, so their proposals fail early.
 */
import { assert, Fault } from '@ringwatch/kernel';
import { busy, queueFull, tooManyReads } from '../group/group-refusals.ts';
import { unknownOutcome } from '../group/proposals.ts';
import type { ThreadGroup } from './thread-group.ts';
import type { CommandBody } from './thread-protocol.ts';

/** Limits on pending calls: bytes of proposals, number of proposals and number of reads. */
export const PROPOSED_BYTES_MAX = 64 * 1024 * 1024;
export const PROPOSALS_MAX = 65_536;
export const READS_MAX = 65_536;
export const TICK_MS = 100;

const KINDS = ['propose', 'read', 'command', 'query', 'long'] as const;
/** A call's timeout class. A `query` normally gets an immediate response, and `long` has no timeout. */
export type CallKind = (typeof KINDS)[number];

/** The timeout class of each command. */
export const KIND_OF: Readonly<Record<CommandBody['kind'], CallKind>> = {
  open: 'long',
  copy: 'long',
  close: 'long',
  stop: 'command',
  remove: 'command',
  retire: 'command',
  stored: 'long',
  snapshot: 'command',
  campaign: 'command',
  compact: 'command',
  transfer: 'command',
  change: 'command',
  peers: 'command',
  status: 'query',
  stats: 'query',
};

export interface Call {
  readonly resolve: (result: unknown) => void;
  readonly reject: (fault: Fault) => void;
  /** The group whose entries must be applied before the call resolves. Undefined for commands. */
  readonly group: ThreadGroup | undefined;
  /** The proposed data, kept because the worker sends back the call id instead of the data. */
  readonly data: Uint8Array;
}

interface Waiting extends Call {
  readonly deadlineTick: number;
  hasTimedOut: boolean;
}

/** The pending calls of one kind, which expire in the order in which they were made. */
interface Queue {
  readonly calls: Map<number, Waiting>;
  /** Call ids in expiry order. The ids before `head` are already processed. */
  expiring: number[];
  head: number;
}

export class WaitingCalls {
  readonly #timeoutMs: Readonly<Record<CallKind, number>>;
  readonly #queues = KINDS.map((): Queue => ({ calls: new Map(), expiring: [], head: 0 }));
  #count = 0;
  #tick = 0;
  #proposedBytes = 0;

  constructor(timeoutMs: Readonly<Record<CallKind, number>>) {
    this.#timeoutMs = timeoutMs;
  }

  get size(): number {
    return this.#queues.reduce((total, { calls }) => total + calls.size, 0);
  }

  /** Returns the fault with which a new call must be rejected now, if any. */
  refusal(kind: CallKind, bytes: number): Fault | undefined {
    const { size } = this.#queue(kind).calls;
    if (kind === 'read' && size >= READS_MAX) return tooManyReads(READS_MAX);
    if (kind !== 'propose') return undefined;
    // A single proposal may exceed the byte limit.
    const isFull = size >= PROPOSALS_MAX || (size > 0 && this.#proposedBytes + bytes > PROPOSED_BYTES_MAX);
    return isFull ? queueFull(`${PROPOSALS_MAX} proposals or ${PROPOSED_BYTES_MAX} bytes`) : undefined;
  }

  /** Registers a call and returns its id. */
  add(kind: CallKind, call: Call): number {
    const id = this.#count++ * KINDS.length + KINDS.indexOf(kind);
    const queue = this.#queue(kind);
    const deadlineTick = this.#tick + 1 + Math.ceil(this.#timeoutMs[kind] / TICK_MS);
    queue.calls.set(id, { ...call, deadlineTick, hasTimedOut: false });
    if (deadlineTick < Infinity) queue.expiring.push(id);
    this.#proposedBytes += call.data.length;
    return id;
  }

  /** Returns the group whose applied entries the call must wait for. */
  groupOf(id: number): ThreadGroup | undefined {
    return this.#queueOf(id).calls.get(id)?.group;
  }

  /** Returns the data of a proposal that the worker has not responded to yet. */
  dataOf(id: number): Uint8Array {
    const call = this.#queueOf(id).calls.get(id);
    assert(call !== undefined, 'an entry must arrive before the response to its proposal');
    return call.data;
  }

  /** Removes a call that the worker has responded to. Returns undefined if it has already timed out. */
  take(id: number): Call | undefined {
    const { calls } = this.#queueOf(id);
    const call = calls.get(id);
    if (call === undefined) return undefined;
    calls.delete(id);
    this.#proposedBytes -= call.data.length;
    return call.hasTimedOut ? undefined : call;
  }

  /** Advances time by one tick, and rejects the calls that have timed out. */
  tick(): void {
    this.#tick++;
    for (const [i, queue] of this.#queues.entries()) this.#expire(KINDS[i] as CallKind, queue);
  }

  /** Invariant 4. The proposals of a sole voter keep waiting, because no other node can take them. */
  expireReplicated(): void {
    let fault: Fault | undefined;
    for (const call of this.#queue('propose').calls.values()) {
      if (call.hasTimedOut || call.group?.members?.voters.length === 1) continue;
      call.hasTimedOut = true;
      call.reject((fault ??= unknownOutcome()));
    }
  }

  /** Rejects all calls with an unknown outcome, because the worker will not respond any more. */
  fail(fault: Fault): void {
    const unknown = unknownOutcome(fault);
    for (const queue of this.#queues) {
      const waiting = [...queue.calls.values()];
      queue.calls.clear();
      queue.expiring = [];
      queue.head = 0;
      for (const { hasTimedOut, reject } of waiting) if (!hasTimedOut) reject(unknown);
    }
    this.#proposedBytes = 0;
  }

  #expire(kind: CallKind, queue: Queue): void {
    const { calls, expiring } = queue;
    // Share one fault, because thousands of calls may expire and capturing a stack trace is expensive.
    let fault: Fault | undefined;
    for (; queue.head < expiring.length; queue.head++) {
      const call = calls.get(expiring[queue.head] as number);
      if (call === undefined || call.hasTimedOut) continue;
      if (call.deadlineTick > this.#tick) break;
      call.hasTimedOut = true;
      call.reject((fault ??= this.#expired(kind)));
    }
    queue.expiring = expiring.slice(queue.head);
    queue.head = 0;
  }

  #expired(kind: CallKind): Fault {
    if (kind === 'propose') return unknownOutcome();
    if (kind === 'read') return busy(`linearizable read timed out after ${this.#timeoutMs.read} ms; retry`);
    const message = `the Raft thread did not respond within ${this.#timeoutMs[kind]} ms; check its disk`;
    const code = kind === 'query' ? 'unavailable' : 'deadline_exceeded';
    return new Fault(code, message, { reason: 'raft_stuck' });
  }

  #queueOf(id: number): Queue {
    return this.#queues[id % KINDS.length] as Queue;
  }

  #queue(kind: CallKind): Queue {
    return this.#queues[KINDS.indexOf(kind)] as Queue;
  }
}
