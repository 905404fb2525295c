/** Seeded blocks read back exactly, and a fuzzer changes their bytes. */
import { crc32 } from 'node:zlib';
import { Fault } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { LRUCache } from 'lru-cache';
import { expect, onTestFinished, test, vi } from 'vitest';
import { seedList } from '../../../../../../tools/services/seeds.mjs';
import type { Bucket } from '../bucket/bucket.ts';
import { verifyBlock, writeBlock } from '../build/jobs.ts';
import { toLiveBlock } from '../catalogue/catalogue.ts';
import type { BlockInfo } from '../format/block-index.ts';
import { decodeDocument, encodeDocument } from '../format/part.ts';
import {
  ALL_TIME,
  columnOf,
  compareByHost,
  compareByName,
  createSeriesId,
  type BlockSeries,
} from '../format/series.ts';
import { BlockReader } from './block-reader.ts';
import { BlockScan, type SeriesQuery } from './block-scan.ts';

const SEEDS = seedList('BLOCK_SEEDS', { quick: 1, full: 100 });
const START_MS = 1_700_000_000_000;
const PLAN = {
  partition: 0,
  resolution: 'raw',
  startMs: START_MS,
  endMs: START_MS + 1e7,
  lifetimeSeconds: 1,
  rank: 1,
} as const;
const HOSTS = ['a', 'b', 'c é'];
const EVERYTHING = { hostIds: { imported: HOSTS } };
const SPECIAL = [0, -0, Number.NaN, Infinity, Number.MAX_VALUE, Number.MIN_VALUE];

async function open(seed: number, seriesCount: number, rowsMax: number) {
  const random = new SeededRandom(seed);
  const below = (count: number) => Math.floor(random.next() * count);
  const all = Array.from({ length: seriesCount }, (_, i): BlockSeries => {
    const id = createSeriesId(
      'imported',
      HOSTS[below(3)] as string,
      `m${below(3)}{group="${i >> 6}",n="${i}"}`,
      'float',
    );
    const length = i < 3 ? rowsMax - i : 1 + below(4);
    const times = Float64Array.from({ length }, (_time, row) => START_MS + row * 1_000 + below(2));
    const values = times.map((_time, row) => [row, random.next(), SPECIAL[below(6)]][i % 3] as number);
    return { id, times, columns: [values, times.map(() => Number(below(50) === 0))] };
  });
  const file = { bytes: Buffer.alloc(0) };
  const bucket: Bucket = {
    gapBytes: 64,
    async put(_name, content) {
      for await (const piece of content) file.bytes = Buffer.concat([file.bytes, piece]);
    },
    read: async (_name, ranges) =>
      ranges.map(({ offset, size }) => file.bytes.subarray(offset, offset + size)),
    list: async () => [],
    delete: async () => undefined,
  };
  const [info] = await writeBlock(
    bucket,
    PLAN,
    all.toSorted((a, b) => compareByName(a.id, b.id)),
  );
  const block = toLiveBlock(info as BlockInfo);
  const read = async (query: SeriesQuery = EVERYTHING, range = ALL_TIME, own = block) => {
    const scan = new BlockScan(new BlockReader(bucket, 1e6), [own], range);
    return rowsOf(await scan.readAll(await scan.find(query)));
  };
  return { all: all.toSorted((a, b) => compareByHost(a.id, b.id)), below, file, bucket, block, read };
}

function rowsOf(all: readonly BlockSeries[]) {
  return all.flatMap((series) => {
    const [values, markers] = [0, 1].map((column) => columnOf(series, column));
    return Array.from(series.times, (timeMs, row) => {
      const value = Object.is(values?.[row], -0) ? '-0' : values?.[row];
      return `${timeMs} ${series.id.hostId} ${series.id.key} ${value} ${markers?.[row]}`;
    });
  });
}

/** Any other error fails the test. */
function toCode(error: unknown) {
  if (error instanceof Fault) return error.code;
  throw error;
}

