/**
 * Gives raw blocks the applied retention. Every pass checks the new blocks, so copies, uploads and rebuilt
 * catalogues get it too.
 *
 * 1. One change of the catalogue gives each block the longest retention of its hosts. It needs no free space.
 * 2. A block whose hosts differ in their retention is split afterwards.
 * 3. A block that may get a longer retention does not expire before it has been checked.
 */
import { isCorruption, type BlockInfo, type LiveBlock } from '@ringwatch/history-blocks';
import { TimeSlices } from '@ringwatch/kernel';
import { clampLifetime, findBounds, type AppliedRetention } from '@ringwatch/partition';
import type { JobContext } from '../jobs/sealer.ts';
import type { SealedHistory } from '../sealed-history.ts';
import type { RetentionPolicy } from './retention-policy.ts';

/** Bounds the size of a log entry. */
const BLOCKS_PER_CHANGE = 500;

export interface BlockRetentionOptions extends Pick<JobContext, 'run' | 'isPaused'> {
  /** The local blocks of all partitions, or one folder of a shared bucket. */
  readonly history: Pick<SealedHistory, 'clock' | 'reader' | 'blocksOf' | 'hold' | 'commit'>;
  readonly folderId?: string;
  readonly policyOf: (partition: number) => RetentionPolicy | undefined;
}

/** Host ids by their retention in seconds. */
type HostGroups = ReadonlyMap<number, readonly string[]>;

interface Checks {
  readonly policy: RetentionPolicy;
  /** By name: whether the block must be split. */
  readonly isMixed: Map<string, boolean>;
}

export class BlockRetention {
  /** By partition. */
  readonly #checks = new Map<number, Checks>();

  constructor(private readonly options: BlockRetentionOptions) {}

  /** Invariant 3. */
  isPending(block: LiveBlock): boolean {
    const policy = this.options.policyOf(block.partition);
    if (policy === undefined || !isCovered(block, policy.applied)) return false;
    if (longestSeconds(policy.applied) <= block.lifetimeSeconds) return false;
    return !this.#checksOf(block.partition, policy).isMixed.has(block.name);
  }

  /** Invariant 1. No job may be running. @returns whether a block has changed. */
  async apply(partition: number): Promise<boolean> {
    const { history, policyOf, isPaused } = this.options;
    const policy = policyOf(partition);
    if (policy === undefined || isPaused(partition)) return false;
    const known = this.#checksOf(partition, policy).isMixed;
    const isMixed = new Map<string, boolean>();
    const changes: [name: string, seconds: number][] = [];
    const slices = new TimeSlices(history.clock);
    for (const block of history.blocksOf(partition).filter((one) => isCovered(one, policy.applied))) {
      isMixed.set(block.name, known.get(block.name) ?? false);
      if (known.has(block.name)) continue;
      const groups = await this.#groupHosts(block, policy);
      const seconds = Math.max(...groups.keys());
      isMixed.set(block.name, groups.size > 1);
      if (seconds !== block.lifetimeSeconds) changes.push([block.name, seconds]);
      await slices.pause();
    }
    for (let from = 0; from < changes.length; from += BLOCKS_PER_CHANGE) {
      const lifetimes = new Map(changes.slice(from, from + BLOCKS_PER_CHANGE));
      await history.commit(partition, { kind: 'retain', lifetimes });
    }
    this.#checks.set(partition, { policy, isMixed });
    return changes.length > 0;
  }

  /** Invariant 2. @returns whether a block has changed. */
  async split(partition: number): Promise<boolean> {
    const { history, policyOf, isPaused } = this.options;
    let hasChanged = false;
    for (const block of history.blocksOf(partition)) {
      const policy = policyOf(partition);
      if (policy === undefined || isPaused(partition)) break;
      if (!this.#checksOf(partition, policy).isMixed.get(block.name) || block.corruption !== undefined)
        continue;
      const release = history.hold();
      await this.#splitBlock(block, policy).finally(release);
      hasChanged = true;
    }
    return hasChanged;
  }

  async #splitBlock(block: LiveBlock, policy: RetentionPolicy): Promise<void> {
    const { history, run } = this.options;
    const groups = await this.#groupHosts(block, policy);
    const outputs: BlockInfo[] = [];
    for (const lifetimeSeconds of groups.keys()) {
      const hostIds = [...groups].flatMap(([seconds, others]) => (seconds === lifetimeSeconds ? [] : others));
      const part = { ...block, lifetimeSeconds, tombstones: [...block.tombstones, { hostIds }] };
      const { blocks, corrupt } = await run({ kind: 'merge', inputs: [part] }, block.bytes);
      const corruption = corrupt.get(0);
      if (corruption !== undefined)
        return history.commit(block.partition, { kind: 'corrupt', name: block.name, corruption });
      outputs.push(...blocks);
    }
    await history.commit(block.partition, { kind: 'merge', inputs: [block], outputs });
  }

  #checksOf(partition: number, policy: RetentionPolicy): Checks {
    const known = this.#checks.get(partition);
    const isCurrent = known?.policy.applied === policy.applied && known.policy.inForce === policy.inForce;
    return isCurrent ? known : { policy, isMixed: new Map() };
  }

  /** A block whose hosts are unknown is never shortened. */
  async #groupHosts(block: LiveBlock, { applied, inForce }: RetentionPolicy): Promise<HostGroups> {
    const { history, folderId } = this.options;
    const hosts = await history.reader.hosts(block).catch((error: unknown) => {
      if (!isCorruption(error)) throw error;
    });
    if (hosts === undefined) return new Map([[Math.max(block.lifetimeSeconds, longestSeconds(applied)), []]]);
    const wasPreviewed = folderId === undefined || applied.folderIds.includes(folderId);
    const groups = new Map<number, string[]>();
    for (const hostId of new Set([...hosts.imported.keys(), ...hosts.reported.keys()])) {
      const { minMs, maxMs } = findBounds(applied, inForce, hostId, 'historyMs');
      const seconds = clampLifetime(block.lifetimeSeconds, { minMs, maxMs: wasPreviewed ? maxMs : Infinity });
      groups.getOrInsert(seconds, []).push(hostId);
    }
    return groups;
  }
}

function isCovered({ resolution, startMs }: LiveBlock, { untilMs }: AppliedRetention): boolean {
  return resolution === 'raw' && startMs <= untilMs;
}

function longestSeconds({ rules }: AppliedRetention): number {
  return Math.ceil(Math.max(...rules.map(({ historyMs }) => historyMs)) / 1_000);
}
