/**
 * Runs the further queries that alerts about hosts need, on the leader. Rules that are due together share
 * each query, so the number of queries does not depend on the number of alerts.
 */
import { Fault, toFault, type Logger } from '@ringwatch/kernel';
import { hostTraitsOf } from '../built-in-rules.ts';
import type { HostTraits } from '../built-in/definition.ts';
import { HOST_LIVENESS } from '../built-in/host-liveness.ts';
import { HOST_OFFLINE } from '../built-in/hosts.ts';
import { stateOf, type Alert, type RuleSample } from '../rule-state.ts';
import type { Rule } from '../rule.ts';
import type { AlertStore } from './alert-store.ts';
import { inputsOf, type HoldEvidence } from './hold.ts';
import { HostAlerts } from './host-alerts.ts';
import { hostIdOf, MachineStates } from './machine-states.ts';
import type { RuleQuery, RuleQueryResult, RunRuleQuery } from './ports.ts';
import { describeConsumer, topConsumersExpr } from './top-consumers.ts';

/** Per query. It allows for each host of a large fleet. */
const SAMPLES_MAX = 100_000;

export interface HostQueryOptions {
  readonly query: RunRuleQuery;
  readonly logger: Logger;
  readonly externalUrl?: string | undefined;
}

/** Rules with different intervals or offsets may be evaluated for different times at once. */
const SHARED_TIMES_MAX = 8;

type Outcome = Pick<RuleQueryResult, 'samples' | 'gaps'> & { readonly fault?: Fault };

export class HostQueries {
  /** The queries of the latest evaluation times, by time and request. */
  readonly #shared = new Map<number, Map<string, Promise<Outcome>>>();

  constructor(
    private readonly store: AlertStore,
    private readonly options: HostQueryOptions,
    private readonly signal: AbortSignal,
  ) {}

  /** Never rejects. @returns undefined for a rule without traits. */
  async run(rule: Rule, timeMs: number, result: RuleQueryResult): Promise<HostAlerts | undefined> {
    const traits = hostTraitsOf(rule);
    if (traits === undefined) return undefined;
    const active = this.#listActive(rule.key);
    const subjectHolds = active.length > 0 ? (traits.subjectHolds ?? []) : [];
    const [holds, consumers] = await Promise.all([
      Promise.all(subjectHolds.map(({ expression }) => this.#query(expression, timeMs))),
      this.#findConsumers(traits, timeMs, result.samples),
    ]);
    return new HostAlerts({
      traits,
      heldSubjects: holds.map(({ samples }) => samples),
      gaps: holds.flatMap(({ gaps }) => gaps),
      consumers,
      externalUrl: this.options.externalUrl ?? '',
    });
  }

  /** Never rejects. */
  async readEvidence(part: keyof HoldEvidence, rule: Rule, timeMs: number): Promise<HoldEvidence | Fault> {
    const queryMs = timeMs - (rule.queryOffsetMs ?? 0);
    if (part === 'values') {
      // A failure only prolongs a hold up to its limit.
      const { isolation } = rule;
      const { samples } = await this.#query(inputsOf(rule).unfiltered, queryMs, { isolation });
      return { values: samples };
    }
    // Gaps are ignored, because `up` is partial throughout an outage of the history's store.
    const { samples, fault } = await this.#query(HOST_LIVENESS, queryMs, { marksLateHosts: true });
    return fault ?? { machines: new MachineStates(samples, this.#listActive(HOST_OFFLINE)) };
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

  #query(expression: string, timeMs: number, fields: Partial<RuleQuery> = {}): Promise<Outcome> {
    const outcomes = this.#shared.getOrInsert(timeMs, new Map());
    if (this.#shared.size > SHARED_TIMES_MAX) this.#shared.delete(this.#shared.keys().next().value as number);
    return outcomes.getOrInsertComputed(JSON.stringify([expression, fields]), () =>
      this.#execute(expression, timeMs, fields),
    );
  }

  /** A failure is a gap. */
  async #execute(expression: string, timeMs: number, fields: Partial<RuleQuery>): Promise<Outcome> {
    const request = {
      client: 'rules about hosts',
      expression,
      timeMs,
      samplesMax: SAMPLES_MAX,
      templates: [],
      isolation: 'hosts',
      ...fields,
    } as const;
    const result = await this.options.query(request, this.signal).catch(toFault);
    if (!(result instanceof Fault)) return result;
    this.options.logger.debug({ fault: result.detail }, 'a query for the alerts about hosts failed');
    return { samples: [], gaps: [result.detail], fault: result };
  }
}
