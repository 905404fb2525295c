/** The catalogue lists the live blocks of one partition. A block counts only while it is listed. */
import { HOUR_MS, hourStartMs } from '@ringwatch/samples';
import type { BlockInfo } from '../format/block-index.ts';
import type { MinuteObject } from '../format/minute-blocks.ts';
import { cutsHourOf, type ReadableBlock, type Tombstone } from '../read/tombstone.ts';

export interface LiveBlock extends ReadableBlock {
  /** For a raw block: hourly blocks have the aggregates of all its rows, so it may expire. */
  readonly isRolledUp: boolean;
  /** Why the block is corrupt. Its intact parts are still read, but it is not merged or rolled up. */
  readonly corruption?: string;
}

export interface Catalogue {
  /** The array is replaced and never modified. */
  readonly blocks: readonly LiveBlock[];
  /** Applies changes in the order of the calls, and resolves when the change is durable and listed. */
  commit(change: CatalogueChange): Promise<void>;
}

/** `inputs` are the blocks as the job saw them. */
export type CatalogueChange =
  | { readonly kind: 'add'; readonly blocks: readonly LiveBlock[] }
  | {
      readonly kind: 'merge' | 'roll-up';
      readonly inputs: readonly LiveBlock[];
      readonly outputs: readonly BlockInfo[];
    }
  | { readonly kind: 'remove'; readonly names: readonly string[] }
  /** It covers all listed blocks, except for those that are known to have none of its rows. */
  | { readonly kind: 'delete'; readonly tombstone: Tombstone; readonly unaffected: readonly string[] }
  /** New retentions in seconds, by name. */
  | { readonly kind: 'retain'; readonly lifetimes: ReadonlyMap<string, number> }
  /** By the name of a raw block: its new minute block, or undefined if that is dropped. */
  | { readonly kind: 'minutes'; readonly minutes: ReadonlyMap<string, MinuteObject | undefined> }
  | { readonly kind: 'corrupt'; readonly name: string; readonly corruption: string };

export function toLiveBlock(info: BlockInfo): LiveBlock {
  return { ...info, tombstones: [], isRolledUp: false };
}

export function applyChange(blocks: readonly LiveBlock[], change: CatalogueChange): readonly LiveBlock[] {
  switch (change.kind) {
    case 'add':
      return [...blocks, ...change.blocks];
    case 'remove':
      return without(blocks, change.names);
    case 'corrupt':
      return blocks.map((block) =>
        block.name === change.name ? { ...block, corruption: change.corruption } : block,
      );
    case 'minutes':
      return blocks.map((block) =>
        change.minutes.has(block.name) ? { ...block, minutes: change.minutes.get(block.name) } : block,
      );
    case 'retain':
      return blocks.map((block) => withLifetime(block, change.lifetimes.get(block.name)));
    case 'delete':
      return applyDeletion(blocks, change.tombstone, new Set(change.unaffected));
    case 'merge':
    case 'roll-up':
      return applyJob(blocks, change);
  }
}

/**
 * The block's object still states its former retention. A tombstone that covers no host makes the compactor
 * and a restore rewrite the object.
 */
export function withLifetime<B extends LiveBlock>(block: B, lifetimeSeconds: number | undefined): B {
  if (lifetimeSeconds === undefined) return block;
  const tombstones = block.tombstones.length > 0 ? block.tombstones : [{ hostIds: [] }];
  return { ...block, lifetimeSeconds, tombstones };
}

/** Attaches each tombstone to the blocks whose range it touches. */
export function addTombstones(
  blocks: readonly LiveBlock[],
  tombstones: readonly Tombstone[],
): readonly LiveBlock[] {
  return tombstones.reduce((all, tombstone) => applyDeletion(all, tombstone, new Set()), blocks);
}

function without(blocks: readonly LiveBlock[], names: readonly string[]): LiveBlock[] {
  const removed = new Set(names);
  return blocks.filter(({ name }) => !removed.has(name));
}

/** A tombstone deletes whole hours of rollups, so the remaining rows of those hours need new ones. */
function applyDeletion(
  blocks: readonly LiveBlock[],
  tombstone: Tombstone,
  unaffected: ReadonlySet<string>,
): LiveBlock[] {
  const startMs = hourStartMs(tombstone.startMs ?? 0);
  const endMs = hourStartMs(tombstone.endMs ?? Infinity) + HOUR_MS;
  return blocks.map((block) => {
    if (unaffected.has(block.name) || block.endMs < startMs || block.startMs >= endMs) return block;
    const isRolledUp = block.isRolledUp && !cutsHourOf(tombstone, block);
    return { ...block, tombstones: [...block.tombstones, tombstone], isRolledUp };
  });
}

/**
 * The outputs inherit the deletions that arrived during the job. Without all of its inputs, a job is void.
 */
function applyJob(
  blocks: readonly LiveBlock[],
  { kind, inputs, outputs }: CatalogueChange & { kind: 'merge' | 'roll-up' },
): readonly LiveBlock[] {
  const applied = new Map(inputs.map(({ name, tombstones }) => [name, tombstones.length]));
  const current = blocks.filter(({ name }) => applied.has(name));
  if (current.length < inputs.length) return blocks;
  const tombstones = [
    ...new Set(current.flatMap((block) => block.tombstones.slice(applied.get(block.name)))),
  ];
  const isRolledUp = kind === 'merge' && current.every((block) => block.isRolledUp);
  const added = outputs.map((info) => ({ ...info, tombstones, isRolledUp }));
  if (kind === 'merge') return [...without(blocks, [...applied.keys()]), ...added];
  const isComplete = !tombstones.some((one) => current.some((block) => cutsHourOf(one, block)));
  return [
    ...blocks.map((block) =>
      isComplete && applied.has(block.name) ? { ...block, isRolledUp: true } : block,
    ),
    ...added,
  ];
}
