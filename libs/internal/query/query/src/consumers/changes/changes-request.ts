/** Validates a query of the kind `changes`. */
import type { QueryRequest } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { parse, selectorsOf, type Matcher } from '@ringwatch/promql';
import type { Periods } from './step-values.ts';

export interface ChangesRequest {
  readonly periods: Periods;
  /** A series must match any of them. */
  readonly selectors: readonly (readonly Matcher[])[];
  readonly hostIds: readonly string[] | undefined;
  readonly scope: readonly string[] | undefined;
  readonly k: number;
}

const K_MAX = 100;
const SELECTORS_MAX = 100;
const RANGE_STEPS_MAX = 32;
const BASELINE_STEPS_MAX = 1_000;

/** @throws {Fault} `invalid_argument`. */
export function parseChangesRequest(request: QueryRequest): ChangesRequest {
  const { name: hostId, limit: k, selectors: expressions } = request;
  if (hostId === '' && expressions.length === 0) throw invalid('give a host or a selector');
  if (k < 1 || k > K_MAX) throw invalid(`the limit is ${k}; use 1 to ${K_MAX}`);
  return {
    periods: parsePeriods(request),
    selectors: expressions.length === 0 ? [[]] : parseSelectors(expressions),
    hostIds: hostId === '' ? undefined : [hostId],
    scope: request.onlyHosts?.patterns,
    k,
  };
}

function parsePeriods({ startMs = 0, endMs = 0, lookbackMs: baselineMs }: QueryRequest): Periods {
  const rangeMs = endMs - startMs;
  if (rangeMs <= 0) throw invalid('the range is empty or in the future; use an earlier start');
  const baselineMaxMs = BASELINE_STEPS_MAX * rangeMs;
  if (baselineMs <= 0 || baselineMs > baselineMaxMs) {
    const limit = `it must be positive and at most ${BASELINE_STEPS_MAX} times the range of ${rangeMs} ms`;
    throw invalid(`the baseline is ${baselineMs} ms, and ${limit}; change the baseline or the range`);
  }
  const steps = Math.min(RANGE_STEPS_MAX, Math.floor(baselineMaxMs / baselineMs));
  return { baselineStartMs: Math.max(0, startMs - baselineMs), startMs, endMs, stepMs: rangeMs / steps };
}

/** An expression stands for its selectors, so that a client can pass the query of a chart or a rule. */
function parseSelectors(expressions: readonly string[]): (readonly Matcher[])[] {
  const all = expressions.flatMap((text) => selectorsOf(parse(text)));
  const distinct = new Map(all.map(({ matchers }) => [JSON.stringify(matchers), matchers]));
  if (distinct.size === 0 || distinct.size > SELECTORS_MAX)
    throw invalid(`the expressions have ${distinct.size} selectors; use 1 to ${SELECTORS_MAX}`);
  return [...distinct.values()];
}

function invalid(detail: string): Fault {
  return new Fault('invalid_argument', `cannot rank changes: ${detail}`, { reason: 'query_invalid' });
}
