/** Lists the blocks of a restore in this broker's replicas. Every method is idempotent. */
import {
  BlockReader,
  createBlockName,
  isCorruption,
  parseBlockName,
  readWholeBlock,
  type LiveBlock,
} from '@ringwatch/history-blocks';
import { Fault, isSystemHost } from '@ringwatch/kernel';
import { isReadable } from '@ringwatch/replica';
import type { SealedHistory, SealedStore, SharedHistory } from '@ringwatch/sealing';
import { adoptBlocks } from '../hosting/adopt-blocks.ts';
import type { ReadIndex } from '../hosting/read-index.ts';
import type { ReplicaSet } from '../hosting/replica-set.ts';
import type { ControlGroup } from '../membership/control-group.ts';
import type { SettingsHolder } from '../settings/settings-holder.ts';
import type { BlockUploads } from './block-uploads.ts';

/** A piece is hashed on the thread that acknowledges writes. */
const PIECE_BYTES = 256 * 1024;
/** A client repeats the same request after these failures, so they must not consume the upload. */
const ELECTION_REASONS = new Set(['no_leader', 'not_leader', 'proposal_dropped']);

export interface BlockRestoreOptions {
  readonly partitions: Pick<ReplicaSet, 'count' | 'partitionOf' | 'replica'>;
  readonly readIndex: Pick<ReadIndex, 'catchUp'>;
  readonly control: Pick<ControlGroup, 'state' | 'propose'>;
  readonly settings: Pick<SettingsHolder, 'keptMsOf' | 'bucketOf' | 'buckets'>;
  readonly history: SealedHistory;
  readonly shared: SharedHistory;
  /** Undefined with Redis. */
  readonly sealed: SealedStore | undefined;
  readonly uploads: BlockUploads;
}

/** Hosts may share a block if they have equal placements. */
export interface HostPlacement {
  readonly partition: number;
  readonly keptMs: number;
  /** False if the host's history must be replayed. */
  readonly acceptsBlocks: boolean;
  readonly bucket?: string | undefined;
}

type BlockIdentity = Pick<LiveBlock, 'digest' | 'lifetimeSeconds'>;

export class BlockRestore {
  constructor(private readonly options: BlockRestoreOptions) {}

  /** By partition: the ids of the members that have a copy, oldest member first. */
  get replicas(): string[][] {
    const { state } = this.options.control;
    return Array.from({ length: this.options.partitions.count }, (_, partition) => {
      const copies = state.copiesOf(partition);
      return [...state.members.keys()].filter((id) => copies.has(id));
    });
  }

  get buckets(): string[] {
    return this.options.settings.buckets;
  }

  placementOf(hostId: string): HostPlacement {
    const { partitions, settings, sealed } = this.options;
    // The embedded store uploads its blocks itself.
    const bucket = sealed === undefined ? settings.bucketOf(hostId) : undefined;
    return {
      partition: partitions.partitionOf(hostId),
      keptMs: settings.keptMsOf(hostId),
      acceptsBlocks: sealed !== undefined || bucket !== undefined,
      bucket,
    };
  }

