/** The request and response schemas of the HTTP API. The OpenAPI document is generated from them. */
import { STORE_PHASES } from '@ringwatch/cluster';
import { CAPACITY_LIMITS } from '@ringwatch/cluster-node';
import { FAULT_CODES } from '@ringwatch/kernel';
import { DEFAULT_LIMITS, type Limits } from '@ringwatch/metrics';
import { STORE_KINDS } from '@ringwatch/metrics-store';
import { z } from 'zod';

const count = z.number().int().min(0);
const bytes = count.meta({ description: 'Bytes' });
const logIndex = count.meta({ description: 'Log index' });
const partition = count.meta({ description: 'Partition number' });
const milliseconds = z.number().min(0).meta({ description: 'Milliseconds' });

/** A report under the default limits, which operators can change. */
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
      description: 'Reporting interval of the host in milliseconds; absent or 0 if unknown',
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
const reason = z
  .string()
  .meta({ description: 'Stable identifier, more specific than code', example: 'host_id_invalid' });

export const reportsAnswer = z
  .object({
    accepted: count,
    duplicates: count.meta({ description: 'Reports that were stored already, with equal content' }),
    late: count.meta({
      description: 'Reports older than the retained log; the store keeps the first report per timestamp',
    }),
    applied: z
      .array(z.object({ partition, index: logIndex }))
      .meta({ description: 'Log positions at which the reports were applied' }),
    items: z
      .array(
        z.object({
          index: count.meta({ description: 'Zero-based index in the request' }),
          code,
          reason,
          detail: z.string(),
          retryAfterMs: milliseconds.optional(),
        }),
      )
      .meta({ description: 'The rejected reports' }),
  })
  .meta({ id: 'ReportsAnswer' });

export type ReportsAnswer = z.output<typeof reportsAnswer>;

export const hostStorageAnswer = z
  .object({
    cluster: z.string().meta({ description: "The storage cluster that receives the host's new reports" }),
    identity: z
      .object({ server: z.string(), data: z.string() })
      .nullable()
      .meta({ description: "Identity of that cluster's Redis; null until it has been reached" }),
    before: z
      .array(z.string())
      .meta({ description: 'Storage clusters that may hold older reports of the host' }),
    settled: z
      .object({ log: z.string(), index: count, appliedIndex: count })
      .nullable()
      .meta({
        description:
          'Present once the previous clusters receive no more writes: all clusters have the log up to ' +
          'index, and none has entries after appliedIndex; null until then',
      }),
    digits: count.nullable().meta({
      description: 'Significant digits that new values are rounded to; null if they are not rounded',
    }),
    retention: z
      .object({ rawRetentionMs: count, historyRetentionMs: count })
      .optional()
      .meta({ description: "The retention of the host's new data. Brokers before 0.4.0 omit it" }),
  })
  .meta({ id: 'HostStorage' });
export type HostStorageAnswer = z.output<typeof hostStorageAnswer>;

/** A report in a response always has its time, in Unix seconds. */
const storedReport = report.extend({ timestamp: z.number().min(0).meta({ description: 'Unix seconds' }) });

export const refusedAnswer = z
  .object({
    count: count.meta({ description: 'Acknowledged reports of the host that the store rejected' }),
    last: z
      .array(
        z.object({
          refused: storedReport,
          kept: storedReport.optional().meta({
            description: 'The stored report with the same timestamp; absent if none is readable',
          }),
        }),
      )
      .meta({ description: 'The most recent rejected reports, oldest first' }),
  })
  .meta({ id: 'RefusedReports' });
export type RefusedAnswer = z.output<typeof refusedAnswer>;

const settings = z.object({
  rawRetentionMs: milliseconds,
  historyRetentionMs: milliseconds,
  intervalMs: milliseconds,
  limits: z.object(
    Object.fromEntries(Object.keys(DEFAULT_LIMITS).map((name) => [name, z.number()])) as {
      readonly [name in keyof Limits]-?: z.ZodNumber;
    },
  ),
  source: z.enum(['authority', 'redis', 'snapshot', 'log', 'none']).meta({
    description:
      'Source of the settings; authority is Consul, log means that only the control log has this version, ' +
      'none means the defaults',
  }),
  version: z.string().meta({ description: 'epoch-index; greater means later', example: '1-7' }),
  ageMs: milliseconds.nullable().meta({ description: 'null if no source has ever responded' }),
  position: logIndex.optional().meta({ description: 'Control log position of the committed settings' }),
});

