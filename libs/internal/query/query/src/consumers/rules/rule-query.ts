/** Runs a rule's expression and templates in the query thread, with the limits of every other query. */
import {
  compileTemplate,
  expandTemplates,
  type RuleQuery,
  type RuleQueryResult,
  type RuleSample,
  type Template,
} from '@ringwatch/alerting';
import { Fault } from '@ringwatch/kernel';
import { isRetentionGap } from '@ringwatch/metrics';
import type { Missing } from '@ringwatch/replica';
import { LRUCache } from 'lru-cache';
import type { QueryContext } from '../../sources/query-context.ts';
import { evaluateRule } from './rule-samples.ts';

/** Templates stop after this part of the query's timeout, so that their alerts still fire. */
const TEMPLATES_UNTIL_PART = 0.5;
const TIMED_OUT = 'the templates of the rule exceed their time limit';
const SAMPLE_BYTES = 500;
const EXPANSION_WORK = 100;

/** The size counts characters. */
const compiledTemplates = new LRUCache<string, Template>({
  maxSize: 1_000_000,
  sizeCalculation: (_, text) => 100 + text.length,
  memoMethod: compileTemplate,
});

export async function runRuleQuery(query: RuleQuery, context: QueryContext): Promise<RuleQueryResult> {
  const { timeMs, externalLabels, externalUrl } = query;
  const deadlineMs = performance.now() + context.limits.timeoutMs * TEMPLATES_UNTIL_PART;
  const result = await evaluateRule(query, context);
  const gaps = listOpenGaps(query, context);
  let bytes = 0;
  const runQuery = async (text: string): Promise<readonly RuleSample[] | string> => {
    const outcome = await runTemplateQuery(text, query, deadlineMs, context);
    if (typeof outcome === 'string') return outcome;
    if (bytes + outcome.length * SAMPLE_BYTES > context.limits.memoryBytesMax / 2)
      return 'the results of the templates exceed their memory limit';
    bytes += outcome.length * SAMPLE_BYTES;
    return outcome;
  };
  const expansions = await expandTemplates(query.templates, result.samples, {
    timeMs,
    externalLabels,
    externalUrl,
    runQuery,
    isLate: () => performance.now() > deadlineMs,
    compile: (text) => compiledTemplates.memo(text),
    checkpoint(characters) {
      bytes += 2 * characters;
      context.checkMemory(bytes);
      return context.checkpoint(EXPANSION_WORK + characters);
    },
  });
  return { ...result, gaps, expansions, samplesRead: context.samplesRead, work: context.work };
}

/** @returns the reason if the query fails, so that only its template fails. */
async function runTemplateQuery(
  expression: string,
  query: RuleQuery,
  deadlineMs: number,
  context: QueryContext,
): Promise<readonly RuleSample[] | string> {
  const timeoutMs = Math.ceil(deadlineMs - performance.now());
  if (timeoutMs <= 0) return TIMED_OUT;
  const deadline = new AbortController();
  const timer = setTimeout(() => deadline.abort(new Fault('deadline_exceeded', TIMED_OUT)), timeoutMs);
  try {
    const nested = context.nested(deadline.signal);
    const { samples } = await evaluateRule(
      { expression, timeMs: query.timeMs, samplesMax: Infinity },
      nested,
    );
    const gaps = listOpenGaps(query, nested);
    return gaps.length === 0 ? samples : `its result is partial: ${gaps[0]}`;
  } catch (error) {
    if (context.signal.aborted || !(error instanceof Fault)) throw error;
    return error.detail;
  } finally {
    clearTimeout(timer);
  }
}

/**
 * Omits expired and evicted data, and accepted losses. They never return, so as gaps they would keep the
 * rule's alerts from resolving.
 */
function listOpenGaps({ acceptedLosses = [] }: RuleQuery, { gaps }: QueryContext): string[] {
  // The gap of corrupt data may span the whole query. A later corruption raises its own alert.
  const isAccepted = ({ cause, to = Infinity }: Missing): boolean =>
    acceptedLosses.some((loss) => loss.cause === cause && (cause === 'corrupt' || to <= loss.until));
  return gaps.filter((gap) => !isRetentionGap(gap) && !isAccepted(gap)).map(({ why }) => why);
}