test.each(SEEDS)(
  'seed %i: a search by name, host, label and time returns exactly the written rows',
  async (seed) => {
    const { all, below, read } = await open(seed, 900, 8_000);
    expect((await read()).join()).toBe(rowsOf(all).join());
    for (let round = 0; round < 10; round++) {
      const hosts = HOSTS.slice(below(3));
      const names = round % 2 === 0 ? undefined : [`m${below(3)}`];
      const group = String(round < 5 ? 0 : below(14));
      const start = START_MS / 1_000 + below(round < 5 ? 8_000 : 2);
      const end = start + 1 + below(2_000);
      const accepts = ({ key }: { key: string }) => key.includes(`group="${group}"`);
      const wanted = all.filter(
        ({ id }) => accepts(id) && hosts.includes(id.hostId) && (names?.includes(id.name) ?? true),
      );
      const isInRange = (row: string) =>
        Number.parseInt(row, 10) >= start * 1_000 && Number.parseInt(row, 10) < end * 1_000;
      const query: SeriesQuery = {
        hostIds: { imported: hosts },
        names,
        labels: [['group', [group]]],
        accepts,
      };
      expect(await read(query, { start, end })).toEqual(rowsOf(wanted).filter(isInRange));
    }
  },
);

test('forgetting a block frees every part of its index', async () => {
  const { bucket, block } = await open(1, 6, 10);
  const reader = new BlockReader(bucket, 1e6);
  const contents = await reader.contents(block);
  const parts = [contents.hosts, ...contents.pages, ...contents.postings.map(([, part]) => part)];
  await reader.hosts(block);
  await reader.pages(block, contents.pages);
  for (const [label] of contents.postings) await reader.postings(block, label);
  const deleted = vi.spyOn(LRUCache.prototype, 'delete');
  onTestFinished(() => deleted.mockRestore());
  reader.forget('another block');
  reader.forget(block.name);
  expect(deleted.mock.results.map(({ value }) => value)).toEqual([block.name, ...parts].map(() => true));
  expect(deleted.mock.contexts[0]).toHaveProperty('size', 0);
});

test('the verification finds a flipped bit in every byte, and no read returns a wrong row', async () => {
  const { below, file, bucket, block, read } = await open(1, 6, 10);
  const original = file.bytes;
  const rows = await read();
  for (const [at, byte] of original.entries()) {
    file.bytes = Buffer.from(original).fill(byte ^ (1 << below(8)), at, at + 1);
    expect(await verifyBlock(bucket, block).catch(toCode)).toBe('data_loss');
    expect([rows, 'data_loss']).toContainEqual(await read().catch(toCode));
  }
});

test.each(SEEDS)('seed %i: malformed parts with valid checksums give rows or a fault', async (seed) => {
  const { below, file, bucket, block, read } = await open(seed, 6, 500);
  const original = file.bytes;
  const reader = new BlockReader(bucket, 1e6);
  const contents = await reader.contents(block);
  const parts = (await reader.pages(block, contents.pages))
    .flat()
    .flatMap((segment) => [segment, segment.clock]);
  const changeChunk = () => {
    const { offset, size } = parts[below(parts.length)] ?? { offset: 0, size: 0 };
    file.bytes = Buffer.from(original);
    file.bytes[offset + below(Math.min(size - 4, 24))] = below(256);
    file.bytes.writeUInt32LE(crc32(file.bytes.subarray(offset, offset + size - 4)), offset + size - 4);
    return block;
  };
  const changeIndex = () => {
    const [bounds = { offset: 0, size: 0 }] = contents.pages;
    const mutate = (value: unknown): unknown =>
      JSON.parse(JSON.stringify(value), (name, own) =>
        name !== '' && below(80) === 0 ? [null, -1, 1e12, 0.5, 'x', []][below(6)] : own,
      );
    const page = encodeDocument(
      mutate(decodeDocument(original.subarray(bounds.offset, bounds.offset + bounds.size))),
    );
    const table = encodeDocument(
      mutate({ ...contents, pages: [{ ...bounds, offset: original.length, size: page.length }] }),
    );
    file.bytes = Buffer.concat([original, page, table, original.subarray(-8)]);
    return { ...block, bytes: file.bytes.length, contentsBytes: table.length };
  };
  const outcomes = new Set<string>();
  for (let round = 0; round < 200; round++) {
    const changed = round % 2 === 0 ? changeChunk() : changeIndex();
    outcomes.add(await read(EVERYTHING, ALL_TIME, changed).then(() => 'rows', toCode));
  }
  outcomes.delete('unimplemented');
  expect([...outcomes].sort()).toEqual(['data_loss', 'rows']);
});
