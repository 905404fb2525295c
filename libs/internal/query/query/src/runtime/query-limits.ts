/** The limits of queries, which the broker derives from its flags and its memory. */
import { Fault } from '@ringwatch/kernel';

export interface QueryLimits {
  /** Evaluation times of a range query or a subquery. */
  readonly stepsMax: number;
  /** Series that the selectors of a query return. */
  readonly seriesMax: number;
  /** Samples that a query decodes. Memory and time already bound a query, so it has no default. */
  readonly samplesMax: number;
  /** Bytes of samples and results that a query holds at once. */
  readonly memoryBytesMax: number;
  /** The same for all running queries together. */
  readonly sharedBytesMax: number;
  readonly timeoutMs: number;
  /** Large queries that run at once. Further large queries wait; small queries never do. */
  readonly concurrencyMax: number;
}

export const DEFAULT_QUERY_LIMITS: QueryLimits = {
  stepsMax: 11_000,
  seriesMax: 500_000,
  samplesMax: Infinity,
  memoryBytesMax: 256 * 1024 * 1024,
  sharedBytesMax: 1024 * 1024 * 1024,
  timeoutMs: 30_000,
  concurrencyMax: 4,
};

/** A query may hold its results and its response at once, so each gets at most half of the budget. */
const QUERY_PART_MAX = 1 / 2;
/** On a large machine, a query's limits grow with this part of the budget, up to this factor. */
const GROWTH = { part: 1 / 8, factorMax: 4 };

/** Returns the default limits of one query, for the budget of all queries. */
export function scaleQueryLimits(budgetBytes: number): Pick<QueryLimits, 'seriesMax' | 'memoryBytesMax'> {
  const { seriesMax, memoryBytesMax } = DEFAULT_QUERY_LIMITS;
  const factor = Math.min(GROWTH.factorMax, Math.max(1, (budgetBytes * GROWTH.part) / memoryBytesMax));
  return {
    seriesMax: Math.floor(seriesMax * factor),
    memoryBytesMax: Math.floor(Math.min(memoryBytesMax * factor, budgetBytes * QUERY_PART_MAX)),
  };
}

const NARROW = 'Select fewer series or a shorter range';
const TEXTS = {
  stepsMax: {
    unit: 'steps',
    flag: '--query-steps-max (RINGWATCH_QUERY_STEPS_MAX)',
    remedy: 'Use a longer step',
  },
  seriesMax: {
    unit: 'series',
    flag: '--query-series-max (RINGWATCH_QUERY_SERIES_MAX)',
    remedy: 'Select fewer series',
  },
  samplesMax: { unit: 'samples', flag: '--query-samples-max (RINGWATCH_QUERY_SAMPLES_MAX)', remedy: NARROW },
  memoryBytesMax: {
    unit: 'bytes of memory',
    flag: '--query-memory-bytes-max (RINGWATCH_QUERY_MEMORY_BYTES_MAX)',
    remedy: NARROW,
  },
  timeoutMs: { unit: 'ms', flag: '--query-timeout-ms (RINGWATCH_QUERY_TIMEOUT_MS)', remedy: NARROW },
} as const;

export type LimitName = keyof typeof TEXTS;

/** The reasons of {@link limitFault}. Such a query is not retried, because every broker would refuse it. */
export const QUERY_LIMIT = 'query_limit';
export const QUERY_TIMEOUT = 'query_timeout';

/**
 * @param needed how much the query needs, if that is known.
 * @param factor multiplies the limit, for the steps of a subquery.
 */
export function limitFault(limits: QueryLimits, name: LimitName, needed?: number, factor = 1): Fault {
  const { unit, flag, remedy } = TEXTS[name];
  const amount = needed === undefined ? 'more than the limit of' : `${needed} ${unit}, and the limit is`;
  const limit = needed === undefined ? `${limits[name]} ${unit}` : String(limits[name] * factor);
  const scope = factor === 1 ? '' : ` for a subquery (${factor} times the flag)`;
  const detail = `the query needs ${amount} ${limit}${scope}. ${remedy}, or raise the broker's ${flag}`;
  return new Fault('out_of_range', detail, { reason: name === 'timeoutMs' ? QUERY_TIMEOUT : QUERY_LIMIT });
}
