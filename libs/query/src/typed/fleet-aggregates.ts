/** One metric over many hosts, step by step: all partitions answer for their own, and it is put together. */
import type { AggregateHostsRequest, AggregateStep } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import {
  isCounter,
  joinTotals,
  MetricSelection,
  summarisedAs,
  TOGETHER,
  togetherOf,
  type AggregationName,
  type StepTotal,
} from '@ringwatch/metrics';
import { labelsOf } from '@ringwatch/partition';
import { MissingParts, type Missing, type Replica } from '@ringwatch/replica';
import { askedScope, checkTime, hasLabels, hostsIn } from './query-checks.ts';
import { STEPS_MAX } from './stepped-reports.ts';

/** Summaries that are looked for in one question: a month of 64 partitions. */
const SUMMARIES_MAX = 300_000;
/** The same, times the hosts in them: some seconds of work. */
const HOST_WINDOWS_MAX = 10_000_000;
/** Read where summaries are missing: ten minutes of 40,000 hosts that report every ten seconds. */
const REPORTS_MAX = 2_400_000;

/**
 * @throws {Fault} `invalid_argument`: `metric_missing`, `time_missing`, `range_empty`, `step_invalid`,
 *   `too_many_steps`, `range_too_long`, `aggregation_unknown`.
 */
export async function aggregateHosts(
  replicas: readonly Pick<Replica, 'fleet' | 'state'>[],
  request: AggregateHostsRequest,
): Promise<{ readonly steps: AggregateStep[]; readonly missing: readonly Missing[] }> {
  const { metric, labels } = request;
  if (metric === '') throw invalid('metric_missing', 'no metric is named');
  const windowSeconds = replicas[0]?.fleet.windowSeconds ?? 1;
  const counter = isCounter(metric);
  const aggregation = choiceOf(request.function, summarisedAs(counter), counter ? 'a counter' : 'a gauge');
  const together = choiceOf(request.together, TOGETHER, 'several series');
  const { start, end, stepSeconds } = stepsOf(request, windowSeconds);
  const scope = askedScope(request.onlyHosts);
  const asked = replicas.map(({ fleet, state }) => ({ fleet, hosts: hostsIn(state, scope) }));
  const count = asked.reduce((sum, { hosts }) => sum + hosts.length, 0);
  const windowsMax = Math.floor(Math.min(SUMMARIES_MAX / replicas.length, HOST_WINDOWS_MAX / count));
  if ((end - start) / windowSeconds > windowsMax)
    throw invalid(
      'range_too_long',
      `a range has at most ${Math.floor((windowsMax * windowSeconds) / 3_600)} hours`,
    );
  const range = {
    start,
    end,
    stepSeconds,
    windowSeconds,
    aggregation,
    isCounter: counter,
    select: new MetricSelection([metric]),
    budget: { reports: REPORTS_MAX },
  };
  const answers = await Promise.all(
    asked.map(({ fleet, hosts }) => {
      return fleet.totals({
        ...range,
        hosts: hosts.filter((host) => hasLabels(labelsOf(host) ?? {}, labels)),
      });
    }),
  );
  const totals = new Map<number, StepTotal>();
  const missing = new MissingParts();
  for (const answer of answers) {
    missing.add(answer.missing);
    for (const [step, total] of answer.totals) totals.set(step, joinTotals(totals.get(step), total));
  }
  const steps = Array.from(totals, ([timestamp, total]) => {
    return { timestamp, value: togetherOf(total, together), series: total.series };
  });
  return { steps: steps.sort((a, b) => a.timestamp - b.timestamp), missing: missing.all };
}

/** The whole steps that a range touches. */
function stepsOf(
  { range, stepSeconds: asked }: AggregateHostsRequest,
  windowSeconds: number,
): { readonly start: number; readonly end: number; readonly stepSeconds: number } {
  if (range === undefined) throw invalid('time_missing', 'no range is given');
  checkTime(range.start);
  checkTime(range.end);
  if (range.start >= range.end) throw invalid('range_empty', 'start is not before end');
  const stepSeconds = asked === 0 ? windowSeconds : asked;
  if (!(stepSeconds > 0) || stepSeconds % windowSeconds !== 0)
    throw invalid('step_invalid', `a step is a multiple of ${windowSeconds} s, not ${asked}`);
  const start = Math.floor(range.start / stepSeconds) * stepSeconds;
  const end = Math.ceil(range.end / stepSeconds) * stepSeconds;
  const steps = (end - start) / stepSeconds;
  if (steps > STEPS_MAX) throw invalid('too_many_steps', `${steps} steps, at most ${STEPS_MAX}`);
  return { start, end, stepSeconds };
}

/** The first of `known` is the usual one. */
function choiceOf<T extends AggregationName | (typeof TOGETHER)[number]>(
  asked: string,
  known: readonly T[],
  of: string,
): T {
  const found = known.find((name) => name === asked) ?? (asked === '' ? known[0] : undefined);
  if (found !== undefined) return found;
  throw invalid(
    'aggregation_unknown',
    `${of} can be had as ${known.join(', ')}, not ${JSON.stringify(asked)}`,
  );
}

function invalid(reason: string, detail: string): Fault {
  return new Fault('invalid_argument', detail, { reason });
}
