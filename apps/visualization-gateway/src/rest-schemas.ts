/**
 * What REST requests hold and answers give. These schemas validate requests, and the OpenAPI document is
 * made from them, so the two cannot disagree.
 */
import { RIGHTS } from '@ringwatch/access';
import { FAULT_CODES } from '@ringwatch/kernel';
import { LIMITS_CEILING, timeUnitFault } from '@ringwatch/metrics';
import { z } from 'zod';

const HOSTS_LIMIT_MAX = 1_000;
const HOSTS_LIMIT_DEFAULT = 100;
export const REPORTS_LIMIT_DEFAULT = 1_000;
const NAMES_LIMIT_MAX = 1_000;
const NAMES_LIMIT_DEFAULT = 100;
const METRICS_MAX = 100;
const STEPS_MAX = 11_000;
/** An increase of a counter needs two. */
const LATEST_COUNT_MAX = 2;
/** Before a brace a name has no comma and no equals sign, so that `a=max,b=min` is not one. */
const AGGREGATE = /^(?:[^,={]{0,4096}(?:\{[\s\S]{1,4096}\})?=)?(?:avg|min|max|last|increase)$/;
const LABELS_MAX = 32;
/** Characters of a wrong parameter that its refusal repeats. */
const GIVEN_SHOWN = 64;
/** name=value; name:value, as version 0.1.0 had it, is still taken. */
const LABEL = /^[^=:]{1,128}[=:][\s\S]{0,256}$/;
/** Settings may raise the brokers' limits, up to these. */
const { hostIdBytesMax: ID_LENGTH_MAX, seriesKeyBytesMax: KEY_LENGTH_MAX } = LIMITS_CEILING;

/** A parameter that may be repeated; once is a list of one. */
function repeatable<T extends z.ZodType>(item: T, most: number) {
  return z
    .preprocess(
      (value) => (value === undefined || Array.isArray(value) ? value : [value]),
      z.array(item).max(most),
    )
    .default([]);
}

const hostId = z.string().min(1).max(ID_LENGTH_MAX).meta({ description: 'Id of a host', example: 'web-1' });
/**
 * A number as JSON writes it: what our own answers hold may be asked for again. `Number()` would take more.
 */
const DECIMAL = /^\d+(\.\d+)?(e[+-]?\d+)?$/i;

/** A parameter that is a number. Another text is left as it is, for `number` to refuse. */
function numeric<T extends z.ZodType>(number: T) {
  return z.preprocess(
    (value) => (typeof value === 'string' && DECIMAL.test(value) ? Number(value) : value),
    number,
  );
}

/** Says what was given in place of a number that is `wanted`: it came as text, so no type tells. */
function insteadOf(wanted: string) {
  const given = (input: unknown): string =>
    typeof input === 'string' ? JSON.stringify(input) : String(input);
  return {
    error: ({ input }: { input?: unknown }) => `${given(input).slice(0, GIVEN_SHOWN)} is not ${wanted}`,
  };
}

const unixSeconds = z
  .number(insteadOf('a time in Unix seconds, as 1700000000 or 1700000000.25'))
  .min(0)
  .refine((time) => timeUnitFault(time) === undefined, {
    error: ({ input }) => timeUnitFault(Number(input))?.detail ?? '',
  });
const seconds = numeric(unixSeconds).meta({ description: 'Unix seconds, a fraction allowed' });
const count = (most: number) =>
  z
    .number(insteadOf(`a whole number of 1 to ${most}`))
    .int()
    .min(1)
    .max(most);
const limitOf = (byDefault: number, most: number) => numeric(count(most)).default(byDefault);
const metricNames = repeatable(z.string().min(1).max(KEY_LENGTH_MAX), METRICS_MAX).meta({
  description: 'Metric names or series keys; a name stands for all its series. None: all metrics',
  example: ['load1'],
});
const status = z.enum(['online', 'late', 'offline']).meta({
  id: 'HostStatus',
  description: 'late: more than one and a half intervals without a report; offline: three or more',
});

/** Of two values for one name no host has both; taking one of them would answer another question. */
const labelFilter = repeatable(z.string().regex(LABEL, 'expected name=value'), LABELS_MAX)
  .refine((labels) => new Set(labels.map((label) => label.split(/[=:]/, 1)[0])).size === labels.length, {
    error: 'a label is given twice: a host has one value of each',
  })
  .meta({
    description: 'Only hosts with this label, name=value; repeat for other labels, all of which they have',
    example: ['rack=r7'],
  });

export const hostsQuery = z.strictObject({
  after: z.string().max(ID_LENGTH_MAX).default('').meta({ description: 'Go on after this host id' }),
  limit: limitOf(HOSTS_LIMIT_DEFAULT, HOSTS_LIMIT_MAX),
  status: status.optional(),
  label: labelFilter,
});

export const hostPath = z.strictObject({ hostId });

export const metricsQuery = z
  .strictObject({
    host: hostId,
    at: seconds.optional().meta({ description: 'The report of exactly this time' }),
    start: seconds.optional().meta({ description: 'From this time on …' }),
    end: seconds.optional().meta({ description: '… to before this time' }),
    metrics: metricNames,
    step: numeric(z.number(insteadOf('a number of seconds, at least 1')).min(1))
      .optional()
      .meta({
        description:
          'One report for each step of so many seconds, which begins at a multiple of it; at most 11,000',
        example: 60,
      }),
    aggregate: repeatable(
      z
        .string()
        .regex(AGGREGATE, 'expected avg, min, max, last or increase, or metric=max; repeat it for more'),
      METRICS_MAX,
    ).meta({
      description:
        'What the values of a step come to: max; or metric=max of one metric, repeat for more. ' +
        'Default: the last one of counters, the average of all else',
      example: ['load1=max'],
    }),
    limit: numeric(count(STEPS_MAX))
      .optional()
      .meta({ description: `Default: ${REPORTS_LIMIT_DEFAULT}, or all steps` }),
  })
  .refine(({ at, step }) => at === undefined || step === undefined, {
    error: 'at excludes step',
    path: ['at'],
  })
  .refine(
    ({ at, start, end }) => (at !== undefined) !== (start !== undefined && end !== undefined),
    'give either at, or start and end',
  )
  .refine(({ at, start, end }) => at === undefined || (start === undefined && end === undefined), {
    error: 'at excludes start and end',
    path: ['at'],
  })
  .refine(({ start = 0, end = Infinity }) => start < end, {
    error: 'it is not before end',
    path: ['start'],
  });

export const aggregateQuery = z
  .strictObject({
    metric: z.string().min(1).max(KEY_LENGTH_MAX).meta({
      description: 'A metric name, which stands for all its series, or a series key',
      example: 'load1',
    }),
    start: seconds.meta({ description: 'From the step on that has this time …' }),
    end: seconds.meta({ description: '… to the end of that before this time' }),
    step: numeric(z.number(insteadOf('a number of seconds')).min(0))
      .default(0)
      .meta({
        description:
          'Length of a step, a multiple of the windows of packed history, which are 600 s unless the ' +
          'brokers have others. At most 11,000',
        example: 3600,
      }),
    function: z.enum(['avg', 'min', 'max', 'increase', 'last']).optional().meta({
      description:
        'What each series comes to in a step: avg, min or max of a gauge, increase or last of a counter',
    }),
    together: z
      .enum(['avg', 'sum', 'min', 'max'])
      .default('avg')
      .meta({ description: 'What these values of all series come to' }),
    label: labelFilter,
  })
  .refine(({ start, end }) => start < end, { error: 'it is not before end', path: ['start'] });

export const latestQuery = z
  .strictObject({
    host: repeatable(hostId, HOSTS_LIMIT_MAX).meta({ description: 'Only these hosts. None: all, in pages' }),
    metrics: metricNames,
    after: z.string().max(ID_LENGTH_MAX).default('').meta({ description: 'Go on after this host id' }),
    limit: limitOf(HOSTS_LIMIT_DEFAULT, HOSTS_LIMIT_MAX),
    at: seconds.optional().meta({
      description:
        'The newest reports at this time: dated then or up to ten minutes before, or three intervals of ' +
        'a host that reports less often. Hosts without one are left out',
    }),
    count: limitOf(1, LATEST_COUNT_MAX).meta({
      description: 'With at: 2 gives of each host the report before, too, the newest first',
    }),
  })
  .refine(({ at, count }) => at !== undefined || count === 1, { error: 'it needs at', path: ['count'] });

const afterName = z.string().max(KEY_LENGTH_MAX).default('').meta({ description: 'Go on after this name' });

export const metricNamesQuery = z.strictObject({
  prefix: z
    .string()
    .max(KEY_LENGTH_MAX)
    .default('')
    .meta({ description: 'Only names that begin so', example: 'cpu_' }),
  after: afterName,
  limit: limitOf(NAMES_LIMIT_DEFAULT, NAMES_LIMIT_MAX),
});

export const labelsQuery = z.strictObject({
  after: afterName,
  limit: limitOf(NAMES_LIMIT_DEFAULT, NAMES_LIMIT_MAX),
});

const completeness = {
  partial: z.boolean().meta({ description: 'True when something is missing' }),
  missing: z.array(z.string()).meta({ description: 'What is missing, in words' }),
  stalenessMs: z.number().meta({ description: 'Age of what the answer reflects, milliseconds' }),
};
const clockWentBackFrom = z
  .number()
  .optional()
  .meta({ description: "The host's clock went back: earlier reports were dated up to this, Unix seconds" });
const labels = z.record(z.string(), z.string());
const metrics = z
  .record(z.string(), z.number())
  .meta({ example: { load1: 0.25, 'cpu_seconds_total{cpu="0",mode="user"}': 12.5 } });

export const host = z
  .object({
    hostId,
    status,
    firstSeen: z.number().meta({ description: 'When its first report arrived, Unix seconds' }),
    lastSeen: z.number().meta({ description: 'When its newest report arrived, Unix seconds' }),
    intervalMs: z.number(),
    labels,
    latestTimestamp: z.number().meta({ description: 'Of its newest report, Unix seconds' }),
    clockWentBackFrom,
  })
  .meta({ id: 'Host' });

export const hostsAnswer = z
  .object({ hosts: z.array(host), nextAfter: z.string().optional(), total: z.number(), ...completeness })
  .meta({ id: 'Hosts' });

const report = z
  .object({ timestamp: z.number(), metrics, late: z.boolean().optional() })
  .meta({ id: 'Report', description: 'As it was reported' });

export const metricsAnswer = z
  .object({
    host: z.string(),
    reports: z.array(report),
    nextStart: z.number().optional().meta({ description: 'Ask again from here; absent at the end' }),
    tier: z.string().optional().meta({
      description: 'What steps were computed from: reports, or hours where summaries of whole hours would do',
    }),
    ...completeness,
  })
  .meta({ id: 'Metrics' });

export const aggregateAnswer = z
  .object({
    steps: z.array(
      z.object({
        timestamp: z.number().meta({ description: 'When it begins, Unix seconds' }),
        value: z.number(),
        series: z.number().meta({ description: 'How many series have a value' }),
      }),
    ),
    ...completeness,
  })
  .meta({ id: 'Aggregate', description: 'Steps that have any value, oldest first' });

export const latestAnswer = z
  .object({
    reports: z.array(
      z.object({
        hostId,
        timestamp: z.number(),
        intervalMs: z.number().optional(),
        labels: labels.optional(),
        metrics,
        clockWentBackFrom,
        late: z.boolean().optional(),
      }),
    ),
    nextAfter: z.string().optional(),
    ...completeness,
  })
  .meta({ id: 'Latest' });

const hostsWithName = z.number().meta({ description: 'Hosts whose newest report has it' });

export const metricNamesAnswer = z
  .object({
    metrics: z.array(
      z.object({ name: z.string().meta({ example: 'cpu_seconds_total' }), hosts: hostsWithName }),
    ),
    nextAfter: z.string().optional(),
    ...completeness,
  })
  .meta({ id: 'MetricNames' });

export const labelsAnswer = z
  .object({
    labels: z.array(
      z.object({
        name: z.string().meta({ example: 'rack' }),
        values: z.number().meta({ description: 'Different values that it has' }),
        hosts: hostsWithName,
      }),
    ),
    nextAfter: z.string().optional(),
    ...completeness,
  })
  .meta({ id: 'Labels' });

export const clusterAnswer = z
  .looseObject({})
  .meta({ id: 'Cluster', description: 'What GET /api/v1/cluster of a broker answers, described there' });

export const limitsAnswer = z
  .object({
    uses: z
      .array(
        z.object({
          client: z.string().meta({ description: 'Id of its token' }),
          name: z.string(),
          limit: z.string().meta({ description: 'As the access rules name it', example: 'reportsPerSecond' }),
          used: z.number(),
          max: z.number(),
        }),
      )
      .meta({ description: 'The nearest to its limit first' }),
    missing: z.array(z.string()).meta({ description: 'Why brokers did not tell' }),
  })
  .meta({ id: 'Limits' });

export const statusAnswer = z
  .object({
    brokers: z.object({
      state: z.enum(['connecting', 'live', 'stale', 'unavailable']),
      sinceMs: z.number().meta({ description: 'When the state began, Unix milliseconds' }),
      since: z.number().meta({ description: 'Use sinceMs. The same time in Unix seconds', deprecated: true }),
      missing: z.array(z.string()),
      httpAddress: z.string().nullable().meta({
        description: 'Where the broker that is followed takes reports over HTTP; null until it said so',
        example: '127.0.0.1:7101',
      }),
      queries: z.record(z.string(), z.enum(['ok', 'failing', 'probing'])).meta({
        description:
          'By broker address. failing: left out for a while; probing: one query finds out if it is back',
      }),
    }),
    live: z.object({
      viewers: z.number(),
      channels: z.number(),
      hosts: z.number().meta({ description: 'Hosts that are shown' }),
      hostsTotal: z.number().meta({ description: 'All that reported: more than shown at the limit' }),
      framesEncoded: z.number(),
      framesSent: z.number(),
    }),
    settings: z.object({
      intervalMs: z.number(),
      source: z
        .string()
        .meta({ description: 'Where they come from: consul, embedded, redis, snapshot or none' }),
      version: z.string().meta({ description: 'epoch-index; greater means later', example: '1-7' }),
      ageMs: z.number().nullable().meta({ description: 'null when no source ever answered' }),
    }),
    backends: z.record(z.string(), z.string()),
    client: z
      .object({ name: z.string(), hasSession: z.boolean().meta({ description: 'It has signed in' }) })
      .nullable()
      .meta({ description: 'Who asks; null where there are no access rules' }),
    rights: z.array(z.enum([...RIGHTS, 'read:*'])).meta({ description: 'What the client that asks may do' }),
  })
  .meta({ id: 'Status' });

export const signInBody = z
  .object({
    token: z.string().min(1).max(1_024).meta({ description: 'As `ringwatch access token` made it' }),
  })
  .meta({ id: 'SignIn' });

export const problem = z
  .object({
    type: z.string(),
    title: z.string(),
    status: z.number(),
    detail: z.string(),
    code: z.enum(FAULT_CODES),
    reason: z.string().meta({ description: 'Finer than the code, stable', example: 'host_not_found' }),
  })
  .meta({ id: 'Problem', description: 'RFC 9457' });
