/** Plans the entries that give stored history each longer retention (decision 0066). */
import { findRule, type PartitionState, type RetentionEntry } from '@ringwatch/partition';
import type { RetentionHistory } from '@ringwatch/query';
import type { SettingsHolder } from '../settings/settings-holder.ts';

export interface LengthenerOptions {
  readonly history: Pick<RetentionHistory, 'pastOf'>;
  readonly settings: Pick<SettingsHolder, 'retentionRules' | 'shortRollupMs'>;
}

interface LedReplica {
  readonly state: Pick<PartitionState, 'appliedRetentions' | 'hosts'>;
  readonly nowMs: number;
}

/** The periods of all hosts end at the same times. */
const ANY_HOST = '*';

export class RetentionLengthener {
  /** The end of the latest period in which no host of a partition had a shorter retention. */
  readonly #checkedUntilMs = new WeakMap<LedReplica, number>();

  constructor(private readonly options: LengthenerOptions) {}

  /** Returns the entry that is due, if any. */
  plan(replica: LedReplica): RetentionEntry | undefined {
    const { retentionRules: rules, shortRollupMs: rollupMs } = this.options.settings;
    const {
      index = 0,
      timeMs = 0,
      rollupMs: appliedMs = Infinity,
    } = replica.state.appliedRetentions.at(-1) ?? {};
    const isDue = (rollupMs ?? Infinity) > appliedMs || this.#hasShorterHistory(replica, timeMs);
    return isDue ? { kind: 'lengthen', index, rules, rollupMs } : undefined;
  }

  #hasShorterHistory(replica: LedReplica, appliedAtMs: number): boolean {
    const { history, settings } = this.options;
    const { nowMs, state } = replica;
    // Only a wrong clock ends a period in the future, and no application could cover that.
    const listPeriods = (hostId: string): ReturnType<RetentionHistory['pastOf']> =>
      history.pastOf(hostId).filter(({ untilMs }) => untilMs > appliedAtMs && untilMs <= nowMs);
    const untilMs = listPeriods(ANY_HOST).at(-1)?.untilMs;
    if (untilMs === undefined || untilMs === this.#checkedUntilMs.get(replica)) return false;
    for (const { hostId } of state.hosts.values()) {
      const { isRawOnly = false, rawMs, historyMs } = findRule(settings.retentionRules, hostId);
      if (listPeriods(hostId).some(({ retentionMs }) => retentionMs < (isRawOnly ? rawMs : historyMs)))
        return true;
    }
    this.#checkedUntilMs.set(replica, untilMs);
    return false;
  }
}