const backend = z.object({
  use: z.enum(['history', 'configuration', 'copy', 'config-sync']),
  kind: z.enum(['embedded', 'redis', 'consul', 's3', 'config-sync']),
  name: z.string().optional().meta({ description: 'The key of a further storage cluster, or of a bucket' }),
  address: z.string().optional().meta({ description: 'The URL, without credentials' }),
  primaries: z
    .array(z.string())
    .readonly()
    .optional()
    .meta({ description: 'The host:port of each Redis primary' }),
  isUp: z
    .boolean()
    .optional()
    .meta({ description: "Absent before the first contact, and for the broker's store" }),
});

export const statusAnswer = z
  .object({
    store: z.enum(STORE_KINDS),
    name: z.string().meta({ description: 'Process name of the broker' }),
    build: z
      .object({ version: z.string(), commit: z.string() })
      .meta({ description: 'Version of the broker, and the commit that it was built from' }),
    problems: z.array(z.string()).optional().meta({
      description: 'The firing built-in alerts that `ringwatch health` prints',
    }),
    warnings: z.array(z.string()).optional().meta({
      description: 'The firing built-in alerts that fail `ringwatch health` only with --strict',
    }),
    effectiveRetentionMs: z.number().optional().meta({
      description: 'The history retention, or the estimated part of it that fits the embedded store',
    }),
    capacity: z
      .array(z.object({ limit: z.enum(CAPACITY_LIMITS), used: z.number(), daysLeft: z.number().optional() }))
      .optional()
      .meta({
        description: 'The estimated part of each limit that the current load needs, the largest first',
      }),
    dataDir: z.string().optional().meta({ description: "The absolute path of the broker's data directory" }),
    hostRetentionWarning: z.string().optional().meta({
      description: 'Present if --host-retention-ms is shorter than the history retention',
    }),
    redisWarnings: z.array(z.string()).optional().meta({
      description: 'The faults of persistence, eviction and memory in the storage clusters',
    }),
    keySpaceWarning: z.string().optional().meta({
      description: 'Present while a Redis database of this cluster belongs to another system',
    }),
    backends: z
      .array(backend)
      .optional()
      .meta({ description: 'The stores and servers that this broker uses' }),
    lockedOut: z
      .object({ hosts: count, flags: z.string(), isMoved: z.boolean().optional() })
      .optional()
      .meta({
        description:
          'Present while joined machines cannot connect, with `isMoved` because the address has changed. ' +
          'Starting with `flags` admits them',
      }),
    formerHosts: z.object({ hosts: count, example: z.string() }).optional().meta({
      description: 'Present while hosts that this broker found in the store have not reported to its new log',
    }),
    defaults: z
      .object({
        nodeExporterAliases: z.boolean(),
        codec: z.enum(['json', 'columns']),
        ruleIntervalMs: z.number(),
        ruleAlertsMax: z.number(),
      })
      .optional()
      .meta({ description: 'The values that this broker uses where a configuration document sets none' }),
    storeSwitch: z
      .object({ phase: z.enum(STORE_PHASES), detail: z.string() })
      .optional()
      .meta({
        description:
          'Present until a switch from the embedded store to Redis is complete. `detail` names the next step',
      }),
    storeState: z.enum(['ok', 'failing']),
    hosts: count,
    log: z.object({
      id: z.string(),
      sizeBytes: bytes,
      retainedBytes: bytes,
      unflushedBytes: bytes,
    }),
    partitions: z.array(
      z.object({
        partition,
        isLeading: z.boolean(),
        term: count.meta({ description: 'Raft term; each term has at most one leader' }),
        hosts: count,
        firstIndex: logIndex.meta({ description: 'First index of the retained log' }),
        appliedIndex: logIndex,
        flushedIndex: logIndex.meta({ description: 'Last index that is flushed to the store' }),
        packedIndex: logIndex.optional().meta({
          description:
            'With Redis: last index that is flushed to the packed tier of the main storage cluster',
        }),
        retainedBytes: bytes,
        unflushedBytes: bytes,
      }),
    ),
    settings,
  })
  .meta({ id: 'Status' });
