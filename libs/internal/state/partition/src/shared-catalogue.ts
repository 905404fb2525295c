/**
 * The partition's history blocks in shared buckets, as a part of its replicated state
 * (docs/internals/history-blocks.md).
 *
 * 1. Only the writer with the latest claim changes the catalogue, so a delayed proposal has no effect.
 * 2. A deletion covers all blocks of a folder from its own entry on. The writer later settles it: it names
 *    the affected blocks, so that blocks with later data can follow.
 * 3. A removed block is retired until its object has been deleted.
 * 4. A shared store has no unsealed data before `unsealedFrom`, for the hosts that have a bucket.
 *
 * Tested by libs/internal/storage/sealing/src/buckets/shared-model.contract.spec.ts.
 */
import type { Tombstone } from './deletion/tombstone.ts';

/** The state keeps further fields without reading them. */
export interface ListedBlock {
  readonly name: string;
  /** The indexes of the settled deletions that affect the block. */
  readonly deletions: readonly number[];
}

export interface FolderFields {
  /** The name and the content of the bucket's document. The copy outlives changes of the configuration. */
  readonly bucket: string;
  readonly document: object;
  /** The log that may write the folder. Empty if the folder waits for its adoption. */
  readonly owner: string;
  /** Rises with each change of the blocks, and names the copy of the catalogue in the bucket. */
  readonly serial: number;
  /** The deletions up to this index are settled. */
  readonly settledIndex: number;
}

/** The part of a bucket that belongs to one partition. The object is replaced and never modified. */
export interface BucketFolder extends FolderFields {
  readonly id: string;
  readonly blocks: readonly ListedBlock[];
  readonly deletions: readonly { readonly index: number; readonly tombstones: readonly Tombstone[] }[];
  readonly retired: readonly string[];
}

export interface FolderChange {
  readonly fields?: Partial<FolderFields>;
  /** They replace the blocks of the same names. */
  readonly listed?: readonly ListedBlock[];
  readonly retired?: readonly string[];
  /** The retired names whose objects are gone. */
  readonly deleted?: readonly string[];
}

export type WriterChange =
  | { readonly kind: 'create'; readonly id: string; readonly fields: FolderFields }
  | ({ readonly kind: 'change'; readonly id: string } & FolderChange)
  | { readonly kind: 'drop'; readonly id: string }
  /** A search for unsealed windows begins. */
  | { readonly kind: 'sweep' }
  /** That search has left nothing before `until`, in Unix seconds. */
  | { readonly kind: 'swept'; readonly until: number };

/** The body of the entry `catalogue`. `claim` is the index of the writer's claim. */
export type CatalogueEntry = { readonly kind: 'claim' } | (WriterChange & { readonly claim: number });

export type SavedCatalogue = Pick<SharedCatalogue, 'claim' | 'folders' | 'unsealedFrom' | 'loggedFrom'>;

export class SharedCatalogue {
  /** The index of the latest claim, or 0. */
  claim = 0;
  /** Oldest first. The array is replaced and never modified. */
  folders: readonly BucketFolder[] = [];
  /** Unix seconds. */
  unsealedFrom = 0;
  /** The oldest time of the data that was logged since the latest sweep began. */
  loggedFrom = 0;

  apply(index: number, entry: CatalogueEntry): void {
    if (entry.kind === 'claim') this.claim = index;
    else if (entry.claim === this.claim) this.#change(entry);
  }

  /** Hot path. Records that the store may get unsealed data from `time` on, in Unix seconds. */
  unseal(time: number): void {
    if (time < this.unsealedFrom) this.unsealedFrom = time;
    if (time < this.loggedFrom) this.loggedFrom = time;
  }

  delete(index: number, tombstones: readonly Tombstone[]): void {
    if (this.folders.length === 0) return;
    this.folders = this.folders.map((folder) => ({
      ...folder,
      deletions: [...folder.deletions, { index, tombstones }],
    }));
  }

  /** Returns undefined if the partition has never used a bucket. */
  save(): SavedCatalogue | undefined {
    const { claim, folders, unsealedFrom, loggedFrom } = this;
    return claim === 0 ? undefined : { claim, folders, unsealedFrom, loggedFrom };
  }

  #change(change: WriterChange): void {
    switch (change.kind) {
      case 'create':
        this.folders = [
          ...this.folders,
          { ...change.fields, id: change.id, blocks: [], deletions: [], retired: [] },
        ];
        return;
      case 'change':
        this.folders = this.folders.map((one) => (one.id === change.id ? changeFolder(one, change) : one));
        return;
      case 'drop':
        this.folders = this.folders.filter(({ id }) => id !== change.id);
        return;
      case 'sweep':
        this.loggedFrom = Number.MAX_SAFE_INTEGER;
        return;
      case 'swept':
        this.unsealedFrom = Math.min(change.until, this.loggedFrom);
    }
  }
}

function changeFolder(before: BucketFolder, change: FolderChange): BucketFolder {
  const folder = { ...before, ...change.fields };
  const blocks = new Map(folder.blocks.map((block) => [block.name, block]));
  const retired = new Set(folder.retired);
  for (const name of change.retired ?? []) {
    blocks.delete(name);
    retired.add(name);
  }
  for (const block of change.listed ?? []) {
    blocks.set(block.name, block);
    retired.delete(block.name);
  }
  for (const name of change.deleted ?? []) retired.delete(name);
  const needed = new Set([...blocks.values()].flatMap((block) => block.deletions));
  const deletions = folder.deletions.filter(({ index }) => index > folder.settledIndex || needed.has(index));
  return { ...folder, blocks: [...blocks.values()], deletions, retired: [...retired] };
}
