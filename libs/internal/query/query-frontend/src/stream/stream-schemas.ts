/** The parameters and the lines of `GET /api/v1/metrics/stream`. */
import type { HostScope } from '@ringwatch/access';
import type { StreamMetricsRequest } from '@ringwatch/contracts';
import { z } from 'zod';
import { splitAggregate, splitLabel } from '../typed/queries.ts';
import { latestResponse, problem } from '../typed/response-schemas.ts';
import { aggregateQuery, hostId, hostsQuery, latestQuery, metricsQuery } from '../typed/rest-schemas.ts';

export const streamQuery = z
  .strictObject({
    host: latestQuery.shape.host.meta({ description: 'Selects these hosts. Default: all hosts' }),
    label: hostsQuery.shape.label,
    start: aggregateQuery.shape.start,
    end: aggregateQuery.shape.end,
    metrics: metricsQuery.shape.metrics,
    step: metricsQuery.shape.step,
    aggregate: metricsQuery.shape.aggregate,
    after: hostId
      .optional()
      .meta({ description: 'Resumes a stream: the hostId of the last report received' }),
    afterTimestamp: metricsQuery.shape.at.meta({
      description:
        'The timestamp of that report, in Unix seconds. Without it, the stream resumes at the next host',
    }),
  })
  .refine(({ start, end }) => start < end, { error: 'must be before end', path: ['start'] })
  .refine(({ step, aggregate }) => step !== undefined || aggregate.length === 0, {
    error: 'it needs step',
    path: ['aggregate'],
  })
  .refine(({ after, afterTimestamp }) => after !== undefined || afterTimestamp === undefined, {
    error: 'it needs after',
    path: ['afterTimestamp'],
  });

/** @throws {Fault} `permission_denied` if the query names a host outside `scope`. */
export function streamRequestOf(query: z.output<typeof streamQuery>, scope: HostScope): StreamMetricsRequest {
  const { host: hostIds, label, start, end, metrics, step, aggregate, after, afterTimestamp } = query;
  for (const id of hostIds) scope.check(id);
  return {
    hostIds,
    labels: Object.fromEntries(label.map(splitLabel)),
    range: { start, end },
    metrics,
    steps: step === undefined ? undefined : { seconds: step, aggregations: aggregate.map(splitAggregate) },
    after: after === undefined ? undefined : { hostId: after, timestamp: afterTimestamp },
    onlyHosts: scope.isAll ? undefined : { patterns: scope.patterns },
  };
}

export const streamedReport = latestResponse.shape.reports.element
  .omit({ clockWentBackFrom: true })
  .meta({ id: 'StreamedReport' });

export const streamEnd = z
  .object({
    end: z.object({
      complete: z.boolean().meta({ description: 'True if the stream has neither a gap nor an error' }),
      reports: z.number().meta({ description: 'The number of lines before this one' }),
      missing: latestResponse.shape.missing,
      gaps: latestResponse.shape.gaps,
      stalenessMs: latestResponse.shape.stalenessMs,
      warnings: latestResponse.shape.warnings,
      error: problem.optional().meta({ description: 'The error that ended the stream early' }),
    }),
  })
  .meta({ id: 'StreamEnd', description: 'The last line. A response without it is truncated' });
