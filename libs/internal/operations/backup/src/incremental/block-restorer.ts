/**
 * Restores one block at a time. A block is copied if it fits the cluster. It is rewritten if it has
 * tombstones, or if its hosts now have another partition, retention or bucket. It is replayed for hosts whose
 * store has no blocks. A rewrite is deterministic, so a repeated restore finds its digest.
 */
import {
  BlockReader,
  runBlockJob,
  toLiveBlock,
  type BlockJob,
  type Bucket,
  type LiveBlock,
} from '@ringwatch/history-blocks';
import { Fault, isSystemHost } from '@ringwatch/kernel';
import type { Pages } from '../backup/restore-backup.ts';
import type { ReportRefill } from '../backup/report-refill.ts';
import type { RestoreSession } from '../backup/restore-session.ts';
import type { RollupAnchors } from '../backup/rollup-anchors.ts';
import { BlockReplay } from './block-replay.ts';
import type { BlockTarget, HostGroup } from './block-target.ts';

const INDEX_CACHE_BYTES = 64 * 1024 * 1024;
/** A store may have rounded a block's retention up by this much. */
const LIFETIME_SLACK_SECONDS = 3_600;
/** A replayed row must not expire before a broker has checked its age, or has rolled it up. */
const EXPIRING_MS = { ingest: 60_000, rollup: 7_200_000 };
const WINDOW_SECONDS = 600;

/** Each block counts once for each group of its hosts. */
export type BlockCounts = Record<'copied' | 'rewritten' | 'replayed' | 'present' | 'expired', number>;

export interface BlockRestorerOptions {
  readonly target: Pick<BlockTarget, 'group' | 'import'>;
  readonly session: Pick<RestoreSession, 'mergeRollups' | 'gaps'>;
  readonly anchors: RollupAnchors;
  readonly refill?: Pick<ReportRefill, 'loggedFrom' | 'compare'>;
  /** A local folder, which has the block that is being restored. */
  readonly scratch: Bucket;
  readonly counts: BlockCounts;
  readonly nowMs: () => number;
}

export class BlockRestorer {
  readonly #reader: BlockReader;

  constructor(private readonly options: BlockRestorerOptions) {
    this.#reader = new BlockReader(options.scratch, INDEX_CACHE_BYTES);
  }

  /** Yields the rows that must be replayed. */
  async *restore(block: LiveBlock): Pages {
    const { target, counts, nowMs } = this.options;
    const { imported, reported } = await this.#reader.hosts(block);
    const hostIds = [...new Set([...imported.keys(), ...reported.keys()])];
    const groups = await target.group(hostIds.filter((hostId) => !isSystemHost(hostId)));
    for (const group of groups) {
      const { partition, acceptsBlocks } = group;
      const lifetimeSeconds = this.#chooseLifetime(block, group);
      const own = new Set(group.hostIds);
      const tombstones = [...block.tombstones, { hostIds: hostIds.filter((hostId) => !own.has(hostId)) }];
      const narrowed = { ...block, partition, lifetimeSeconds, tombstones };
      const needsRollups = block.resolution === 'raw' && !block.isRolledUp;
      const isWhole = groups.length === 1 && block.tombstones.length === 0;
      const fits = partition === block.partition && lifetimeSeconds === block.lifetimeSeconds;
      if (block.endMs + lifetimeSeconds * 1_000 <= nowMs() && !needsRollups) counts.expired++;
      else if (!acceptsBlocks) yield* this.#replay(narrowed, group);
      else if (isWhole && fits) await this.#import(block, 'copied');
      else await this.#rewrite(narrowed);
      if (acceptsBlocks && block.resolution === 'raw') await this.#refillLogged(narrowed, group);
    }
  }

  /** Blocks unite their series, but a report in the log hides its copy in a block, so it needs a refill. */
  async #refillLogged(block: LiveBlock, { hostIds, keptMs }: HostGroup): Promise<void> {
    const { refill, nowMs } = this.options;
    for (const hostId of hostIds) {
      const keptSince = (nowMs() + EXPIRING_MS.ingest - keptMs) / 1_000;
      const from = Math.max(keptSince, refill?.loggedFrom(hostId) ?? Infinity);
      if (from * 1_000 < block.endMs)
        await refill?.compare(new BlockReplay(this.#reader, block, [hostId]).reports(() => from));
    }
  }

  /** Raw history gets the retention of the cluster that receives it, as in a plain restore. */
  #chooseLifetime({ resolution, lifetimeSeconds, startMs, endMs }: LiveBlock, { keptMs }: HostGroup): number {
    const { session, nowMs } = this.options;
    const keptSeconds = Math.ceil(keptMs / 1_000);
    const excess = lifetimeSeconds - keptSeconds;
    if (resolution === 'hourly' || (excess >= 0 && excess <= LIFETIME_SLACK_SECONDS)) return lifetimeSeconds;
    if (excess > 0 && startMs + keptMs < nowMs() && nowMs() < endMs + lifetimeSeconds * 1_000)
      session.gaps.add(
        'skipped history older than the retention of this system; ' +
          'to keep it, raise historyRetentionMs and restore again',
      );
    return keptSeconds;
  }

  async #import(block: LiveBlock, outcome: keyof BlockCounts): Promise<void> {
    const { target, scratch, counts } = this.options;
    const isNew = await target.import(scratch, block);
    counts[isNew ? outcome : 'present']++;
  }

  async #rewrite(block: LiveBlock): Promise<void> {
    for await (const output of this.#run({ kind: 'merge', inputs: [block] }))
      await this.#import({ ...output, isRolledUp: block.isRolledUp }, 'rewritten');
  }

  async *#replay(block: LiveBlock, { hostIds, keptMs }: HostGroup): Pages {
    const { counts, nowMs } = this.options;
    counts.replayed++;
    if (block.resolution === 'hourly') return this.#mergeRollups(block, hostIds);
    if (!block.isRolledUp && block.startMs + keptMs < nowMs() + EXPIRING_MS.rollup) {
      const job: BlockJob = { kind: 'roll-up', inputs: [block], rank: 0, windowSeconds: WINDOW_SECONDS };
      for await (const hourly of this.#run(job)) await this.#mergeRollups(hourly, hostIds);
    }
    yield* new BlockReplay(this.#reader, block, hostIds).rows(
      () => (nowMs() + EXPIRING_MS.ingest - keptMs) / 1_000,
    );
  }

  async #mergeRollups(block: LiveBlock, hostIds: readonly string[]): Promise<void> {
    const { session, anchors } = this.options;
    const replay = new BlockReplay(this.#reader, block, hostIds);
    for await (const rollups of replay.rollups('reported')) await session.mergeRollups(rollups);
    for await (const rollups of replay.rollups('imported')) {
      await session.mergeRollups(rollups);
      anchors.add(rollups);
    }
  }

  /** Yields the job's outputs, and deletes each after its use. */
  async *#run(job: BlockJob): AsyncGenerator<LiveBlock> {
    const { scratch } = this.options;
    const { blocks, corrupt } = await runBlockJob(scratch, job);
    const [problem] = corrupt.values();
    if (problem !== undefined) throw new Fault('data_loss', problem);
    for (const block of blocks) {
      yield toLiveBlock(block);
      await scratch.delete(block.name);
    }
  }
}
