/**
 * Tracks a group's membership, each member's replication progress, and the votes of an election. Members are
 * ordered by id, so that runs are deterministic.
 */
import type { InflightLimits } from './inflights.ts';
import { memberIds, type MembershipChange } from './membership.ts';
import { EMPTY_CONF_STATE, type ConfState, type NodeId } from './message.ts';
import { Progress } from './progress.ts';
import { committedIndex, voteResult, type AckedIndexer, type VoteResult } from './quorum.ts';

/** Votes counted so far. */
export interface Tally {
  readonly granted: number;
  readonly rejected: number;
  readonly result: VoteResult;
}

export class Tracker implements AckedIndexer {
  confState: ConfState = EMPTY_CONF_STATE;
  ids: readonly NodeId[] = [];
  #progress = new Map<NodeId, Progress>();
  readonly #votes = new Map<NodeId, boolean>();
  readonly #limits: InflightLimits;

  constructor(limits: InflightLimits) {
    this.#limits = limits;
  }

  get(id: NodeId): Progress | undefined {
    return this.#progress.get(id);
  }

  /**
   * Switches to the next configuration. New members count as active, because otherwise a quorum check could
   * fail before they have had a chance to respond.
   */
  change({ confState, fresh }: MembershipChange, lastIndex: number): void {
    const before = this.#progress;
    this.confState = confState;
    this.ids = memberIds(confState);
    this.#progress = new Map();
    const learners = new Set(confState.learners);
    for (const id of this.ids) {
      const known = fresh.has(id) ? undefined : before.get(id);
      const progress = known ?? new Progress(Math.max(lastIndex, 1), false, this.#limits);
      if (known === undefined) progress.recentActive = true;
      progress.isLearner = learners.has(id);
      this.#progress.set(id, progress);
    }
  }

  /** Resets every member's progress, with `next` as the next index to send. */
  resetProgress(next: number): void {
    for (const id of this.ids) {
      const isLearner = this.#progress.get(id)?.isLearner ?? false;
      this.#progress.set(id, new Progress(next, isLearner, this.#limits));
    }
  }

  ackedIndex(id: NodeId): number | undefined {
    return this.#progress.get(id)?.match;
  }

  /** Returns the highest index that a quorum has acknowledged. */
  committed(): number {
    return committedIndex(this.confState, this);
  }

  /** Returns true if the recently active voters form a quorum. */
  quorumActive(): boolean {
    const active = new Map<NodeId, boolean>();
    for (const [id, progress] of this.#progress) {
      if (!progress.isLearner) active.set(id, progress.recentActive);
    }
    return voteResult(this.confState, active) === 'VoteWon';
  }

  /** Returns true if `id` is the only voter. */
  isSoleVoter(id: NodeId): boolean {
    const { voters, votersOutgoing } = this.confState;
    return voters.length === 1 && voters[0] === id && votersOutgoing.length === 0;
  }

  isVoter(id: NodeId): boolean {
    return this.confState.voters.includes(id) || this.confState.votersOutgoing.includes(id);
  }

  resetVotes(): void {
    this.#votes.clear();
  }

  /** Records a node's first vote, and ignores its later votes. */
  recordVote(id: NodeId, granted: boolean): void {
    if (!this.#votes.has(id)) this.#votes.set(id, granted);
  }

  /** True when the vote of `id` was counted. */
  hasVoted(id: NodeId): boolean {
    return this.#votes.has(id);
  }

  tally(): Tally {
    let granted = 0;
    let rejected = 0;
    for (const [id, progress] of this.#progress) {
      const vote = this.#votes.get(id);
      if (progress.isLearner || vote === undefined) continue;
      if (vote) granted++;
      else rejected++;
    }
    return { granted, rejected, result: voteResult(this.confState, this.#votes) };
  }
}
