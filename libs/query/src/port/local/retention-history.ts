/** The retention settings that a broker has had, so that queries know what expired under earlier settings. */
import { compileGlob } from '@ringwatch/kernel';
import { appliedRetentionsOf, findRule } from '@ringwatch/partition/internal';
import type { Replica } from '@ringwatch/replica';
import { replaceRetention, type PastRetention } from '../../model/expiry.ts';

/** The retention of the hosts that match a glob. The first matching rule applies. */
export interface RetentionRule {
  readonly hosts: string;
  readonly keptMs: number;
}

/** The rules that were in force from `sinceMs` until the next epoch. */
export interface RetentionEpoch {
  readonly sinceMs: number;
  readonly rules: readonly RetentionRule[];
}

/** Beyond this number of changes, the oldest epoch is dropped. */
const EPOCHS_MAX = 50;

export class RetentionHistory {
  #epochs: readonly RetentionEpoch[];
  readonly #globs = new WeakMap<RetentionRule, (hostId: string) => boolean>();

  /** @param epochs oldest first, as saved from {@link epochs}. */
  constructor(epochs: readonly RetentionEpoch[] = []) {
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
  storedOf({ state, targets }: Replica, hostId: string): PastRetention[] {
    let past = this.pastOf(hostId);
    for (const { rules, timeMs, done } of past.length === 0 ? [] : appliedRetentionsOf(state)) {
      const { isRawOnly = false, rawMs, historyMs } = findRule(rules, hostId);
      const retentionMs = isRawOnly ? rawMs : historyMs;
      // Redis expires a key until the key has its longer retention.
      const lengthenedMs = targets.isShared ? done?.timeMs : timeMs;
      past = past.map((period) => {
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
