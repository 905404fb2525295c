/**
 * The protocol between the main thread and the Raft worker. Each direction transfers one buffer of records
 * per turn. Both sides come from the same build, so the protocol has no version.
 *
 *     to the worker    propose   group, id, data          a proposal
 *                      relieve   group, id, data          a proposal that a full log still accepts
 *                      read      group, id                a linearizable read
 *                      taken     group, bytes             the state machine has applied these bytes
 *                      state     group, job, data         a chunk of a snapshot; an empty one ends it
 *                      entries   group, id, from, bytes   a request to read applied entries
 *                      hold      group, index             the log is needed from this index on
 *                      command   JSON                     any infrequent operation
 *     to the main      apply     group, count, per entry: index, term, 0 and data, or 1 + id of the proposal
 *                                whose data the main thread already has
 *                      proposed  id, index, term          committed; its entry was sent earlier
 *                      read      id, index
 *                      entries   id, count, per entry: index, term, data
 *                      refused   id, JSON                 a proposal, read or command failed
 *                      done      id, JSON                 a command succeeded
 *                      restore   group, index, data       a chunk of a snapshot; an empty one ends it
 *                      snapshot  group, job               a request for a snapshot
 *                      event     JSON
 *
 * A record kind is one byte, numbers are varints, and data is length-prefixed. The worker's pulse is in
 * shared memory, so that it does not wake the main thread.
 */
import { hrtime } from 'node:process';
import { Fault, toFault, type FaultCode } from '@ringwatch/kernel';
import type {
  ConfChange,
  ConfChangeV2,
  ConfState,
  Entry,
  NodeId,
  ProgressState,
  SoftState,
  Status,
} from '@ringwatch/raft';
import type { ByteReader } from '../byte-reader.ts';
import { ByteWriter, VARINT_BYTES_MAX } from '../byte-writer.ts';
import type { GroupStats } from '../group/group-context.ts';
import type { GroupOptions } from '../group/group-options.ts';
import type { GroupId } from '../peers/peer-transport.ts';
import type { SyncDurations } from '../wal/sync-timer.ts';
import type { WalStats } from '../wal/wal-options.ts';

export const TO_WORKER = {
  propose: 1,
  read: 2,
  taken: 3,
  state: 4,
  command: 5,
  entries: 6,
  hold: 7,
  relieve: 9,
} as const;
export const TO_MAIN = {
  apply: 1,
  proposed: 2,
  read: 3,
  refused: 4,
  done: 5,
  restore: 6,
  snapshot: 7,
  event: 8,
  entries: 9,
} as const;

/** Number of snapshot chunks that either side reads and sends in one slice. */
export const CHUNKS_PER_SLICE = 4;

/** Maximum encoded size of an entry's index, term and length. */
const ENTRY_HEADER_BYTES_MAX = 3 * VARINT_BYTES_MAX;

/** The group options that can be sent to the worker, which excludes functions. */
export type SentGroupOptions = Omit<
  GroupOptions,
  'machine' | 'retainFrom' | 'onRole' | 'onMembers' | 'onApplied' | 'onFailed' | 'logger'
>;

/** An infrequent request from the main thread. */
export type Command = { readonly id: number } & (
  | { readonly kind: 'open'; readonly options: SentGroupOptions }
  | { readonly kind: 'stop' | 'remove' | 'retire'; readonly group: GroupId }
  | { readonly kind: 'snapshot' | 'status'; readonly group: GroupId }
  | { readonly kind: 'campaign'; readonly group: GroupId; readonly without: readonly NodeId[] }
  | { readonly kind: 'compact'; readonly group: GroupId; readonly index: number }
  | { readonly kind: 'transfer'; readonly group: GroupId; readonly to: NodeId }
  | { readonly kind: 'change'; readonly group: GroupId; readonly change: SentChange }
  | { readonly kind: 'peers'; readonly addresses: readonly (readonly [NodeId, string])[] }
  | { readonly kind: 'copy'; readonly folder: string }
  | { readonly kind: 'stats'; readonly hasGroups: boolean }
  | { readonly kind: 'stored' | 'close' }
);

/** A distributive `Omit`, applied to each member of a union. */
type WithoutId<T> = T extends unknown ? Omit<T, 'id'> : never;

/** A command without its call id. */
export type CommandBody = WithoutId<Command>;

/** A group's state, for monitoring. `progress` is empty unless this node is the leader. */
export interface ThreadStatus extends Omit<Status, 'progress'> {
  /** The position of the last entry in this node's log, committed or not. */
  readonly lastIndex: number;
  readonly lastTerm: number;
  readonly progress: readonly {
    readonly id: NodeId;
    readonly match: number;
    readonly state: ProgressState;
    readonly isActive: boolean;
  }[];
}

