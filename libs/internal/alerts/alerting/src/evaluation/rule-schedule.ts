/**
 * The evaluation times of the rules, which are scheduled in tasks. A group that records series or reads
 * `ALERTS` is one task, whose rules run in order. The other rules form one task per expression and offset,
 * and share its query.
 *
 * A rule is evaluated at multiples of its interval, shifted by a hash of its group or expression. The shift
 * spreads the load, is equal on all brokers, and makes the rules of a task due together.
 */
import { xxh32 } from '@ringwatch/hash-ring';
import { byOrder, groupIdOf, isOrderDependent, readsAlerts, type Rule } from '../rule.ts';

/** A new rule, and every rule of a new leader, is first evaluated within this time. */
export const FIRST_DELAY_MS_MAX = 15_000;

/** Shifts are coarse, because rules that run together share CPU caches, wake-ups and log syncs. */
const SHIFT_MS = 15_000;
const SHIFTS = 2 ** 20;
/** An evaluation on a whole second would always precede the arrival of the reports of that second. */
const PHASE_MS = 503;

interface Scheduled {
  readonly rule: Rule;
  readonly shiftMs: number;
  dueMs: number;
}

/** Rules that share one query. */
export type Step = readonly [Rule, ...Rule[]];

export interface DueRules {
  readonly timeMs: number;
  /** In evaluation order. */
  readonly steps: readonly Step[];
  /** The evaluations that were skipped because the previous evaluation or the queue took too long. */
  readonly missed: number;
}

export class RuleSchedule {
  #byKey = new Map<string, Scheduled>();
  #byTask = new Map<string, Scheduled[]>();

  #groupsReadingAlerts = new Set<string>();
  #orderedGroups = new Set<string>();

  /** Whether the rule may read the results of the earlier rules of its group. */
  isOrdered(rule: Rule): boolean {
    return this.#orderedGroups.has(groupIdOf(rule));
  }

  /** Whether later rules of the group must wait until the rule's `ALERTS` are stored. */
  isAwaited(rule: Rule): boolean {
    return this.#groupsReadingAlerts.has(groupIdOf(rule));
  }

  ruleOf(key: string): Rule | undefined {
    return this.#byKey.get(key)?.rule;
  }

  /** The first rule with the shortest interval. The task must exist. */
  mostFrequentOf(task: string): Rule {
    const rules = (this.#byTask.get(task) as Scheduled[]).map(({ rule }) => rule);
    return rules.reduce((first, rule) => (rule.intervalMs < first.intervalMs ? rule : first));
  }

  /** Replaces the rules. Broken rules are known, but never due. */
  update(rules: readonly Rule[], nowMs: number): void {
    const before = this.#byKey;
    this.#byKey = new Map();
    this.#byTask = new Map();
    this.#groupsReadingAlerts = new Set(rules.filter(readsAlerts).map(groupIdOf));
    this.#orderedGroups = new Set(rules.filter(isOrderDependent).map(groupIdOf));
    for (const rule of rules.toSorted(byOrder)) {
      const { key, group, expression, intervalMs, queryOffsetMs = 0 } = rule;
      const isOrdered = this.isOrdered(rule);
      const name = isOrdered ? group : expression;
      const task = isOrdered ? `group ${groupIdOf(rule)}` : `expression ${queryOffsetMs} ${expression}`;
      const known = before.get(key);
      const shiftMs = (xxh32(name) % SHIFTS) * SHIFT_MS + PHASE_MS;
      const isSame = known?.shiftMs === shiftMs && known.rule.intervalMs === intervalMs;
      const isKept = isSame && known.rule.broken === undefined;
      const scheduled = { rule, shiftMs, dueMs: isKept ? known.dueMs : firstDueMs(rule, shiftMs, nowMs) };
      this.#byKey.set(key, scheduled);
      if (rule.broken !== undefined) continue;
      const sharing = this.#byTask.getOrInsert(task, []);
      sharing.push(scheduled);
    }
  }

  /** Makes the latest evaluation of each rule due, if its time is after `sinceMs`. */
  repeatSince(sinceMs: number, nowMs: number): void {
    for (const scheduled of this.#byKey.values()) {
      const latestMs = latestTimeMs(scheduled.rule.intervalMs, scheduled.shiftMs, nowMs);
      if (latestMs > sinceMs) scheduled.dueMs = latestMs;
    }
  }

  /** Yields each task with the earliest time at which one of its rules is due. */
  *dueTimes(nowMs: number): Generator<readonly [task: string, dueMs: number]> {
    for (const [task, sharing] of this.#byTask) {
      let dueMs = Infinity;
      for (const scheduled of sharing) {
        const { rule, shiftMs } = scheduled;
        // The wall clock has gone back.
        if (scheduled.dueMs > nowMs + rule.intervalMs) scheduled.dueMs = firstDueMs(rule, shiftMs, nowMs);
        dueMs = Math.min(dueMs, scheduled.dueMs);
      }
      yield [task, dueMs];
    }
  }

  /** Returns the rules of a task that are due, and schedules their next evaluation. */
  take(task: string, nowMs: number): DueRules {
    const due = (this.#byTask.get(task) ?? []).filter(({ dueMs }) => dueMs <= nowMs);
    let [timeMs, missed] = [0, 0];
    for (const scheduled of due) {
      const { intervalMs } = scheduled.rule;
      const latestMs = latestTimeMs(intervalMs, scheduled.shiftMs, nowMs);
      // The early first evaluation is additional, so it may coincide with the first regular evaluation.
      missed += Math.max(0, Math.floor((latestMs - scheduled.dueMs) / intervalMs));
      timeMs = Math.max(timeMs, latestMs, scheduled.dueMs);
      scheduled.dueMs = latestMs + intervalMs;
    }
    return { timeMs, steps: stepsOf(due.map(({ rule }) => rule)), missed };
  }
}

/** Neighbours with one expression share a step, unless the first may change the result of the second. */
function stepsOf(rules: readonly Rule[]): Step[] {
  const steps: [Rule, ...Rule[]][] = [];
  for (const rule of rules) {
    const step = steps.at(-1);
    const previous = step?.at(-1);
    const isSameQuery =
      previous?.expression === rule.expression &&
      previous.queryOffsetMs === rule.queryOffsetMs &&
      previous.isolation === rule.isolation;
    if (isSameQuery && !isOrderDependent(previous)) step?.push(rule);
    else steps.push([rule]);
  }
  return steps;
}

/** The latest evaluation time that is not after `nowMs`. */
function latestTimeMs(intervalMs: number, shiftMs: number, nowMs: number): number {
  return Math.floor((nowMs - shiftMs) / intervalMs) * intervalMs + shiftMs;
}

function firstDueMs(rule: Rule, shiftMs: number, nowMs: number): number {
  const intervalMs = Math.min(rule.intervalMs, FIRST_DELAY_MS_MAX);
  return latestTimeMs(intervalMs, shiftMs, nowMs) + intervalMs;
}
