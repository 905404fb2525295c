/** Reduces the series of a Top-K query by evaluating it as PromQL. */
import { isSystemHost } from '@ringwatch/kernel';
import { format, formatLabels, METRIC_NAME, type Labels, type Matcher } from '@ringwatch/promql';
import { hostOfSeries } from '@ringwatch/samples';
import { toSpan } from '../../model/hours.ts';
import { isRelabelled, type Past } from '../../model/past.ts';
import { UP } from '../../model/up.ts';
import { selectHosts, selectRelabelled } from '../../select/host-selection.ts';
import { selectPasts } from '../../select/select.ts';
import { SeriesOwners } from '../../select/series-owners.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import { listSeries } from '../listings/series-listings.ts';
import { evaluateStored, LOOKBACK_MS } from '../promql/evaluate-stored.ts';
import type { SourceOptions } from '../promql/select-series.ts';
import { invalid } from './query-checks.ts';
import { isSilent, joinLabelPeriods, selectsUp, type SeriesValue } from './top-pasts.ts';
import type { TopFunction, TopQuery } from './top-request.ts';

/** An expression is sampled at most this many times in the range, at a whole number of seconds. */
const SUBQUERY_STEPS = 120;
const SERIES_WORK = 20;

/** Passes each series' value to `add`. @returns the warnings and hints of the evaluation. */
export async function reducePromql(
  query: TopQuery,
  context: QueryContext,
  add: (hostId: string, value: number) => void,
  sources: SourceOptions['sources'] = 'all',
): Promise<string[]> {
  const { text, timeMs } = promqlOf(query, query.function);
  const relabelled = await selectRelabelled(
    context,
    { scope: query.scope, labels: query.labels, metrics: [] },
    query.range,
  );
  const wanted = await labelledHosts(query, context, relabelled);
  const owners = new SeriesOwners();
  // An expression may combine the wanted hosts with others, so only a selector is restricted to them.
  const hostIds = wanted && 'matchers' in query.source ? [...wanted] : undefined;
  const stored = { text, time: timeMs, lookbackMs: LOOKBACK_MS, scope: query.scope, hostIds, sources };
  const { value, warnings, infos } = await evaluateStored(stored, context, owners);
  const span = toSpan(query.range);
  const isInstant = 'expression' in query.source && query.function === 'last';
  // An expression that reads `up` decides by itself what a silent host is worth.
  const omitsSilent = 'expression' in query.source && !selectsUp(query.source.expression);
  const needs = omitsSilent ? 'all' : 'relabelled';
  const found =
    sources === 'samples' ? [] : await selectPasts(context, { ...span, scope: query.scope, needs });
  const pasts = new Map(found.map((past) => [past.hostId, past]));
  const ranked = isInstant ? { ...span, startMs: span.endMs } : span;
  const divided = new Map<Past, SeriesValue[]>();
  for (const { labels, values } of 'series' in value ? value.series : []) {
    const hostId = owners.hostOf(labels);
    if (hostId === undefined) {
      const remedy = 'keep the label, as in sum by (instance) (…)';
      throw invalid('expr_invalid', `expr returns a series without the label instance; ${remedy}`);
    }
    const isOfOtherTime = relabelled.hostIds.has(hostId) && hasOtherLabels(labels, query);
    const pause = context.checkpoint(SERIES_WORK);
    if (pause !== undefined) await pause;
    if (isSystemHost(hostId) || wanted?.has(hostId) === false || isOfOtherTime) continue;
    const past = owners.isReported(labels) === true ? pasts.get(hostId) : undefined;
    if (past !== undefined && omitsSilent && isSilent(past, ranked)) continue;
    if (past === undefined || isInstant || !isRelabelled(past, span)) add(hostId, values[0] as number);
    else divided.getOrInsert(past, []).push({ labels, value: values[0] as number });
  }
  const counts = await countSamples(query, context, [...divided.keys()]);
  for (const [past, results] of divided)
    for (const joined of joinLabelPeriods(results, past, span, query.function, counts))
      add(past.hostId, joined);
  return [...warnings, ...infos];
}

