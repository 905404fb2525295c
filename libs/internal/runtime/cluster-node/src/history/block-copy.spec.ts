import { mkdtempSync, readdirSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { LiveBlock } from '@ringwatch/history-blocks';
import { systemClock } from '@ringwatch/kernel/system';
import { loadReport } from '@ringwatch/replica/fake';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { DAY, HistoryBench, PARTITION, until, type BenchBroker } from './history-bench.suite.ts';

vi.setConfig({ testTimeout: 120_000 });

let bench: HistoryBench;
beforeEach(() => {
  bench = new HistoryBench();
  bench.hasBlocks = true;
  bench.log.push({ reports: [...reportsOf('a', DAY), ...reportsOf('b', DAY)] });
});
afterEach(() => bench.close());

function reportsOf(hostId: string, start: number) {
  return Array.from({ length: 100 }, (_, i) => loadReport(hostId, start + i * 1_000, i));
}

async function seal(broker: BenchBroker) {
  await broker.flush();
  for (let pass = 0; pass < 2; pass++) await broker.sealed?.maintain();
}

async function addSealed(id: string) {
  const broker = await bench.add(id);
  await seal(broker);
  expect((await broker.store.range('a', 0, Infinity, 1)).reports).toEqual([]);
  broker.start();
  return broker;
}

async function addTarget() {
  const target = await bench.add('target');
  target.restoreSnapshot();
  bench.copies.set('target', 'copying');
  return target;
}

const blocksOf = ({ sealed }: BenchBroker) => sealed?.history.blocksOf(PARTITION) ?? [];
const digestsOf = (broker: BenchBroker) =>
  blocksOf(broker)
    .map(({ digest }) => digest)
    .sort();
const isCorrupt = (broker: BenchBroker) =>
  blocksOf(broker).some(({ corruption }) => corruption !== undefined);
const folderOf = ({ options }: BenchBroker) => join(options.folder, 'blocks');

function corruptFirstBlock(broker: BenchBroker) {
  const { name } = blocksOf(broker)[0] as LiveBlock;
  writeFileSync(join(folderOf(broker), name), 'xxxx', { flag: 'r+' });
  return name;
}

test('a move copies each block once, and a drop deletes the files', async () => {
  const source = await addSealed('source');
  const target = await addTarget();
  for (let run = 0; run < 2; run++) {
    await target.restart();
    target.start();
    await until(() => target.isComplete);
  }
  expect(bench.sentBytes).toBe(source.sealed?.bytes);
  expect(digestsOf(target)).toEqual(digestsOf(source));
  expect(await target.reportsOf('a')).toEqual(reportsOf('a', DAY));
  await source.mover.drop(PARTITION);
  expect(readdirSync(join(folderOf(source), String(PARTITION)))).toEqual(['catalogue']);
});

test.each([1, 2, 4, 6, 7])(
  'a source that seals and merges at request %i loses nothing, and revives no host',
  async (at) => {
    const source = await addSealed('source');
    bench.log.push({ reports: reportsOf('a', DAY + 1).slice(0, 3) });
    await source.flush();
    const target = await addTarget();
    let requests = 0;
    bench.onRequest = async (request) => {
      requests++;
      if (requests !== at) return request;
      await seal(source);
      bench.log.push({ deleted: 'b' }, { reports: [loadReport('b', DAY + 5)] });
      await target.flush();
      return request;
    };
    target.start();
    await until(() => target.isComplete);
    expect(await target.reportsOf('a')).toHaveLength(103);
    expect(await target.reportsOf('b')).toEqual([loadReport('b', DAY + 5)]);
  },
);

test.each([1, 2, 3, 4, 5, 6])(
  'a deletion of series at request %i covers the copy, and spares later data',
  async (at) => {
    const source = await addSealed('source');
    const recent = Math.floor(Date.now() / 1_000) - 60;
    bench.log.push({ reports: [loadReport('a', recent), loadReport('a', recent + 10)] });
    await source.flush();
    const target = await addTarget();
    let requests = 0;
    bench.onRequest = async (request) => {
      if (source.flusher.flushed < request.flushedIndex) await source.flush();
      if (++requests !== at) return request;
      const series = [{ hostIds: ['a'], origin: 'reported' } as const];
      bench.log.push(
        { step: { startMs: (DAY + 1) * 1_000, endMs: recent * 1_000, series } },
        { reports: [loadReport('a', DAY + 1_000, -1)] },
      );
      await target.flush();
      return request;
    };
    target.start();
    await until(() => target.isComplete);
    expect(await target.reportsOf('a')).toEqual([
      loadReport('a', DAY, 0),
      loadReport('a', DAY + 1_000, -1),
      loadReport('a', recent + 10),
    ]);
  },
);

test('a target without blocks stops, and does not count as complete', async () => {
  await addSealed('source');
  bench.hasBlocks = false;
  const target = await addTarget();
  target.start();
  await until(() => target.mover.problem !== undefined);
  expect(target.mover.problem).toContain('it has history blocks');
  expect(target.isComplete).toBe(false);
});

test('a corrupt block stays a gap until an intact replica repairs it', async () => {
  const own = await addSealed('own');
  const digests = digestsOf(own);
  corruptFirstBlock(await addSealed('also corrupt'));
  own.sealed?.suspect(corruptFirstBlock(own));
  await own.sealed?.maintain();
  const { bytes } = blocksOf(own)[0] as LiveBlock;
  await until(() => bench.sentBytes >= 2 * bytes);
  expect([isCorrupt(own), digestsOf(own)]).toEqual([true, digests]);
  await addSealed('intact');
  await until(() => !isCorrupt(own));
  expect(digestsOf(own)).toEqual(digests);
  expect(await own.reportsOf('a')).toEqual(reportsOf('a', DAY));
});

test('the background check finds a corrupt block within a day', async () => {
  let shiftMs = 0;
  // The accelerated timers of the bench would declare a slow transaction hung.
  const own = await bench.add('own', {
    clock: { ...systemClock, nowMs: () => systemClock.nowMs() + shiftMs },
  });
  await seal(own);
  corruptFirstBlock(own);
  for (; shiftMs <= 86_400_000 && !isCorrupt(own); shiftMs += 590_000) await own.sealed?.maintain();
  await own.sealed?.maintain();
  expect(isCorrupt(own)).toBe(true);
});

test('a deleted folder of blocks is a gap, which a replica with only windows repairs', async () => {
  const own = await addSealed('own');
  rmSync(folderOf(own), { recursive: true });
  await own.restart();
  expect((await own.target.range('a', 0, Infinity, Infinity)).unreadable).not.toEqual([]);
  const other = await bench.add('other');
  await other.flush();
  other.start();
  own.start();
  await until(() => !isCorrupt(own));
  expect(await own.reportsOf('a')).toEqual(reportsOf('a', DAY));
});

test('a copy of the store has the blocks and their tombstones, also without its catalogue', async () => {
  const own = await addSealed('own');
  await own.target.forget(['b'], { log: 'log', index: 1 }, await own.target.identity());
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-copy-'));
  await own.store.copyTo(folder);
  await own.mover.drop(PARTITION);
  truncateSync(join(folder, 'blocks', String(PARTITION), 'catalogue'), 9);
  const copy = await bench.add('copy', { folder });
  expect(await copy.reportsOf('a')).toEqual(reportsOf('a', DAY));
  expect(await copy.reportsOf('b')).toEqual([]);
});