  /** Whether a listed block has these rows. @throws {Fault} `unavailable` / `deletion_pending` */
  async has(partition: number, block: BlockIdentity): Promise<boolean> {
    const { history, sealed, shared } = this.options;
    await this.#catchUp(partition);
    this.#checkWritable(partition);
    const twins = twinsIn(history.readableOf(partition), block).filter(
      ({ corruption }) => corruption === undefined,
    );
    for (const twin of twins) if (twin.tombstones.length === 0 && (await this.#isStored(twin))) return true;
    if (twins.every(({ tombstones }) => tombstones.length === 0)) return false;
    // The store would drop the restored block as a duplicate.
    sealed?.rewriteDeleted();
    shared.rewriteDeleted();
    throw deletionPending(partition);
  }

  /** Stores an uploaded block. @throws {Fault} `invalid_argument` / `block_invalid`, or as `has`. */
  async import(partition: number, upload: string, isRolledUp: boolean): Promise<void> {
    const { uploads } = this.options;
    try {
      const object = { name: upload, bytes: uploads.bytesOf(upload) };
      const { replaces: _replaces, ...info } = await uploads.reader.describe(object).catch(rejectCorrupt);
      if (parseBlockName(createBlockName(info))?.partition !== partition)
        throw invalidBlock(`it does not belong to partition ${partition}`);
      if (!(await this.has(partition, info))) await this.#store({ ...info, tombstones: [], isRolledUp });
    } catch (error) {
      const willBeRepeated = error instanceof Fault && ELECTION_REASONS.has(error.reason);
      if (!willBeRepeated) await uploads.remove(upload);
      throw error;
    }
    await uploads.remove(upload);
  }

  /** See {@link adoptBlocks}. @returns whether this broker leads the partition, and has added the hosts. */
  async adopt(partition: number): Promise<boolean> {
    const { partitions, history } = this.options;
    await this.#catchUp(partition);
    const replica = partitions.replica(partition);
    const { isLeading } = replica;
    await adoptBlocks(replica, history, history.readableOf(partition));
    return isLeading;
  }

  /** Adopts or releases the partition's folders in a shared bucket. A follower does nothing. */
  async changeBucket(
    partition: number,
    bucket: string,
    change: 'adopt' | 'release',
    isForced = false,
  ): Promise<{ isLeader: boolean; blocks: number }> {
    const { partitions, shared } = this.options;
    if (!partitions.replica(partition).isLeading) return { isLeader: false, blocks: 0 };
    const { length } = await shared[change](partition, bucket, isForced);
    return { isLeader: true, blocks: length };
  }

  /** An object may be lost long before a scrub finds that out, so its end is read without the cache. */
  async #isStored(block: LiveBlock): Promise<boolean> {
    const { history } = this.options;
    const { partition, name } = block;
    try {
      await new BlockReader(history.reader.bucket, 1).contents(block);
      return true;
    } catch (error) {
      if (!isCorruption(error)) throw error;
      if (history.blocksOf(partition).includes(block))
        await history.commit(partition, { kind: 'corrupt', name, corruption: error.detail });
      return false;
    }
  }

  async #store(block: LiveBlock): Promise<void> {
    const { uploads, history, sealed, shared, partitions, control } = this.options;
    const { partition } = block;
    const { state } = partitions.replica(partition);
    const checkedIndex = state.appliedIndex;
    const { imported, reported } = await uploads.reader.hosts(block).catch(rejectCorrupt);
    const hostIds = [...imported.keys(), ...reported.keys()].filter((hostId) => !isSystemHost(hostId));
    const placements = hostIds.map((hostId) => this.placementOf(hostId));
    const bucket = placements[0]?.bucket;
    const fits = (host: HostPlacement): boolean =>
      host.acceptsBlocks && host.partition === partition && host.bucket === bucket;
    if (placements.length === 0 || !placements.every(fits))
      throw invalidBlock('its hosts do not share this partition and one bucket');
    const content = this.#readUpload(block);
    if (sealed === undefined) return shared.importBlock({ block, content, bucket: bucket as string });
    if (!control.state.hasRestoredBlocks) await control.propose({ kind: 'restore' });
    await sealed.transfer.import({
      block,
      content,
      hostIds,
      rank: history.nextRank(partition),
      accepts: (hostId) => (state.forgotten.get(hostId) ?? 0) <= checkedIndex,
      deletions: () => state.seriesDeletions.tombstonesAfter(checkedIndex),
      signal: new AbortController().signal,
    });
    if (!sealed.transfer.hasIntact(block)) throw invalidBlock('its stored copy is corrupt');
    const repaired = twinsIn(history.blocksOf(partition), block).filter(
      ({ corruption }) => corruption !== undefined,
    );
    await history.commit(partition, { kind: 'remove', names: repaired.map(({ name }) => name) });
  }

  /** A store lists a corrupt copy as a loss, so corruption becomes another fault. */
  async *#readUpload(block: LiveBlock): AsyncGenerator<Uint8Array> {
    const { reader } = this.options.uploads;
    try {
      yield* readWholeBlock(
        block,
        PIECE_BYTES,
        async (range) => (await reader.parts(block, [range]))[0] as Uint8Array,
      );
    } catch (error) {
      rejectCorrupt(error);
    }
  }

  async #catchUp(partition: number): Promise<void> {
    const [gap] = await this.options.readIndex.catchUp(partition);
    if (gap !== undefined) throw new Fault('unavailable', gap.why);
  }

  /** A deletion that reaches the store later would also delete the restored rows. */
  #checkWritable(partition: number): void {
    const { state, targets, flush } = this.options.partitions.replica(partition);
    const { isFlushing, isDeletingSeries } = flush;
    if (!isFlushing)
      throw new Fault('unavailable', `this broker does not write partition ${partition}; use its leader`);
    const isApplied = (hostId: string): boolean =>
      targets.historiesOf(hostId).every((history) => isReadable(hostId, history, state));
    if (isDeletingSeries || ![...state.forgotten.keys()].every(isApplied)) throw deletionPending(partition);
  }
}

function twinsIn(blocks: readonly LiveBlock[], { digest, lifetimeSeconds }: BlockIdentity): LiveBlock[] {
  return blocks.filter((block) => block.digest === digest && block.lifetimeSeconds === lifetimeSeconds);
}

function deletionPending(partition: number): Fault {
  const detail = `a deletion has not reached the blocks of partition ${partition} yet; retry in 10 minutes`;
  return new Fault('unavailable', detail, { reason: 'deletion_pending' });
}

function rejectCorrupt(error: unknown): never {
  throw isCorruption(error) ? invalidBlock(error.detail) : error;
}

function invalidBlock(problem: string): Fault {
  const detail = `cannot restore the uploaded block: ${problem}; restore again`;
  return new Fault('invalid_argument', detail, { reason: 'block_invalid' });
}
