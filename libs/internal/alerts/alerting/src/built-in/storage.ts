import { availableShareExpr } from '@ringwatch/host-measures';
import { BROKER, latest, MINUTE, PERCENT, STORAGE_CLUSTER, worstOf, type Definition } from './definition.ts';

const disk = (part: string): string => latest(`ringwatch_disk_${part}_bytes`);

export const STORAGE: readonly Definition[] = [
  {
    name: 'RingwatchRedisMemoryHigh',
    expression: `${worstOf('ringwatch_storage_cluster_memory_used_ratio', 'storage_cluster')} > 0.9`,
    forMs: MINUTE,
    severity: 'critical',
    summary: `Redis of ${STORAGE_CLUSTER} uses ${PERCENT} of its maxmemory`,
    description:
      'Redis rejects writes when it is full. Raise maxmemory, add a storage cluster, or shorten the ' +
      'retention and run ringwatch retention apply.',
  },
  {
    name: 'RingwatchRedisEvictionEnabled',
    expression: `${worstOf('ringwatch_storage_cluster_eviction_enabled', 'storage_cluster')} > 0`,
    forMs: MINUTE,
    severity: 'warning',
    summary: `Redis of ${STORAGE_CLUSTER} has an eviction policy`,
    description: 'Redis may silently drop reports. Set maxmemory-policy to noeviction on every server.',
  },
  {
    name: 'RingwatchDiskNearlyFull',
    expression: `${availableShareExpr(disk('size'), disk('available'), disk('free'))} < 0.1`,
    forMs: MINUTE,
    severity: 'critical',
    summary: `The data disk of broker ${BROKER} has ${PERCENT} of its space available`,
    description:
      'A broker with a full disk cannot append reports. Enlarge the disk, delete other files, or lower ' +
      '--log-bytes-max (RINGWATCH_LOG_BYTES_MAX). A lower --store-bytes-max (RINGWATCH_STORE_BYTES_MAX) ' +
      'frees space by dropping the oldest history, and so does ringwatch retention apply after you lower ' +
      'historyRetentionMs.',
  },
  {
    name: 'RingwatchLogUnflushed',
    expression: `${latest('ringwatch_log_unflushed_bytes')} / ${latest('ringwatch_log_limit_bytes')} > 0.24`,
    forMs: MINUTE,
    severity: 'critical',
    summary: `Unflushed reports fill ${PERCENT} of the log of broker ${BROKER}`,
    description:
      'The store is slow or unreachable. Brokers delay acknowledgements at 25% and reject reports at 40%. ' +
      'Restore the store, or raise --log-bytes-max (RINGWATCH_LOG_BYTES_MAX).',
  },
  {
    name: 'RingwatchSealingFailing',
    expression: `${latest('ringwatch_sealing_failing')} > 0`,
    forMs: 5 * MINUTE,
    severity: 'warning',
    summary: `Broker ${BROKER} cannot write, merge or delete history blocks`,
    description:
      "History stays in the larger windows of the embedded store. The broker's log names the error. " +
      'Free space on the data disk, or correct its permissions.',
  },
  {
    name: 'RingwatchBucketFailing',
    expression: `max(${latest('ringwatch_buckets_failing')}) > 0`,
    forMs: 2 * MINUTE,
    severity: 'critical',
    summary: 'Brokers cannot read or write {{ $value }} history bucket(s)',
    description:
      "Queries of old ranges may report a gap, and the store grows. The brokers' logs name the bucket and " +
      'the error. Restore the bucket, or correct its document or its credentials.',
  },
  {
    name: 'RingwatchBucketUnadopted',
    expression: `sum(${latest('ringwatch_bucket_unadopted_folders')}) > 0`,
    forMs: 5 * MINUTE,
    severity: 'warning',
    summary: 'History buckets have {{ $value }} folder(s) that this cluster does not own',
    description:
      'Their history may be missing from queries, and never expires. If their cluster still runs, as in ' +
      'a rehearsal, choose another prefix. If it is lost, run `ringwatch store adopt BUCKET`.',
  },
  {
    name: 'RingwatchSnapshotsFailing',
    expression: `${latest('ringwatch_snapshots_failing')} > 0`,
    forMs: MINUTE,
    severity: 'critical',
    summary: `Broker ${BROKER} cannot write the snapshots of {{ $value }} Raft group(s)`,
    description:
      "The log cannot be truncated, and refuses writes when it is full. The broker's log names the error. " +
      'Free space on the data disk, or correct its permissions.',
  },
];
