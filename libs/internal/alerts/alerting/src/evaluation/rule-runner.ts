/**
 * Applies query results to the alerts of rules during one leadership term, and decides when an alert's
 * absence from a result may end it. An alert is held, which means that it stays as it is, in four cases:
 *
 * 1. The result is partial or truncated. It can still raise alerts, because outages cause such results.
 *    In a rule with the isolation `hosts`, a truncation holds only the alerts of the affected hosts.
 * 2. The alert was inherited less than TAKEOVER_HOLD_MS ago. After a failover or a restart, agents may not
 *    have delivered their buffered reports yet. The result may be outdated, so it does not fire either.
 * 3. The alert comes from a definition of the rule that this broker lacks, and its configuration may be
 *    stale.
 * 4. The alert's data is missing, and {@link Hold} keeps it.
 */
import { xxh32 } from '@ringwatch/hash-ring';
import { Fault, type Clock } from '@ringwatch/kernel';
import { HOST_OFFLINE } from '../built-in/hosts.ts';
import { retireAlerts, stepRule, type Alert, type Alerts } from '../rule-state.ts';
import type { Rule } from '../rule.ts';
import type { AlertStore, RuleRecord } from './alert-store.ts';
import { BlockedHosts, type FindBlockedHosts } from './blocked-hosts.ts';
import { lookupOf } from './expansion.ts';
import { Hold, type HoldEvidence } from './hold.ts';
import type { HostAlerts } from './host-alerts.ts';
import type { HostQueries } from './host-queries.ts';
import type { RuleQueryResult, RuleSource } from './ports.ts';
import { truncateResult } from './truncation.ts';

export const TAKEOVER_HOLD_MS = 30_000;
const NO_ALERTS: Alerts = new Map();

export class RuleRunner {
  readonly #definitions = new WeakMap<Rule, number>();
  readonly #inherited = new Map<string, RuleRecord | undefined>();
  readonly #holdUntilMs: number;
  readonly #blockedHosts: BlockedHosts;

  constructor(
    private readonly store: AlertStore,
    private readonly source: RuleSource,
    private readonly clock: Clock,
    private readonly signal: AbortSignal,
    private readonly hostQueries: Pick<HostQueries, 'readEvidence'>,
    findBlockedHosts?: FindBlockedHosts,
  ) {
    for (const key of store.keys) this.#inherited.set(key, store.read(key));
    this.#holdUntilMs = clock.monotonicMs() + TAKEOVER_HOLD_MS;
    this.#blockedHosts = new BlockedHosts(clock, findBlockedHosts);
  }

  /** @throws {Fault} if the evaluation failed, or after it was applied if it could resolve nothing. */
  async apply(rule: Rule, timeMs: number, result: RuleQueryResult, hosts?: HostAlerts): Promise<void> {
    const { samples, mayOmit, fault: truncation } = truncateResult(rule, result);
    const { key, expression } = rule;
    const gaps = [...result.gaps];
    const definition = this.#definitionOf(rule);
    const lookup = lookupOf(rule, result.expansions.get(key), samples);
    let before = this.store.read(key);
    const isStale = before !== undefined && before.definition !== definition && !this.source.isCurrent(key);
    const inherited = this.#inheritedOf(key)?.alerts;
    const isInherited = (id: string): boolean => inherited?.has(id) ?? false;
    const step = (hold: Hold): Alerts => {
      const known = before?.alerts ?? NO_ALERTS;
      const isUnconfirmed = (id: string): boolean => {
        if (isInherited(id)) return true;
        return hosts !== undefined && !hosts.firesWhileOffline && hold.isSilent(known.get(id) as Alert);
      };
      const isHeld = (id: string): boolean => {
        const alert = known.get(id) as Alert;
        if (gaps.length > 0 || isStale || isInherited(id) || mayOmit(alert)) return true;
        return key !== HOST_OFFLINE && hold.keeps(id, alert, hosts?.findHold(alert));
      };
      const isOver = (id: string): boolean => hosts !== undefined && hold.isRemoved(known.get(id) as Alert);
      const evaluation = { timeMs, samples, ...lookup, isHeld, isUnconfirmed, isOver };
      return hold.annotate(stepRule(rule, known, { ...evaluation, pausesPending: hosts?.pausesPending }));
    };

    let evidence: HoldEvidence = {};
    let hold = new Hold(rule, timeMs, evidence);
    let stepped = step(hold);
    while (hold.lacking !== undefined) {
      const read = await this.hostQueries.readEvidence(hold.lacking, rule, timeMs);
      if (read instanceof Fault) gaps.push(`the state of the hosts is unknown: ${read.detail}`);
      else evidence = { ...evidence, ...read };
      before = this.store.read(key);
      hold = new Hold(rule, timeMs, evidence);
      stepped = step(hold);
      if (read instanceof Fault) break;
    }

    const known = before?.alerts ?? NO_ALERTS;
    const raised = key === HOST_OFFLINE ? this.#blockedHosts.omitFrom(known, stepped, timeMs) : stepped;
    const alerts = hosts?.annotate(known, raised) ?? raised;
    const origin = isStale && before !== undefined ? originOf(before) : { expression, definition };
    await this.store.write(key, origin, alerts, this.signal);
    if (truncation !== undefined) throw truncation;
    if (gaps.length > 0) throw partialResult(gaps);
    if (isStale) throw staleRule();
  }

  /** Resolves the alerts of a key that has no rule, once it is certain that the rule was removed. */
  async retire(key: string): Promise<void> {
    const before = this.store.read(key);
    if (before === undefined || !this.source.isCurrent(key) || this.#inheritedOf(key) !== undefined) return;
    const alerts = retireAlerts(before.alerts, this.clock.nowMs());
    await this.store.write(key, originOf(before), alerts, this.signal);
  }

  #inheritedOf(key: string): RuleRecord | undefined {
    if (this.clock.monotonicMs() >= this.#holdUntilMs) this.#inherited.clear();
    return this.#inherited.get(key);
  }

  #definitionOf(rule: Rule): number {
    const known = this.#definitions.get(rule);
    if (known !== undefined) return known;
    const { name, expression, forMs, keepFiringForMs, labels } = rule;
    const definition = xxh32(JSON.stringify([name, expression, forMs, keepFiringForMs, labels]));
    this.#definitions.set(rule, definition);
    return definition;
  }
}

function originOf({ expression, definition }: RuleRecord): Pick<RuleRecord, 'expression' | 'definition'> {
  return { expression, definition };
}

function partialResult(gaps: readonly string[]): Fault {
  const more = gaps.length > 1 ? ` (and ${gaps.length - 1} more gaps)` : '';
  const detail = `the query result is partial, so alerts can fire but not resolve: ${gaps[0]}${more}`;
  return new Fault('unavailable', detail, { reason: 'partial_result' });
}

function staleRule(): Fault {
  const detail =
    'the alerts come from another definition of the rule, and cannot resolve until the evaluating broker ' +
    'reads the current configuration; check its connection to Consul';
  return new Fault('unavailable', detail, { reason: 'stale_rule' });
}
