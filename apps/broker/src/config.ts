import { join } from 'node:path';
import { REPLICAS_MAX } from '@ringwatch/hash-ring';
import { parsePrimaryUrl, parseRedisUrl } from '@ringwatch/redis-client';
import { CHUNK_WINDOW_SECONDS } from '@ringwatch/redis-keyspace';
import {
  commonFields,
  consulTokenFields,
  durationMsField,
  parsedField,
  portField,
  urlsField,
} from '@ringwatch/service';
import { z } from 'zod';
import { queryConfig } from './query/query-config.ts';

const MIB = 1024 * 1024;
const hostPort = z.string().regex(/^[^\s:]+:\d{1,5}$|^\[[0-9a-f:]+\]:\d{1,5}$/i, 'expected host:port');

const HISTORY_WINDOW =
  'Reports of so many seconds are packed together; all brokers need the same, and it cannot change later';

/** The broker's configuration. What operators change at run time is in the settings document instead. */
export const brokerConfig = z.object({
  ...commonFields({ httpPort: 7101 }),
  grpcPort: portField(7102, 'gRPC port: ingest, queries, subscriptions'),
  peers: z
    .array(hostPort)
    .max(REPLICAS_MAX - 1)
    .default([])
    .describe('The other brokers of the cluster, host:port of their --cluster-port; none: this one is alone'),
  bootstrapExpect: z
    .number()
    .int()
    .min(1)
    .max(REPLICAS_MAX)
    .optional()
    .describe(
      'Find the other brokers in Consul, not by --peers; the first so many empty ones found the cluster',
    ),
  advertise: z
    .string()
    .regex(/^[^\s/]+$/, 'expected a host name or address')
    .optional()
    .meta({
      description: 'Where the other brokers reach this one, without a port',
      defaultText: 'that of --listen, or an address of this machine where that means all',
    }),
  clusterPort: portField(7103, 'Port where other brokers ask this one who it is'),
  raftPort: portField(7104, 'Port where other brokers replicate their logs to this one'),
  zone: z.string().max(64).default('').describe('Where this broker stands; leaders are spread over zones'),
  offlineAfterMs: durationMsField(15_000, 'How long a broker may be silent before it counts as down', {
    minMs: 1_000,
  }),
  holdDownMs: durationMsField(60_000, 'How long its partitions then wait for it before others take them'),
  dataDir: z
    .string()
    .min(1)
    .default('.ringwatch/broker')
    .describe('Folder of the log and, without Redis, of the store'),
  restore: z
    .string()
    .min(1)
    .optional()
    .describe('Folder of a snapshot to begin with, as a cluster of one; only for an empty data folder'),
  redisUrl: parsedField(parseRedisUrl, 'Redis for reports; absent means the embedded store').meta({
    secret: true,
  }),
  redisCodec: z.enum(['json', 'columns']).default('json').describe('How reports are written to Redis'),
  consulUrl: urlsField(
    ['http', 'https'],
    'Consul, or a config-sync with the embedded one; absent means default settings',
  ),
  ...consulTokenFields(),
  configRedisUrl: parsedField(
    parsePrimaryUrl,
    'Redis that holds the fast copy of the configuration; default: that of --redis-url, if it is no cluster',
  ).meta({ secret: true }),
  partitions: z.number().int().min(1).max(1_024).optional().meta({
    description: 'Partitions of the cluster, which are fixed when it is founded',
    defaultText: '16 in a new cluster',
  }),
  retainedMs: durationMsField(15 * 60_000, 'How long the log keeps reports at hand', { minMs: 1_000 }),
  hostRetentionMs: durationMsField(15 * 86_400_000, 'How long a host may be silent before it is forgotten', {
    minMs: 60_000,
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
    .default(32 * 1024 * MIB)
    .describe('Bytes that the embedded store may take; beyond them the oldest history goes'),
  logBytesMax: z
    .number()
    .int()
    .min(16 * MIB)
    .default(1024 * MIB)
    .describe('Bytes the log may take'),
  cacheBytesMax: z
    .number()
    .int()
    .min(MIB)
    .default(256 * MIB)
    .describe('Bytes of the log kept in memory'),
  ...queryConfig.shape,
  drainMs: durationMsField(5_000, 'How long a stopping broker goes on flushing to the store'),
});

export type BrokerConfig = z.output<typeof brokerConfig>;

/** True for a broker that may have others beside it. */
export function hasOthers({
  peers,
  bootstrapExpect,
}: Pick<BrokerConfig, 'peers' | 'bootstrapExpect'>): boolean {
  return peers.length > 0 || bootstrapExpect !== undefined;
}

/** Folders under the data folder. */
export function foldersOf(dataDir: string): { store: string; config: string } {
  return {
    store: join(dataDir, 'store'),
    config: join(dataDir, 'config'),
  };
}