/** Returns the number of samples behind each mean of these hosts, by its formatted labels. */
async function countSamples(
  query: TopQuery,
  context: QueryContext,
  pasts: readonly Past[],
): Promise<ReadonlyMap<string, number>> {
  if (pasts.length === 0 || (query.function !== 'avg' && query.function !== 'p95')) return new Map();
  const { text, timeMs } = promqlOf(query, 'count');
  const hostIds = 'matchers' in query.source ? pasts.map(({ hostId }) => hostId) : undefined;
  const stored = { text, time: timeMs, lookbackMs: LOOKBACK_MS, scope: query.scope, hostIds };
  const { value } = await evaluateStored(stored, context.with({}));
  const series = 'series' in value ? value.series : [];
  return new Map(series.map(({ labels, values }) => [formatLabels(labels), values[0] as number]));
}

/** An expression may have dropped a label that the host had. */
function hasOtherLabels(labels: Labels, { labels: wanted, source }: TopQuery): boolean {
  const isOther = ([name, value]: [string, string]): boolean =>
    (labels[name] ?? ('matchers' in source ? '' : value)) !== value;
  return Object.entries(wanted).some(isOther);
}

/**
 * The hosts that had the query's labels in its range, or a target with them. A matcher is not enough: it also
 * accepts a label of a series.
 */
async function labelledHosts(
  { labels, scope, range }: TopQuery,
  context: QueryContext,
  relabelled: Awaited<ReturnType<typeof selectRelabelled>>,
): Promise<ReadonlySet<string> | undefined> {
  if (Object.keys(labels).length === 0) return undefined;
  const { cohorts } = await selectHosts(context, { scope, labels, metrics: [] });
  const matchers = Object.entries({ ...labels, [METRIC_NAME]: UP }).map(([name, value]): Matcher => ({
    name,
    type: '=',
    value,
  }));
  const span = { startMs: Math.floor(range.start * 1_000), endMs: Math.ceil(range.end * 1_000) };
  const targets = await listSeries(
    context,
    { ...span, selectors: [matchers], scope, origin: 'imported' },
    Infinity,
  );
  const scraped = targets.map((target) => hostOfSeries((name) => target[name]));
  const present = cohorts
    .flatMap(({ hostIds }) => hostIds)
    .filter((hostId) => !relabelled.hostIds.has(hostId));
  return new Set([...present, ...relabelled.groups.flatMap(({ hostIds }) => hostIds), ...scraped]);
}

function promqlOf(
  { source, range }: TopQuery,
  name: TopFunction | 'count',
): { text: string; timeMs: number } {
  const [startMs, endMs] = [Math.round(range.start * 1_000), Math.round(range.end * 1_000)];
  const rangeMs = Math.max(1, endMs - startMs);
  if ('expression' in source) {
    const inner = format(source.expression);
    const stepSeconds = Math.ceil(rangeMs / 1_000 / SUBQUERY_STEPS);
    const text = name === 'last' ? inner : callOf(name, `(${inner})[${rangeMs}ms:${stepSeconds}s]`);
    return { text, timeMs: endMs };
  }
  const matchers = source.matchers.map(
    ({ name: label, type, value }) => JSON.stringify(label) + type + JSON.stringify(value),
  );
  // A PromQL range excludes its start and includes its end, so it must end one millisecond earlier.
  return { text: callOf(name, `{${matchers.join(',')}}[${rangeMs}ms]`), timeMs: endMs - 1 };
}

function callOf(name: TopFunction | 'count', range: string): string {
  if (name === 'p95') return `quantile_over_time(0.95, ${range})`;
  return name === 'rate' ? `rate(${range})` : `${name}_over_time(${range})`;
}
