/**
 * Starts elections before the randomized timeout: when a leader has exited or was silent for the shortest
 * timeout, and when a peer has returned. A leader that stalls again and again would otherwise keep the groups
 * with the longest timeouts. Campaigns begin with a pre-vote, so a needless one disturbs no leader.
 *
 * Tested by lost-leader.spec.ts.
 */
import { randomBelow, type Clock, type Random } from '@ringwatch/kernel';
import { NONE, type NodeId } from '@ringwatch/raft';
import type { RaftGroup } from './group/raft-group.ts';
import type { Timing } from './timing.ts';

export interface CampaignContext {
  readonly nodeId: NodeId;
  readonly timing: Timing;
  readonly clock: Clock;
  readonly random: Random;
  readonly isRunning: () => boolean;
}

export class EarlyCampaigns {
  /** Cancels the scheduled campaign of a group. */
  readonly #scheduled = new Map<RaftGroup, () => void>();

  constructor(private readonly context: CampaignContext) {}

  /**
   * The voters take turns, in an order that differs per group, to avoid a split vote. They repeat
   * their campaigns for an election timeout: a voter that has not seen the loss yet ignores a request, and a
   * voter with a shorter log cannot win.
   */
  afterLoss(group: RaftGroup, lost: NodeId): void {
    const { nodeId, timing, random } = this.context;
    const staying = group
      .status()
      .confState.voters.filter((id) => id !== lost)
      .toSorted((a, b) => a - b);
    if (!staying.includes(nodeId)) return;
    const { tickMs, heartbeatTicks, electionTicks } = timing;
    const turn = (staying.indexOf(nodeId) + group.id) % staying.length;
    // Each voter repeats at its own interval, so two that have split a vote do not meet again.
    const repeatMs = tickMs * (heartbeatTicks + 1 + turn);
    const { term } = group;
    const campaignIn = (delayMs: number, leftMs: number): void =>
      this.#schedule(group, delayMs, () => {
        // An election of a later term continues, unless a voter has refused this node in it.
        if (group.term === term || group.term === group.refusedTerm) group.campaign();
        if (leftMs > repeatMs) campaignIn(repeatMs, leftMs - repeatMs);
      });
    // The first candidate also waits briefly, so that the others see the loss before its request.
    campaignIn(
      turn * tickMs * heartbeatTicks + randomBelow(random, Math.ceil(tickMs)),
      tickMs * electionTicks,
    );
  }

  /** The delay is longer than after a loss, because members return one by one. */
  afterReturn(group: RaftGroup): void {
    if (group.lead !== NONE || this.#scheduled.has(group)) return;
    const { timing, random } = this.context;
    const { term } = group;
    const delayMs = randomBelow(random, Math.ceil((timing.tickMs * timing.electionTicks) / 2));
    this.#schedule(group, delayMs, () => {
      if (group.term === term) group.campaign();
    });
  }

  /** Replaces the group's scheduled campaign. `run` is skipped if the group has a leader by then. */
  #schedule(group: RaftGroup, delayMs: number, run: () => void): void {
    const { clock, isRunning } = this.context;
    this.#scheduled.get(group)?.();
    const cancel = clock.after(delayMs, () => {
      this.#scheduled.delete(group);
      if (isRunning() && group.lead === NONE) run();
    });
    this.#scheduled.set(group, cancel);
  }
}
