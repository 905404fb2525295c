/** Reduces the series of a Top-K query by evaluating it as PromQL. */
import { isSystemHost } from '@ringwatch/kernel';
import { evaluate, format, LimitError, parse, type Matcher } from '@ringwatch/promql';
import { INSTANCE, targetLabels } from '../port/host-labels.ts';
import { ReportSeriesSource } from '../promql/select-series.ts';
import type { QueryContext } from '../query-context.ts';
import { limitFault } from '../query-limits.ts';
import { selectHosts } from './host-selection.ts';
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
): Promise<string[]> {
  const { limits, signal } = context;
  const { text, timeMs } = promqlOf(query);
  const wanted = await labelledHosts(query, context);
  const { value, warnings, infos } = await evaluate(parse(text), {
    source: new ReportSeriesSource(context, query.scope),
    time: timeMs,
    limits,
    signal,
    checkpoint: (work) => context.checkpoint(work),
  }).catch((error: unknown) => {
    throw error instanceof LimitError ? limitFault(limits, error.limit, error.needed) : error;
  });
  for (const { labels, values } of 'series' in value ? value.series : []) {
    const hostId = labels[INSTANCE];
    if (hostId === undefined) {
      const remedy = 'keep the label, as in sum by (instance) (…)';
      throw invalid('expr_invalid', `expr returns a series without the label instance; ${remedy}`);
    }
    if (!isSystemHost(hostId) && wanted?.has(hostId) !== false) add(hostId, values[0] as number);
    const pause = context.checkpoint(SERIES_WORK);
    if (pause !== undefined) await pause;
  }
  return [...warnings, ...infos];
}

/** The hosts that have the query's labels. A matcher is not enough: it also accepts a label of a series. */
async function labelledHosts(
  { labels, scope }: TopQuery,
  context: QueryContext,
): Promise<ReadonlySet<string> | undefined> {
  if (Object.keys(labels).length === 0) return undefined;
  const { cohorts } = await selectHosts(context, { scope, labels, metrics: [] });
  return new Set(cohorts.flatMap(({ hostIds }) => hostIds));
}

function promqlOf({ source, range, labels, function: name }: TopQuery): { text: string; timeMs: number } {
  const [startMs, endMs] = [Math.round(range.start * 1_000), Math.round(range.end * 1_000)];
  const rangeMs = Math.max(1, endMs - startMs);
  if ('expression' in source) {
    const inner = format(source.expression);
    const stepSeconds = Math.ceil(rangeMs / 1_000 / SUBQUERY_STEPS);
    const text = name === 'last' ? inner : callOf(name, `(${inner})[${rangeMs}ms:${stepSeconds}s]`);
    return { text, timeMs: endMs };
  }
  const matchers = [...source.matchers, ...hostMatchers(labels)].map(
    ({ name: label, type, value }) => JSON.stringify(label) + type + JSON.stringify(value),
  );
  // A PromQL range excludes its start and includes its end, so it must end one millisecond earlier.
  return { text: callOf(name, `{${matchers.join(',')}}[${rangeMs}ms]`), timeMs: endMs - 1 };
}

function callOf(name: TopFunction, range: string): string {
  if (name === 'p95') return `quantile_over_time(0.95, ${range})`;
  return name === 'rate' ? `rate(${range})` : `${name}_over_time(${range})`;
}

/** Matchers that let the scan skip other hosts. A label that PromQL renames or drops gets none. */
function hostMatchers(labels: TopQuery['labels']): Matcher[] {
  const reserved = targetLabels('', {});
  return Object.entries(labels)
    .filter(([name, value]) => value !== '' && /^[a-z]\w*$/i.test(name) && !(name in reserved))
    .map(([name, value]) => ({ name, type: '=', value }));
}
