/** Evaluates the rules and sends their alerts while this broker leads the control group in one Raft term. */
import { Fault, toFault } from '@ringwatch/kernel';
import type { HistogramLimits } from '@ringwatch/samples';
import type { Notifier } from '../delivery/notifier.ts';
import { HOST_OFFLINE } from '../built-in/hosts.ts';
import { HEARTBEAT, isHeartbeat } from '../heartbeat.ts';
import { digestAlert } from '../isolation/input-filter.ts';
import { ownLabelsOf, stateOf } from '../rule-state.ts';
import { readsAlerts, type Rule } from '../rule.ts';
import { AlertSender } from './alert-sender.ts';
import { ALERT_LIMITS, type AlertLimits } from './alert-budget.ts';
import { AlertStore } from './alert-store.ts';
import { templatesOf } from './expansion.ts';
import type { HostAlerts } from './host-alerts.ts';
import { HostQueries } from './host-queries.ts';
import type { AlertLog, RuleQuery, RuleQueryResult, RuleSource, WriteSamples } from './ports.ts';
import { QueryDispatcher, type DispatchOptions } from './query-dispatcher.ts';
import { QuerySlots } from './query-slots.ts';
import type { FindBlockedHosts } from './blocked-hosts.ts';
import { RuleRunner } from './rule-runner.ts';
import { RuleSchedule, type Step } from './rule-schedule.ts';
import { RuleSeries, unrecordedGaps } from './rule-series.ts';
import { stagesOf } from './stages.ts';

/** How often the alerts and series of removed rules are checked. */
const RETIRE_EVERY_MS = 1_000;
/** A failover takes less than this time, even if the previous leader hangs. */
const FAILOVER_MS = 5_000;
const HEARTBEAT_DELAY_MS_MAX = 60_000;

export interface EvaluatorOptions extends DispatchOptions {
  readonly log: AlertLog;
  readonly source: RuleSource;
  /** Called when this broker begins to evaluate, some seconds before its first query. */
  readonly prepareQueries?: () => void;
  readonly write: WriteSamples;
  /** Returns the limits of recorded histograms. Default: those of the default settings. */
  readonly histogramLimits?: () => HistogramLimits;
  /** If false, `ALERTS` is not written. Default: true. */
  readonly hasAlertSeries?: boolean;
  readonly notifier: Pick<Notifier, 'send' | 'clear'>;
  readonly limits?: AlertLimits;
  readonly findBlockedHosts?: FindBlockedHosts;
  /** The dashboard's URL without a final slash, for the links of alerts. */
  readonly externalUrl?: string | undefined;
}

/** Counts of rule evaluations. `failed` includes the evaluations with a partial result. */
export interface EvaluationCounts {
  evaluated: number;
  failed: number;
  missed: number;
  /** Evaluations whose `ALERTS` series were not stored completely. */
  alertWritesFailed: number;
}

export interface LastEvaluation {
  readonly expression: string;
  readonly timeMs: number;
  readonly durationMs: number;
  readonly samplesRead?: number | undefined;
  readonly fault: Fault | undefined;
}

interface QueryOutcome extends RuleQuery {
  readonly rules: Step;
  /** The monotonic time at which the query started. */
  readonly startMs: number;
  readonly result: RuleQueryResult | Fault;
  /** For a built-in rule about hosts, which shares its query with no other rule. */
  readonly hosts?: HostAlerts | undefined;
}

export class LeaderTerm {
  readonly store: AlertStore;
  /** By rule key. */
  readonly evaluations = new Map<string, LastEvaluation>();
  readonly #schedule = new RuleSchedule();
  readonly #runner: RuleRunner;
  readonly #sender: AlertSender;
  readonly #series: RuleSeries;
  readonly #dispatcher: QueryDispatcher;
  readonly #hostQueries: HostQueries;
  readonly #slots = new QuerySlots();
  /** The tasks that are queued or being evaluated. */
  readonly #running = new Set<string>();
  /** The keys of the rules whose alerts are being committed. */
  readonly #writing = new Set<string>();
  readonly #end = new AbortController();
  #rules: readonly Rule[] | undefined;
  #retireAtMs = 0;
  #isSending = false;