/** Statistics of the log and of every group. */
export interface ThreadStats {
  readonly wal: WalStats;
  readonly syncs: SyncDurations;
  /** While the disk is full this node gives up its leaderships, and accepts only the entries that fit. */
  readonly isDiskFull: boolean;
  /** See `TcpTransport.peerSilences`. */
  readonly peerSilences?: readonly (readonly [NodeId, number])[];
  readonly groups: readonly (readonly [GroupId, GroupStats])[];
}

/** A membership change without its context, which is not sent because state machines never see it. */
export type SentChange = Omit<ConfChange, 'context'> | Omit<ConfChangeV2, 'context'>;

/** An unsolicited event from the worker. */
export type WorkerEvent =
  | { readonly kind: 'listening'; readonly address: string }
  | { readonly kind: 'not-started'; readonly fault: SentFault }
  | {
      readonly kind: 'role';
      readonly group: GroupId;
      readonly soft: SoftState;
      readonly term: number;
      readonly members: ConfState;
    }
  | { readonly kind: 'members'; readonly group: GroupId; readonly members: ConfState }
  | { readonly kind: 'failed'; readonly group: GroupId; readonly fault: SentFault }
  | { readonly kind: 'broken'; readonly fault: SentFault }
  /** A peer was rejected because of its certificate. `why` is the reason, and `what` holds log fields. */
  | { readonly kind: 'refused'; readonly why: string; readonly what: object }
  | { readonly kind: 'log'; readonly level: LogLevel; readonly fields: object; readonly message: string };

export type LogLevel = 'debug' | 'info' | 'warn' | 'error';

export interface SentFault {
  readonly code: FaultCode;
  readonly detail: string;
  readonly reason: string;
  readonly retryAfterMs?: number;
}

/** A posted message: the records of one turn. */
export type TurnMessage = Uint8Array<ArrayBuffer>;

/** The time at which the worker is due to run again, on a monotonic clock that all threads share. */
export class Pulse {
  constructor(readonly memory = new BigInt64Array(new SharedArrayBuffer(BigInt64Array.BYTES_PER_ELEMENT))) {}

  get overdueMs(): number {
    return Number(hrtime.bigint() - Atomics.load(this.memory, 0)) / 1e6;
  }

  dueIn(delayMs: number): void {
    Atomics.store(this.memory, 0, hrtime.bigint() + BigInt(Math.round(delayMs * 1e6)));
  }
}

/** Batches records and posts them at the end of the current turn. */
export class RecordWriter extends ByteWriter {
  #scheduled = false;
  readonly #post: (message: TurnMessage) => void;

  /** @param post sends a message, and may transfer its bytes. */
  constructor(post: (message: TurnMessage) => void) {
    super();
    this.#post = post;
  }

  /** Starts a record, which is sent with the other records of this turn. */
  begin(kind: number): void {
    this.u8(kind);
    if (this.#scheduled) return;
    this.#scheduled = true;
    queueMicrotask(() => this.send());
  }

  /** Sends the batched records immediately. */
  send(): void {
    this.#scheduled = false;
    if (this.length > 0) this.#post(this.take());
  }

  entries(entries: readonly Entry[]): void {
    this.reserve(
      entries.reduce((sum, { data }) => sum + data.length + ENTRY_HEADER_BYTES_MAX, VARINT_BYTES_MAX),
    );
    this.varint(entries.length);
    for (const { index, term, data } of entries) {
      this.varint(index);
      this.varint(term);
      this.sized(data);
    }
  }

  sized(data: Uint8Array): void {
    this.varint(data.length);
    this.data(data);
  }

  json(value: unknown): void {
    this.sized(Buffer.from(JSON.stringify(value, finite)));
  }
}

/** Replaces Infinity, which JSON cannot represent. */
function finite(_key: string, value: unknown): unknown {
  return value === Infinity ? Number.MAX_SAFE_INTEGER : value;
}

export function readSized(reader: ByteReader): Buffer {
  return reader.data(reader.varint());
}

/** Reads the output of {@link RecordWriter.entries}. */
export function readEntries(reader: ByteReader): Entry[] {
  const entries: Entry[] = [];
  for (let count = reader.varint(); count > 0; count--) {
    const [index, term, data] = [reader.varint(), reader.varint(), readSized(reader)];
    entries.push({ index, term, type: 'EntryNormal', data });
  }
  return entries;
}

export function readJson(reader: ByteReader): unknown {
  return JSON.parse(readSized(reader).toString());
}

export function sentFault(error: unknown): SentFault {
  const { code, detail, reason, retryAfterMs } = toFault(error);
  return { code, detail, reason, ...(retryAfterMs === undefined ? {} : { retryAfterMs }) };
}

export function faultOf({ code, detail, ...options }: SentFault): Fault {
  return new Fault(code, detail, options);
}
