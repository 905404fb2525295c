/**
 * The leader's changes to one folder of a shared bucket, for as long as its claim is valid.
 *
 * 1. The bucket has a copy of the catalogue before a window or an object is deleted on its strength.
 * 2. A copy that is ahead of the log means that the log has lost its end, or that another cluster has adopted
 *    the folder. The folder is then read-only until it is adopted. So is a folder with unknown objects
 *    and no copy, because nothing shows that those objects are garbage.
 * 3. An object is deleted only after its retirement is committed, and after the reads of all brokers have had
 *    time to end.
 * 4. Deletions are settled between jobs, so a deletion during a job also covers its output.
 */
import {
  addTombstones,
  deleteBlock,
  encodeCatalogue,
  expiresAtMs,
  minuteBlockOf,
  ownerNameOf,
  settledUntilMs,
  toLiveBlock,
  withLifetime,
  type BlockJob,
  type BlockReader,
  type CatalogueChange,
  type JobResult,
  type LiveBlock,
  type Tombstone,
} from '@ringwatch/history-blocks';
import { assert, Fault, wallMsOf, type Clock } from '@ringwatch/kernel';
import type { BucketFolder, FolderChange } from '@ringwatch/partition';
import { Compactor, type CompactedHistory } from '../jobs/compactor.ts';
import { MinuteBuilder } from '../jobs/minute-builder.ts';
import { mayHaveHosts } from '../block-hosts.ts';
import { ExpiredWrites } from '../expired-writes.ts';
import type { Claim } from './claim.ts';
import { liveBlocksOf, toSharedBlock, unsettledDeletions, type SharedBlock } from './folder-blocks.ts';
import { copyName, listFolder, markerName, type FolderListing } from './folder-objects.ts';
import type { SharedContext } from './shared-context.ts';
import { BlockRetention } from '../retention/block-retention.ts';

/** Twenty times the default timeout of a query. A read that takes longer may report a gap. */
const RETIRED_MS = 600_000;
const AUDIT_EVERY_MS = 3_600_000;
const BLOCK_BYTES_MAX = 512 * 1024 * 1024;
/** Shared blocks rank before all local blocks, whose rows arrived later. */
const FIRST_RANK = -(2 ** 40);
/** Bounds the size of a log entry. */
const NAMES_PER_ENTRY = 1_000;

export class FolderWriter implements CompactedHistory {
  readonly partitions: readonly number[];
  readonly clock: Clock;
  readonly reader: BlockReader;
  /** Stays empty: expired rows arrive in local blocks, together with their rollups. */
  readonly expiredWrites = new ExpiredWrites();
  readonly compactor: Compactor;
  readonly #minutes: MinuteBuilder;
  readonly #retention: BlockRetention;
  /** By name: the monotonic time and the generation at which this writer first saw the retirement. */
  readonly #retirements = new Map<string, { readonly atMs: number; readonly generation: number }>();
  #auditedMs = -Infinity;
  #missing: readonly string[] = [];

