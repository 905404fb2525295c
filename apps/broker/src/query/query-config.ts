import {
  DEFAULT_QUERY_LIMITS as DEFAULTS,
  scaleQueryLimits,
  type QueryLimits,
} from '@ringwatch/query/limits';
import { durationMsField } from '@ringwatch/service';
import { z } from 'zod';

const limit = (value: number, description: string): z.ZodDefault<z.ZodNumber> =>
  z.number().int().min(1).default(value).describe(description);

const MIB = 1024 * 1024;
const cacheBytes = (value: number, what: string): z.ZodDefault<z.ZodNumber> =>
  z.number().int().min(0).default(value).describe(`Size of the cache of ${what}; 0 turns it off`);

/** The broker's flags for queries. */
export const queryConfig = z.object({
  queryStepsMax: limit(DEFAULTS.stepsMax, 'Maximum number of steps of a range query'),
  querySeriesMax: z.number().int().min(1).optional().meta({
    description: 'Maximum number of series that a query selects',
    defaultText: '500,000 to 2 million, by --memory-bytes',
  }),
  querySamplesMax: z.number().int().min(1).optional().meta({
    description: 'Maximum number of samples that a query reads',
    defaultText: 'no limit',
  }),
  queryMemoryBytesMax: z.number().int().min(1).optional().meta({
    description: "Maximum size of a query's intermediate results, and of its response",
    defaultText: 'up to 1 GiB, by --memory-bytes',
  }),
  queryTimeoutMs: durationMsField(DEFAULTS.timeoutMs, 'Maximum duration of a query', { minMs: 1 }),
  slowQueryMs: durationMsField(
    1_000,
    'Log the queries that take this long or exceed a limit; 0 turns the log off',
    { minMs: 0 },
  ),
  queryConcurrencyMax: limit(
    DEFAULTS.concurrencyMax,
    'Large queries that run at once; small queries and rules never wait for them',
  ),
  queryResultCacheBytes: cacheBytes(64 * MIB, 'PromQL range query results'),
  queryChunkCacheBytes: cacheBytes(128 * MIB, 'chunks that were read from Redis'),
  queryHeadBytes: z.number().int().min(0).optional().meta({
    description: 'Size of the cache of recent samples and of the series index; 0 turns it off',
    defaultText: 'the part of --memory-bytes that series and queries leave',
  }),
  queryPushDown: z
    .boolean()
    .default(true)
    .describe(
      'Let other brokers evaluate parts of PromQL queries over the partitions that this broker lacks',
    ),
  querySource: z
    .enum(['local', 'peer'])
    .default('local')
    .describe("Which replicas queries read: this broker's, or another broker's (for diagnosis)"),
});

export type QueryConfig = z.output<typeof queryConfig>;

export function queryLimitsOf(config: QueryConfig, budgetBytes: number): QueryLimits {
  const scaled = scaleQueryLimits(budgetBytes);
  return {
    stepsMax: config.queryStepsMax,
    seriesMax: config.querySeriesMax ?? scaled.seriesMax,
    samplesMax: config.querySamplesMax ?? DEFAULTS.samplesMax,
    memoryBytesMax: config.queryMemoryBytesMax ?? scaled.memoryBytesMax,
    sharedBytesMax: budgetBytes,
    timeoutMs: config.queryTimeoutMs,
    concurrencyMax: config.queryConcurrencyMax,
  };
}
