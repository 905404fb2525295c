/** Merges, rolls up, rewrites and removes blocks. Each step replaces whole blocks in one catalogue change. */
import {
  blocksSharingHours,
  deleteBlock,
  expiresAtMs,
  isRemovable,
  planMerge,
  planRollUp,
  totalBytes,
  type CompactionState,
  type Eviction,
  type LiveBlock,
} from '@ringwatch/history-blocks';
import { toFault, wallMsOf } from '@ringwatch/kernel';
import type { SealedHistory } from '../sealed-history.ts';
import type { JobContext } from './sealer.ts';

/** Deletions come in series, so a block waits for more of them: this long, and longer if it is large. */
const REWRITE_DELAY = { ms: 60_000, msPerByte: 0.05 };
/** The rollups of a block are estimated at this part of its size. */
const ROLLUP_PART = 0.5;

/** The local blocks of all partitions, or one folder of a shared bucket. */
export type CompactedHistory = Pick<
  SealedHistory,
  | 'partitions'
  | 'clock'
  | 'reader'
  | 'expiredWrites'
  | 'blocksOf'
  | 'nextRank'
  | 'hold'
  | 'commit'
  | 'deleteRetired'
  | 'deletableRollupsMs'
>;

interface CompactorContext extends Pick<JobContext, 'run' | 'isPaused' | 'onCorrupt'> {
  readonly history: CompactedHistory;
}

export class Compactor {
  /** By name: the monotonic time at which a block was first seen with tombstones. */
  readonly #deletedAtMs = new Map<string, number>();

  constructor(
    private readonly context: CompactorContext,
    private readonly windowSeconds: number,
  ) {}

  /** On a local disk that is too full for a new catalogue, the objects of the expired blocks go first. */
  async expire(isKept: (block: LiveBlock) => boolean, isLocal = true): Promise<void> {
    const { history } = this.context;
    const nowMs = history.clock.nowMs();
    for (const partition of history.partitions) {
      const expired = history
        .blocksOf(partition)
        .filter((block) => isRemovable(block) && expiresAtMs(block) <= nowMs && !isKept(block));
      if (expired.length === 0) continue;
      const names = expired.map(({ name }) => name);
      await history.commit(partition, { kind: 'remove', names }).catch(async (error: unknown) => {
        if (!isLocal || toFault(error).code !== 'resource_exhausted') throw error;
        for (const name of names) await deleteBlock(history.reader.bucket, name);
        await history.commit(partition, { kind: 'remove', names });
      });
    }
    await history.deleteRetired();
  }

  /** Removes the hourly blocks that a shortened retention has ended. Those of raw blocks stay. */
  async expireRollups(nowMs: number): Promise<void> {
    const { history } = this.context;
    const deletableMs = await history.deletableRollupsMs(nowMs);
    if (deletableMs === 0) return;
    for (const partition of history.partitions) {
      const blocks = history.blocksOf(partition);
      const raw = blocks.filter(({ resolution }) => resolution === 'raw');
      const untilMs = raw.reduce((oldestMs, { startMs }) => Math.min(oldestMs, startMs), deletableMs);
      const expired = blocks.filter(({ resolution, endMs }) => resolution === 'hourly' && endMs <= untilMs);
      const names = expired.map(({ name }) => name);
      if (names.length > 0) await history.commit(partition, { kind: 'remove', names });
    }
    await history.deleteRetired();
  }

  /** Runs the jobs that are due. Merges go first, so that a day is rolled up once. */
  async compact(state: CompactionState): Promise<void> {
    const { history, isPaused } = this.context;
    const due = this.#findRewrites();
    for (const partition of history.partitions) {
      while (!isPaused(partition)) {
        const blocks = history.blocksOf(partition);
        const merged =
          planMerge(blocks, state) ??
          blocks.filter((block) => due.has(block.name) && !block.corruption).slice(0, 1);
        const rolled = merged.length > 0 ? undefined : planRollUp(blocks, state);
        if (merged.length > 0) await this.#run('merge', merged);
        else if (rolled === undefined) break;
        else await this.#run('roll-up', rolled);
      }
    }
  }

