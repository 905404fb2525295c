import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { silentLogger } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { packValues, schemaOf, type Report } from '@ringwatch/metrics';
import { madeUpReports } from '@ringwatch/metrics/fake';
import { open } from 'lmdb';
import { expect, onTestFinished, test, vi } from 'vitest';
import { PackedWindow } from '../packed-reports.ts';
import type { EmbeddedStoreOptions } from './embedded-store-options.ts';
import { EmbeddedStore } from './embedded-store.ts';

const WINDOW = Math.floor(Date.now() / 600_000) * 600 - 6_000;
const DAY = { retentionMs: 86_400_000 };

async function emptyStore(options?: Partial<EmbeddedStoreOptions>): Promise<[EmbeddedStore, string]> {
  const folder = await mkdtemp(join(tmpdir(), 'ringwatch-store-'));
  return [await EmbeddedStore.open({ folder, ...options }), folder];
}

function report(timestamp: number, value = 1): Report {
  const common = { hostId: 'a', intervalMs: 1_000, labels: undefined, late: false };
  return { ...common, timestamp, schema: schemaOf(['x']), values: packValues([value]) };
}

test('the second of two reports with one timestamp in a write is a conflict', async () => {
  const [store] = await emptyStore();
  // A report of another window separates them.
  const outcomes = await store.write([report(WINDOW), report(WINDOW + 601), report(WINDOW, 2)], DAY);
  expect(outcomes).toMatchObject(['written', 'written', { kept: { timestamp: WINDOW } }]);
  await store.close();
});

test('reads during a close leave no timer that throws', async () => {
  const [store] = await emptyStore();
  await store.write([report(WINDOW)], DAY);
  const outcomes = new Set<string>();
  const closing = store.close();
  // lmdb closes its file some microtasks after the call.
  const { root } = store.parts.database;
  const close = root.close.bind(root);
  root.close = () => {
    queueMicrotask(() => {
      try {
        outcomes.add(`read ${root.get('window')}`);
      } catch (error) {
        outcomes.add((error as Error).message);
      }
    });
    return close();
  };
  await closing;
  await delay(10);
  expect([...outcomes]).toEqual(['Can not renew a transaction from a closed database']);
});

test('a window that gets late reports after it was merged is merged again', async () => {
  const [store, folder] = await emptyStore();
  await store.write([report(WINDOW + 600)], DAY);
  for (const at of [0, 1, 2, 3]) {
    await store.write([report(WINDOW + at)], DAY);
    if (at % 2 === 1) await store.merge();
  }
  await store.close();
  const root = open({ path: folder, maxDbs: 8 });
  const chunks = root.openDB<Buffer, [window: number]>({ name: 'chunks', encoding: 'binary' });
  expect(Array.from(chunks.getKeys(), ([window]) => window - WINDOW)).toEqual([0, 600]);
  await root.close();
});

test('deleting a host also deletes its writes in flight', async () => {
  const [store] = await emptyStore();
  const writing = store.write(
    Array.from({ length: 10_000 }, (_, i) => report(WINDOW - 60_000 + 6 * i)),
    DAY,
  );
  await Promise.all([writing, store.forget(['a'])]);
  expect((await store.range('a', 0, Infinity, 10)).reports).toEqual([]);
  await store.close();
});

test('above the size limit the oldest windows are dropped and reported, across restarts', async () => {
  const bytesMax = 100_000;
  const [store, folder] = await emptyStore({ bytesMax });
  const reports = madeUpReports({ host: 1, start: WINDOW - 60_000, rows: 6_600, stepSeconds: 10 });
  await store.write(reports, DAY);
  await store.makeRoom();
  const { hostId } = reports[0] as Report;
  const kept = await store.range(hostId, 0, Infinity, 10_000);
  expect(kept.reports.length).toBeGreaterThan(1_000);
  expect(kept.reports).toEqual(reports.slice(-kept.reports.length));
  expect(kept.reports[0]?.timestamp).toBe(kept.keptSince);
  expect(await store.range(hostId, kept.keptSince as number, Infinity, 1)).not.toHaveProperty('keptSince');
  await expect(store.point(hostId, WINDOW - 60_000)).rejects.toMatchObject({ code: 'data_loss' });
  await store.close();
  const again = await EmbeddedStore.open({ folder, logger: silentLogger });
  expect((await again.range(hostId, 0, Infinity, 1)).keptSince).toBe(kept.keptSince);
  await again.close();
});