export type StatusAnswer = z.output<typeof statusAnswer>;

const memberId = z.string().meta({ description: 'Broker id, stored in its data directory' });

const move = z.object({
  partition,
  target: memberId,
  source: memberId.optional().meta({ description: 'The voter that the target replaces' }),
  phase: z.string().meta({ description: 'waiting, log, history, verifying, promoting, stopped or unknown' }),
  bytesDone: bytes,
  bytesTotal: bytes.meta({ description: 'Estimated size of the history; 0 while unknown' }),
  problem: z.string().optional().meta({ description: 'Why the move has stopped' }),
  waitReason: z.string().optional().meta({ description: 'Why a waiting move has not started' }),
});

const brokerLoad = z.object({
  id: memberId,
  cpuCores: z.number().meta({ description: 'Average CPU usage over 5 s' }),
  logBytes: bytes,
  replicas: z.array(
    z.object({
      partition,
      hosts: count,
      logBytes: bytes,
      snapshotBytes: bytes,
      historyBytes: bytes,
      appliedBytes: bytes.optional(),
    }),
  ),
  moves: z.array(move),
  problem: z.string().optional().meta({ description: 'Why every move onto the broker has stopped' }),
});

const scheduledBackup = z.object({
  destination: z.string(),
  everyMs: z.number().meta({ description: 'The expected interval' }),
  ageMs: z.number().meta({ description: 'Since the last complete backup, or else since the first attempt' }),
  hasCompleted: z.boolean().optional().meta({
    description: 'Whether any backup has completed. May be absent from a restart until the next backup',
  }),
  isOverdue: z.boolean().meta({ description: 'True after 1.5 intervals' }),
});

export const clusterAnswer = z
  .object({
    id: z.string(),
    version: count.meta({ description: 'Cluster version, which gates new formats' }),
    isForming: z.boolean().optional().meta({
      description: 'True during the first start of a cluster, until its brokers have elected their leaders',
    }),
    backups: z.object({ schedules: z.array(scheduledBackup) }).optional(),
    movesPaused: z.boolean().meta({ description: 'True while partition moves are paused' }),
    copyBytesPerSecond: bytes.meta({
      description:
        'Rate limit for copying history between brokers; at 0, copying runs up to half of the time',
    }),
    epoch: count.meta({ description: 'Version of the assignment of voters to partitions' }),
    leader: memberId.optional().meta({ description: 'Leader of the control group' }),
    members: z.array(
      z.object({
        id: memberId,
        name: z.string().optional().meta({
          description: 'Process name, with a suffix if several members share it',
        }),
        state: z.string().meta({ description: 'active, leaving or down' }),
        sinceMs: milliseconds.meta({ description: 'Time of the last state change, Unix milliseconds' }),
        silentMs: milliseconds.meta({
          description: 'Time since the responding broker received its last heartbeat',
        }),
        isLinkBroken: z.boolean().optional().meta({
          description: 'True if the broker runs, but its link to the responding broker is broken',
        }),
        slowResource: z.string().optional().meta({
          description: 'main-thread or disk, while the broker runs but is far slower than its peers',
        }),
        zone: z.string(),
        weight: z.number().min(0),
        holdsVersion: z
          .boolean()
          .optional()
          .meta({ description: 'True while the broker keeps the cluster at its version' }),
        inMaintenance: z.boolean().meta({ description: 'True if the broker should lead no partition' }),
        version: count.meta({ description: 'Highest cluster version that the broker supports' }),
        lacksUntil: z.number().optional().meta({
          description: "End of the gap that the broker's embedded store is copying from others, Unix seconds",
        }),
        addresses: z.record(z.string(), z.string()).meta({
          description: 'host:port of each listener',
          example: { http: '10.0.0.1:7101', grpc: '10.0.0.1:7102' },
        }),
      }),
    ),
    settingsPosition: logIndex
      .optional()
      .meta({ description: 'Control log position of the committed settings' }),
    load: z
      .object({ brokers: z.array(brokerLoad), moves: z.array(move) })
      .optional()
      .meta({ description: 'Present with load=true. Omits the brokers that do not respond within 1 s' }),
    voters: z.array(memberId).meta({ description: 'Voters of the control group' }),
    partitions: z.array(
      z.object({
        leader: memberId.optional(),
        replicas: z.array(memberId).meta({ description: 'Current voters' }),
        wanted: z.array(memberId).meta({ description: 'Planned voters' }),
        hosts: count,
      }),
    ),
  })
  .meta({ id: 'Cluster' });

