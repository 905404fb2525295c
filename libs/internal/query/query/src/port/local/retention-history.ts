/** The retention settings that a broker has had, so that queries know what expired under earlier settings. */
import { compileGlob } from '@ringwatch/kernel';
import { findRule, type RetentionRules } from '@ringwatch/partition';
import type { ReplicaView } from '@ringwatch/replica';
import { findExpiredRange, replaceRetention, type PastRetention } from '../../model/expiry.ts';

/** The retention of the hosts that match a glob. The first matching rule applies. */
export interface RetentionRule {
  readonly hosts: string;
  readonly keptMs: number;
}

/** The rules that were in force from `sinceMs` until the next epoch. */
export interface RetentionEpoch {
  readonly sinceMs: number;
  readonly rules: readonly RetentionRule[];
  /** The last complete restore under these rules. */
  readonly restore?: CompletedRestore | undefined;
}

/** Times are Unix milliseconds. */
interface CompletedRestore {
  /** The backup has all data that was stored at this time. */
  readonly backupMs: number;
  readonly startedMs: number;
}

/** Beyond this number of changes, the oldest epoch is dropped. */
const EPOCHS_MAX = 50;

export class RetentionHistory {
  /** Returns the time before which a shortened retention may have removed hourly rollups, or 0. */
  rollupsSinceMs = (_nowMs: number): number => 0;
  #epochs: readonly RetentionEpoch[];
  readonly #globs = new WeakMap<RetentionRule, (hostId: string) => boolean>();

  /**
   * @param epochs oldest first, as saved from {@link epochs}.
   * @param save stores the epochs after a restore.
   */
  constructor(
    epochs: readonly RetentionEpoch[] = [],
    private readonly save?: () => Promise<void>,
  ) {
    this.#epochs = epochs;
  }

  get epochs(): readonly RetentionEpoch[] {
    return this.#epochs;
  }

  /**
   * Records the rules that are in force, and drops the epochs whose data has expired at `guardedMs`.
   * @returns true if the rules changed, so that the caller must save.
   */
  observe(rules: readonly RetentionRule[], nowMs: number, guardedMs = nowMs): boolean {
    const last = this.#epochs.at(-1);
    if (JSON.stringify(last?.rules) === JSON.stringify(rules)) return false;
    const epochs = [...this.#epochs, { sinceMs: last === undefined ? 0 : nowMs, rules }];
    const longestMs = Math.max(...epochs.flatMap((epoch) => epoch.rules.map(({ keptMs }) => keptMs)));
    const matters = (_: unknown, i: number): boolean =>
      (epochs[i + 1]?.sinceMs ?? nowMs) > guardedMs - longestMs;
    this.#epochs = epochs.filter(matters).slice(-EPOCHS_MAX);
    return true;
  }

  /** Ignores a restore during which the rules have changed, because its data may have either retention. */
  async recordRestore(restore: CompletedRestore): Promise<void> {
    const last = this.#epochs.at(-1);
    if (last === undefined || this.#epochs.length === 1 || last.sinceMs > restore.startedMs) return;
    this.#epochs = [...this.#epochs.slice(0, -1), { ...last, restore }];
    await this.save?.();
  }

  /** The earlier retentions of a host, oldest first. */
  pastOf(hostId: string): PastRetention[] {
    if (this.#epochs.length < 2) return [];
    return this.#epochs.flatMap(({ sinceMs, rules }, i) => {
      const next = this.#epochs[i + 1];
      const rule = next && rules.find((candidate) => this.#matches(candidate, hostId));
      return rule === undefined ? [] : { sinceMs, untilMs: next?.sinceMs ?? 0, retentionMs: rule.keptMs };
    });
  }

  /** As {@link pastOf}, after the retentions that operators have applied to the host's partition. */
  storedOf(replica: ReplicaView, hostId: string): PastRetention[] {
    const past = this.#storedAt(replica, hostId, Infinity);
    const epoch = this.#epochs.findLast(({ restore }) => restore !== undefined);
    if (epoch?.restore === undefined) return past;
    const { backupMs, startedMs } = epoch.restore;
    const keptMs = epoch.rules.find((rule) => this.#matches(rule, hostId))?.keptMs ?? 0;
    const isShortenedAgain = replica.state.appliedRetentions.some(
      ({ rules, timeMs, isAutomatic }) =>
        !isAutomatic && timeMs >= startedMs && findAppliedMs(rules, hostId) < keptMs,
    );
    if (isShortenedAgain) return past;
    const atBackup = this.#storedAt(replica, hostId, backupMs);
    const atRestore = this.#storedAt(replica, hostId, startedMs);
    return past.map((period, i) => {
      // A restore skips the data that is still stored, which then expires under its shorter retention.
      if ((atRestore[i] ?? period).retentionMs < keptMs) return period;
      const startMs = findExpiredRange(atBackup[i] ?? period, 0, backupMs).end * 1_000;
      return { ...period, restored: { startMs, endMs: backupMs, keptMs } };
    });
  }

  /** Considers only the applications up to `asOfMs`. */
  #storedAt({ state, targets }: ReplicaView, hostId: string, asOfMs: number): PastRetention[] {
    let past = this.pastOf(hostId);
    for (const { rules, timeMs, done, isAutomatic } of past.length === 0 ? [] : state.appliedRetentions) {
      if (timeMs > asOfMs) break;
      const retentionMs = findAppliedMs(rules, hostId);
      // Redis expires a key until the key has its longer retention.
      const lengthenedMs = targets.isShared ? done?.timeMs : timeMs;
      past = past.map((period) => {
        if (isAutomatic && retentionMs <= period.retentionMs) return period;
        const atMs = retentionMs > period.retentionMs ? lengthenedMs : timeMs;
        return atMs === undefined || period.sinceMs > timeMs
          ? period
          : replaceRetention(period, retentionMs, atMs);
      });
    }
    return past;
  }

  #matches(rule: RetentionRule, hostId: string): boolean {
    let matches = this.#globs.get(rule);
    if (matches === undefined) this.#globs.set(rule, (matches = compileGlob(rule.hosts)));
    return matches(hostId);
  }
}

function findAppliedMs(rules: RetentionRules, hostId: string): number {
  const { isRawOnly = false, rawMs, historyMs } = findRule(rules, hostId);
  return isRawOnly ? rawMs : historyMs;
}
