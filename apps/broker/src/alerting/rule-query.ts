/** Runs a rule's expression in the query thread, with the limits of every other query. */
import type { RuleSample, RunRuleQuery } from '@ringwatch/alerting';
import type { QueryRequest } from '@ringwatch/contracts';
import { isRetentionGap } from '@ringwatch/metrics/internal';
import { parseSampleValue } from '@ringwatch/promql';
import type { QueryThread } from '@ringwatch/query';

type JsonSample = readonly [time: number, value: string];

type InstantResult =
  | { readonly resultType: 'scalar'; readonly result: JsonSample }
  | {
      readonly resultType: 'vector';
      readonly result: readonly { readonly metric: RuleSample['labels']; readonly value: JsonSample }[];
    };

const INSTANT_QUERY = {
  kind: 'query',
  stepMs: 0,
  selectors: [],
  name: '',
  lookbackMs: 0,
} satisfies Partial<QueryRequest>;

export function ruleQueryOf(thread: Pick<QueryThread, 'run'>): RunRuleQuery {
  return async ({ expression, timeMs: endMs, samplesMax: limit }, signal) => {
    const request = { ...INSTANT_QUERY, expression, endMs, limit, tracksOwners: true };
    const { data, end, isReported } = await thread.run('prometheus', request, signal);
    const { resultType, result } = JSON.parse(Buffer.concat(data).toString()) as InstantResult;
    const series = resultType === 'scalar' ? [{ metric: {}, value: result }] : result;
    const samples = series.map(({ metric, value }, i) => ({
      labels: metric,
      value: numberOf(value),
      isReported: isReported?.[i],
    }));
    // Expired or evicted data never returns. As a gap, it would keep the rule's alerts from ever resolving.
    const gaps = (end.completeness?.missing ?? []).filter((gap) => !isRetentionGap(gap));
    return { samples, gaps: gaps.map(({ why }) => why) };
  };
}

function numberOf([, text]: JsonSample): number {
  return parseSampleValue(text) ?? Number.NaN;
}