export const recoveryAnswer = z
  .object({
    gone: z.array(memberId).meta({ description: 'Brokers that send no heartbeats' }),
    isOpen: z
      .boolean()
      .meta({ description: 'A group has no leader, but it is too early to tell which brokers are lost' }),
    isClusterStuck: z.boolean().meta({ description: 'The control group has lost its quorum' }),
    partitions: z
      .array(
        z.object({
          partition,
          term: count,
          lastIndex: logIndex.meta({
            description: 'Last index on the recovering broker; any later entries are lost',
          }),
          lastMs: milliseconds.meta({ description: 'Time of the last applied entry, Unix milliseconds' }),
          broker: memberId.optional().meta({ description: 'The survivor with the longest log' }),
        }),
      )
      .meta({ description: 'Partitions that have lost their quorum' }),
    withoutReplica: z.array(partition).optional().meta({ description: 'Partitions that no survivor holds' }),
    unreachable: z
      .array(memberId)
      .optional()
      .meta({ description: 'Brokers that neither respond nor count as lost' }),
  })
  .meta({ id: 'Recovery' });
export const recoveryQuery = z.object({
  restartEmpty: z
    .string()
    .regex(/^\d+(,\d+)*$/)
    .optional()
    .meta({ description: 'Partitions that may restart empty if no replica survives, such as `3,7`' }),
});
export type RecoveryAnswer = z.output<typeof recoveryAnswer>;

export const snapshotAnswer = z
  .object({
    name: z.string(),
    folder: z.string().meta({ description: "Directory on the broker's disk; pass it to --restore" }),
    takenAtMs: milliseconds,
    bytes,
    lostUntil: z.number().optional().meta({
      description:
        'The snapshot has a gap up to this time, Unix seconds; also take a snapshot on another broker',
    }),
  })
  .meta({ id: 'Snapshot' });
export type SnapshotAnswer = z.output<typeof snapshotAnswer>;

export const changesAnswer = z
  .array(
    z.looseObject({
      by: z.string().meta({ description: "Name of the client's token" }),
      timeMs: z.number().meta({ description: 'Unix milliseconds' }),
      kind: z.string().meta({ description: 'Kind of change; the other fields depend on it' }),
      refusal: z.string().optional().meta({ description: 'Why the change was rejected' }),
    }),
  )
  .meta({ id: 'Changes' });

export const planAnswer = z
  .object({
    changes: z.array(
      z.object({
        partition,
        add: z.array(memberId).meta({ description: 'Brokers that become voters' }),
        remove: z.array(memberId).meta({ description: 'Brokers that stop being voters' }),
        lead: memberId.optional().meta({ description: 'The new leader' }),
        bytes,
      }),
    ),
    bytes: bytes.meta({
      description: 'Estimated log, snapshots and embedded history that brokers would copy',
    }),
    unmeasured: z.array(partition).meta({ description: 'Partitions of unknown size, which bytes omits' }),
    limits: z.array(z.enum(['few_members', 'few_zones', 'uneven'])).meta({
      description:
        'few_members: partitions have too few voters; few_zones: several voters share a zone; ' +
        'uneven: zones or weights prevent an even distribution',
    }),
  })
  .meta({ id: 'Plan' });

export const problem = z
  .object({ type: z.string(), title: z.string(), status: z.number().int(), detail: z.string(), code, reason })
  .meta({ id: 'Problem', description: 'RFC 9457' });
