/**
 * Runs on every broker, and evaluates the rules while that broker leads the control group. See
 * docs/internals/rule-evaluation.md. Tested by rule-evaluator.spec.ts and simulation.spec.ts.
 */
import { alignedDelayMs, sleep, toFault } from '@ringwatch/kernel';
import { stateOf, type Alert, type Alerts } from '../rule-state.ts';
import type { Rule } from '../rule.ts';
import {
  LeaderTerm,
  type EvaluationCounts,
  type EvaluatorOptions,
  type LastEvaluation,
} from './leader-term.ts';

/** A change of leadership or of the rules is noticed within this time. */
const TICK_MS_MAX = 500;
/** Bounds the scheduling overhead with many rules. */
const TICK_MS_MIN = 20;

export interface RuleStatus {
  readonly rule: Rule;
  readonly alerts: Alerts;
  /** Undefined unless this broker has evaluated the rule in its current term. */
  readonly last: LastEvaluation | undefined;
}

export class RuleEvaluator {
  readonly counts: EvaluationCounts = { evaluated: 0, failed: 0, missed: 0, alertWritesFailed: 0 };
  readonly #end = new AbortController();
  #term: LeaderTerm | undefined;
  #hasFollowed = false;

  constructor(private readonly options: EvaluatorOptions) {}

  get isEvaluating(): boolean {
    return this.#term?.isOver === false;
  }

  /** The rules with their alerts. A broker that does not evaluate returns the committed alerts. */
  get statuses(): RuleStatus[] {
    const { source, log } = this.options;
    const term = this.isEvaluating ? this.#term : undefined;
    return source.rules.map((rule) => {
      const record = term === undefined ? log.committed.get(rule.key) : term.store.read(rule.key);
      return { rule, alerts: record?.alerts ?? new Map(), last: term?.evaluations.get(rule.key) };
    });
  }

  /** Unlike {@link statuses}, it also has the alerts of rules that this broker has not read yet. */
  listAlerts(): Alert[] {
    const { committed } = this.options.log;
    const store = this.isEvaluating ? this.#term?.store : undefined;
    const records =
      store === undefined ? committed.values() : Array.from(store.keys, (key) => store.read(key));
    return [...records].flatMap((record) => [...(record?.alerts.values() ?? [])]);
  }

  /** Returns 0 unless this broker evaluates, so that a sum over all brokers counts each alert once. */
  countAlerts(state: ReturnType<typeof stateOf>): number {
    const store = this.isEvaluating ? this.#term?.store : undefined;
    let count = 0;
    for (const key of store?.keys ?? [])
      for (const alert of store?.read(key)?.alerts.values() ?? []) if (stateOf(alert) === state) count++;
    return count;
  }

  /** Resolves after {@link stop}. */
  async run(): Promise<void> {
    const { signal } = this.#end;
    while (!signal.aborted) {
      if (!this.isEvaluating) await this.#takeOver();
      const waitMs = this.isEvaluating ? this.#term?.tick() : undefined;
      const { clock } = this.options;
      const boundedMs = Math.min(waitMs ?? Infinity, alignedDelayMs(clock, TICK_MS_MAX));
      await sleep(clock, Math.max(boundedMs, TICK_MS_MIN), signal);
    }
  }

  stop(): void {
    this.#end.abort();
    this.#term?.end();
  }

  /** Ends the previous term, and begins a new term if this broker leads. */
  async #takeOver(): Promise<void> {
    const { log, logger } = this.options;
    this.#term?.end();
    this.#term = undefined;
    const term = log.leaderTerm;
    this.#hasFollowed ||= term === undefined;
    if (term === undefined) return;
    try {
      await log.catchUp();
    } catch (error) {
      return logger.debug({ fault: toFault(error).detail }, 'cannot start rule evaluation yet');
    }
    if (log.leaderTerm !== term || this.#end.signal.aborted) return;
    this.options.prepareQueries?.();
    this.#term = new LeaderTerm(term, this.options, this.counts);
    if (this.#hasFollowed) this.#term.resumePredecessor();
    logger.info({ term }, 'this broker evaluates the alerting rules');
  }
}
