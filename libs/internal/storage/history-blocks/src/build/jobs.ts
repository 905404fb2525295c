/**
 * The work that writes or checks blocks. Jobs and results are plain data, so a worker thread can run them.
 */
import { Fault, toFault } from '@ringwatch/kernel';
import type { Schema } from '@ringwatch/metrics';
import { decodePageSchema, HOUR_MS, hourStartMs, ROLLUP_RETENTION_MS } from '@ringwatch/samples';
import type { Bucket } from '../bucket/bucket.ts';
import { createBlockName, type BlockInfo, type BlockPlan } from '../format/block-index.ts';
import { BlockWriter } from '../format/block-writer.ts';
import { minuteNameOf } from '../format/minute-blocks.ts';
import { decoding, isCorruption, openPart, type ByteRange } from '../format/part.ts';
import { ALL_TIME, type BlockSeries } from '../format/series.ts';
import { BlockReader } from '../read/block-reader.ts';
import type { ReadableBlock } from '../read/tombstone.ts';
import { readAllSeries } from './all-series.ts';
import { readMissingSeries } from './missing-series.ts';
import { rollUpMinutes } from './roll-up-minutes.ts';
import { rollUp } from './roll-up.ts';
import { WindowSeries, type StoredWindow } from './window-series.ts';

/** A job reads each index page once, so it only needs the tables of contents again. */
const INDEX_CACHE_BYTES = 16 * 1024 * 1024;
const VERIFIED_PAGES_PER_STEP = 4;

/** `folder` is the folder of the new blocks in a shared bucket. */
export type BlockJob = Task & { readonly folder?: string };

type Task =
  | {
      readonly kind: 'seal';
      readonly plan: Omit<BlockPlan, 'lifetimeSeconds'>;
      readonly windows: readonly StoredWindow[];
      /** By hash: the keys of a schema, or a page schema as it is stored. */
      readonly schemas: ReadonlyMap<string, readonly string[] | Uint8Array>;
    }
  /** Also applies the tombstones, and drops the rows before `fromMs`. */
  | {
      readonly kind: 'merge';
      readonly inputs: readonly ReadableBlock[];
      readonly fromMs?: number | undefined;
    }
  | {
      readonly kind: 'roll-up';
      readonly inputs: readonly ReadableBlock[];
      readonly rank: number;
      readonly windowSeconds: number;
    }
  /** Writes the minute block of its one input. */
  | { readonly kind: 'minutes'; readonly inputs: readonly BlockInfo[] }
  /** Writes the series of `block` that `others` lack. */
  | ({ readonly kind: 'upload'; readonly rank: number } & Comparison)
  | ({ readonly kind: 'compare' } & Comparison)
  | { readonly kind: 'verify'; readonly inputs: readonly BlockInfo[] };

interface Comparison {
  readonly block: ReadableBlock;
  readonly others: readonly ReadableBlock[];
}

export interface JobResult {
  /** The new blocks, which are durable and verified. None is empty. */
  readonly blocks: readonly BlockInfo[];
  /** By the position of a window or an input: why it is corrupt. The new blocks have none of its data. */
  readonly corrupt: ReadonlyMap<number, string>;
  /** For `compare`: the other blocks have every row. */
  readonly isCovered?: boolean;
}

/** A failed job may leave objects that no catalogue lists. @throws {Fault} as the bucket does. */
export async function runBlockJob(bucket: Bucket, job: BlockJob): Promise<JobResult> {
  if (job.kind === 'seal') return seal(bucket, job);
  if (job.kind === 'verify') return findCorrupt(bucket, job.inputs);
  if (job.kind === 'upload' || job.kind === 'compare') return findMissing(bucket, job);
  try {
    const blocks = await (job.kind === 'minutes'
      ? writeMinutes(bucket, job.inputs[0] as BlockInfo)
      : rewrite(bucket, job));
    return { blocks, corrupt: new Map() };
  } catch (error) {
    const result = isCorruption(error) ? await findCorrupt(bucket, job.inputs) : undefined;
    if (result === undefined || result.corrupt.size === 0) throw error;
    return result;
  }
}

async function seal(
  bucket: Bucket,
  { plan, windows, schemas, folder }: BlockJob & { kind: 'seal' },
): Promise<JobResult> {
  const decoded = new Map<string, Schema | undefined>();
  for (const [hash, stored] of schemas)
    decoded.set(hash, stored instanceof Uint8Array ? decodePageSchema(hash, stored) : { hash, keys: stored });
  const all = new WindowSeries((hash) => {
    const schema = decoded.get(hash);
    if (schema === undefined) throw new Fault('data_loss', `schema ${hash} is missing or corrupt`);
    return schema;
  });
  const corrupt = new Map<number, string>();
  for (const [i, window] of windows.entries()) {
    try {
      all.add(window);
    } catch (error) {
      corrupt.set(i, toFault(error).detail);
    }
  }
  const blocks: BlockInfo[] = [];
  for (const lifetimeSeconds of all.lifetimes)
    blocks.push(
      ...(await writeBlock(bucket, { ...plan, lifetimeSeconds, folder }, all.series(lifetimeSeconds))),
    );
  return { blocks, corrupt };
}

