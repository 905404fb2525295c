import { checkNumber, Fault, TIMER_MAX_MS, type Random } from '@ringwatch/kernel';

/** Timeouts of a node. All members of a group should use the same values. */
export interface TimingOptions {
  /** Heartbeat interval. Default 100. */
  readonly heartbeatMs?: number;
  /** Minimum election timeout. The actual timeout is randomized up to twice this value. Default 1,000. */
  readonly electionMs?: number;
  /** A proposal that is not applied within this time fails with an unknown outcome. Default 10,000. */
  readonly proposalTimeoutMs?: number;
  /** Proposals fail in the same way once the node has known no leader for this long. Default: as above. */
  readonly leaderlessTimeoutMs?: number;
  /** A read that no quorum confirms within this time is rejected. Default: twice `electionMs`. */
  readonly readTimeoutMs?: number;
}

/** The timeouts converted to ticks. */
export interface Timing {
  readonly tickMs: number;
  readonly heartbeatTicks: number;
  readonly electionTicks: number;
  readonly proposalTicks: number;
  /** Default: `proposalTicks`. */
  readonly leaderlessTicks?: number;
  readonly readTicks: number;
  /** The disk counts as stalled once a flush has been pending for this long. */
  readonly stalledMs: number;
  readonly random: Random;
}

const HEARTBEAT_MS = 100;
const ELECTION_MS = 1_000;
const PROPOSAL_TIMEOUT_MS = 10_000;
/** Ticks per heartbeat interval. Finer ticks spread the election timeouts better. */
const HEARTBEAT_TICKS = 2;

/**
 * The ticks between the heartbeats of quiet groups, which share one packet per peer. A follower still gets
 * four of them per election timeout. With a short timeout they are not delayed at all.
 */
export function quietTicksOf({ electionTicks, heartbeatTicks }: Timing): number {
  return electionTicks >= 10 * heartbeatTicks ? Math.floor(electionTicks / 4) : 1;
}

/** Fills in the defaults. */
export function withDefaults(options: TimingOptions): Required<TimingOptions> {
  const { heartbeatMs = HEARTBEAT_MS, electionMs = ELECTION_MS } = options;
  const { proposalTimeoutMs = PROPOSAL_TIMEOUT_MS, readTimeoutMs = 2 * electionMs } = options;
  const { leaderlessTimeoutMs = proposalTimeoutMs } = options;
  return { heartbeatMs, electionMs, proposalTimeoutMs, leaderlessTimeoutMs, readTimeoutMs };
}

/** @throws {Fault} `invalid_argument` for an invalid duration, or an election timeout below 3 heartbeats. */
export function timingOf(options: TimingOptions, random: Random): Timing {
  const timing = withDefaults(options);
  for (const [name, value] of Object.entries(timing)) checkNumber(name, value, { min: 1, max: TIMER_MAX_MS });
  const { heartbeatMs, electionMs, proposalTimeoutMs, readTimeoutMs } = timing;
  if (electionMs < 3 * heartbeatMs) {
    throw new Fault(
      'invalid_argument',
      `electionMs must be at least three times heartbeatMs (${heartbeatMs}), got ${electionMs}`,
    );
  }
  const tickMs = heartbeatMs / HEARTBEAT_TICKS;
  const ticks = (ms: number): number => Math.ceil(ms / tickMs);
  return {
    tickMs,
    heartbeatTicks: HEARTBEAT_TICKS,
    electionTicks: ticks(electionMs),
    proposalTicks: ticks(proposalTimeoutMs),
    leaderlessTicks: ticks(timing.leaderlessTimeoutMs),
    readTicks: ticks(readTimeoutMs),
    stalledMs: electionMs / 2,
    random,
  };
}
