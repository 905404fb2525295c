/** Writes an incremental backup: its new blocks, then all other data, and last its manifest. */
import { sleep } from '@ringwatch/kernel';
import {
  Failure,
  formatBar,
  formatBytes,
  plural,
  shortId,
  throttleProgress,
} from '@ringwatch/operator-client';
import type { Backup } from '../backup/backup-folder.ts';
import type { PartStore } from '../backup/part-files.ts';
import { END_OF_TIME, type Remainder } from '../backup/take-backup.ts';
import { retryTransient } from '../transfer/replica-client.ts';
import { BlockCollector, type BlockSource, type PartitionCopy } from './block-collector.ts';
import { summarise, type BackupSummary } from './inspect-backups.ts';
import { Lease } from './lease.ts';
import { MANIFEST_VERSION, toBackupBlock, type Manifest } from './manifest.ts';
import type { Repository, StoredBackup } from './repository.ts';

/** The gaps that are listed one by one. */
const GAPS_MAX = 20;
const PRUNE_WAIT_MS = { poll: 2_000, max: 3_600_000 };

export interface BackedUpCluster {
  readonly clusterId: string;
  readonly partitions: number;
  /** Returns the current replicas, in a stable order of preference. */
  sourcesOf(partition: number): Promise<readonly BlockSource[]>;
  writeParts(store: PartStore, remainder: Remainder): Promise<Backup>;
  /** Whether an operator has given up the lost history, so that a backup is complete without it. */
  areLossesAccepted(): Promise<boolean>;
}

export function writeBackup(
  repository: Repository,
  cluster: BackedUpCluster,
  log: (line: string) => void,
): Promise<BackupSummary> {
  return Lease.hold(repository, 'backup', async (lease) => {
    await awaitPruning(repository, lease, log);
    const previous = (await repository.listBackups()).at(-1);
    if (previous !== undefined) await warnOfOtherCluster(repository, previous, cluster, log);
    const id = repository.createId(previous?.id);
    const time = new Date(repository.clock.nowMs()).toISOString();
    const progress = throttleProgress(log);
    const copies: PartitionCopy[] = [];
    const collector = new BlockCollector(repository, await repository.listData(), (fraction) => {
      const done = (copies.length + fraction) / cluster.partitions;
      progress(() => `${formatBar(done)} of the blocks, ${formatBytes(collector.copiedBytes)} copied`);
    });
    for (let partition = 0; partition < cluster.partitions; partition++) {
      const copy = async (): Promise<PartitionCopy> =>
        collector.copyPartition(partition, await cluster.sourcesOf(partition));
      copies.push(await retryTransient(copy));
    }
    const gaps = await listGaps(cluster, copies);
    for (const gap of gaps) log(gap);
    const index = await cluster.writeParts(repository.partsOf(id), toRemainder(copies));
    const manifest: Manifest = {
      version: MANIFEST_VERSION,
      clusterId: cluster.clusterId,
      blocks: copies.flatMap(({ blocks }) => blocks.map(toBackupBlock)),
      copiedBytes: collector.copiedBytes,
      index: { ...index, time, lacks: [...gaps, ...index.lacks] },
    };
    await repository.writeManifest(id, manifest, lease);
    return summarise(id, manifest);
  });
}

async function warnOfOtherCluster(
  repository: Repository,
  previous: StoredBackup,
  { clusterId }: BackedUpCluster,
  log: (line: string) => void,
): Promise<void> {
  // An unreadable manifest must not prevent a new backup.
  const manifest = await repository.readManifest(previous).catch(() => undefined);
  if (manifest === undefined || manifest.clusterId === clusterId) return;
  log(
    `warning: this is cluster ${shortId(clusterId)}, but the previous backup is of cluster ` +
      `${shortId(manifest.clusterId)}; if its data is lost, restore it with --id ${previous.id}`,
  );
}

async function awaitPruning(
  { clock, name }: Repository,
  lease: Lease,
  log: (line: string) => void,
): Promise<void> {
  for (let waitedMs = 0; await lease.isRunning('prune'); waitedMs += PRUNE_WAIT_MS.poll) {
    if (waitedMs === 0) log(`waiting for the pruning of ${name} to end`);
    if (waitedMs >= PRUNE_WAIT_MS.max)
      throw new Failure(
        `cannot back up: ${name} has been pruned for an hour; check ${name}/leases and the clocks`,
      );
    await sleep(clock, PRUNE_WAIT_MS.poll);
  }
}

async function listGaps(cluster: BackedUpCluster, copies: readonly PartitionCopy[]): Promise<string[]> {
  const isAccepted = copies.some(({ losses }) => losses.length > 0) && (await cluster.areLossesAccepted());
  const all = copies.flatMap(({ losses, unreadable }, partition) => {
    const gaps = isAccepted ? unreadable : [...losses, ...unreadable];
    return gaps.map((gap) => `the backup lacks history of partition ${partition}: ${gap}`);
  });
  if (all.length <= GAPS_MAX) return all;
  return [...all.slice(0, GAPS_MAX), `${plural(all.length - GAPS_MAX, 'more gap')} in blocks`];
}

function toRemainder(copies: readonly PartitionCopy[]): Remainder {
  const recent = { start: Math.min(...copies.map(({ settledUntil }) => settledUntil)), end: END_OF_TIME };
  const unsealed = copies.flatMap((copy) => copy.unsealed);
  const rangesByHost = new Map(unsealed.map(({ origin, hostId, ranges }) => [`${origin} ${hostId}`, ranges]));
  return {
    rangesOf(origin, hostId) {
      const ranges = rangesByHost.get(`${origin} ${hostId}`) ?? [];
      const earlier = ranges.map(({ start, end }) => ({ start, end: Math.min(end, recent.start) }));
      return [...earlier.filter(({ start, end }) => start < end), recent];
    },
    rollupsOf(wanted) {
      const starts = new Map<string, number>();
      for (const { origin, hostId, rollupsFrom } of unsealed)
        if (origin === wanted && rollupsFrom !== undefined) starts.set(hostId, rollupsFrom);
      return starts;
    },
  };
}
