/**
 * The evaluation times of the rules. A rule is evaluated at multiples of its interval, shifted by a hash of
 * its expression. The shift spreads the load, is equal on all brokers, and makes rules with an identical
 * expression due together, so that they share one query.
 */
import { xxh32 } from '@ringwatch/hash-ring';
import type { Rule } from '../rule.ts';

/** A new rule, and every rule of a new leader, is first evaluated within this time. */
const FIRST_DELAY_MS_MAX = 15_000;

interface Scheduled {
  readonly rule: Rule;
  readonly shiftMs: number;
  dueMs: number;
}

export interface DueRules {
  readonly timeMs: number;
  readonly rules: readonly Rule[];
  /** The evaluations that were skipped because the previous evaluation or the queue took too long. */
  readonly missed: number;
}

export class RuleSchedule {
  #byKey = new Map<string, Scheduled>();
  #byExpression = new Map<string, Scheduled[]>();

  ruleOf(key: string): Rule | undefined {
    return this.#byKey.get(key)?.rule;
  }

  /** Replaces the rules. Broken rules are known, but never due. */
  update(rules: readonly Rule[], nowMs: number): void {
    const before = this.#byKey;
    this.#byKey = new Map();
    this.#byExpression = new Map();
    for (const rule of rules) {
      const { key, expression, intervalMs } = rule;
      const [known, shiftMs] = [before.get(key), xxh32(expression)];
      const isSame = known?.shiftMs === shiftMs && known.rule.intervalMs === intervalMs;
      const isKept = isSame && known.rule.broken === undefined;
      const scheduled = { rule, shiftMs, dueMs: isKept ? known.dueMs : firstDueMs(rule, shiftMs, nowMs) };
      this.#byKey.set(key, scheduled);
      if (rule.broken !== undefined) continue;
      const sharing = this.#byExpression.get(expression) ?? [];
      this.#byExpression.set(expression, sharing);
      sharing.push(scheduled);
    }
  }

  /** Yields each expression with the earliest time at which one of its rules is due. */
  *dueTimes(nowMs: number): Generator<readonly [expression: string, dueMs: number]> {
    for (const [expression, sharing] of this.#byExpression) {
      let dueMs = Infinity;
      for (const scheduled of sharing) {
        const { rule, shiftMs } = scheduled;
        // The wall clock has gone back.
        if (scheduled.dueMs > nowMs + rule.intervalMs) scheduled.dueMs = firstDueMs(rule, shiftMs, nowMs);
        dueMs = Math.min(dueMs, scheduled.dueMs);
      }
      yield [expression, dueMs];
    }
  }

  /** Returns the rules of an expression that are due, and schedules their next evaluation. */
  take(expression: string, nowMs: number): DueRules {
    const due = (this.#byExpression.get(expression) ?? []).filter(({ dueMs }) => dueMs <= nowMs);
    let [timeMs, missed] = [0, 0];
    for (const scheduled of due) {
      const { intervalMs } = scheduled.rule;
      const latestMs = latestTimeMs(intervalMs, scheduled.shiftMs, nowMs);
      missed += Math.max(0, Math.ceil((latestMs - scheduled.dueMs) / intervalMs));
      timeMs = Math.max(timeMs, latestMs, scheduled.dueMs);
      scheduled.dueMs = latestMs + intervalMs;
    }
    return { timeMs, rules: due.map(({ rule }) => rule), missed };
  }
}

/** The latest evaluation time that is not after `nowMs`. */
function latestTimeMs(intervalMs: number, shiftMs: number, nowMs: number): number {
  return Math.floor((nowMs - shiftMs) / intervalMs) * intervalMs + shiftMs;
}

function firstDueMs(rule: Rule, shiftMs: number, nowMs: number): number {
  const intervalMs = Math.min(rule.intervalMs, FIRST_DELAY_MS_MAX);
  return latestTimeMs(intervalMs, shiftMs, nowMs) + intervalMs;
}