test('two concurrent makeRoom calls drop no more than one does', async () => {
  const reports = madeUpReports({ host: 1, start: WINDOW - 60_000, rows: 6_600, stepSeconds: 10 });
  const { hostId } = reports[0] as Report;
  const left: number[] = [];
  for (const calls of [1, 5]) {
    const [store] = await emptyStore({ bytesMax: 100_000 });
    await store.write(reports, DAY);
    await Promise.all(Array.from({ length: calls }, () => store.makeRoom()));
    left.push((await store.range(hostId, 0, Infinity, 10_000)).reports.length);
    await store.close();
  }
  expect(left[1]).toBe(left[0]);
});

test('a window that is written again is unpacked for each batch, not for each of its reports', async () => {
  const [store] = await emptyStore();
  const schema = schemaOf(Array.from({ length: 50 }, (_, i) => `x${i}`));
  const reports = Array.from({ length: 4_000 }, (_, row) => {
    const values = packValues(schema.keys.map((_, i) => (row * (i + 7)) % 101));
    return { ...report(WINDOW + row / 10), schema, values };
  });
  await store.write(reports, DAY);
  const unpack = vi.spyOn(PackedWindow.prototype, 'reports');
  onTestFinished(() => unpack.mockRestore());
  await store.write(reports, DAY);
  // Each of the two batches probes one timestamp, and then unpacks the window.
  expect(unpack).toHaveBeenCalledTimes(4);
  await store.close();
});

test('deleting a host does not block writes, however many windows other hosts have', async () => {
  const [store] = await emptyStore();
  const year = { retentionMs: 366 * 86_400_000 };
  // Scanning this many windows takes longer than one transaction's time slice.
  const others = Array.from({ length: 5_000 }, (_, i) => report(WINDOW - 600 * i));
  await store.write([...others, { ...report(WINDOW), hostId: 'b' }], year);
  await Promise.all([store.forget(['b']), store.write([{ ...report(WINDOW + 1), hostId: 'c' }], year)]);
  expect(await store.point('b', WINDOW)).toBeUndefined();
  expect(await store.point('a', WINDOW)).toBeDefined();
  await store.close();
});

test('a window is scanned when its next chunk expires, not every second', async () => {
  const [store, folder] = await emptyStore();
  for (let at = 0; at < 100; at++) await store.write([report(WINDOW + at)], DAY);
  await store.close();
  const root = open({ path: folder, maxDbs: 8 });
  const notes = root.openDB<string, [due: number, window: number]>({ name: 'window-expiries' });
  expect(Array.from(notes.getKeys())).toEqual([[WINDOW + 86_400, WINDOW]]);
  await root.close();
});

test('nothing is overwritten when the clock is set back before a restart', async () => {
  const clock = new FakeClock();
  const [store, folder] = await emptyStore({ clock });
  const at = Math.floor(clock.nowMs() / 600_000) * 600;
  await store.write([report(at)], DAY);
  await store.close();
  clock.jumpWall(-1);
  const again = await EmbeddedStore.open({ folder, clock });
  clock.jumpWall(1);
  await again.write([report(at + 1)], DAY);
  expect((await again.range('a', 0, Infinity, 10)).reports.map(({ timestamp }) => timestamp - at)).toEqual([
    0, 1,
  ]);
  await again.close();
});
