import { readHosts, type HostPage, type MetricsStore, type WriteOptions } from './index.ts';
import {
  openChunk,
  toPlain,
  unpackReports,
  type Report,
  type Schema,
  type StoredChunks,
} from '@ringwatch/metrics';
import { reportOf } from '@ringwatch/metrics/fake';
import { checkAgainstModel } from './metrics-store-model.suite.ts';
import type { WindowStore } from './policy/ports.ts';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';

const NOW = 1_700_000_000;
const FOR_LONG: WriteOptions = { retentionMs: 7_200_000, nowMs: NOW * 1_000 };

/** Options under which any report since 1970 lives for at least a minute. */
export const FOR_A_MINUTE: WriteOptions = { retentionMs: 60_000, nowMs: 0 };

/** Returns options under which a report at `timestamp` has `leftMs` left to live. */
export function lasting(leftMs: number, timestamp: number): WriteOptions {
  return { retentionMs: 60_000, nowMs: timestamp * 1_000 + 60_000 - leftMs };
}

/** The contract of every {@link MetricsStore}. The store from `open` may hold other hosts' data. */
export function describeMetricsStore(name: string, open: () => Promise<MetricsStore>): void {
  describe(`metrics store: ${name}`, () => {
    let store: MetricsStore;
    const run = Math.random().toString(36).slice(2);
    const host = (id: string): string => `${run}-${id}`;

    beforeAll(async () => {
      store = await open();
      // A connection may take a moment to be ready.
      await vi.waitFor(() => store.identity(), { timeout: 5_000 });
    });
    afterAll(() => store.close());

    test('returns exactly what was written', async () => {
      const report: Report = {
        ...reportOf(host('exact'), NOW + 0.125, { 'cpu{cpu="0"}': 0.1 + 0.2, big: 1e300, tiny: 5e-324 }),
        labels: { os: 'linux', odd: 'a"b\\c\n€' },
        late: true,
      };
      expect(await store.write([report], FOR_LONG)).toEqual(['written']);
      const found = await store.point(report.hostId, NOW + 0.125);
      expect(found && toPlain(found)).toEqual(toPlain(report));
    });

    test('matches the model for any sequence of operations', { timeout: 60_000 }, async () => {
      await expect(checkAgainstModel(store, host('model'))).resolves.toBeUndefined();
    });

    test('a packed store returns the same reports as pages of undecoded chunks', async ({ skip }) => {
      skip(!('chunks' in store), 'the store has no windows');
      const packed = store as WindowStore;
      const hostId = host('chunks');
      // More windows than one page has, with an empty stretch in between.
      const times = Array.from({ length: 70 }, (_, i) => NOW - 600 * (i < 60 ? i : i + 200)).reverse();
      const reports = times.map((time, i) => reportOf(hostId, time, { [`m${i % 2}`]: i }));
      await store.write(reports, { ...FOR_LONG, retentionMs: 30 * 86_400_000 });
      const read = async (wants?: (from: number) => boolean): Promise<number[]> => {
        const found: Report[] = [];
        for (let start: number | undefined = 0; start !== undefined;) {
          const page: StoredChunks = await packed.chunks(hostId, { start, end: NOW + 1, wants });
          for (const chunk of page.chunks.map(openChunk)) {
            const schema = page.schemas.find(({ hash }) => hash === chunk.schemaHash) as Schema;
            found.push(...unpackReports(hostId, chunk, schema));
          }
          start = page.nextStart;
        }
        return found.map(({ timestamp }) => timestamp);
      };
      expect(await read()).toEqual(times);
      expect(await read((from) => from > NOW - 1_200)).toEqual(times.slice(-2));
    });

    test('streams the ranges of many hosts in pages', async () => {
      const hostIds = ['stream-1', 'stream-2', 'stream-3', 'stream-none'].map(host);
      const counts = [25, 10, 1];
      const reports = counts.flatMap((count, i) =>
        Array.from({ length: count }, (_, at) => reportOf(hostIds[i] as string, NOW + at / 8, { x: at })),
      );
      await store.write(reports, FOR_LONG);
      const options = { hostIds, start: NOW, end: NOW + 60, pageReports: 10, ahead: 2 };
      const pages: HostPage[] = [];
      for await (const page of readHosts(store, options)) pages.push(page);
      const seen = pages.map(({ hostId, reports: some }) => [hostIds.indexOf(hostId), some.length]);
      expect(seen).toEqual([...[10, 10, 5].map((count) => [0, count]), [1, 10], [2, 1]]);
      expect(pages.flatMap((page) => page.reports).map(toPlain)).toEqual(reports.map(toPlain));
      await expect(readHosts(store, { ...options, ahead: 65 }).next()).rejects.toMatchObject({
        reason: 'number_out_of_range',
      });
    });

    test('finds nothing where nothing was written', async () => {
      expect(await store.point(host('unknown'), NOW)).toBeUndefined();
      expect((await store.range(host('unknown'), 0, NOW, 10)).reports).toEqual([]);
      expect(await store.host(host('unknown'))).toBeUndefined();
    });

    test('the first write wins: equal content is a duplicate, different content a conflict', async () => {
      const report = reportOf(host('twice'), NOW, { load1: 1 });
      const other = reportOf(host('twice'), NOW, { load1: 2 });
      expect(await store.write([report], FOR_LONG)).toEqual(['written']);
      expect(await store.write([report, other], FOR_LONG)).toEqual(['duplicate', { kept: report }]);
      expect(toPlain((await store.point(host('twice'), NOW)) as Report).metrics).toEqual({ load1: 1 });
    });

    test('treats a late resend of a report as a duplicate', async () => {
      const report = reportOf(host('late'), NOW, { load1: 1 });
      await store.write([report], FOR_LONG);
      expect(await store.write([{ ...report, late: true }], FOR_LONG)).toEqual(['duplicate']);
    });

    test('returns outcomes in the order of the reports, across hosts', async () => {
      const a = reportOf(host('order-a'), NOW, { x: 1 });
      const b = reportOf(host('order-b'), NOW, { x: 1 });
      await store.write([b], FOR_LONG);
      const again = reportOf(host('order-a'), NOW, { x: 2 });
      expect(await store.write([a, b, again], FOR_LONG)).toEqual(['written', 'duplicate', { kept: a }]);
    });

    test('reads ranges half-open, oldest first, within the limit, whatever order they came in', async () => {
      const times = [30, 10, 20, 10.5, 40].map((offset) => NOW + offset);
      await store.write(
        times.map((time) => reportOf(host('range'), time, { x: time })),
        FOR_LONG,
      );
      const range = async (start: number, end: number, limit = 100): Promise<number[]> =>
        (await store.range(host('range'), NOW + start, NOW + end, limit)).reports.map(
          ({ timestamp }) => timestamp - NOW,
        );
      expect(await range(10, 40)).toEqual([10, 10.5, 20, 30]);
      expect(await range(10.5, 30)).toEqual([10.5, 20]);
      expect(await range(0, 100, 2)).toEqual([10, 10.5]);
      expect(await range(11, 20)).toEqual([]);
    });

    test('keeps hosts with similar names apart', async () => {
      const names = ['a', 'a:1', 'a%3A1', '{a}', 'a}', 'ä', 'a ', 'A'].map(host);
      await store.write(
        names.map((id, i) => reportOf(id, NOW, { x: i })),
        FOR_LONG,
      );
      const found = await Promise.all(names.map((id) => store.point(id, NOW)));
      expect(found.map((report) => report && toPlain(report).metrics['x'])).toEqual(names.map((_, i) => i));
    });

    test('tracks the oldest and newest report of a host, in any write order', async () => {
      const id = host('meta');
      const labelled = { ...reportOf(id, NOW + 5, { x: 5 }), labels: { rack: 'r1' } };
      const newest = async (): Promise<unknown> => {
        const known = await store.host(id);
        return known && { ...known, latest: toPlain(known.latest).metrics };
      };
      const known = { hostId: id, firstSeen: NOW + 1, lastSeen: NOW + 5, labels: { rack: 'r1' } };
      await store.write([labelled], FOR_LONG);
      await store.write([reportOf(id, NOW + 1, { x: 1 })], FOR_LONG);
      expect(await newest()).toEqual({ ...known, latest: { x: 5 } });
      await store.write([reportOf(id, NOW + 7, { x: 7 })], FOR_LONG);
      await store.write([reportOf(id, NOW + 6, { x: 6 })], FOR_LONG);
      expect(await newest()).toEqual({ ...known, lastSeen: NOW + 7, latest: { x: 7 } });
    });

    test('lists hosts in pages, most recently seen first', async () => {
      const future = NOW * 2;
      await store.write(
        [1, 2, 3].map((n) => reportOf(host(`list-${n}`), future + n, { x: n })),
        FOR_LONG,
      );
      expect(await store.hostIds(0, 2)).toEqual([host('list-3'), host('list-2')]);
      expect((await store.hostIds(2, 1))[0]).toBe(host('list-1'));
    });

    test('expires reports after their retention, and keeps the latest report of the host', async () => {
      const id = host('expiring');
      await store.write([reportOf(id, NOW, { x: 1 })], lasting(50, NOW));
      await vi.waitFor(async () => expect(await store.point(id, NOW)).toBeUndefined(), { timeout: 3_000 });
      expect((await store.range(id, 0, NOW + 1, 10)).reports).toEqual([]);
      expect((await store.host(id))?.latest.timestamp).toBe(NOW);
      expect(await store.write([reportOf(id, NOW, { x: 2 })], FOR_LONG)).toEqual(['written']);
    });

    test('does not write an expired report, and a late write extends no lifetime', async () => {
      const id = host('old');
      const reports = [-70, -60, -59.9, 0].map((age) => reportOf(id, NOW + age, { x: age }));
      const outcomes = await store.write(reports, { retentionMs: 60_000, nowMs: NOW * 1_000 });
      expect(outcomes).toEqual(['expired', 'expired', 'written', 'written']);
      await vi.waitFor(async () => expect(await store.point(id, NOW - 59.9)).toBeUndefined(), {
        timeout: 3_000,
      });
      expect((await store.range(id, 0, NOW + 1, 10)).reports).toHaveLength(1);
      expect((await store.host(id))?.firstSeen).toBe(NOW - 59.9);
    });

    test('finds a report that came late for all its lifetime', async () => {
      const id = host('late');
      await store.write([{ ...reportOf(id, NOW - 3_600, { x: 1 }), late: true }], FOR_LONG);
      await store.write([reportOf(id, NOW, { x: 2 })], FOR_LONG);
      await store.write([reportOf(id, NOW + 1, { x: 3 })], FOR_LONG);
      const { reports: found } = await store.range(id, 0, NOW + 10, 10);
      expect(found.map(({ timestamp }) => timestamp - NOW)).toEqual([-3_600, 0, 1]);
    });

    test('gives full pages although the reports before them have expired', async () => {
      const id = host('pages');
      for (let i = 0; i < 10; i++)
        await store.write([reportOf(id, NOW + i, { x: i })], i < 7 ? lasting(30, NOW + i) : FOR_LONG);
      await vi.waitFor(async () => expect(await store.point(id, NOW + 6)).toBeUndefined(), {
        timeout: 3_000,
      });
      const page = async (start: number, limit: number): Promise<number[]> =>
        (await store.range(id, NOW + start, NOW + 100, limit)).reports.map(
          ({ timestamp }) => timestamp - NOW,
        );
      expect(await page(0, 2)).toEqual([7, 8]);
      expect(await page(8.5, 2)).toEqual([9]);
    });

    test('deletes all data of a host, and of no other host', async () => {
      const [gone, kept] = [host('gone'), host('gone-not')];
      const reports = [gone, kept].flatMap((id) =>
        [NOW - 3_600, NOW].map((at) => reportOf(id, at, { x: 1 })),
      );
      await store.write(reports, FOR_LONG);
      await store.forget([gone, host('unknown')]);
      expect(await store.host(gone)).toBeUndefined();
      expect(await store.point(gone, NOW)).toBeUndefined();
      expect((await store.range(gone, 0, NOW + 1, 10)).reports).toEqual([]);
      expect(await store.hostIds(0, 10_000)).not.toContain(gone);
      expect((await store.range(kept, 0, NOW + 1, 10)).reports).toHaveLength(2);
      expect(await store.write([reportOf(gone, NOW, { x: 2 })], FOR_LONG)).toEqual(['written']);
      expect((await store.host(gone))?.firstSeen).toBe(NOW);
    });

    test('accepts a batch of a thousand reports with many schemas', async () => {
      const reports = Array.from({ length: 1_000 }, (_, i) =>
        reportOf(host(`many-${i % 50}`), NOW + i, { [`m${i % 7}`]: i }),
      );
      expect(new Set(await store.write(reports, FOR_LONG))).toEqual(new Set(['written']));
      expect((await store.range(host('many-3'), NOW, NOW + 1_000, 100)).reports).toHaveLength(20);
    });

    test('has a stable identity', async () => {
      expect(await store.identity()).toEqual(await store.identity());
    });
  });
}
