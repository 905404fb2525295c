import { checkInteger, Fault, type Random } from '@ringwatch/kernel';
import { NONE, type NodeId } from './message.ts';
import type { Storage } from './storage.ts';

/** How a linearizable read confirms that the leader is still the leader. */
export type ReadOnlyOption =
  /** Uses one round of heartbeats per batch of reads (Raft thesis §6.4). */
  | 'safe'
  /**
   * Relies on the last confirmed round while it is younger than the election timeout. This is correct only if
   * clocks run at the same rate and no node restarts within an election timeout, because a restarted node
   * forgets the leader whose lease it must honour.
   */
  | 'lease-based';

export interface RaftOptions {
  readonly id: NodeId;
  /** Ticks without a leader until a node campaigns: uniform in [electionTicks, 2 · electionTicks). */
  readonly electionTicks: number;
  /** Ticks between heartbeats. Must be less than `electionTicks`; a tenth of it is recommended. */
  readonly heartbeatTicks: number;
  readonly storage: Storage;
  /** Source of randomness for election timeouts. */
  readonly random: Random;
  /**
   * After a restart, the last index that the application has applied. Storage must return the membership as
   * of this index. Default: the index before the first stored entry.
   */
  readonly applied?: number;
  /**
   * Delivers writes and committed entries as messages to the storage threads, which respond at their own
   * pace, instead of as parts of a `Ready` that `advance` confirms. Default false.
   */
  readonly asyncStorageWrites?: boolean;
  /** Maximum bytes of entries per append message. A larger entry is sent alone. Default 256 KiB. */
  readonly messageBytesMax?: number;
  /** Maximum bytes of entries passed to the application and not yet applied. Default: `messageBytesMax`. */
  readonly applyingBytesMax?: number;
  /** Maximum bytes of uncommitted entry data. Further proposals are dropped. Default 64 MiB. */
  readonly uncommittedBytesMax?: number;
  /** Maximum number of append messages in flight to one follower. Default 256. */
  readonly inflightMessagesMax?: number;
  /** Maximum bytes in flight to one follower; at least `messageBytesMax`. Default 16 MiB. */
  readonly inflightBytesMax?: number;
  /** Maximum number of pending reads. Further reads are dropped. Default 4096. */
  readonly readsPendingMax?: number;
  /**
   * A leader steps down if it loses contact with a quorum, and a node with an active leader ignores vote
   * requests. Default false.
   */
  readonly checkQuorum?: boolean;
  /**
   * Runs a pre-vote before each election, so that a partitioned node does not raise the term (Raft thesis
   * §9.6). Default false.
   */
  readonly preVote?: boolean;
  /**
   * Vote rejections carry the sender's commit index. Without this, nodes that missed the commit of a
   * membership change may need the vote of a removed node, which rejects them forever. Default false, as in
   * etcd.
   */
  readonly commitByVote?: boolean;
  /** Default `safe`. `lease-based` requires `checkQuorum`. */
  readonly readOnly?: ReadOnlyOption;
  /** Followers drop proposals instead of sending them to the leader. Default false. */
  readonly disableProposalForwarding?: boolean;
  /** Skips the validation of proposed membership changes. Only for applications that validate them. */
  readonly disableConfChangeValidation?: boolean;
  /**
   * The leader steps down when it is removed or demoted to learner. With `hand-over` it first sends
   * MsgTimeoutNow to the most up-to-date voter, so that the group does not wait for an election timeout.
   * Default false, as in etcd.
   */
  readonly stepDownOnRemoval?: boolean | 'hand-over';
  /**
   * The last entry of a log that this node deleted before it rejoined under the same id. The node votes for
   * no log that is less up to date, including its own. Its storage must also keep the earlier term and vote.
   */
  readonly deletedLog?: { readonly index: number; readonly term: number };
}

const MESSAGE_BYTES_MAX = 256 * 1024;
const UNCOMMITTED_BYTES_MAX = 64 * 1024 * 1024;
const INFLIGHT_MESSAGES_MAX = 256;
const INFLIGHT_BYTES_MAX = 16 * 1024 * 1024;
const READS_PENDING_MAX = 4096;
const LIMITS = [
  'messageBytesMax',
  'applyingBytesMax',
  'uncommittedBytesMax',
  'inflightMessagesMax',
  'inflightBytesMax',
  'readsPendingMax',
] as const;

/** Fills in the defaults. @throws {Fault} `invalid_argument` for invalid options. */
export function withDefaults(options: RaftOptions): Required<RaftOptions> {
  const messageBytesMax = options.messageBytesMax ?? MESSAGE_BYTES_MAX;
  const resolved: Required<RaftOptions> = {
    id: options.id,
    electionTicks: options.electionTicks,
    heartbeatTicks: options.heartbeatTicks,
    storage: options.storage,
    random: options.random,
    applied: options.applied ?? 0,
    asyncStorageWrites: options.asyncStorageWrites ?? false,
    messageBytesMax,
    applyingBytesMax: options.applyingBytesMax ?? messageBytesMax,
    uncommittedBytesMax: options.uncommittedBytesMax ?? UNCOMMITTED_BYTES_MAX,
    inflightMessagesMax: options.inflightMessagesMax ?? INFLIGHT_MESSAGES_MAX,
    inflightBytesMax: options.inflightBytesMax ?? Math.max(INFLIGHT_BYTES_MAX, messageBytesMax),
    readsPendingMax: options.readsPendingMax ?? READS_PENDING_MAX,
    checkQuorum: options.checkQuorum ?? false,
    preVote: options.preVote ?? false,
    commitByVote: options.commitByVote ?? false,
    readOnly: options.readOnly ?? 'safe',
    disableProposalForwarding: options.disableProposalForwarding ?? false,
    disableConfChangeValidation: options.disableConfChangeValidation ?? false,
    stepDownOnRemoval: options.stepDownOnRemoval ?? false,
    deletedLog: options.deletedLog ?? { index: 0, term: 0 },
  };
  const problem = findProblem(resolved);
  if (problem !== undefined) throw new Fault('invalid_argument', problem);
  return resolved;
}

function findProblem(options: Required<RaftOptions>): string | undefined {
  const { id, heartbeatTicks, electionTicks, inflightBytesMax, messageBytesMax } = options;
  if (!Number.isSafeInteger(id) || id <= NONE) return `id must be a positive safe integer, got ${id}`;
  if (!(Number.isSafeInteger(heartbeatTicks) && heartbeatTicks > 0))
    return `heartbeatTicks must be a positive integer, got ${heartbeatTicks}`;
  if (!(Number.isSafeInteger(electionTicks) && electionTicks > heartbeatTicks)) {
    return `electionTicks must be an integer above heartbeatTicks (${heartbeatTicks}), got ${electionTicks}`;
  }
  for (const name of LIMITS) if (options[name] !== Infinity) checkInteger(name, options[name], { min: 1 });
  if (inflightBytesMax < messageBytesMax)
    return `inflightBytesMax must be at least messageBytesMax (${messageBytesMax}), got ${inflightBytesMax}`;
  if (options.readOnly === 'lease-based' && !options.checkQuorum)
    return 'readOnly "lease-based" requires checkQuorum: true';
  return undefined;
}