  /** Builds only the rollups of the blocks that are about to expire. */
  async rollUpExpiring(): Promise<void> {
    const { history } = this.context;
    const state = { nowMs: wallMsOf(history.clock), sealedUntilMs: 0, blockBytesMax: 0 };
    for (const partition of history.partitions) {
      const expiredUntilMs = history.expiredWrites.rangeOf(partition).end * 1_000;
      const plan = (): LiveBlock[] | undefined =>
        planRollUp(history.blocksOf(partition), state, expiredUntilMs);
      for (let inputs = plan(); inputs !== undefined; inputs = plan()) await this.#run('roll-up', inputs);
    }
  }

  /** Takes one step of an eviction: it rolls the block up, or removes its rows after `announce`. */
  async evict({ block, untilMs }: Eviction, announce: (untilMs: number) => Promise<void>): Promise<void> {
    const { history } = this.context;
    const sharing = blocksSharingHours(history.blocksOf(block.partition), block);
    if (block.corruption === undefined && !sharing.every(isRemovable)) return this.#run('roll-up', sharing);
    if (untilMs < block.endMs) {
      await announce(untilMs);
      try {
        return await this.#run('merge', [block], untilMs);
      } catch (error) {
        // A disk that is too full for the rest of the block needs all of its space.
        if (toFault(error).code !== 'resource_exhausted') throw error;
      }
    }
    await announce(block.endMs);
    await history.commit(block.partition, { kind: 'remove', names: [block.name] });
    await history.deleteRetired();
  }

  /** Rewrites a block without the hosts whose rows a shared bucket has. @returns false if it is corrupt. */
  async dropHosts(block: LiveBlock, hostIds: readonly string[]): Promise<boolean> {
    const { history, run } = this.context;
    const rest = { ...block, tombstones: [...block.tombstones, { hostIds }] };
    const { blocks, corrupt } = await run({ kind: 'merge', inputs: [rest] }, 0);
    if (corrupt.size === 0)
      await history.commit(block.partition, { kind: 'merge', inputs: [block], outputs: blocks });
    await history.deleteRetired();
    return corrupt.size === 0;
  }

  /** Ends the wait of blocks with tombstones for their rewrite. */
  hasten(blocks: readonly LiveBlock[]): void {
    for (const { name } of blocks) this.#deletedAtMs.set(name, -Infinity);
  }

  #findRewrites(): Set<string> {
    const { history } = this.context;
    const nowMs = history.clock.monotonicMs();
    const known = new Map(this.#deletedAtMs);
    const due = new Set<string>();
    this.#deletedAtMs.clear();
    for (const { name, bytes, tombstones } of history.partitions.flatMap((partition) =>
      history.blocksOf(partition),
    )) {
      if (tombstones.length === 0) continue;
      const sinceMs = known.get(name) ?? nowMs;
      this.#deletedAtMs.set(name, sinceMs);
      if (nowMs - sinceMs >= REWRITE_DELAY.ms + bytes * REWRITE_DELAY.msPerByte) due.add(name);
    }
    return due;
  }

  async #run(kind: 'merge' | 'roll-up', inputs: readonly LiveBlock[], fromMs?: number): Promise<void> {
    const { history, run, onCorrupt } = this.context;
    const { partition } = inputs[0] as LiveBlock;
    const job = {
      kind,
      inputs,
      fromMs,
      rank: history.nextRank(partition),
      windowSeconds: this.windowSeconds,
    };
    const release = history.hold();
    const { blocks, corrupt } = await run(
      job,
      totalBytes(inputs) * (kind === 'merge' ? 1 : ROLLUP_PART),
    ).finally(release);
    if (corrupt.size === 0) await history.commit(partition, { kind, inputs, outputs: blocks });
    for (const [position, corruption] of corrupt) {
      onCorrupt(corruption);
      await history.commit(partition, {
        kind: 'corrupt',
        name: (inputs[position] as LiveBlock).name,
        corruption,
      });
    }
    await history.deleteRetired();
  }
}