  constructor(
    private readonly context: SharedContext,
    private readonly claim: Claim,
    private readonly partition: number,
    readonly id: string,
  ) {
    this.partitions = [partition];
    this.clock = context.history.clock;
    this.reader = context.history.reader;
    const jobs = { history: this, run: (job: BlockJob) => this.run(job), isPaused: () => false };
    this.#retention = new BlockRetention({
      ...jobs,
      folderId: id,
      policyOf: () => context.history.retention.policyOf(partition),
    });
    this.#minutes = new MinuteBuilder(jobs);
    this.compactor = new Compactor({ ...jobs, onCorrupt: context.onCorrupt }, context.windowSeconds);
  }

  get folder(): BucketFolder {
    const folder = this.claim.replica.state.catalogue.folders.find(({ id }) => id === this.id);
    if (folder === undefined)
      throw new Fault('unavailable', `the catalogue no longer has the folder ${this.id}`);
    return folder;
  }

  get isOwned(): boolean {
    return this.folder.owner === this.context.clusterId;
  }

  blocksOf(): readonly LiveBlock[] {
    return liveBlocksOf(this.folder);
  }

  deletableRollupsMs(nowMs: number): Promise<number> {
    return this.context.history.deletableRollupsMs(nowMs);
  }

  nextRank(): number {
    const blocks = this.claim.replica.state.catalogue.folders.flatMap(liveBlocksOf);
    return blocks.reduce((highest, { rank }) => Math.max(highest, rank), FIRST_RANK) + 1;
  }

  hold(): () => void {
    return this.context.history.hold();
  }

  /** Call it before other work. @returns false if the folder is read-only. */
  async prepare(): Promise<boolean> {
    const markers = await this.context.probes.check(this.folder);
    const hasMarker = markers.some(({ id }) => id === this.id);
    if (this.isOwned && (!hasMarker || this.clock.monotonicMs() - this.#auditedMs >= AUDIT_EVERY_MS))
      await this.#audit(hasMarker);
    if (this.isOwned) await this.settleDeletions();
    return this.isOwned;
  }

  /** The next writer may have deleted the objects of a slow job, which is no corruption. */
  run(job: BlockJob): Promise<JobResult> {
    return this.auditOnFailure(this.context.run({ ...job, folder: this.id })).finally(() =>
      this.claim.check(),
    );
  }

  /** A failed write may leave an object that nothing lists, or an outdated copy of the catalogue. */
  async auditOnFailure<T>(write: Promise<T>): Promise<T> {
    try {
      return await write;
    } catch (error) {
      this.#auditedMs = -Infinity;
      throw error;
    }
  }

  async commit(_partition: number, change: CatalogueChange): Promise<void> {
    await this.change(translateChange(this.folder.blocks as readonly SharedBlock[], change));
    await this.settleDeletions();
  }

  /** Commits a change of the blocks, and copies the catalogue into the bucket. */
  async change(change: FolderChange): Promise<void> {
    const previous = this.folder.serial;
    const fields = { serial: previous + 1, ...change.fields };
    await this.claim.commit({ ...change, kind: 'change', id: this.id, fields });
    await this.auditOnFailure(this.writeCopy([copyName(this.id, this.partition, previous)]));
  }

  async writeCopy(outdated: readonly string[]): Promise<void> {
    const { bucket } = this.reader;
    await bucket.put(copyName(this.id, this.partition, this.folder.serial), [
      encodeCatalogue(this.blocksOf()),
    ]);
    for (const name of outdated) await bucket.delete(name);
  }

  /** Rolls up, expires, merges and rewrites the blocks that are due. */
  async compact(): Promise<void> {
    const nowMs = wallMsOf(this.clock);
    for (const { name, corruption } of this.blocksOf()) {
      if (corruption !== undefined) this.context.onCorrupt(corruption);
      else if (this.#missing.includes(name))
        this.context.onCorrupt(`history block ${name} is missing in the bucket "${this.folder.bucket}"`);
    }
    await this.#retention.apply(this.partition);
    await this.compactor.rollUpExpiring();
    // The bucket has the only copy, so one clock that is ahead must not expire it.
    await this.compactor.expire(
      (block) => expiresAtMs(block) > this.claim.replica.certainMs || this.#retention.isPending(block),
      false,
    );
    await this.compactor.expireRollups(Math.min(this.clock.nowMs(), this.claim.replica.certainMs));
    await this.#retention.split(this.partition);
    await this.compactor.compact({
      nowMs,
      sealedUntilMs: settledUntilMs(nowMs),
      blockBytesMax: BLOCK_BYTES_MAX,
    });
    await this.#minutes.build();
  }

  /** @param isUrgent ends the wait of invariant 3, so a slow read may report a gap. */
  async deleteRetired(isUrgent = false): Promise<void> {
    const due = this.folder.retired.filter((name) => isUrgent || this.isReleased(name));
    const deleted = due.slice(0, NAMES_PER_ENTRY);
    if (deleted.length === 0) return;
    if ((await this.#listOwned()) === undefined)
      throw new Fault('unavailable', `another cluster has adopted the folder ${this.id}`);
    for (const name of deleted) await deleteBlock(this.reader.bucket, name);
    await this.claim.commit({ kind: 'change', id: this.id, deleted });
    for (const name of deleted) this.#retirements.delete(name);
  }

  /** Invariant 3. */
  isReleased(name: string): boolean {
    const { history } = this.context;
    const nowMs = this.clock.monotonicMs();
    const retirement = this.#retirements.get(name) ?? { atMs: nowMs, generation: history.mark.generation };
    this.#retirements.set(name, retirement);
    return nowMs - retirement.atMs >= RETIRED_MS && !history.isHeld(retirement.generation);
  }

  /** Deletes a folder that has no blocks left. */
  async drop(): Promise<void> {
    const listing = await this.#listOwned();
    if (listing === undefined) return;
    if (listing.objects.length > 0) return this.#audit(true);
    for (const { name } of listing.copies) await this.auditOnFailure(this.reader.bucket.delete(name));
    await this.auditOnFailure(this.context.probes.open(this.folder).delete(markerName(this.id)));
    this.context.probes.clear();
    await this.claim.commit({ kind: 'drop', id: this.id });
  }

  /** Limits the unsettled deletions to the blocks that may have their rows. */
  async settleDeletions(): Promise<void> {
    const deletions = unsettledDeletions(this.folder);
    const settledIndex = deletions.at(-1)?.index;
    if (settledIndex === undefined) return;
    const listed: SharedBlock[] = [];
    for (const stored of this.folder.blocks as readonly SharedBlock[]) {
      let block = stored;
      for (const { index, tombstones } of deletions) {
        const [masked] = addTombstones([block], await this.#filterByHosts(block, tombstones)) as [LiveBlock];
        if (masked !== block)
          block = { ...block, deletions: [...block.deletions, index], isRolledUp: masked.isRolledUp };
      }
      if (block !== stored) listed.push(block);
    }
    await this.change({ listed, fields: { settledIndex } });
  }

  async #filterByHosts(block: LiveBlock, tombstones: readonly Tombstone[]): Promise<Tombstone[]> {
    const kept: Tombstone[] = [];
    for (const tombstone of tombstones)
      if (await mayHaveHosts(this.reader, block, tombstone.hostIds)) kept.push(tombstone);
    return kept;
  }

  /** Compares the folder with the catalogue. No upload of this claim is running. */
  async #audit(hasMarker: boolean): Promise<void> {
    const listing = await this.#listOwned();
    if (listing === undefined) return;
    const { serial } = this.folder;
    const outdated = listing.copies.filter((copy) => copy.serial < serial).map(({ name }) => name);
    if (listing.copies[0]?.serial !== serial) await this.writeCopy([]);
    for (const name of outdated) await this.reader.bucket.delete(name);
    if (!hasMarker) {
      await this.context.probes.open(this.folder).put(markerName(this.id), [Buffer.from(`${this.id}\n`)]);
      this.context.probes.clear();
    }
    const sizes = new Map(listing.objects.map(({ name, bytes }) => [name, bytes]));
    const unlisted = findUnlisted(listing, this.folder).slice(0, NAMES_PER_ENTRY);
    if (unlisted.length > 0) await this.claim.commit({ kind: 'change', id: this.id, retired: unlisted });
    // After a slow request, the catalogue may have blocks that the next writer added after the listing.
    this.claim.check();
    this.#missing = this.blocksOf().flatMap(({ name, bytes }) => (sizes.get(name) === bytes ? [] : name));
    for (const block of this.blocksOf()) {
      const minutes = minuteBlockOf(block);
      if (minutes !== undefined && sizes.get(minutes.name) !== minutes.bytes) await this.#minutes.drop(block);
    }
    await this.#recheckCorrupt();
    this.#auditedMs = this.clock.monotonicMs();
  }

  /** An operator may have restored the object. */
  async #recheckCorrupt(): Promise<void> {
    for (const { corruption, ...block } of this.folder.blocks as readonly SharedBlock[]) {
      if (corruption === undefined || block.contentsBytes === 0) continue;
      const { corrupt } = await this.run({ kind: 'verify', inputs: [block] });
      if (corrupt.size === 0) await this.change({ listed: [block] });
    }
  }

  /** Invariant 2. @returns undefined if the folder has become read-only. */
  async #listOwned(): Promise<FolderListing | undefined> {
    const { id, partition } = this;
    const listing = await listFolder(this.reader.bucket, id, partition);
    if (!isAheadOfLog(listing, this.folder)) return listing;
    await this.claim.commit({ kind: 'change', id, fields: { owner: '' } });
    const { bucket } = this.folder;
    this.context.logger.error(
      { partition, bucket, folder: id },
      'the bucket has changes that the log lacks; run ringwatch store adopt',
    );
    return undefined;
  }
}

function isAheadOfLog(listing: FolderListing, folder: BucketFolder): boolean {
  const [copy] = listing.copies;
  return copy === undefined ? findUnlisted(listing, folder).length > 0 : copy.serial > folder.serial;
}

function findUnlisted({ objects }: FolderListing, { blocks, retired }: BucketFolder): string[] {
  const known = new Set([...blocks.map(({ name }) => name), ...retired]);
  const owners = new Set(objects.map(({ name }) => ownerNameOf(name)));
  return [...owners].filter((name) => !known.has(name));
}

/** The writer is alone, so the inputs of a job are still listed, and have no new settled deletions. */
function translateChange(blocks: readonly SharedBlock[], change: CatalogueChange): FolderChange {
  assert(change.kind !== 'delete', 'deletions reach a shared catalogue through the log');
  if (change.kind === 'add') return { listed: change.blocks.map(toSharedBlock) };
  if (change.kind === 'remove') return { retired: change.names };
  if (change.kind === 'retain') {
    const changed = blocks.filter(({ name }) => change.lifetimes.has(name));
    return { listed: changed.map((block) => withLifetime(block, change.lifetimes.get(block.name))) };
  }
  if (change.kind === 'minutes') {
    const changed = blocks.filter(({ name }) => change.minutes.has(name));
    return { listed: changed.map((block) => ({ ...block, minutes: change.minutes.get(block.name) })) };
  }
  if (change.kind === 'corrupt') {
    const { name, corruption } = change;
    return {
      listed: blocks.filter((block) => block.name === name).map((block) => ({ ...block, corruption })),
    };
  }
  const names = change.inputs.map(({ name }) => name);
  const inputs = blocks.filter(({ name }) => names.includes(name));
  const outputs = change.outputs.map((info) => toSharedBlock(toLiveBlock(info)));
  if (change.kind === 'roll-up')
    return { listed: [...inputs.map((block) => ({ ...block, isRolledUp: true })), ...outputs] };
  const isRolledUp = inputs.every((block) => block.isRolledUp);
  return { retired: names, listed: outputs.map((block) => ({ ...block, isRolledUp })) };
}