  /** The log must have applied all entries of earlier terms. */
  constructor(
    readonly term: number,
    private readonly options: EvaluatorOptions,
    private readonly counts: EvaluationCounts,
  ) {
    const { log, source, clock, limits = ALERT_LIMITS } = options;
    this.store = new AlertStore(log, limits);
    const { signal } = this.#end;
    this.#hostQueries = new HostQueries(this.store, options, signal);
    this.#runner = new RuleRunner(
      this.store,
      source,
      clock,
      signal,
      this.#hostQueries,
      options.findBlockedHosts,
    );
    this.#dispatcher = new QueryDispatcher(options, signal);
    this.#sender = new AlertSender(this.store);
    this.#series = new RuleSeries(this.store, options, counts);
  }

  get isOver(): boolean {
    return this.#end.signal.aborted || this.options.log.leaderTerm !== this.term;
  }

  /** Schedules the evaluations that a failed predecessor may have missed. A repeated one changes nothing. */
  resumePredecessor(): void {
    const nowMs = this.options.clock.nowMs();
    this.#updateRules();
    this.#schedule.repeatSince(nowMs - FAILOVER_MS, nowMs);
  }

  /** Starts the work that is due. @returns the time until the next evaluation, in milliseconds. */
  tick(): number {
    const nowMs = this.options.clock.nowMs();
    this.#updateRules();
    this.#retireRemovedRules();
    void this.#send();
    let nextMs = Infinity;
    for (const [task, dueMs] of this.#schedule.dueTimes(nowMs)) {
      if (dueMs > nowMs) nextMs = Math.min(nextMs, dueMs);
      else if (!this.#running.has(task)) void this.#run(task);
    }
    return nextMs - nowMs;
  }

  /** Also drops undelivered alerts: they could overtake the newer alerts that the next leader sends. */
  end(): void {
    this.#end.abort();
    this.options.notifier.clear();
  }

  #updateRules(): void {
    const { source, clock } = this.options;
    const { rules } = source;
    if (rules === this.#rules) return;
    this.#rules = rules;
    this.store.setRules(rules);
    this.#schedule.update(rules, clock.nowMs());
    for (const [key, { expression }] of this.evaluations) {
      if (this.#schedule.ruleOf(key)?.expression === expression) continue;
      this.evaluations.delete(key);
      this.#dispatcher.removeRule(key);
      this.#slots.removeExpression(expression);
    }
  }

  #retireRemovedRules(): void {
    const { clock, logger, source } = this.options;
    if (clock.monotonicMs() < this.#retireAtMs) return;
    this.#retireAtMs = clock.monotonicMs() + RETIRE_EVERY_MS;
    this.#series.endRemoved((key) => this.#schedule.ruleOf(key) === undefined && source.isCurrent(key));
    for (const rule of this.store.keys) {
      const current = this.#schedule.ruleOf(rule);
      if ((current !== undefined && !current.isRecording) || this.#writing.has(rule)) continue;
      this.#write(rule, () => this.#runner.retire(rule)).catch((error: unknown) =>
        logger.debug({ rule, fault: toFault(error).detail }, 'cannot resolve the alerts of a removed rule'),
      );
    }
  }

  /** Never rejects. Only queries hold a slot, so neither a long group nor a write blocks other rules. */
  async #run(task: string): Promise<void> {
    this.#running.add(task);
    // The evaluation time is chosen after the wait for a slot, so that a queued task reads current data.
    const { timeMs, steps, first } = await this.#slots.run(this.#schedule.mostFrequentOf(task), async () => {
      const due = this.#schedule.take(task, this.options.clock.nowMs());
      this.counts.missed += due.missed;
      return { ...due, first: due.steps[0] && (await this.#query(due.steps[0], due.timeMs)) };
    });
    const unrecorded = new Set<string>();
    const query = async (rules: Step): Promise<QueryOutcome> =>
      first?.rules === rules ? first : this.#slots.run(rules[0], () => this.#query(rules, timeMs));
    for (const stage of stagesOf(steps)) {
      const outcomes = await Promise.all(stage.map(query));
      await Promise.all(outcomes.map((outcome) => this.#evaluate(outcome, unrecorded)));
    }
    this.#running.delete(task);
  }

  /** Never rejects. */
  async #query(rules: Step, timeMs: number): Promise<QueryOutcome> {
    const { clock } = this.options;
    const { expression, queryOffsetMs } = rules[0];
    const samplesMax = 1 + rules.reduce((most, { limit }) => Math.max(most, limit), 0);
    const templates = rules.filter(({ isRecording }) => !isRecording).map(templatesOf);
    const sharesBarrier = !this.#schedule.isOrdered(rules[0]);
    const request = {
      client: `rule ${rules[0].key}`,
      expression,
      timeMs,
      sharesBarrier,
      queryOffsetMs,
      samplesMax,
      templates,
      ...this.#isolate(rules[0]),
    };
    const startMs = clock.monotonicMs();
    if (this.isOver)
      return { ...request, rules, startMs, result: new Fault('unavailable', 'the term has ended') };
    const result = await this.#dispatcher.run(rules[0], request);
    if (this.#schedule.ruleOf(rules[0].key) === undefined) this.#dispatcher.removeRule(rules[0].key);
    const hosts = result instanceof Error ? undefined : await this.#hostQueries.run(rules[0], timeMs, result);
    this.#slots.recordDuration(expression, clock.monotonicMs() - startMs);
    return { ...request, rules, startMs, result, hosts };
  }

  #isolate(rule: Rule): Pick<RuleQuery, 'isolation' | 'alertDigests'> {
    const { isolation } = rule;
    if (isolation === undefined || !readsAlerts(rule)) return { isolation };
    const keys = [...new Set([HOST_OFFLINE, rule.key])];
    const alerts = keys.flatMap((key) => [...(this.store.read(key)?.alerts.values() ?? [])]);
    const active = alerts.filter((alert) => stateOf(alert) !== 'resolved');
    return { isolation, alertDigests: active.map((alert) => digestAlert(ownLabelsOf(alert))) };
  }

  /** @param unrecorded the metrics whose recording rules have failed in this run of the task. */
  async #evaluate(outcome: QueryOutcome, unrecorded: Set<string>): Promise<void> {
    const { clock } = this.options;
    const { rules, expression, timeMs, startMs, result } = outcome;
    for (const queried of rules) {
      const { key } = queried;
      if (this.isOver) return;
      // The rule may have been changed or removed during the query.
      this.#updateRules();
      const rule = this.#schedule.ruleOf(key);
      if (rule?.expression !== expression || rule.broken !== undefined || this.#writing.has(key)) continue;
      if (!acceptsResultOf(rule, queried)) continue;
      const fault =
        result instanceof Error
          ? result
          : await this.#apply(rule, outcome, result, unrecorded).catch(toFault);
      const samplesRead = result instanceof Error ? undefined : result.samplesRead;
      this.#record(key, {
        expression,
        timeMs,
        samplesRead,
        durationMs: clock.monotonicMs() - startMs,
        fault,
      });
      if (rule.isRecording && fault !== undefined) unrecorded.add(rule.name);
      if (rule.isRecording || this.isOver) continue;
      const published = this.#series.publishAlerts(key, timeMs - (rule.queryOffsetMs ?? 0));
      if (this.#schedule.isAwaited(rule)) await published;
    }
  }

  async #apply(
    rule: Rule,
    { timeMs, hosts }: QueryOutcome,
    queried: RuleQueryResult,
    unrecorded: ReadonlySet<string>,
  ): Promise<undefined> {
    const gaps = [...queried.gaps, ...unrecordedGaps(rule.expression, unrecorded), ...(hosts?.gaps ?? [])];
    const result = { ...queried, gaps };
    if (rule.isRecording) return this.#series.record(rule, timeMs - (rule.queryOffsetMs ?? 0), result);
    return this.#write(rule.key, () => this.#runner.apply(rule, timeMs, result, hosts));
  }

  async #write(key: string, write: () => Promise<void>): Promise<undefined> {
    this.#writing.add(key);
    try {
      await write();
      return undefined;
    } finally {
      this.#writing.delete(key);
      void this.#send([key]);
    }
  }

  #record(rule: string, evaluation: LastEvaluation): void {
    if (this.isOver) return;
    const { fault } = evaluation;
    const previous = this.evaluations.get(rule)?.fault;
    this.evaluations.set(rule, evaluation);
    this.counts.evaluated++;
    if (fault === undefined) return;
    this.counts.failed++;
    if (previous === undefined || previous.reason !== fault.reason)
      this.options.logger.warn({ rule, fault: fault.detail }, 'rule evaluation failed');
  }

  /** Unlike other alerts, the heartbeat is not repeated while its rule fails or is not evaluated. */
  #hasHeartbeat(): boolean {
    const last = this.evaluations.get(HEARTBEAT);
    const rule = this.#schedule.ruleOf(HEARTBEAT);
    if (last === undefined || rule === undefined || last.fault !== undefined) return false;
    return Math.abs(this.options.clock.nowMs() - last.timeMs) < rule.intervalMs + HEARTBEAT_DELAY_MS_MAX;
  }

  /** Never rejects. A quorum confirms the leader first, so a deposed leader sends nothing. */
  async #send(changedKeys?: readonly string[]): Promise<void> {
    const { log, clock, logger, notifier } = this.options;
    if (this.#isSending || this.isOver || !this.#sender.hasDue(clock.monotonicMs(), changedKeys)) return;
    this.#isSending = true;
    try {
      await log.catchUp();
      if (this.isOver) return;
      const notices = this.#sender.take(clock.monotonicMs(), clock.nowMs());
      notifier.send(notices.filter((notice) => !isHeartbeat(notice) || this.#hasHeartbeat()));
    } catch (error) {
      logger.debug({ fault: toFault(error).detail }, 'cannot confirm leadership; alerts are sent later');
    } finally {
      this.#isSending = false;
    }
  }
}

/** A result has only the samples and expansions that the rule needed when its query started. */
function acceptsResultOf(rule: Rule, queried: Rule): boolean {
  if (rule === queried) return true;
  if (rule.limit > queried.limit || rule.isRecording !== queried.isRecording) return false;
  return (
    rule.isolation === queried.isolation &&
    rule.queryOffsetMs === queried.queryOffsetMs &&
    textsOf(rule).every((text) => textsOf(queried).includes(text))
  );
}

function textsOf(rule: Rule): string[] {
  const { labels, annotations } = templatesOf(rule);
  return [...labels, ...annotations];
}
