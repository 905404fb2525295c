/**
 * Runs the further queries that the alerts of a built-in rule about hosts need, on the leader. A rule without
 * alerts needs none. Rules that are due together share each query, so the number of queries does not depend
 * on the number of alerts.
 */
import { Fault, toFault, type Logger } from '@ringwatch/kernel';
import { hostTraitsOf } from '../built-in-rules.ts';
import type { HostTraits } from '../built-in/definition.ts';
import { HOST_LIVENESS } from '../built-in/host-liveness.ts';
import { HOST_OFFLINE } from '../built-in/hosts.ts';
import { stateOf, type Alert, type RuleSample } from '../rule-state.ts';
import type { Rule } from '../rule.ts';
import type { AlertStore } from './alert-store.ts';
import { HostAlerts, hostIdOf } from './host-alerts.ts';
import type { RuleQueryResult, RunRuleQuery } from './ports.ts';
import type { RuleSchedule } from './rule-schedule.ts';
import { describeConsumer, topConsumersExpr } from './top-consumers.ts';

/** Per query. It allows for each host of a large fleet. */
const SAMPLES_MAX = 100_000;

export interface HostQueryOptions {
  readonly query: RunRuleQuery;
  readonly logger: Logger;
  readonly externalUrl?: string | undefined;
}

type Outcome = Pick<RuleQueryResult, 'samples' | 'gaps'>;
const NOTHING: Outcome = { samples: [], gaps: [] };

export class HostQueries {
  /** The queries of the latest evaluation time, by expression. */
  #shared = { timeMs: Number.NaN, outcomes: new Map<string, Promise<Outcome>>() };

  constructor(
    private readonly store: AlertStore,
    private readonly schedule: Pick<RuleSchedule, 'ruleOf'>,
    private readonly options: HostQueryOptions,
    private readonly signal: AbortSignal,
  ) {}

  /** Never rejects. @returns undefined for a rule that keeps Prometheus' semantics. */
  async run(rule: Rule, timeMs: number, result: RuleQueryResult): Promise<HostAlerts | undefined> {
    const traits = hostTraitsOf(rule);
    if (traits === undefined) return undefined;
    const active = this.#listActive(rule.key);
    // Whoever disables HostOffline expects hosts to disappear.
    const followsHosts =
      active.length > 0 && rule.key !== HOST_OFFLINE && this.schedule.ruleOf(HOST_OFFLINE) !== undefined;
    const mountHolds = active.length > 0 ? (traits.mountHolds ?? []) : [];
    const [liveness, holds, consumers] = await Promise.all([
      followsHosts ? this.#query(HOST_LIVENESS, timeMs) : NOTHING,
      Promise.all(mountHolds.map(({ expression }) => this.#query(expression, timeMs))),
      this.#findConsumers(traits, timeMs, result.samples),
    ]);
    return new HostAlerts({
      traits,
      timeMs,
      offline: followsHosts ? this.#listActive(HOST_OFFLINE) : [],
      // Its gaps are ignored, because `up` is partial throughout an outage of the history's store.
      liveness: liveness.samples,
      heldMounts: holds.map(({ samples }) => samples),
      gaps: holds.flatMap(({ gaps }) => gaps),
      consumers,
      externalUrl: this.options.externalUrl ?? '',
    });
  }

  #listActive(key: string): Alert[] {
    const alerts = [...(this.store.read(key)?.alerts.values() ?? [])];
    return alerts.filter((alert) => stateOf(alert) !== 'resolved');
  }

  async #findConsumers(
    { consumer }: HostTraits,
    timeMs: number,
    troubled: readonly RuleSample[],
  ): Promise<ReadonlyMap<string, string>> {
    const hostIds = new Set(troubled.filter(({ labels }) => labels['job'] === 'ringwatch').map(hostIdOf));
    if (consumer === undefined || hostIds.size === 0) return new Map();
    const { samples } = await this.#query(topConsumersExpr(consumer, [...hostIds]), timeMs);
    return new Map(samples.map((sample) => [hostIdOf(sample), describeConsumer(consumer, sample)]));
  }

  #query(expression: string, timeMs: number): Promise<Outcome> {
    if (this.#shared.timeMs !== timeMs) this.#shared = { timeMs, outcomes: new Map() };
    const { outcomes } = this.#shared;
    const outcome = outcomes.getOrInsertComputed(expression, () => this.#execute(expression, timeMs));
    return outcome;
  }

  /** A failure is a gap. */
  async #execute(expression: string, timeMs: number): Promise<Outcome> {
    const request = {
      client: 'rules about hosts',
      expression,
      timeMs,
      samplesMax: SAMPLES_MAX,
      templates: [],
      isolation: 'hosts',
    } as const;
    const result = await this.options.query(request, this.signal).catch(toFault);
    if (!(result instanceof Fault)) return result;
    this.options.logger.debug({ fault: result.detail }, 'a query for the alerts about hosts failed');
    return { samples: [], gaps: [result.detail] };
  }
}
