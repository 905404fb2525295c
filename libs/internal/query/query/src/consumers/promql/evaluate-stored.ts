/** Evaluates PromQL over the stored series, with push-down if other brokers have some of the partitions. */
import {
  evaluate,
  LimitError,
  type EvaluateOptions,
  type Expression,
  type QueryResult,
} from '@ringwatch/promql';
import { evaluateDistributed, OrderDependent } from '@ringwatch/promql/internal';
import type { StoredQuery } from '../../port/fragment-batch.ts';
import { limitFault } from '../../runtime/query-limits.ts';
import type { SeriesOwners } from '../../select/series-owners.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import { FragmentCaller } from '../push-down/fragment-caller.ts';
import { parseCached } from './parse-cache.ts';
import { StoredSeries } from './select-series.ts';

export const LOOKBACK_MS = 300_000;
/** The request of each fragment carries the whole expression. */
const PUSHED_CHARACTERS_MAX = 16 * 1024;

export function evaluateStored(
  query: StoredQuery,
  context: QueryContext,
  owners?: SeriesOwners,
  onResult?: EvaluateOptions['onResult'],
): Promise<QueryResult> {
  const { text, time, lookbackMs, scope } = query;
  const expression = parseCached(text);
  const source = new StoredSeries(context, scope, {
    ...query,
    expression,
    onSelected: owners?.record,
    onTruncated: (hostId) => owners?.truncatedHosts.add(hostId),
  });
  const options = { ...context.evaluationOptions, source, time, lookbackMs, onResult };
  const pushesDown = context.remotePartitions.length > 0 && text.length <= PUSHED_CHARACTERS_MAX;
  const result = pushesDown
    ? pushDown(query, expression, context, options, owners)
    : evaluate(expression, options);
  return result.then(
    (evaluated) => source.annotate(evaluated),
    (error: unknown) => {
      if (!(error instanceof LimitError)) throw error;
      throw limitFault(context.limits, error.limit, error.needed, error.factor);
    },
  );
}

async function pushDown(
  query: StoredQuery,
  expression: Expression,
  context: QueryContext,
  options: EvaluateOptions,
  owners: SeriesOwners | undefined,
): Promise<QueryResult> {
  const { seriesRead, samplesRead } = context;
  try {
    return await evaluateDistributed(expression, options, new FragmentCaller(query, context, owners).run);
  } catch (error) {
    // Groups that can be merged need more memory than other groups.
    if (!(error instanceof OrderDependent || error instanceof LimitError)) throw error;
    context.profile?.declinePushDown(error instanceof LimitError ? error.reason : 'order_dependent');
    context.resetSeries(seriesRead);
    context.resetSamples(samplesRead);
    return evaluate(expression, options);
  }
}
