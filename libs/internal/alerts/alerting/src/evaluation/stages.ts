/**
 * Divides the steps of a task into stages. All queries of a stage precede all its writes, which then share
 * log entries. The results equal those of one step after another.
 */
import { listSelectors } from '@ringwatch/promql/internal';
import type { Rule } from '../rule.ts';
import type { Step } from './rule-schedule.ts';

/** Bounds the results that wait in memory. */
const STEPS_MAX = 16;

/** The metric name of each selector. A selector without a name may read any metric. */
const metricsByRule = new WeakMap<Rule, readonly (string | undefined)[]>();

/** Consecutive recording rules share a stage, until one of them may read the metric of an earlier one. */
export function stagesOf(steps: readonly Step[]): Step[][] {
  const stages: Step[][] = [];
  for (const step of steps) {
    const stage = stages.at(-1);
    if (stage !== undefined && mayJoin(step, stage)) stage.push(step);
    else stages.push([step]);
  }
  return stages;
}

/** A step that starts with a recording rule has no other rule. */
function mayJoin([rule]: Step, stage: readonly Step[]): boolean {
  if (!rule.isRecording || stage.length === STEPS_MAX) return false;
  const metrics = metricsOf(rule);
  if (metrics.includes(undefined)) return false;
  return stage.every(([earlier]) => earlier.isRecording === true && !metrics.includes(earlier.name));
}

function metricsOf(rule: Rule): readonly (string | undefined)[] {
  const metrics = metricsByRule.get(rule) ?? listSelectors(rule.expression).map(({ name }) => name);
  metricsByRule.set(rule, metrics);
  return metrics;
}
