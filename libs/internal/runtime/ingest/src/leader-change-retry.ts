/**
 * Repeats a write that meets a change of its partition's leader, so that neither a leadership transfer nor
 * a leader's stop fails a request. A repeated write is idempotent.
 *
 * 1. A partition's writes share one deadline. After it they fail at once, until a write succeeds, so a
 *    partition without a quorum does not delay every request.
 * 2. Waiting writes share one pause, and new writes queue behind them.
 */
import { Fault, sleep, type Clock } from '@ringwatch/kernel';
import type { IngestPartitions } from './ports.ts';

/** With the longest search for a leader after it, a write still ends before its client times out (10 s). */
export const LEADER_WAIT_MS_MAX = 2_000;
const PAUSE_MS = 50;
/** After this time without a refusal, the next refusal counts as another change. */
export const CHANGE_EXPIRY_MS = 30_000;

/** The faults after which a write is repeated, and for how long. */
interface RetryRule {
  readonly reasons: ReadonlySet<string>;
  readonly waitMsMax: number;
}

const LEADER_CHANGE: RetryRule = {
  reasons: new Set(['not_leader', 'no_leader', 'proposal_dropped', 'proposal_superseded', 'draining']),
  waitMsMax: LEADER_WAIT_MS_MAX,
};
/**
 * A stopping leader closes its port just before the last brokers know of its successor. The wait is short,
 * because a killed leader causes the same faults, and waiting writes delay the writes to healthy partitions.
 */
export const LOST_CONNECTION: RetryRule = {
  reasons: new Set(['no_connection', 'unavailable']),
  waitMsMax: 100,
};

/** Times are monotonic. */
interface LeaderChange {
  readonly sinceMs: number;
  refusedMs: number;
  pause?: Promise<void> | undefined;
}

export class LeaderChangeRetry {
  /** By partition. */
  readonly #changes = new Map<number, LeaderChange>();

  constructor(
    private readonly clock: Clock,
    private readonly rule: RetryRule = LEADER_CHANGE,
  ) {}

  /** The first attempt is synchronous, unless earlier writes are waiting. */
  async run<T>(partition: number, write: () => Promise<T>): Promise<T> {
    const { clock, rule } = this;
    const startMs = clock.monotonicMs();
    for (;;) {
      const pause = this.#changes.get(partition)?.pause;
      if (pause !== undefined) await pause;
      try {
        const outcome = await write();
        if (this.#changes.get(partition)?.pause === undefined) this.#changes.delete(partition);
        return outcome;
      } catch (error) {
        if (!isCoveredBy(rule, error)) throw error;
        const change = this.#recordRefusal(partition);
        const isOverdue = change.refusedMs >= startMs + LEADER_WAIT_MS_MAX;
        if (isOverdue || change.refusedMs >= change.sinceMs + rule.waitMsMax) throw error;
        change.pause ??= sleep(clock, PAUSE_MS).then(() => {
          change.pause = undefined;
        });
      }
    }
  }

  #recordRefusal(partition: number): LeaderChange {
    const nowMs = this.clock.monotonicMs();
    const known = this.#changes.get(partition);
    const isOngoing = known !== undefined && nowMs - known.refusedMs < CHANGE_EXPIRY_MS;
    const change = isOngoing ? known : { sinceMs: nowMs, refusedMs: nowMs };
    change.refusedMs = nowMs;
    this.#changes.set(partition, change);
    return change;
  }
}

export function withLeaderChangeRetry(partitions: IngestPartitions, clock: Clock): IngestPartitions {
  const changes = new LeaderChangeRetry(clock);
  const connections = new LeaderChangeRetry(clock, LOST_CONNECTION);
  const retry = <T>(partition: number, write: () => Promise<T>): Promise<T> =>
    changes.run(partition, () => connections.run(partition, write));
  return {
    count: partitions.count,
    seriesBudget: partitions.seriesBudget,
    partitionOfBytes: (hostId) => partitions.partitionOfBytes(hostId),
    writes: {
      stateOf: (partition) => partitions.writes.stateOf(partition),
      leads: (partition) => partitions.writes.leads?.(partition) ?? true,
      submit: (partition, selection, checks) =>
        retry(partition, () => partitions.writes.submit(partition, selection, checks)),
      submitSamples: (partition, write, checks) =>
        retry(partition, () => partitions.writes.submitSamples(partition, write, checks)),
    },
  };
}

/** The cause of `partition_unavailable` is the fault of the presumed leader. */
function isCoveredBy(rule: RetryRule, error: unknown): boolean {
  if (!(error instanceof Fault)) return false;
  if (error.reason === 'partition_unavailable') return isCoveredBy(rule, error.cause);
  return rule.reasons.has(error.reason);
}
