/** What the HTTP handlers take and give, as schemas: the OpenAPI document is made from them. */
import { FAULT_CODES } from '@ringwatch/kernel';
import { DEFAULT_LIMITS, type Limits } from '@ringwatch/metrics';
import { z } from 'zod';

const count = z.number().int().min(0);
const bytes = count.meta({ description: 'Bytes' });
const logIndex = count.meta({ description: 'Index in the log' });
const partition = count.meta({ description: 'Number of the partition' });
const milliseconds = z.number().min(0).meta({ description: 'Milliseconds' });

/** A report as the default limits take it; operators may raise or lower these. */
export const report = z
  .strictObject({
    hostId: z
      .string()
      .min(1)
      .meta({ description: `At most ${DEFAULT_LIMITS.hostIdBytesMax} bytes of UTF-8`, example: 'web-1' }),
    timestamp: z
      .union([z.number().min(0), z.string()])
      .optional()
      .meta({
        description: 'Unix seconds, or ISO 8601 (UTC without an offset). Default: the time of arrival',
        example: 1_700_000_000,
      }),
    intervalMs: count.max(86_400_000).optional().meta({
      description: 'How often this host reports, milliseconds; absent or 0: not stated',
      example: 1_000,
    }),
    labels: z
      .record(z.string(), z.string())
      .optional()
      .meta({ description: `At most ${DEFAULT_LIMITS.labelsPerReportMax}`, example: { rack: 'r7' } }),
    metrics: z.record(z.string(), z.number()).meta({
      description: `Series keys and their values, at most ${DEFAULT_LIMITS.metricsPerReportMax}`,
      example: { load1: 0.5, 'cpu_seconds_total{cpu="0",mode="user"}': 12.5 },
    }),
  })
  .meta({ id: 'Report' });

export const reportsBody = z.union([report, z.array(report).max(DEFAULT_LIMITS.reportsPerRequestMax)]);

const code = z.enum(FAULT_CODES);
const reason = z.string().meta({ description: 'Finer than the code, stable', example: 'host_id_invalid' });

export const reportsAnswer = z
  .object({
    accepted: count,
    duplicates: count.meta({ description: 'Reports that were stored already, with equal content' }),
    late: count.meta({
      description:
        'Reports that came later than the log reaches back: the history keeps the first of each time',
    }),
    applied: z
      .array(z.object({ partition, index: logIndex }))
      .meta({ description: 'Where in the logs the reports were applied' }),
    logIndex: logIndex.meta({
      description: 'Use applied. The sum of the applied indexes of all partitions; 0 when applied is empty',
      deprecated: true,
    }),
    items: z
      .array(
        z.object({
          index: count.meta({ description: 'Place in the request, from 0' }),
          code,
          reason,
          detail: z.string(),
          retryAfterMs: milliseconds.optional(),
        }),
      )
      .meta({ description: 'The reports that were refused' }),
  })
  .meta({ id: 'ReportsAnswer' });

export type ReportsAnswer = z.output<typeof reportsAnswer>;

export const hostStorageAnswer = z
  .object({
    cluster: z.string().meta({ description: 'The storage cluster that its new reports go to' }),
    identity: z
      .object({ server: z.string(), data: z.string() })
      .nullable()
      .meta({ description: 'Who that is, as its Redis says; null: it was not reached yet' }),
    before: z.array(z.string()).meta({ description: 'Those that may have older ones' }),
    settled: z
      .object({ log: z.string(), index: count, appliedIndex: count })
      .nullable()
      .meta({
        description:
          'All have what the log has up to index, none has more than up to appliedIndex, and nothing more ' +
          'will come to those of before; null: not yet',
      }),
    digits: count.nullable().meta({
      description: 'Significant digits that its new values are rounded to; null: they are not',
    }),
  })
  .meta({ id: 'HostStorage' });
export type HostStorageAnswer = z.output<typeof hostStorageAnswer>;

/** A report in a response always has its time, in Unix seconds. */
const storedReport = report.extend({ timestamp: z.number().min(0).meta({ description: 'Unix seconds' }) });

export const refusedAnswer = z
  .object({
    count: count.meta({ description: 'Acknowledged reports of the host that the store did not take' }),
    last: z
      .array(
        z.object({
          refused: storedReport,
          kept: storedReport.optional().meta({
            description: 'What the store has of that time instead; absent when it has nothing readable',
          }),
        }),
      )
      .meta({ description: 'The last of them, oldest first' }),
  })
  .meta({ id: 'RefusedReports' });
export type RefusedAnswer = z.output<typeof refusedAnswer>;

const settings = z.object({
  rawRetentionMs: milliseconds,
  historyRetentionMs: milliseconds,
  intervalMs: milliseconds,
  limits: z.object(
    Object.fromEntries(Object.keys(DEFAULT_LIMITS).map((name) => [name, z.number()])) as {
      readonly [name in keyof Limits]: z.ZodNumber;
    },
  ),
  source: z.enum(['authority', 'redis', 'snapshot', 'none']).meta({
    description: 'Where they are known from; none: the defaults',
  }),
  version: z.string().meta({ description: 'epoch-index; greater means later', example: '1-7' }),
  ageMs: milliseconds.nullable().meta({ description: 'null when no source ever answered' }),
});
export type SettingsAnswer = z.output<typeof settings>;

const summedIndex = logIndex.meta({
  description: 'Use partitions. The sum over all partitions',
  deprecated: true,
});

