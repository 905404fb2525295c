/**
 * Applies query results to the alerts of rules during one leadership term, and decides when an alert's
 * absence from a result may end it. An alert is held, which means that it stays as it is, in three cases:
 *
 * 1. The result is partial. It can still raise alerts, because outages are what causes partial results.
 * 2. The alert was inherited less than TAKEOVER_HOLD_MS ago. After a failover or a restart, agents may not
 *    have delivered their buffered reports yet.
 * 3. The alert comes from a definition of the rule that this broker lacks, and its configuration may be
 *    stale.
 */
import { xxh32 } from '@ringwatch/hash-ring';
import { Fault, type Clock } from '@ringwatch/kernel';
import { retireAlerts, stepRule } from '../rule-state.ts';
import type { Rule } from '../rule.ts';
import { compileTemplate, type Template } from '../template.ts';
import type { AlertStore, RuleRecord } from './alert-store.ts';
import { expandPaced } from './paced-expansion.ts';
import type { RuleQueryResult, RuleSource } from './ports.ts';

export const TAKEOVER_HOLD_MS = 30_000;

interface CompiledRule {
  readonly definition: number;
  /** By their text. */
  readonly templates: ReadonlyMap<string, Template>;
}

export class RuleRunner {
  readonly #compiled = new WeakMap<Rule, CompiledRule>();
  readonly #inherited = new Map<string, RuleRecord | undefined>();
  readonly #holdUntilMs: number;

  constructor(
    private readonly store: AlertStore,
    private readonly source: RuleSource,
    private readonly clock: Clock,
    private readonly signal: AbortSignal,
  ) {
    for (const key of store.keys) this.#inherited.set(key, store.read(key));
    this.#holdUntilMs = clock.monotonicMs() + TAKEOVER_HOLD_MS;
  }

  /** @throws {Fault} if the evaluation failed, or after it was applied if it could resolve nothing. */
  async apply(rule: Rule, timeMs: number, { samples, gaps }: RuleQueryResult): Promise<void> {
    const { key, expression } = rule;
    const { definition, templates } = this.#compile(rule);
    // Above the limit, `stepRule` fails before it expands anything.
    const expand = await expandPaced(
      templates,
      samples.length > rule.limit ? [] : samples,
      this.clock,
      this.signal,
    );
    const before = this.store.read(key);
    const isStale = before !== undefined && before.definition !== definition && !this.source.isCurrent(key);
    const inherited = this.#inheritedOf(key)?.alerts;
    const isHeld = (id: string): boolean => gaps.length > 0 || isStale || inherited?.has(id) === true;
    const alerts = stepRule(rule, before?.alerts ?? new Map(), { timeMs, samples, expand, isHeld });
    const origin = isStale ? originOf(before) : { expression, definition };
    await this.store.write(key, origin, alerts, this.signal);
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

  #compile(rule: Rule): CompiledRule {
    const known = this.#compiled.get(rule);
    if (known !== undefined) return known;
    const { name, expression, forMs, keepFiringForMs, labels, annotations } = rule;
    const texts = [...Object.values(labels), ...Object.values(annotations)];
    const templates = new Map(texts.map((text) => [text, compileTemplate(text)]));
    const compiled: CompiledRule = {
      definition: xxh32(JSON.stringify([name, expression, forMs, keepFiringForMs, labels])),
      templates,
    };
    this.#compiled.set(rule, compiled);
    return compiled;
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
