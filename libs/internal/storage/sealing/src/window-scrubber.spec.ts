/** A flipped bit in the file of a real store must leave each read whole, or make it report a gap. */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Semaphore } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { systemClock } from '@ringwatch/kernel/system';
import { packValues, schemaOf } from '@ringwatch/metrics';
import { compact, EmbeddedStore } from '@ringwatch/metrics-store';
import { readPage } from '@ringwatch/samples';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { caseCount } from '../../../../../tools/services/seeds.mjs';
import { SealedStore } from './sealed-store.ts';
import { createOpenGuards } from './open-guards.suite.ts';
import { buildTarget } from './target/build-target.ts';

const NOW = 1_700_010_000;
const HOSTS = ['web-0', 'web-1', 'web-2', 'web-3'];
const TIMES = Array.from({ length: 60 }, (_, i) => NOW - 3_600 + 60 * i);
const root = mkdtempSync(join(tmpdir(), 'ringwatch-scrubber-'));
const original = join(root, 'original');
let copies = 0;

async function open(folder: string) {
  const store = await EmbeddedStore.open({ folder, clock: { ...systemClock, nowMs: () => NOW * 1_000 } });
  const findings: string[] = [];
  const sealed = await SealedStore.open({
    store,
    partitionCount: 1,
    onCorrupt: (one) => findings.push(one),
    guards: createOpenGuards(),
  });
  const settings = { rawRetentionMsOf: () => 0, historyRetentionMsOf: () => 86_400_000 };
  const scope = { partition: 0, partitions: 1, clusterId: 'c', logBytesMax: 1e6, settings };
  const target = buildTarget(sealed.targetParts(new Semaphore(1), scope));
  const read = async () => {
    const counts: number[] = [];
    const gaps: string[] = [];
    for (const hostId of HOSTS) {
      const stored = await target.range(hostId, NOW - 3_600, NOW, Infinity);
      const { pages, unreadable } = await target.samples.pages(hostId, { start: NOW - 3_600, end: NOW });
      const series = pages.flatMap((page) => readPage(page, undefined, 0));
      counts.push(stored.reports.length, series.flatMap(({ values }) => [...values]).length);
      gaps.push(...stored.unreadable, ...unreadable);
    }
    return { counts, gaps };
  };
  return { store, sealed, target, findings, read };
}

/** Opens a copy of the store in which one bit differs. */
async function openChanged(offset: number, bit: number) {
  const folder = join(root, String(copies++));
  cpSync(original, folder, { recursive: true });
  const bytes = readFileSync(join(folder, 'data.mdb'));
  bytes[offset]! ^= 1 << bit;
  writeFileSync(join(folder, 'data.mdb'), bytes);
  const opened = await open(folder);
  onTestFinished(() => opened.store.close());
  return opened;
}

function offsetsOf(text: Buffer | string) {
  const bytes = readFileSync(join(original, 'data.mdb'));
  const offsets: number[] = [];
  for (let at = bytes.indexOf(text); at >= 0; at = bytes.indexOf(text, at + 1)) offsets.push(at);
  return offsets;
}

/** The key of a schema starts with the host id, a separator and the schema's hash. */
function findSchemaKeys() {
  return offsetsOf(`web-1\0${schemaOf(['queue']).hash}`);
}

beforeAll(async () => {
  const { store, sealed, target } = await open(original);
  await sealed.maintain();
  const options = { retentionMs: () => 86_400_000, nowMs: NOW * 1_000 };
  for (const hostId of HOSTS) {
    const report = { hostId, intervalMs: 0, labels: undefined, schema: schemaOf(['load']), late: false };
    await target.write(
      TIMES.map((timestamp) => ({ ...report, timestamp, values: packValues([1]) })),
      options,
    );
    const timestamps = Float64Array.from(TIMES, (time) => time * 1_000);
    const series = [{ key: 'queue', timestamps, values: timestamps.map((_, i) => i * i) }];
    await target.samples.write([{ hostId, series }], options);
  }
  // A compact file has no outdated copies of its keys.
  await compact(store.parts, async () => Infinity, { fraction: 0, bytes: 0 });
  await store.close();
});
afterAll(() => rmSync(root, { recursive: true }));

const WHOLE = HOSTS.flatMap(() => [TIMES.length, TIMES.length]);

test('an intact store has no finding', async () => {
  const { findings, read, store } = await open(original);
  expect(await read()).toEqual({ counts: WHOLE, gaps: [] });
  expect(findings).toEqual([]);
  await store.close();
});

test('a flipped bit in the window or host of a key is a gap, and costs at most one window', async () => {
  const random = new SeededRandom(1);
  const below = (bound: number) => Math.floor(random.next() * bound);
  // The key of a window has a number, a separator, the host id and another separator.
  const file = readFileSync(join(original, 'data.mdb'));
  const schemaOffsets = findSchemaKeys();
  const offsets = offsetsOf('\0web-1\0').filter(
    (at) => file[at + 7] !== 0 && !schemaOffsets.includes(at + 1),
  );
  let losses = 0;
  for (let round = 0; round < caseCount(30); round++) {
    const offset = offsets[below(offsets.length)]! + [-6, -5, 1, 5, 5][below(5)]!;
    const { read } = await openChanged(offset, below(8));
    const { counts, gaps } = await read();
    const lost = WHOLE.reduce((sum, count, i) => sum + Math.abs(count - counts[i]!), 0);
    expect(lost, `offset ${offset}`).toBeLessThanOrEqual(gaps.length > 0 ? 10 : 0);
    if (lost > 0) losses++;
  }
  expect(losses).toBeGreaterThan(0);
});

test('a flipped bit in the key of a schema causes a gap for each window that it hides', async () => {
  let losses = 0;
  for (const offset of findSchemaKeys()) {
    for (const bit of [0, 2, 6]) {
      const { read } = await openChanged(offset, bit);
      const { counts, gaps } = await read();
      const lost = WHOLE.reduce((sum, count, i) => sum + count - counts[i]!, 0);
      expect(lost).toBe(10 * gaps.length);
      losses += lost;
    }
  }
  expect(losses).toBeGreaterThan(0);
});

test('a flipped bit in the index of the hosts loses nothing', async () => {
  const [offset] = offsetsOf('{"first":') as [number];
  for (const distance of [-1, 0, 3, 12, 15, 30, 32]) {
    const { read, findings } = await openChanged(offset + distance, 1);
    expect(await read(), `distance ${distance}`).toEqual({ counts: WHOLE, gaps: [] });
    expect(findings.length, `distance ${distance}`).toBeLessThanOrEqual(1);
  }
});

test('a corrupt page that a read has found becomes a lost block, which a replica can repair', async () => {
  const intact = await open(original);
  const [page] = (await intact.target.samples.pages('web-2', { start: NOW - 600, end: NOW })).pages;
  await intact.store.close();
  const { sealed, read } = await openChanged(
    offsetsOf(Buffer.from(page!.bytes))[0]! + page!.bytes.length - 6,
    0,
  );
  await expect(read()).rejects.toThrow('checksum');
  sealed.suspect('a page cannot be read');
  await sealed.maintain();
  const { counts, gaps } = await read();
  expect(counts.toSorted((a, b) => a - b)).toEqual([50, ...WHOLE.slice(1)]);
  expect(gaps[0]).toMatch(/the history of web-\d in the window at/);
  expect(sealed.history.blocksOf(0)).toMatchObject([{ startMs: (NOW - 600) * 1_000, endMs: NOW * 1_000 }]);
});
