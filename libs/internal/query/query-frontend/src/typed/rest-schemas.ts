/**
 * The schemas of REST requests. They validate requests and generate the OpenAPI document, so
 * the two cannot disagree.
 */
import { TIME_FORMS } from '@ringwatch/kernel/text';
import { LIMITS_CEILING, timeUnitFault } from '@ringwatch/metrics';
import { z } from 'zod';
import { cacheParameters } from '../cache/cache-parameters.ts';

const HOSTS_LIMIT_MAX = 1_000;
const HOSTS_LIMIT_DEFAULT = 100;
export const REPORTS_LIMIT_DEFAULT = 1_000;
const NAMES_LIMIT_MAX = 1_000;
const NAMES_LIMIT_DEFAULT = 100;
const METRICS_MAX = 100;
const STEPS_MAX = 11_000;
/** The increase of a counter needs two reports. */
const LATEST_COUNT_MAX = 2;
/** A name has no comma or equals sign before its brace, so `a=max,b=min` is rejected. */
const AGGREGATE = /^(?:[^,={]{0,4096}(?:\{[\s\S]{1,4096}\})?=)?(?:avg|min|max|last|increase)$/;
const PERCENTILE = /^p(100|\d{1,2}(\.\d{1,3})?)$/;
const LABELS_MAX = 32;
const TOP_K_DEFAULT = 10;
const TOP_K_MAX = 1_000;
const CHANGES_K_MAX = 100;
const MATCHES_MAX = 100;
export const TOP_RANGE_SECONDS_DEFAULT = 300;
/** The maximum number of characters of an invalid parameter that an error quotes. */
const GIVEN_SHOWN = 64;
/** `name=value`. */
const LABEL = /^[^=]{1,128}=[\s\S]{0,256}$/;
/** Settings may raise the brokers' limits, up to these. */
const { hostIdBytesMax: ID_LENGTH_MAX, seriesKeyBytesMax: KEY_LENGTH_MAX } = LIMITS_CEILING;

/** A parameter that may be repeated. A single value becomes a list. */
function repeatable<T extends z.ZodType>(item: T, most: number) {
  return z
    .preprocess(
      (value) => (value === undefined || Array.isArray(value) ? value : [value]),
      z.array(item).max(most),
    )
    .default([]);
}

export const hostId = z
  .string()
  .min(1)
  .max(ID_LENGTH_MAX)
  .meta({ description: 'Id of a host', example: 'web-1' });
/** A number in JSON syntax, so that values from a response are valid parameters. `Number()` accepts more. */
const DECIMAL = /^\d+(\.\d+)?(e[+-]?\d+)?$/i;

/** A numeric parameter. Other text is passed on unchanged, so that `number` rejects it. */
function numeric<T extends z.ZodType>(number: T) {
  return z.preprocess(
    (value) => (typeof value === 'string' && DECIMAL.test(value) ? Number(value) : value),
    number,
  );
}

/** An error that quotes the invalid value. Every parameter is text, so a type error would not help. */
function insteadOf(wanted: string) {
  const given = (input: unknown): string =>
    typeof input === 'string' ? JSON.stringify(input) : String(input);
  return {
    error: ({ input }: { input?: unknown }) =>
      input === undefined
        ? `required, and must be ${wanted}`
        : `${given(input).slice(0, GIVEN_SHOWN)} is not ${wanted}`,
  };
}

const unixSeconds = z
  .number(insteadOf(`a time; use ${TIME_FORMS}`))
  .min(0)
  .refine((time) => timeUnitFault(time) === undefined, {
    error: ({ input }) => timeUnitFault(Number(input))?.detail ?? '',
  });
/** `checkQuery` has converted the other forms of a time to Unix seconds. */
export const seconds = numeric(unixSeconds).meta({ override: { type: ['number', 'string'] } });
const describeTime = (role: string) => ({ description: `${role}. Use ${TIME_FORMS}` });
const count = (most: number) =>
  z
    .number(insteadOf(`a whole number of 1 to ${most}`))
    .int()
    .min(1)
    .max(most);
const limitOf = (byDefault: number, most: number) => numeric(count(most)).default(byDefault);
const metricNames = repeatable(z.string().min(1).max(KEY_LENGTH_MAX), METRICS_MAX).meta({
  description: 'Metric names or series keys. A name selects all its series. Default: all metrics',
  example: ['load1'],
});
export const status = z.enum(['online', 'late', 'offline']).meta({
  id: 'HostStatus',
  description: 'late: more than one and a half intervals without a report; offline: three or more',
});

/** A label with two values is rejected: no host has both, and ignoring one would change the query. */
const labelFilter = repeatable(z.string().regex(LABEL, 'expected name=value'), LABELS_MAX)
  .refine((labels) => new Set(labels.map((label) => label.split(/[=:]/, 1)[0])).size === labels.length, {
    error: 'a label is given twice: a host has one value of each',
  })
  .meta({
    description: 'Selects hosts by label, as name=value. Repeat it to require several labels',
    example: ['rack=r7'],
  });

export const hostSource = z
  .enum(['samples', 'both'])
  .meta({ description: 'The host has sent only samples, or both reports and samples' });

export const hostKind = z
  .enum(['machine', 'other'])
  .meta({ description: 'A machine has reports or series of node exporter. Pods and probes are other hosts' });

export const hostsQuery = z.strictObject({
  after: z
    .string()
    .max(ID_LENGTH_MAX)
    .default('')
    .meta({ description: 'Returns the page after this host id' }),
  limit: limitOf(HOSTS_LIMIT_DEFAULT, HOSTS_LIMIT_MAX),
  status: status.optional(),
  source: hostSource.optional(),
  kind: hostKind.optional(),
  retired: z
    .union([z.boolean(), z.enum(['true', 'false']).transform((text) => text === 'true')], {
      error: 'expected true or false',
    })
    .optional()
    .meta({ description: 'Selects only retired hosts, or only the others' }),
  label: labelFilter,
});

export const hostPath = z.strictObject({ hostId });
export const hostQuery = z.strictObject({ id: hostId });

export const metricsQuery = z
  .strictObject({
    host: hostId,
    at: seconds.optional().meta(describeTime('Returns the report with exactly this timestamp')),
    start: seconds.optional().meta(describeTime('The start of the range, inclusive')),
    end: seconds.optional().meta(describeTime('The end of the range, exclusive')),
    metrics: metricNames,
    step: numeric(z.number(insteadOf('a number of seconds, at least 1')).min(1))
      .optional()
      .meta({
        description:
          'Returns one report per step of this many seconds, for at most 11,000 steps. ' +
          'Steps start at multiples of their length',
        example: 60,
      }),
    aggregate: repeatable(
      z
        .string()
        .regex(AGGREGATE, 'expected avg, min, max, last or increase, or metric=max; repeat it for more'),
      METRICS_MAX,
    ).meta({
      description:
        'The function that reduces a step, for all metrics (max) or for one (metric=max). Repeatable. ' +
        'Default: last for counters, avg for other metrics',
      example: ['load1=max'],
    }),
    limit: numeric(count(STEPS_MAX))
      .optional()
      .meta({ description: `Default: ${REPORTS_LIMIT_DEFAULT}, or all steps` }),
    closed: z
      .enum(['start', 'end'], insteadOf('start or end'))
      .optional()
      .meta({
        description:
          'With step: the bound that the range and each step include. With end, minute rollups serve ' +
          'whole minutes. Default: start',
      }),
    layout: z
      .enum(['rows', 'columns'], insteadOf('rows or columns'))
      .optional()
      .meta({ description: 'With step: columns moves the values to the field columns. Default: rows' }),
    ...cacheParameters,
  })
  .refine(({ closed, step }) => closed !== 'end' || step !== undefined, {
    error: 'end needs step',
    path: ['closed'],
  })
  .refine(({ layout, step }) => layout !== 'columns' || step !== undefined, {
    error: 'columns needs step',
    path: ['layout'],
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
    error: 'must be before end',
    path: ['start'],
  });

const oneOf = <const T extends readonly string[]>(names: T) =>
  z.enum(names, insteadOf(`one of ${names.join(', ')}`));

/** One of `names`, or a percentile. */
function oneOfOrPercentile<const T extends readonly string[]>(names: T) {
  const error = insteadOf(`one of ${names.join(', ')} or a percentile such as p95`);
  return z.union([z.enum(names), z.string().regex(PERCENTILE, error)], error);
}

export const aggregateQuery = z
  .strictObject({
    metric: z.string().min(1).max(KEY_LENGTH_MAX).meta({
      description: 'A metric name, which selects all its series, or a series key',
      example: 'load1',
    }),
    start: seconds.meta(describeTime('The start of the range, inclusive')),
    end: seconds.meta(describeTime('The end of the range, exclusive')),
    step: numeric(z.number(insteadOf('a number of seconds')).min(0))
      .default(0)
      .meta({
        description:
          "The step in whole seconds. The default is the brokers' window length of 600, and its multiples " +
          'are fastest. A query has at most 11,000 steps',
        example: 3600,
      }),
    function: oneOfOrPercentile(['avg', 'min', 'max', 'increase', 'rate', 'last'])
      .optional()
      .meta({
        description:
          'Reduces each series over a step: avg, min, max, last or a percentile such as p95 for a gauge; ' +
          'increase, rate or last for a counter',
      }),
    together: oneOfOrPercentile(['avg', 'sum', 'min', 'max'])
      .default('avg')
      .meta({ description: 'Combines the values of all series in a step. p50 is their median' }),
    by: z.string().min(1).max(KEY_LENGTH_MAX).optional().meta({
      description: 'Adds a group for each value of this host label or series label',
      example: 'rack',
    }),
    source: z
      .enum(['all', 'reports'])
      .optional()
      .meta({ description: 'The value reports omits imported series. The default is all' }),
    label: labelFilter,
    ...cacheParameters,
  })
  .refine(({ start, end }) => start < end, { error: 'must be before end', path: ['start'] });

export const topQuery = z
  .strictObject({
    metric: z.string().min(1).max(KEY_LENGTH_MAX).optional().meta({
      description: 'A PromQL series selector. Set either metric or expr',
      example: 'load1',
    }),
    expr: z.string().min(1).optional().meta({
      description: 'A PromQL expression that returns an instant vector with the label instance',
    }),
    k: limitOf(TOP_K_DEFAULT, TOP_K_MAX).meta({ description: 'The number of hosts to return' }),
    order: oneOf(['top', 'bottom'])
      .default('top')
      .meta({ description: 'top returns the highest values, and bottom the lowest' }),
    function: oneOf(['avg', 'max', 'min', 'last', 'rate', 'p95'])
      .optional()
      .meta({
        description:
          'Reduces each series over the range. Default: avg for a gauge, rate for a counter, and last for ' +
          'expr, which evaluates it once, at end',
      }),
    together: oneOf(['avg', 'sum', 'min', 'max']).optional().meta({
      description:
        'Combines the series of a host. Default: sum for rate; otherwise max for top and min for bottom',
    }),
    start: seconds.optional().meta(describeTime('The start of the range. Default: five minutes before end')),
    end: seconds.optional().meta(describeTime('The end of the range, exclusive. Default: now')),
    label: labelFilter,
    ...cacheParameters,
  })
  .refine(({ metric, expr }) => (metric === undefined) !== (expr === undefined), 'give either metric or expr')
  .refine(({ start = -1, end = Infinity }) => start < end, {
    error: 'must be before end',
    path: ['start'],
  });

export const changesQuery = z
  .strictObject({
    host: hostId.optional().meta({ description: 'Ranks the series of this host. Set host, match or both' }),
    match: repeatable(z.string().min(1), MATCHES_MAX).meta({
      description: 'A PromQL selector, or an expression, which stands for its selectors. Repeatable',
      example: ['{job="api"}'],
    }),
    start: seconds.optional().meta(describeTime('The start of the range. Default: 15 minutes before end')),
    end: seconds.optional().meta(describeTime('The end of the range. Default and maximum: now')),
    baseline: numeric(z.number(insteadOf('a number of seconds, at least 1')).min(1))
      .optional()
      .meta({
        description: 'The seconds before start to compare with. Default: four times the range, at least 600',
      }),
    rank: z.enum(['series', 'targets']).optional().meta({
      description:
        'targets ranks the other metrics of the targets that have a matching series. Default: series',
    }),
    histograms: z.enum(['series', 'once']).optional().meta({
      description: 'once ranks a histogram or summary once, by its mean or its count. Default: series',
    }),
    k: limitOf(TOP_K_DEFAULT, CHANGES_K_MAX).meta({ description: 'The number of series to return' }),
    ...cacheParameters,
  })
  .refine(({ host, match }) => host !== undefined || match.length > 0, 'give host, match or both')
  .refine(({ rank, match }) => rank !== 'targets' || match.length > 0, 'rank=targets needs match')
  .refine(({ start = -1, end = Infinity }) => start < end, {
    error: 'must be before end',
    path: ['start'],
  });

export const latestQuery = z
  .strictObject({
    host: repeatable(hostId, HOSTS_LIMIT_MAX).meta({
      description: 'Selects these hosts. Default: all hosts, with pagination',
    }),
    metrics: metricNames,
    after: z
      .string()
      .max(ID_LENGTH_MAX)
      .default('')
      .meta({ description: 'Returns the page after this host id' }),
    limit: limitOf(HOSTS_LIMIT_DEFAULT, HOSTS_LIMIT_MAX),
    at: seconds
      .optional()
      .meta(
        describeTime(
          "Returns each host's latest report at this time. The report may be ten minutes old, or three " +
            'intervals if that is longer. Hosts without such a report are omitted',
        ),
      ),
    count: limitOf(1, LATEST_COUNT_MAX).meta({
      description: "With at, 2 also returns each host's previous report, newest first",
    }),
  })
  .refine(({ at, count }) => at !== undefined || count === 1, { error: 'it needs at', path: ['count'] });

const afterName = z
  .string()
  .max(KEY_LENGTH_MAX)
  .default('')
  .meta({ description: 'Returns the page after this name' });

export const metricNamesQuery = z.strictObject({
  prefix: z
    .string()
    .max(KEY_LENGTH_MAX)
    .default('')
    .meta({ description: 'Selects the names with this prefix', example: 'cpu_' }),
  after: afterName,
  limit: limitOf(NAMES_LIMIT_DEFAULT, NAMES_LIMIT_MAX),
});

export const labelsQuery = z.strictObject({
  after: afterName,
  limit: limitOf(NAMES_LIMIT_DEFAULT, NAMES_LIMIT_MAX),
});

export const signInBody = z
  .object({
    token: z.string().min(1).max(1_024).meta({ description: 'A token from `ringwatch access token`' }),
  })
  .meta({ id: 'SignIn' });