async function findMissing(
  bucket: Bucket,
  job: BlockJob & { kind: 'upload' | 'compare' },
): Promise<JobResult> {
  const { block, others, folder } = job;
  const missing = readMissingSeries(new BlockReader(bucket, INDEX_CACHE_BYTES), block, others);
  const corrupt = new Map<number, string>();
  if (job.kind === 'upload')
    return { blocks: await writeBlock(bucket, { ...block, rank: job.rank, folder }, missing), corrupt };
  const { done = false } = await missing.next();
  return { blocks: [], corrupt, isCovered: done };
}

function rewrite(bucket: Bucket, job: BlockJob & { kind: 'merge' | 'roll-up' }): Promise<BlockInfo[]> {
  const { inputs, folder } = job;
  const fromMs = job.kind === 'merge' ? job.fromMs : undefined;
  const range = fromMs === undefined ? ALL_TIME : { ...ALL_TIME, start: fromMs / 1_000 };
  const all = readAllSeries(new BlockReader(bucket, INDEX_CACHE_BYTES), inputs, range);
  const startMs = fromMs ?? Math.min(...inputs.map((block) => block.startMs));
  const endMs = Math.max(...inputs.map((block) => block.endMs));
  const plan = {
    ...(inputs[0] as BlockInfo),
    folder,
    startMs,
    endMs,
    rank: Math.min(...inputs.map(({ rank }) => rank)),
  };
  if (job.kind === 'merge')
    return writeBlock(
      bucket,
      plan,
      all,
      inputs.map(({ name }) => name),
    );
  const hourly: BlockPlan = {
    partition: plan.partition,
    resolution: 'hourly',
    startMs: hourStartMs(startMs),
    endMs: hourStartMs(endMs - 1) + HOUR_MS,
    lifetimeSeconds: ROLLUP_RETENTION_MS / 1_000,
    rank: job.rank,
  };
  return writeBlock(bucket, { ...hourly, folder }, rollUpAll(all, job.windowSeconds));
}

function writeMinutes(bucket: Bucket, raw: BlockInfo): Promise<BlockInfo[]> {
  const series = rollUpMinutes(new BlockReader(bucket, INDEX_CACHE_BYTES), raw);
  return writeObject(bucket, minuteNameOf(raw.name) as string, { ...raw, resolution: 'minute' }, series);
}

async function* rollUpAll(
  all: AsyncIterable<BlockSeries>,
  windowSeconds: number,
): AsyncGenerator<BlockSeries> {
  for await (const series of all) yield rollUp(series, windowSeconds);
}

/** Writes a block and reads it back. @returns the block, or none if it has no series. */
export function writeBlock(
  bucket: Bucket,
  { folder, ...plan }: BlockPlan & { readonly folder?: string | undefined },
  series: AsyncIterable<BlockSeries> | Iterable<BlockSeries>,
  replaces: readonly string[] = [],
): Promise<BlockInfo[]> {
  const name = folder === undefined ? createBlockName(plan) : `${folder}/${createBlockName(plan)}`;
  return writeObject(bucket, name, plan, series, replaces);
}

async function writeObject(
  bucket: Bucket,
  name: string,
  plan: BlockPlan,
  series: AsyncIterable<BlockSeries> | Iterable<BlockSeries>,
  replaces: readonly string[] = [],
): Promise<BlockInfo[]> {
  const writer = new BlockWriter(name, plan, replaces);
  await bucket.put(name, writer.encode(series));
  const info = writer.info as BlockInfo;
  if (info.series === 0) await bucket.delete(name);
  else await verifyBlock(bucket, info);
  return info.series === 0 ? [] : [info];
}

/** Checks every byte of a block against its checksums. @throws {Fault} `data_loss` */
export async function verifyBlock(bucket: Bucket, block: BlockInfo): Promise<void> {
  const reader = new BlockReader(bucket, 1);
  const { pages, postings, hosts } = await reader.contents(await reader.describe(block));
  const verify = async (ranges: readonly ByteRange[]): Promise<void> => {
    const parts = await reader.parts(block, ranges);
    decoding(block.name, () => parts.forEach(openPart));
  };
  await verify([hosts, ...postings.map(([, range]) => range)]);
  for (let from = 0; from < pages.length; from += VERIFIED_PAGES_PER_STEP) {
    const segments = (await reader.pages(block, pages.slice(from, from + VERIFIED_PAGES_PER_STEP))).flat();
    // A clock directly precedes the first segment that uses it.
    const owners = segments.filter(({ clock, offset }) => clock.offset + clock.size === offset);
    await verify([...segments, ...owners.map(({ clock }) => clock)]);
  }
}

async function findCorrupt(bucket: Bucket, blocks: readonly BlockInfo[]): Promise<JobResult> {
  const corrupt = new Map<number, string>();
  for (const [i, block] of blocks.entries()) {
    await verifyBlock(bucket, block).catch((error: unknown) => {
      if (!isCorruption(error)) throw error;
      corrupt.set(i, error.detail);
    });
  }
  return { blocks: [], corrupt };
}
