import { checkIntegers, Fault, silentLogger, type Logger } from '@ringwatch/kernel';
import type { ConfState, NodeId, RaftOptions, SoftState, Storage } from '@ringwatch/raft';
import type { GroupId } from '../peers/peer-transport.ts';
import { GROUP_MAX } from '../wal/wal-options.ts';
import type { StateMachine } from './state-machine.ts';
import type { Timing } from '../timing.ts';

/** Options of a group on this node. */
export interface GroupOptions {
  /** Group id, which must be the same on all members. The log reserves 0. */
  readonly id: GroupId;
  readonly machine: StateMachine;
  /**
   * The initial membership of a new group, which must be the same on all initial members. If omitted, the
   * node waits to be added by an existing member. Ignored once the group has a log on this node.
   */
  readonly members?: ConfState;
  /** Maximum bytes of proposals queued for the group's next turn. Default 64 MiB. */
  readonly queueBytesMax?: number;
  /** Maximum number of pending reads. Default 65,536. */
  readonly readsMax?: number;
  /** Maximum bytes of entries per append message. Default 256 KiB. */
  readonly messageBytesMax?: number;
  /** Maximum number of append messages in flight to one follower. Default 64. */
  readonly inflightMessagesMax?: number;
  /** Maximum bytes being applied at a time, capped at `snapshotEveryBytes`. Default 1 MiB. */
  readonly applyingBytesMax?: number;
  /** Maximum bytes of uncommitted entry data. Default 64 MiB. */
  readonly uncommittedBytesMax?: number;
  /**
   * Bytes of applied entries between snapshots. The first snapshot may come sooner, and the interval grows
   * while the application holds many intervals of the log. Default 64 MiB.
   */
  readonly snapshotEveryBytes?: number;
  /**
   * Number of entries before a snapshot's index that are retained for lagging followers. A full log retains
   * none, because those followers can receive the snapshot instead. Default 1,000.
   */
  readonly retainEntries?: number;
  /**
   * Lets the application read entries back and control compaction with {@link RaftGroup.hold}. Until it calls
   * `hold`, all entries are retained, and a full log rejects proposals instead of compacting. A snapshot
   * takes effect only once it is older than every held entry. Default false.
   */
  readonly holds?: boolean;
  /** Overrides `retainEntries`: returns the first index to retain after a snapshot at `index`. */
  readonly retainFrom?: (index: number) => number;
  /** Called when the role or the leader changes. */
  readonly onRole?: (soft: SoftState, term: number) => void;
  /** Called when the membership changes, through an applied entry or a restored snapshot. */
  readonly onMembers?: (members: ConfState) => void;
  /** Called when all entries up to `index` are applied. */
  readonly onApplied?: (index: number) => void;
  /** Called when the group stops permanently on this node, for example because it lost durable state. */
  readonly onFailed?: (fault: Fault) => void;
  readonly logger?: Logger;
  /** Set by `MultiRaft.open` from the group's tombstone. */
  readonly deletedLog?: RaftOptions['deletedLog'] | undefined;
}

/**
 * Every group starts as if compacted up to this index, so that a node that joins later learns the initial
 * membership from a snapshot, because no log entry contains it. That snapshot is the state machine's initial
 * state.
 */
export const FIRST_INDEX = 1;

const RETAINED_ENTRIES = 1_000;
const POSITIVE = { min: 1 };
const LIMITS = {
  queueBytesMax: POSITIVE,
  readsMax: POSITIVE,
  messageBytesMax: POSITIVE,
  inflightMessagesMax: POSITIVE,
  applyingBytesMax: POSITIVE,
  uncommittedBytesMax: POSITIVE,
  snapshotEveryBytes: POSITIVE,
  retainEntries: {},
};

/** Resolved options of a running group. The membership is omitted, because the log holds it. */
export type GroupSettings = Required<Omit<GroupOptions, 'members' | 'retainFrom' | 'deletedLog'>> &
  Pick<GroupOptions, 'retainFrom' | 'deletedLog'>;

/** Validates the options. @throws {Fault} `invalid_argument`. */
export function checkGroupOptions(options: GroupOptions): void {
  const { id, members } = options;
  if (!Number.isInteger(id) || id <= 0 || id > GROUP_MAX) {
    throw new Fault('invalid_argument', `invalid group id ${id}: expected an integer from 1 to ${GROUP_MAX}`);
  }
  checkIntegers(options, LIMITS);
  if (members === undefined) return;
  const { voters, votersOutgoing, learners, learnersNext } = members;
  for (const ids of [voters, votersOutgoing, learners, learnersNext]) {
    if (Array.isArray(ids) && ids.every((node) => Number.isSafeInteger(node) && node > 0)) continue;
    throw new Fault('invalid_argument', 'invalid members option: expected a ConfState; use confStateOf()');
  }
}

/** Fills in the defaults. */
export function settingsOf(options: GroupOptions): GroupSettings {
  return {
    queueBytesMax: 64 * 1024 * 1024,
    readsMax: 65_536,
    messageBytesMax: 256 * 1024,
    inflightMessagesMax: 64,
    applyingBytesMax: 1024 * 1024,
    uncommittedBytesMax: 64 * 1024 * 1024,
    snapshotEveryBytes: 64 * 1024 * 1024,
    retainEntries: RETAINED_ENTRIES,
    holds: false,
    onRole: () => undefined,
    onMembers: () => undefined,
    onApplied: () => undefined,
    onFailed: () => undefined,
    logger: silentLogger,
    ...options,
  };
}

/** The core options that do not come from the group's options. */
export interface CoreContext {
  readonly nodeId: NodeId;
  readonly timing: Timing;
  readonly storage: Storage;
  readonly applied: number;
}

/**
 * Configures the core with pre-vote, check-quorum and asynchronous writes. Proposals are not forwarded, so
 * the application decides what to do with a proposal that reaches a follower.
 */
export function coreOptions(settings: GroupSettings, context: CoreContext): RaftOptions {
  const { nodeId, timing, storage, applied } = context;
  return {
    id: nodeId,
    electionTicks: timing.electionTicks,
    heartbeatTicks: timing.heartbeatTicks,
    random: timing.random,
    storage,
    applied,
    asyncStorageWrites: true,
    preVote: true,
    checkQuorum: true,
    commitByVote: true,
    ...(settings.deletedLog && { deletedLog: settings.deletedLog }),
    stepDownOnRemoval: 'hand-over',
    disableProposalForwarding: true,
    messageBytesMax: settings.messageBytesMax,
    inflightMessagesMax: settings.inflightMessagesMax,
    // After a restart the log must be applied in steps, with snapshots in between. A single batch would
    // produce a snapshot only at its end, which cannot take effect until the application holds the log from a
    // later entry.
    applyingBytesMax: Math.min(settings.applyingBytesMax, settings.snapshotEveryBytes),
    uncommittedBytesMax: settings.uncommittedBytesMax,
  };
}