export const statusAnswer = z
  .object({
    store: z.enum(['redis', 'embedded', 'memory']),
    build: z
      .object({ version: z.string(), commit: z.string() })
      .meta({ description: 'Version of the broker, and the commit that it was built from' }),
    storeState: z.enum(['ok', 'failing']),
    hosts: count,
    log: z.object({
      id: z.string(),
      firstIndex: summedIndex,
      appliedIndex: summedIndex,
      flushedIndex: summedIndex,
      sizeBytes: bytes,
      retainedBytes: bytes,
      unflushedBytes: bytes,
    }),
    partitions: z.array(
      z.object({
        partition,
        isLeading: z.boolean(),
        term: count.meta({ description: 'Of the broker that leads; at most one does in each' }),
        hosts: count,
        firstIndex: logIndex.meta({ description: 'The log is retained from here on' }),
        appliedIndex: logIndex,
        flushedIndex: logIndex.meta({ description: 'Everything up to here is in the store' }),
        packedIndex: logIndex.optional().meta({
          description:
            'With Redis: everything up to here is in the packed history of the main storage cluster',
        }),
        retainedBytes: bytes,
        unflushedBytes: bytes,
      }),
    ),
    settings,
  })
  .meta({ id: 'Status' });
export type StatusAnswer = z.output<typeof statusAnswer>;

const memberId = z.string().meta({ description: 'Id of a broker: that of its data folder' });

export const clusterAnswer = z
  .object({
    id: z.string(),
    version: count.meta({ description: 'What brokers may write to each other; raised by hand' }),
    movesPaused: z.boolean().meta({ description: 'Partitions stay where they are, whatever is wanted' }),
    copyBytesPerSecond: bytes.meta({
      description: 'Brokers copy history from each other no faster; 0: half of their time at most',
    }),
    epoch: count.meta({ description: 'Of the plan which brokers should decide for which partition' }),
    leader: memberId.optional().meta({ description: 'The broker that looks after the others' }),
    members: z.array(
      z.object({
        id: memberId,
        state: z.string().meta({ description: 'active, leaving or down' }),
        sinceMs: milliseconds.meta({ description: 'When it came to this state, Unix milliseconds' }),
        silentMs: milliseconds.meta({ description: 'For how long the one that answers has not heard of it' }),
        zone: z.string(),
        weight: z.number().min(0),
        inMaintenance: z.boolean().meta({ description: 'It should lead nothing' }),
        version: count.meta({ description: 'The latest version of the cluster that it knows' }),
        lacksUntil: z.number().optional().meta({
          description: 'Unix seconds: its own store lacks reports up to then, and copies them from others',
        }),
        addresses: z.record(z.string(), z.string()).meta({
          description: 'host:port of what it listens on',
          example: { http: '10.0.0.1:7101', grpc: '10.0.0.1:7102' },
        }),
      }),
    ),
    voters: z
      .array(memberId)
      .meta({ description: 'Brokers whose majority decides about the cluster itself' }),
    partitions: z.array(
      z.object({
        leader: memberId.optional(),
        replicas: z.array(memberId).meta({ description: 'Brokers whose majority decides' }),
        wanted: z.array(memberId).meta({ description: 'Brokers whose majority should' }),
        hosts: count,
      }),
    ),
  })
  .meta({ id: 'Cluster' });

export const recoveryAnswer = z
  .object({
    gone: z.array(memberId).meta({ description: 'Brokers that nothing is heard of' }),
    isOpen: z
      .boolean()
      .meta({ description: 'Something has no leader, and it is too early to say who is gone' }),
    isClusterStuck: z.boolean().meta({ description: 'Too few are left to decide about the cluster itself' }),
    partitions: z
      .array(
        z.object({
          partition,
          term: count,
          lastIndex: logIndex.meta({ description: 'What came after it is lost, if there was any' }),
          lastMs: milliseconds.meta({ description: 'When that was written, Unix milliseconds' }),
        }),
      )
      .meta({ description: 'Partitions that too few are left to decide for' }),
  })
  .meta({ id: 'Recovery' });
export type RecoveryAnswer = z.output<typeof recoveryAnswer>;

export const snapshotAnswer = z
  .object({
    name: z.string(),
    folder: z
      .string()
      .meta({ description: 'On the disk of the broker; another cluster begins with --restore' }),
    takenAtMs: milliseconds,
    bytes,
    lostUntil: z.number().optional().meta({
      description: 'It lacks history that is dated up to this, Unix seconds: save one of another broker, too',
    }),
  })
  .meta({ id: 'Snapshot' });
export type SnapshotAnswer = z.output<typeof snapshotAnswer>;

export const changesAnswer = z
  .array(
    z.looseObject({
      by: z.string().meta({ description: 'The client, by the name of its token' }),
      timeMs: z.number().meta({ description: 'Unix milliseconds' }),
      kind: z.string().meta({ description: 'What changed; the fields beside it say how' }),
      refusal: z.string().optional().meta({ description: 'Why it changed nothing' }),
    }),
  )
  .meta({ id: 'Changes' });

export const planAnswer = z
  .object({
    changes: z.array(
      z.object({
        partition,
        add: z.array(memberId).meta({ description: 'Brokers that will decide for it, too' }),
        remove: z.array(memberId).meta({ description: 'Brokers that will not any more' }),
        lead: memberId.optional().meta({ description: 'The broker that will take its reports' }),
      }),
    ),
    limits: z.array(z.enum(['few_members', 'few_zones', 'uneven'])).meta({
      description:
        'few_members: partitions have fewer brokers than they should; few_zones: several in one zone; ' +
        'uneven: zones or weights forbid an even spread',
    }),
  })
  .meta({ id: 'Plan' });

export const problem = z
  .object({ type: z.string(), title: z.string(), status: z.number().int(), detail: z.string(), code, reason })
  .meta({ id: 'Problem', description: 'RFC 9457' });
