/** The schemas of REST responses. They type the handlers and generate the OpenAPI document. */
import { RIGHTS } from '@ringwatch/access';
import { FAULT_CODES } from '@ringwatch/kernel';
import { GAP_CAUSES } from '@ringwatch/metrics';
import { z } from 'zod';
import { explain } from '../cache/cache-parameters.ts';
import { hostId, hostKind, hostSource, status } from './rest-schemas.ts';

const gap = z.object({
  cause: z
    .enum(GAP_CAUSES)
    .optional()
    .meta({ description: 'Absent if unknown. Later releases may add values' }),
  from: z.number().optional().meta({ description: 'Unix seconds. Absent if the gap has no lower bound' }),
  to: z.number().optional().meta({ description: 'Unix seconds. Absent if the gap has no upper bound' }),
});
const completeness = {
  partial: z.boolean().meta({ description: 'True if data is missing' }),
  missing: z.array(z.string()).meta({ description: 'A description of each gap' }),
  gaps: z.array(gap).optional().meta({
    description: 'The coded form of each item of `missing`, in the same order. Absent if there are none',
  }),
  stalenessMs: z
    .number()
    .meta({ description: 'The age of the state that the response reflects, in milliseconds' }),
};
const warnings = z.array(z.string()).optional().meta({
  description: 'Hints, such as a requested metric that matches no series. Absent if there are none',
});
const clockWentBackFrom = z
  .number()
  .optional()
  .meta({ description: "Set if the host's clock went back: the highest earlier timestamp, in Unix seconds" });
const labels = z.record(z.string(), z.string());
const metrics = z
  .record(z.string(), z.number())
  .meta({ example: { load1: 0.25, 'cpu_seconds_total{cpu="0",mode="user"}': 12.5 } });

export const host = z
  .object({
    hostId,
    status,
    firstSeen: z.number().meta({ description: 'When its first data arrived, Unix seconds' }),
    lastSeen: z.number().meta({ description: 'When its newest data arrived, Unix seconds' }),
    intervalMs: z.number(),
    labels,
    latestTimestamp: z
      .number()
      .meta({ description: 'The timestamp of its latest report, or else sample, in Unix seconds' }),
    clockWentBackFrom,
    source: hostSource.optional(),
    kind: hostKind.optional(),
    retiredAt: z
      .number()
      .optional()
      .meta({ description: 'When it was retired, Unix seconds. The status does not depend on it' }),
    retiredBy: z.string().optional().meta({ description: 'The client that retired it' }),
  })
  .meta({ id: 'Host' });

export const hostsResponse = z
  .object({ hosts: z.array(host), nextAfter: z.string().optional(), total: z.number(), ...completeness })
  .meta({ id: 'Hosts' });

const report = z
  .object({ timestamp: z.number(), metrics, late: z.boolean().optional() })
  .meta({ id: 'Report', description: 'A report as the host sent it' });

export const metricsResponse = z
  .object({
    host: z.string(),
    reports: z.array(report),
    columns: z
      .record(z.string(), z.array(z.number().nullable()))
      .optional()
      .meta({ description: 'With layout=columns: for each series key, its value in each report, or null' }),
    nextStart: z
      .number()
      .optional()
      .meta({ description: 'The start of the next page; absent on the last page' }),
    stepSamples: z
      .array(z.object({ reports: z.number(), lastTimestamp: z.number().optional() }))
      .optional()
      .meta({ description: 'For each step, the number of its reports and the timestamp of the last one' }),
    tier: z.string().optional().meta({
      description: 'The source of the steps: reports, or hours for hourly rollups',
    }),
    ...completeness,
    warnings,
    explain,
  })
  .meta({ id: 'Metrics' });

const aggregateSteps = z.array(
  z.object({
    timestamp: z.number().meta({ description: 'The start of the step, in Unix seconds' }),
    value: z.number(),
    series: z.number().meta({ description: 'How many series have a value' }),
  }),
);

export const aggregateResponse = z
  .object({
    steps: aggregateSteps,
    groups: z
      .array(z.object({ labels, steps: aggregateSteps }))
      .optional()
      .meta({
        description: 'With by: a group per label value, in order. Series without the label have empty labels',
      }),
    ...completeness,
    warnings,
    explain,
  })
  .meta({ id: 'Aggregate', description: 'The steps that have a value, oldest first' });

export const topResponse = z
  .object({
    hosts: z
      .array(z.object({ hostId, value: z.number() }))
      .meta({ description: 'In rank order. Ties are ordered by host id' }),
    total: z.number().meta({ description: 'The number of hosts that have a value' }),
    function: z.string().meta({ description: 'The function that reduced each series' }),
    together: z.string().meta({ description: 'The function that combined the series of each host' }),
    start: z.number().meta({ description: 'The start of the range, in Unix seconds' }),
    end: z.number().meta({ description: 'The end of the range, in Unix seconds' }),
    ...completeness,
    warnings,
    explain,
  })
  .meta({ id: 'Top' });

