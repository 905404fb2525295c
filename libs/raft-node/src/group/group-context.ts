import type { NodeId, SoftState } from '@ringwatch/raft';
import type { PeerTransport } from '../peers/peer-transport.ts';
import type { Timing } from '../timing.ts';

/** A unit of work that MultiRaft schedules. A turn is one iteration of its processing loop. */
export interface TurnTaker {
  turn(): void;
  /** True when another turn is needed without any input. */
  readonly hasWork: boolean;
}

/** The services that a group needs from the MultiRaft that hosts it. */
export interface GroupContext {
  readonly nodeId: NodeId;
  readonly transport: PeerTransport;
  readonly timing: Timing;
  /** Schedules a turn for the group. */
  wake(group: TurnTaker): void;
  /** Calls `run` after about a millisecond, and then flushes the messages that it sent. */
  soon(run: () => void): void;
  /** Calls `run` once everything staged so far is durable. */
  afterDurable(run: () => void): void;
  /** True while the disk is stalled, in which case leaders must not send heartbeats. */
  readonly diskStalled: boolean;
}

/** A group's current state and its counters since startup, for metrics. */
export interface GroupStats {
  readonly role: SoftState['role'];
  readonly lead: NodeId;
  readonly term: number;
  readonly committed: number;
  readonly applied: number;
  /** Elections started by this node, excluding pre-votes. */
  readonly elections: number;
  readonly proposals: number;
  readonly snapshotsTaken: number;
  readonly snapshotsReceived: number;
  /** Whether the latest attempt to take a snapshot failed, as on a full disk. */
  readonly isSnapshotFailing?: boolean;
}
