/** The second stage of an aggregate: combines the values of series in each step, overall and by group. */
import type { AggregateGroup, AggregateStep } from '@ringwatch/contracts';
import type { Combiner } from '@ringwatch/metrics';
import { compareHostIds } from '../../model/scan-order.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import { quantileOf } from './quantiles.ts';
import { invalid } from './query-checks.ts';
import { HELD_VALUE_BYTES } from './sample-steps.ts';
import { ValueSet } from './value-set.ts';

/** These limits keep a reply within one gRPC message. */
const GROUPS_MAX = 1_000;
const GROUP_STEPS_MAX = 100_000;
/** The work that sorting one value counts as, in samples. */
const SORT_WORK = 10;

export type Combination = Combiner | { readonly quantile: number };
type Steps = Map<number, ValueSet | number[]>;

export class StepTotals {
  readonly #overall: Steps = new Map();
  readonly #groups = new Map<string, Steps>();
  #groupSteps = 0;
  #heldValues = 0;

  constructor(
    private readonly context: QueryContext,
    private readonly combination: Combination,
  ) {}

  /**
   * @param group the series' value of the grouping label, if the query has one.
   * @throws {Fault} `invalid_argument` with the reason `too_many_groups`, or the fault of the memory limit.
   */
  add(step: number, value: number, group: string | undefined): void {
    this.#addTo(this.#overall, step, value);
    if (group === undefined) return;
    let steps = this.#groups.get(group);
    if (steps === undefined) this.#groups.set(group, (steps = new Map()));
    if (!steps.has(step)) this.#countGroupStep();
    this.#addTo(steps, step, value);
  }

  overall(): Promise<AggregateStep[]> {
    return this.#combine(this.#overall);
  }

  /** Sorted by label value, in UTF-8 byte order. */
  async groups(): Promise<AggregateGroup[]> {
    const groups: AggregateGroup[] = [];
    for (const [labelValue, steps] of [...this.#groups].sort(([a], [b]) => compareHostIds(a, b)))
      groups.push({ labelValue, steps: await this.#combine(steps) });
    return groups;
  }

  #addTo(steps: Steps, step: number, value: number): void {
    let total = steps.get(step);
    if (total === undefined)
      steps.set(step, (total = typeof this.combination === 'string' ? new ValueSet() : []));
    if (total instanceof ValueSet) return total.add(value);
    total.push(value);
    this.context.checkMemory(++this.#heldValues * HELD_VALUE_BYTES);
  }

  #countGroupStep(): void {
    if (this.#groups.size > GROUPS_MAX) {
      const remedy = 'group by another label, or select fewer hosts';
      throw invalid('too_many_groups', `by makes more groups than the limit of ${GROUPS_MAX}; ${remedy}`);
    }
    if (++this.#groupSteps <= GROUP_STEPS_MAX) return;
    const detail = `the groups of by have more steps than the limit of ${GROUP_STEPS_MAX}; use a longer step`;
    throw invalid('too_many_groups', detail);
  }

  async #combine(steps: Steps): Promise<AggregateStep[]> {
    const { combination } = this;
    const combined: AggregateStep[] = [];
    for (const [timestamp, total] of [...steps].sort(([a], [b]) => a - b)) {
      if (typeof combination === 'string') {
        const set = total as ValueSet;
        combined.push({ timestamp, value: set.combine(combination), series: set.count });
        continue;
      }
      const values = total as number[];
      combined.push({ timestamp, value: quantileOf(combination.quantile, values), series: values.length });
      await this.context.checkpoint(values.length * SORT_WORK);
    }
    return combined;
  }
}
