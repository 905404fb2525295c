/** Evaluates the expression of a rule, with the rule's isolation. */
import {
  INPUT_QUOTA,
  REDUCED_INPUT_QUOTA,
  shareAmongHosts,
  type InputPolicy,
  type RuleQuery,
  type RuleQueryResult,
  type RuleSample,
} from '@ringwatch/alerting';
import { Fault } from '@ringwatch/kernel';
import type { Series } from '@ringwatch/promql';
import type { Buckets, Histogram } from '@ringwatch/promql/internal/histograms';
import { QUERY_LIMIT } from '../../runtime/query-limits.ts';
import { SeriesOwners } from '../../select/series-owners.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import { evaluateStored, LOOKBACK_MS } from '../promql/evaluate-stored.ts';
import { markLateHosts, omitInactiveHosts } from './inactive-hosts.ts';

type RuleExpression = Omit<RuleQuery, 'templates'>;
type RuleSamples = Pick<RuleQueryResult, 'samples' | 'truncatedHosts'>;

export async function evaluateRule(query: RuleExpression, context: QueryContext): Promise<RuleSamples> {
  if (query.isolation !== 'hosts') return evaluateInstant(query, context);
  const { alertDigests = [] } = query;
  try {
    return await evaluateInstant(query, context, { alertDigests, quota: INPUT_QUOTA });
  } catch (error) {
    if (!(error instanceof Fault) || error.reason !== QUERY_LIMIT) throw error;
    context.resetSeries();
    context.resetSamples();
    return evaluateInstant(query, context, { alertDigests, quota: REDUCED_INPUT_QUOTA });
  }
}

async function evaluateInstant(
  { expression, timeMs, queryOffsetMs = 0, samplesMax, isolation, marksLateHosts }: RuleExpression,
  context: QueryContext,
  inputPolicy?: InputPolicy,
): Promise<RuleSamples> {
  const owners = new SeriesOwners();
  const query = {
    text: expression,
    time: Math.round(timeMs - queryOffsetMs),
    lookbackMs: LOOKBACK_MS,
    scope: undefined,
    onlySelfReports: isolation === 'system',
    inputPolicy,
  };
  const { value } = await evaluateStored(query, context, owners);
  if (value.type === 'scalar') return { samples: [{ labels: {}, value: value.value }] };
  if (value.type !== 'vector')
    throw new Fault('invalid_argument', `the result is a ${value.type}; use an instant vector or a scalar`);
  const toSample = ({ labels, values, histograms }: Series): RuleSample => ({
    labels,
    value: values[0] as number,
    isReported: owners.isReported(labels),
    ...(histograms?.[0] !== undefined && { histogram: detach(histograms[0]) }),
  });
  if (isolation !== 'hosts') return { samples: value.series.slice(0, samplesMax).map(toSample) };
  const all = value.series.map((series) => ({
    ...toSample(series),
    hostId: owners.selectedHostOf(series.labels),
  }));
  const active = await omitInactiveHosts(all, context);
  const { kept, truncatedHosts } = shareAmongHosts(active, samplesMax);
  for (const hostId of owners.truncatedHosts) truncatedHosts.add(hostId);
  const samples = marksLateHosts === true ? await markLateHosts(kept, timeMs, context) : kept;
  return { samples, truncatedHosts: [...truncatedHosts] };
}

/** Buckets may be views of a whole series' memory, which a message to another thread would copy. */
function detach(histogram: Histogram): Histogram {
  const copy = ({ indexes, counts }: Buckets): Buckets => ({
    indexes: Array.from(indexes),
    counts: Array.from(counts),
  });
  return { ...histogram, positive: copy(histogram.positive), negative: copy(histogram.negative) };
}
