/** Replays a rule over past data, with the state machine that evaluates it live. */
import { Fault } from '@ringwatch/kernel';
import { stepRule, type Alerts, type RuleEvaluation, type RuleSample } from './rule-state.ts';
import type { AlertLabels, Rule } from './rule.ts';
import { compileTemplate } from './template/template.ts';

/** Times are Unix milliseconds. Both ends are included. */
interface Range {
  readonly startMs: number;
  readonly endMs: number;
}

/** A series of the result of a range query. */
export interface PreviewSeries {
  readonly labels: AlertLabels;
  readonly points: readonly (readonly [timeMs: number, value: number])[];
}

/** One period in which an alert was firing. Times are Unix milliseconds. */
export interface Firing {
  readonly labels: AlertLabels;
  /** The sample value when the alert fired. */
  readonly value: string;
  readonly activeAtMs: number;
  readonly firedAtMs: number;
  /** Absent if the alert is still firing at the end of the range. */
  resolvedAtMs?: number;
}

export interface Preview {
  /** The rule's interval, or a multiple of it if the range would need too many steps. */
  readonly stepMs: number;
  readonly firings: readonly Firing[];
  /** The evaluations that failed, such as those above the rule's limit, and the first error. */
  readonly failures?: { readonly count: number; readonly firstAtMs: number; readonly detail: string };
}

/** Two days at the default interval. */
const STEPS_MAX = 11_520;
/** Bounds the size of one query's result. */
const STEPS_PER_QUERY = 240;
const FIRINGS_MAX = 100_000;

async function* evaluations(
  { startMs, endMs }: Range,
  stepMs: number,
  query: (range: Range, stepMs: number) => Promise<readonly PreviewSeries[]>,
): AsyncGenerator<Pick<RuleEvaluation, 'timeMs' | 'samples'>> {
  for (let fromMs = startMs; fromMs <= endMs; fromMs += STEPS_PER_QUERY * stepMs) {
    const length = Math.min(STEPS_PER_QUERY, Math.floor((endMs - fromMs) / stepMs) + 1);
    const steps = Array.from({ length }, (): RuleSample[] => []);
    const result = await query({ startMs: fromMs, endMs: fromMs + (length - 1) * stepMs }, stepMs);
    for (const { labels, points } of result) {
      for (const [timeMs, value] of points)
        steps[Math.round((timeMs - fromMs) / stepMs)]?.push({ labels, value });
    }
    for (const [index, samples] of steps.entries()) yield { timeMs: fromMs + index * stepMs, samples };
  }
}

/**
 * Returns when the alerts of a rule that is not broken would have fired within `range`. The replay starts
 * `forMs` earlier, so that an alert can be firing at the start of the range.
 * @param query evaluates the rule's expression at each step of a range.
 * @throws {Fault} `out_of_range` above 100,000 firings; and the errors of `query`.
 */
export async function previewRule(
  rule: Rule,
  range: Range,
  query: (range: Range, stepMs: number) => Promise<readonly PreviewSeries[]>,
): Promise<Preview> {
  const earliestMs = range.startMs - rule.forMs;
  const stepMs =
    rule.intervalMs * Math.max(Math.ceil((range.endMs - earliestMs) / rule.intervalMs / STEPS_MAX), 1);
  const replayed = { startMs: Math.floor(earliestMs / stepMs) * stepMs, endMs: range.endMs };
  const templates = new Map(Object.values(rule.labels).map((text) => [text, compileTemplate(text)]));
  const expand: RuleEvaluation['expand'] = (text, sample) => templates.get(text)?.(sample) ?? text;
  const unannotated = { ...rule, annotations: {} };
  const [firings, open] = [new Array<Firing>(), new Map<string, Firing>()];
  let alerts: Alerts = new Map();
  let failures: Preview['failures'];
  for await (const { timeMs, samples } of evaluations(replayed, stepMs, query)) {
    try {
      alerts = stepRule(unannotated, alerts, { timeMs, samples, expand });
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      failures = { firstAtMs: timeMs, detail: error.detail, ...failures, count: (failures?.count ?? 0) + 1 };
    }
    for (const [id, { labels, value, activeAtMs, firedAtMs, resolvedAtMs }] of alerts) {
      const firing = open.get(id);
      if (firing !== undefined && resolvedAtMs !== undefined) {
        firing.resolvedAtMs = resolvedAtMs;
        open.delete(id);
      } else if (firedAtMs === timeMs) {
        const fired = { labels, value, activeAtMs, firedAtMs };
        open.set(id, fired);
        if (firings.push(fired) > FIRINGS_MAX) throw tooManyFirings();
      }
    }
  }
  return { stepMs, firings, ...(failures !== undefined && { failures }) };
}

function tooManyFirings(): Fault {
  const detail = `the preview exceeds the limit of ${FIRINGS_MAX} firings; shorten the range`;
  return new Fault('out_of_range', detail, { reason: 'preview_limit' });
}
