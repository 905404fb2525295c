/** Runs a rule's expression and templates in the query thread, with the limits of every other query. */
import { compileTemplate, type RuleSample, type Template } from '@ringwatch/alerting';
import { expandTemplates, type RuleQuery, type RuleQueryResult } from '@ringwatch/alerting/internal';
import type { QueryRequest } from '@ringwatch/contracts';
import { isRetentionGap } from '@ringwatch/metrics/internal';
import { parseSampleValue } from '@ringwatch/promql';
import { LRUCache } from 'lru-cache';
import type { QueryContext } from '../query-context.ts';
import { runPrometheusQuery, type PrometheusResult } from './prometheus-query.ts';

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

/** The size counts characters. */
const compiledTemplates = new LRUCache<string, Template>({
  maxSize: 1_000_000,
  sizeCalculation: (_, text) => 100 + text.length,
  memoMethod: compileTemplate,
});

export async function runRuleQuery(query: RuleQuery, context: QueryContext): Promise<RuleQueryResult> {
  const { expression, timeMs: endMs, samplesMax: limit } = query;
  const request = { ...INSTANT_QUERY, expression, endMs, limit, tracksOwners: true };
  const { samples, gaps } = decodeResult(await runPrometheusQuery(request, context));
  let bytes = 0;
  const expansions = await expandTemplates(query.templates, samples, {
    compile: (text) => compiledTemplates.memo(text),
    checkpoint(characters) {
      bytes += 2 * characters;
      context.checkMemory(bytes);
      return context.checkpoint(characters);
    },
  });
  return { samples, gaps, expansions };
}

export function decodeResult({
  data,
  end,
  isReported,
}: PrometheusResult): Omit<RuleQueryResult, 'expansions'> {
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
}

function numberOf([, text]: JsonSample): number {
  return parseSampleValue(text) ?? Number.NaN;
}
