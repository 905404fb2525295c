import { BROKERS_MAX } from '@ringwatch/cluster';
import { OTLP_LIMITS } from '@ringwatch/otlp';
import { parseRedisUrl } from '@ringwatch/redis-client';
import { CHUNK_WINDOW_SECONDS } from '@ringwatch/redis-keyspace';
import {
  advertiseField,
  commonFields,
  configFileFields,
  configSyncFields,
  consulTokenFields,
  consulUrlField,
  durationMsField,
  formerListenFields,
  hostPortField,
  HTTP_PORTS,
  parsedField,
  portField,
  S3_CREDENTIAL_SOURCES,
  selfReportFields,
  staleAccessFields,
} from '@ringwatch/service';
import { stripBrackets } from '@ringwatch/kernel';
import { z } from 'zod';
import { evaluationConfig } from './alerting/evaluation-config.ts';
import { queryConfig } from './query/query-config.ts';

/** 100 years. */
const HOST_RETENTION_MS_MAX = 36_525 * 86_400_000;

const MIB = 1024 * 1024;

const HISTORY_WINDOW =
  'Width of a history window in seconds; must be equal on all brokers and cannot change later';

/** The broker's startup configuration. Settings that change at run time are in the settings document. */
export const brokerConfig = z.object({
  ...configFileFields(),
  ...commonFields({ httpPort: HTTP_PORTS.broker }),
  grpcPort: portField(7102, 'gRPC port: ingest, queries, subscriptions'),
  peers: z
    .array(hostPortField())
    .max(BROKERS_MAX - 1)
    .default([])
    .describe('The other brokers, each as host:port of its --cluster-port; if unset, the broker runs alone'),
  bootstrapExpect: z
    .number()
    .int()
    .min(1)
    .max(BROKERS_MAX)
    .optional()
    .describe('Discover brokers in Consul instead of --peers; this many empty brokers bootstrap the cluster'),
  advertise: advertiseField('at which other brokers reach this broker'),
  peerListen: z.string().min(1).overwrite(stripBrackets).optional().meta({
    description: 'Listen address of --cluster-port and --raft-port, if the other brokers use another network',
    defaultText: '--listen',
  }),
  preferProcessName: z
    .boolean()
    .default(false)
    .describe(
      'Let --process-name take precedence over the certificate, as for a certificate named after a broker id',
    ),
  clusterPort: portField(
    7103,
    'Port for membership traffic between brokers: discovery, joining and heartbeats',
  ),
  raftPort: portField(7104, 'Port for Raft replication between brokers, with --peers or --bootstrap-expect'),
  zone: z
    .string()
    .max(64)
    .default('')
    .describe('Availability zone of this broker; leaders are spread across zones'),
  offlineAfterMs: durationMsField(15_000, 'Time without a heartbeat after which a broker is marked down', {
    minMs: 1_000,
  }),
  holdDownMs: durationMsField(
    60_000,
    'Time that a broker may stay down before its partitions are reassigned',
  ),
  holdVersion: z
    .boolean()
    .default(false)
    .describe('Keep the cluster version until "ringwatch finalise", so that an upgrade can be rolled back'),
  leaderBalanceIntervalMs: durationMsField(
    60_000,
    'Interval at which the write load is measured to balance partition leaders (0 turns balancing off)',
  ),
  dataDir: z
    .string()
    .min(1)
    .default('.ringwatch/broker')
    .describe('Directory for the log and, without Redis, the embedded store'),
  restore: z
    .string()
    .min(1)
    .optional()
    .describe(
      'Snapshot directory to restore as a single-broker cluster; applies only to an empty --data-dir',
    ),
  redisUrl: parsedField(
    parseRedisUrl,
    'URL of the Redis that stores reports; if unset, the embedded store is used',
  ).meta({
    secret: true,
  }),
  takeOverRedis: z
    .string()
    .min(1)
    .optional()
    .describe('Id of the cluster whose Redis databases this cluster takes over; that cluster stops writing'),
  credentialsDir: z
    .string()
    .min(1)
    .optional()
    .describe('Directory of the files that storage-clusters and buckets documents name in credentials'),
  s3CredentialSource: z
    .enum(S3_CREDENTIAL_SOURCES)
    .default('variables')
    .describe('Source of the keys of S3 buckets that name no credentials: AWS_* variables, or an AWS role'),
  redisCodec: z.enum(['json', 'columns']).default('json').describe('Encoding of raw reports in Redis'),
  consulUrl: consulUrlField(),
  ...consulTokenFields(),
  ...configSyncFields(),
  configRedisUrl: parsedField(
    parseRedisUrl,
    'URL of the Redis copy of the configuration; defaults to --redis-url unless that is a Redis Cluster',
  ).meta({ secret: true }),
  partitions: z.number().int().min(1).max(1_024).optional().meta({
    description: 'Number of partitions; fixed when the cluster is bootstrapped',
    defaultText: '16 in a new cluster',
  }),
  retainedMs: durationMsField(15 * 60_000, 'How long reports stay in the retained log', { minMs: 1_000 }),
  trimDelayMs: durationMsField(
    60_000,
    'How long flushed reports stay in the log at least, for a Redis failover or a slower replica',
    { minMs: 1_000 },
  ),
  hostRetentionMs: z.number().int().min(60_000).max(HOST_RETENTION_MS_MAX).optional().meta({
    description: 'Delete a host and all its data after this much silence, in milliseconds',
    defaultText: 'unlisted after 15 days, deleted when its data has expired',
  }),
  historyWindowSeconds: z
    .number()
    .int()
    .min(1)
    .max(3_600)
    .default(CHUNK_WINDOW_SECONDS)
    .describe(HISTORY_WINDOW),
  storeBytesMax: z
    .number()
    .int()
    .min(16 * MIB)
    .optional()
    .meta({
      description: 'Size limit of the embedded store in bytes; at the limit, the oldest history is dropped',
      defaultText: 'the disk, less a reserve',
    }),
  logBytesMax: z
    .number()
    .int()
    .min(16 * MIB)
    .optional()
    .meta({
      description: 'Size limit of the log on disk, in bytes',
      defaultText: 'up to 16 GiB, by the sizes of the disk and the memory',
    }),
  memoryBytes: z
    .number()
    .int()
    .min(128 * MIB)
    .optional()
    .meta({
      description: 'Memory that the broker plans for, in bytes; sizes its caches and budgets',
      defaultText: "the container's limit, or else the machine's memory",
    }),
  cacheBytesMax: z.number().int().min(MIB).optional().meta({
    description: 'Size of the in-memory cache of log entries, in bytes',
    defaultText: '268435456, or a sixteenth of --memory-bytes if that is less',
  }),
  otlpBytesMax: z
    .number()
    .int()
    .min(MIB)
    .max(256 * MIB)
    .default(OTLP_LIMITS.inflatedBytesMax)
    .describe('Maximum size of an OTLP request after decompression, in bytes'),
  ...queryConfig.shape,
  ...formerListenFields(),
  ...selfReportFields(),
  ...staleAccessFields(),
  ...evaluationConfig.shape,
  drainMs: durationMsField(5_000, 'How long a broker keeps flushing to the store during shutdown'),
});

export type BrokerConfig = z.output<typeof brokerConfig>;

/** Returns true if the broker is configured to run with other brokers. */
export function hasOthers({
  peers,
  bootstrapExpect,
}: Pick<BrokerConfig, 'peers' | 'bootstrapExpect'>): boolean {
  return peers.length > 0 || bootstrapExpect !== undefined;
}

/** Whether access rules apply, but no certificate identifies the other processes. */
export function hasPlaintextRules({ access, certificates }: BrokerConfig): boolean {
  return access !== undefined && certificates === undefined;
}
