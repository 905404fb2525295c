/** Reduces the series of a Top-K query by evaluating it as PromQL. */
import { isSystemHost } from '@ringwatch/kernel';
import { format, METRIC_NAME, type Labels, type Matcher } from '@ringwatch/promql';
import { hostOfSeries } from '@ringwatch/samples';
import { UP } from '../../model/up.ts';
import { selectHosts, selectRelabelled } from '../../select/host-selection.ts';
import { SeriesOwners } from '../../select/series-owners.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import { listSeries } from '../listings/series-listings.ts';
import { evaluateStored, LOOKBACK_MS } from '../promql/evaluate-stored.ts';
import type { SourceOptions } from '../promql/select-series.ts';
import { invalid } from './query-checks.ts';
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
  const { text, timeMs } = promqlOf(query);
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
  for (const { labels, values } of 'series' in value ? value.series : []) {
    const hostId = owners.hostOf(labels);
    if (hostId === undefined) {
      const remedy = 'keep the label, as in sum by (instance) (…)';
      throw invalid('expr_invalid', `expr returns a series without the label instance; ${remedy}`);
    }
    const isOfOtherTime = relabelled.hostIds.has(hostId) && hasOtherLabels(labels, query);
    if (!isSystemHost(hostId) && wanted?.has(hostId) !== false && !isOfOtherTime)
      add(hostId, values[0] as number);
    const pause = context.checkpoint(SERIES_WORK);
    if (pause !== undefined) await pause;
  }
  return [...warnings, ...infos];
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

function promqlOf({ source, range, function: name }: TopQuery): { text: string; timeMs: number } {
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

function callOf(name: TopFunction, range: string): string {
  if (name === 'p95') return `quantile_over_time(0.95, ${range})`;
  return name === 'rate' ? `rate(${range})` : `${name}_over_time(${range})`;
}
