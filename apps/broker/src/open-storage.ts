/** Opens the broker's log and stores, and connects them to the process's shutdown, readiness and metrics. */
import { existsSync } from 'node:fs';
import { getHeapStatistics } from 'node:v8';
import {
  LogLimit,
  openPartitions,
  planMemory,
  type OpenedPartitions,
  type StorageOptions,
} from '@ringwatch/cluster-node';
import { parseHostPort } from '@ringwatch/kernel';
import { processNameOf, readMemoryLimit, s3Variables, type ServiceProcess } from '@ringwatch/service';
import type { Certificates } from '@ringwatch/tls';
import { memberCredentials } from '@ringwatch/tls/grpc';
import { hasOthers, hasPlaintextRules, type BrokerConfig } from './config.ts';
import { conflictReporter } from './ingest/sample-conflicts.ts';
import { withProgress } from './progress-log.ts';
import { logShortHostRetention } from './retention/host-retention-warning.ts';
import { publishBlocks } from './status/block-metrics.ts';
import { publishLosses } from './status/loss-metrics.ts';
import { publishRaft } from './status/raft-metrics.ts';
import { StorageMetrics } from './status/storage-metrics.ts';

/** A bundled broker has its worker files beside it. Otherwise `raft-node` uses its own worker. */
const RAFT_WORKER = new URL('./raft-worker.js', import.meta.url);
const PACK_WORKER = new URL('./pack-worker.js', import.meta.url);
const BLOCK_WORKER = new URL('./block-worker.js', import.meta.url);

interface OpenStorageOptions extends Pick<
  StorageOptions,
  'membership' | 'logLimit' | 'settings' | 'legacyFolder' | 'clock' | 'clockGuard' | 'onBroken' | 'onRefused'
> {
  readonly certificates: Certificates | undefined;
}

export function measureLogLimit({ dataDir, logBytesMax, memoryBytes }: BrokerConfig): Promise<LogLimit> {
  return LogLimit.measure(dataDir, {
    explicitBytes: logBytesMax,
    memoryBytes: memoryBytes ?? readMemoryLimit(),
  });
}

export async function openStorage(
  service: ServiceProcess<BrokerConfig>,
  options: OpenStorageOptions,
): Promise<OpenedPartitions & { readonly storageMetrics: StorageMetrics }> {
  const { config, logger, lifecycle, metrics } = service;
  const { certificates, settings, clock } = options;
  const sampling = { clock, logger, signal: lifecycle.signal };
  const storageMetrics = new StorageMetrics(metrics, sampling);
  logShortHostRetention(settings, config.hostRetentionMs, logger);
  const advertisedPort = parseHostPort(options.membership.member.addresses.raft)?.port ?? config.raftPort;
  const storage: StorageOptions = {
    ...options,
    config: { ...config, logBytesMax: options.logLimit.ceilingBytes },
    logger,
    name: processNameOf(config, certificates?.current.member.name),
    memory: planMemory({
      memoryBytes: config.memoryBytes ?? readMemoryLimit(),
      heapBytes: getHeapStatistics().heap_size_limit,
      headBytes: config.queryHeadBytes,
      logCacheBytes: config.cacheBytesMax,
    }),
    raftOptions: {
      host: config.peerListen ?? config.listen,
      port: hasOthers(config) ? advertisedPort : 0,
      certificatesFolder: config.certificates,
      refusesOtherUsers: hasPlaintextRules(config),
      onRefused: (why, what) => certificates?.refused(why, what),
      ...(existsSync(RAFT_WORKER) && { workerUrl: RAFT_WORKER }),
    },
    workerUrls: { pack: PACK_WORKER, block: BLOCK_WORKER },
    credentials: memberCredentials(certificates, config),
    s3Variables: s3Variables(),
    storageMetrics,
    onSampleConflict: conflictReporter(metrics, logger, clock),
  };
  const opened = await withProgress(service, () => openPartitions(storage));
  const { partitions, control, clusters, raft, close } = opened;
  lifecycle.on('close', 'partitions', close);
  lifecycle.on('stop-accepting', 'leaders', () => opened.host.handOver());
  service.readiness.watchProblem('history', () => opened.history.problem);
  service.readiness.watchProblem('buckets', () => opened.shared.problem?.detail);
  storageMetrics.publish(
    { dataDir: config.dataDir, logSpace: opened.logSpace },
    () => opened.store,
    clusters,
  );
  publishLosses(opened.losses, metrics, sampling);
  publishBlocks(opened, metrics);
  publishRaft({ raft, control, partitions }, metrics, sampling);
  service.readiness.watchProblem('moves', () => opened.reconciliation.problem());
  return Object.assign(opened, { storageMetrics });
}
