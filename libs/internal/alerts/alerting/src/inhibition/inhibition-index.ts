/**
 * Finds the alert that inhibits another. Users' rules have Alertmanager's meaning: a firing source inhibits,
 * even if it is silenced or inhibited, and alerts that match both sides of a rule do not inhibit each other.
 *
 * The source of a built-in rule differs in three ways, because its consequences are not in step with it:
 * 1. While it is pending, it holds back the targets that have just begun to fire.
 * 2. It keeps inhibiting for LINGER_MS after its resolution.
 * 3. It inhibits only at the receivers that get it, so that no team misses both alerts.
 *
 * The work is done in time slices, because its thread also serves writes.
 */
import { TimeSlices, type Clock } from '@ringwatch/kernel';
import { stateOf, type Alert } from '../rule-state.ts';
import type { AlertIdentity, AlertLabels, AlertNotice } from '../rule.ts';
import type { LabelFilter } from '../silences/label-filter.ts';
import type { InhibitRule } from './inhibit-rule.ts';

export type Target = AlertIdentity & Pick<AlertNotice, 'isResolved' | 'startsAtMs' | 'endsAtMs'>;

interface Source {
  readonly labels: AlertLabels;
  readonly isPending: boolean;
  /** The end of the inhibition. */
  readonly untilMs: number;
}

/** The sources of one rule by key, the latest `untilMs` first. */
interface RuleSources {
  readonly rule: InhibitRule;
  readonly all: Map<string, Source[]>;
  /** The sources that are no targets of the rule. */
  readonly oneSided: Map<string, Source[]>;
}

const LINGER_MS = 120_000;
const PENDING_HOLD_MS = 120_000;
/** Only {@link InhibitionIndex.invalidate} announces a change, and nobody calls it for a pending alert. */
const INDEX_AGE_MS_MAX = 1_000;

export class InhibitionIndex {
  /** By the labels of an alert, which keep their identity between evaluations. */
  readonly #sourceRules = new WeakMap<AlertLabels, readonly InhibitRule[]>();
  #index: { readonly builtAtMs: number; readonly sources: Promise<RuleSources[]> } | undefined;

  /** @param listAlerts returns the alerts of all rules, in all states. */
  constructor(
    private readonly rules: readonly InhibitRule[],
    private readonly listAlerts: () => readonly Alert[],
    private readonly clock: Clock,
    private readonly externalLabels: AlertLabels = {},
  ) {}

  /** Call it when an alert has begun to fire or is resolved. */
  invalidate(): void {
    this.#index = undefined;
  }

  /**
   * Returns the labels of a source for each inhibited target. A resolved target counts if it was inhibited
   * when it ended.
   * @param filter the matchers of the receiver.
   */
  async findSources<T extends Target>(
    targets: readonly T[],
    filter?: LabelFilter,
  ): Promise<Map<T, AlertLabels>> {
    const found = new Map<T, AlertLabels>();
    if (this.rules.length === 0) return found;
    const nowMs = this.clock.monotonicMs();
    if (this.#index === undefined || nowMs - this.#index.builtAtMs >= INDEX_AGE_MS_MAX)
      this.#index = { builtAtMs: nowMs, sources: this.#buildIndex() };
    const index = await this.#index.sources;
    const slices = new TimeSlices(this.clock);
    for (const target of index.length === 0 ? [] : targets) {
      const labelled = { ...target, labels: { ...this.externalLabels, ...target.labels } };
      for (const sources of index) {
        const source = this.#findSource(sources, labelled, filter);
        if (source !== undefined && !found.has(target)) found.set(target, source.labels);
        await slices.pause();
      }
    }
    return found;
  }

  #findSource(
    { rule, all, oneSided }: RuleSources,
    target: Target,
    filter?: LabelFilter,
  ): Source | undefined {
    const key = rule.keyOf(target);
    if (key === undefined || !all.has(key) || !matches(rule.target, target.labels)) return undefined;
    const candidates = matches(rule.source, target.labels) ? oneSided : all;
    const atMs = target.isResolved ? target.endsAtMs : this.clock.nowMs();
    // A user's source that is resolved has ended, whatever the clock of its leader said.
    const neededMs = target.isResolved || rule.isBuiltIn ? atMs : Infinity;
    for (const source of candidates.get(key) ?? []) {
      if (source.untilMs < neededMs) break;
      if (source.isPending && atMs - target.startsAtMs >= PENDING_HOLD_MS) continue;
      if (!rule.isBuiltIn || matches(filter, source.labels)) return source;
    }
    return undefined;
  }

  /** Omits the rules without sources. */
  async #buildIndex(): Promise<RuleSources[]> {
    const index = new Map<InhibitRule, RuleSources>();
    const slices = new TimeSlices(this.clock);
    for (const alert of this.listAlerts().toSorted(byLatestEnd)) {
      const isPending = stateOf(alert) === 'pending';
      for (const rule of this.#sourceRulesOf(alert)) {
        const labels = { ...this.externalLabels, ...alert.labels };
        const key = rule.keyOf({ ...alert, labels });
        if (key === undefined || (isPending && !rule.isBuiltIn)) continue;
        const untilMs = (alert.resolvedAtMs ?? Infinity) + (rule.isBuiltIn ? LINGER_MS : 0);
        const sources = index.get(rule) ?? { rule, all: new Map(), oneSided: new Map() };
        index.set(rule, sources);
        append(sources.all, key, { labels, isPending, untilMs });
        if (!matches(rule.target, labels)) append(sources.oneSided, key, { labels, isPending, untilMs });
      }
      await slices.pause();
    }
    return this.rules.flatMap((rule) => index.get(rule) ?? []);
  }

  #sourceRulesOf({ labels }: Alert): readonly InhibitRule[] {
    const known = this.#sourceRules.get(labels);
    if (known !== undefined) return known;
    const all = { ...this.externalLabels, ...labels };
    const rules = this.rules.filter(({ source }) => matches(source, all));
    this.#sourceRules.set(labels, rules);
    return rules;
  }
}

function matches(filter: LabelFilter | undefined, labels: AlertLabels): boolean {
  return filter?.matches(labels) ?? true;
}

function byLatestEnd(a: Alert, b: Alert): number {
  return (b.resolvedAtMs ?? Number.MAX_SAFE_INTEGER) - (a.resolvedAtMs ?? Number.MAX_SAFE_INTEGER);
}

function append(byKey: Map<string, Source[]>, key: string, source: Source): void {
  const sources = byKey.get(key) ?? [];
  sources.push(source);
  byKey.set(key, sources);
}