const change = z.object({
  hostId,
  labels,
  kind: z.enum(['rose', 'fell', 'stalled', 'missing', 'new']),
  score: z.number().meta({ description: "The departure, as a multiple of the baseline's own variation" }),
  isRate: z.boolean().meta({ description: 'True for a counter, whose values are rates per second' }),
  before: z.number().optional().meta({ description: 'The median of the baseline. Absent for new' }),
  during: z.number().optional().meta({ description: 'The value during the departure. Absent for missing' }),
  expr: z.string().meta({ description: 'A PromQL expression that charts the series' }),
});

export const changesResponse = z
  .object({
    series: z.array(change).meta({ description: 'The changed series, highest score first' }),
    total: z.number().meta({ description: 'The number of selected series' }),
    compared: z.number().meta({ description: 'The number of series with enough samples for a score' }),
    targets: z.object({ total: z.number(), compared: z.number() }).optional().meta({
      description: 'For rank=targets: the targets that have a matching series, and those that were compared',
    }),
    start: z.number().meta({ description: 'The start of the range, in Unix seconds' }),
    end: z.number().meta({ description: 'The end of the range, in Unix seconds' }),
    baseline: z.number().meta({ description: 'The length of the baseline, in seconds' }),
    ...completeness,
    warnings,
    explain,
  })
  .meta({ id: 'Changes' });

export const latestResponse = z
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
    warnings,
  })
  .meta({ id: 'Latest' });

const hostsWithName = z
  .number()
  .meta({ description: 'The number of hosts whose latest report has this name' });

export const metricNamesResponse = z
  .object({
    metrics: z.array(
      z.object({ name: z.string().meta({ example: 'cpu_seconds_total' }), hosts: hostsWithName }),
    ),
    nextAfter: z.string().optional(),
    ...completeness,
  })
  .meta({ id: 'MetricNames' });

export const labelsResponse = z
  .object({
    labels: z.array(
      z.object({
        name: z.string().meta({ example: 'rack' }),
        values: z.number().meta({ description: 'The number of distinct values' }),
        hosts: hostsWithName,
      }),
    ),
    nextAfter: z.string().optional(),
    ...completeness,
  })
  .meta({ id: 'Labels' });

export const clusterResponse = z.looseObject({}).meta({
  id: 'Cluster',
  description: "The response of a broker's GET /api/v1/cluster; see the broker's OpenAPI document",
});

export const limitsResponse = z
  .object({
    uses: z
      .array(
        z.object({
          client: z.string().meta({ description: "The id of the client's token" }),
          name: z.string(),
          limit: z
            .string()
            .meta({ description: 'The name of the limit in the access rules', example: 'reportsPerSecond' }),
          used: z.number(),
          max: z.number(),
        }),
      )
      .meta({ description: 'Sorted by the used share of the limit, highest first' }),
    missing: z.array(z.string()).meta({ description: 'The error of each broker that did not respond' }),
  })
  .meta({ id: 'Limits' });

export const statusResponse = z
  .object({
    brokers: z.object({
      state: z.enum(['connecting', 'live', 'stale', 'unavailable']),
      sinceMs: z.number().meta({ description: 'When the state began, Unix milliseconds' }),
      missing: z.array(z.string()),
      httpAddress: z.string().nullable().meta({
        description: "The address of the connected broker's HTTP ingest API; null until it is known",
        example: '127.0.0.1:7101',
      }),
      queries: z.record(z.string(), z.enum(['ok', 'failing', 'probing'])).meta({
        description: 'By broker address. failing: skipped for now; probing: a trial query is in flight',
      }),
    }),
    live: z.object({
      viewers: z.number(),
      channels: z.number(),
      hosts: z.number().meta({ description: 'The number of hosts in live updates' }),
      hostsTotal: z
        .number()
        .meta({ description: 'The number of reporting hosts, including those beyond the limit' }),
      framesEncoded: z.number(),
      framesSent: z.number(),
    }),
    settings: z.object({
      intervalMs: z.number(),
      source: z
        .string()
        .meta({ description: 'The source of the settings: consul, embedded, redis, snapshot or none' }),
      version: z.string().meta({ description: 'epoch-index; greater means later', example: '1-7' }),
      ageMs: z.number().nullable().meta({ description: 'null if no source has responded yet' }),
    }),
    backends: z.record(z.string(), z.string()),
    client: z
      .object({
        name: z.string(),
        hasSession: z.boolean().meta({ description: 'True if the client uses a session cookie' }),
      })
      .nullable()
      .meta({ description: 'The caller; null if authentication is off' }),
    rights: z.array(z.enum([...RIGHTS, 'read:*'])).meta({ description: "The caller's rights" }),
  })
  .meta({ id: 'Status' });

export const problem = z
  .object({
    type: z.string(),
    title: z.string(),
    status: z.number(),
    detail: z.string(),
    code: z.enum(FAULT_CODES),
    reason: z
      .string()
      .meta({ description: 'A stable identifier that refines the code', example: 'host_not_found' }),
  })
  .meta({ id: 'Problem', description: 'RFC 9457' });
