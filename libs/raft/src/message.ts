/**
 * Raft's messages and persistent state. The names follow etcd's Raft, so that traces of the two are
 * comparable.
 *
 * Every message has every field, because a single object shape keeps the hot path monomorphic. Fields that a
 * message type does not use are zero, empty or false.
 */

/** Identity of a node in its group: a positive safe integer. */
export type NodeId = number;

/** The null node id, meaning no leader or no vote. */
export const NONE: NodeId = 0;
/** Recipient of write requests when `asyncStorageWrites` is on. */
export const APPEND_THREAD: NodeId = -1;
/** Recipient of committed entries when `asyncStorageWrites` is on. */
export const APPLY_THREAD: NodeId = -2;

export type EntryType = 'EntryNormal' | 'EntryConfChange' | 'EntryConfChangeV2';

/** An entry of the replicated log. */
export interface Entry {
  readonly term: number;
  readonly index: number;
  readonly type: EntryType;
  readonly data: Uint8Array;
}

/** A group's membership, with ids in ascending order. It is joint while `votersOutgoing` is not empty. */
export interface ConfState {
  readonly voters: readonly NodeId[];
  /** In a joint configuration, the voters of the previous configuration. */
  readonly votersOutgoing: readonly NodeId[];
  /** Nodes that receive the log and do not vote. */
  readonly learners: readonly NodeId[];
  /** Outgoing voters that become learners when the joint configuration is left. */
  readonly learnersNext: readonly NodeId[];
  /** Whether the leader leaves the joint configuration automatically, as soon as possible. */
  readonly autoLeave: boolean;
}

export const EMPTY_CONF_STATE: ConfState = {
  voters: [],
  votersOutgoing: [],
  learners: [],
  learnersNext: [],
  autoLeave: false,
};

/** The state machine's state after the entry at `index`. `data` is opaque application data. */
export interface Snapshot {
  readonly index: number;
  readonly term: number;
  readonly confState: ConfState;
  readonly data: Uint8Array;
}

/** The state that must survive a crash, in addition to the log (Raft figure 2, persistent state). */
export interface HardState {
  readonly term: number;
  readonly vote: NodeId;
  readonly commit: number;
}

export const EMPTY_HARD_STATE: HardState = { term: 0, vote: NONE, commit: 0 };

export type Role = 'StateFollower' | 'StateCandidate' | 'StateLeader' | 'StatePreCandidate';

/** Volatile state, which is not persisted. */
export interface SoftState {
  readonly lead: NodeId;
  readonly role: Role;
}

/** A read that may be served once all entries up to `index` are applied. */
export interface ReadState {
  readonly index: number;
  /** The context passed to `readIndex`. */
  readonly context: Uint8Array;
}

export type MessageType =
  | 'MsgHup'
  | 'MsgBeat'
  | 'MsgProp'
  | 'MsgApp'
  | 'MsgAppResp'
  | 'MsgVote'
  | 'MsgVoteResp'
  | 'MsgSnap'
  | 'MsgHeartbeat'
  | 'MsgHeartbeatResp'
  | 'MsgUnreachable'
  | 'MsgSnapStatus'
  | 'MsgCheckQuorum'
  | 'MsgTransferLeader'
  | 'MsgTimeoutNow'
  | 'MsgReadIndex'
  | 'MsgReadIndexResp'
  | 'MsgPreVote'
  | 'MsgPreVoteResp'
  | 'MsgStorageAppend'
  | 'MsgStorageAppendResp'
  | 'MsgStorageApply'
  | 'MsgStorageApplyResp'
  | 'MsgForgetLeader';

export interface Message {
  type: MessageType;
  from: NodeId;
  to: NodeId;
  /** The sender's term, or 0 for messages that are independent of terms. */
  term: number;
  /**
   * Term of the entry at `index`. In a vote rejection, the term of the entry at `commit`. In a read request,
   * the reader's term.
   */
  logTerm: number;
  /**
   * Depending on the type: the index before the first entry, the acknowledged or rejected index, or the read
   * index.
   */
  index: number;
  entries: readonly Entry[];
  commit: number;
  vote: NodeId;
  snapshot: Snapshot | undefined;
  reject: boolean;
  /** In an append rejection, the highest index at which the sender's log may match the leader's. */
  rejectHint: number;
  /** In a vote request, marks a leadership transfer, which overrides the leader's lease. */
  transfer: boolean;
  /** In a heartbeat and its response, the read round being confirmed, or 0. */
  readRound: number;
  /** In a message to a storage thread, the messages to deliver once the work is complete. */
  responses: readonly Message[];
}

export const NO_ENTRIES: readonly Entry[] = [];
const NO_RESPONSES: readonly Message[] = [];
export const NO_DATA: Uint8Array = new Uint8Array(0);

/** Creates a message whose remaining fields are empty. */
export function newMessage(type: MessageType, from: NodeId, to: NodeId, term = 0): Message {
  return {
    type,
    from,
    to,
    term,
    logTerm: 0,
    index: 0,
    entries: NO_ENTRIES,
    commit: 0,
    vote: NONE,
    snapshot: undefined,
    reject: false,
    rejectHint: 0,
    transfer: false,
    readRound: 0,
    responses: NO_RESPONSES,
  };
}

/** Returns true for message types that are local to a node. They are rejected if they come from a peer. */
export function isLocalMessage(type: MessageType): boolean {
  switch (type) {
    case 'MsgHup':
    case 'MsgBeat':
    case 'MsgUnreachable':
    case 'MsgSnapStatus':
    case 'MsgCheckQuorum':
    case 'MsgStorageAppend':
    case 'MsgStorageAppendResp':
    case 'MsgStorageApply':
    case 'MsgStorageApplyResp':
      return true;
    default:
      return false;
  }
}

/** Returns true for response types, which are accepted only from members of the group. */
export function isResponse(type: MessageType): boolean {
  switch (type) {
    case 'MsgAppResp':
    case 'MsgVoteResp':
    case 'MsgHeartbeatResp':
    case 'MsgUnreachable':
    case 'MsgReadIndexResp':
    case 'MsgPreVoteResp':
    case 'MsgStorageAppendResp':
    case 'MsgStorageApplyResp':
      return true;
    default:
      return false;
  }
}

/** Returns true for the pseudo node ids of the local append and apply threads. */
export function isStorageThread(id: NodeId): boolean {
  return id === APPEND_THREAD || id === APPLY_THREAD;
}
