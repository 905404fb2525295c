import type { PartitionSettings, StorageRoute } from '@ringwatch/partition';
import { FakeTarget, loadReport, PartitionBench } from '@ringwatch/replica/fake';
import { expect, onTestFinished, test, vi } from 'vitest';
import { FormerStorage } from './former-storage.ts';
import { findLostHistory } from './lost-history.ts';

const LIMITS = { newHostsPerHourMax: 100, newSchemasPerHostHourMax: 100 };
const TO_NEXT = [{ hosts: '*', cluster: 'next' }];
/** The log is trimmed within this time. */
const TRIM_MS = 300_000;

/** Starts a replica whose host `a` has one report in `main`, and none in the log. */
async function open() {
  const keepWatermark = vi.fn<() => boolean>(() => true);
  const main = Object.assign(new FakeTarget(), { keepWatermark });
  const mainRaw = new FakeTarget();
  const next = Object.assign(new FakeTarget(), { data: 'next' });
  const nextRaw = Object.assign(new FakeTarget(), { data: 'next' });
  const tiers = new Map([
    ['main/packed', main],
    ['next/packed', next],
  ]);
  let settings: PartitionSettings = LIMITS;
  const bench = new PartitionBench({
    target: mainRaw,
    settings: () => settings,
    otherTarget: (tier) => tiers.get(tier) ?? nextRaw,
  });
  onTestFinished(() => bench.close());
  const route = async (routes: readonly StorageRoute[]) => {
    settings = { ...LIMITS, storage: { routes, historyMs: 3_600_000, layout: 'raw+packed' } };
    await bench.clock.advance(3_000);
  };
  await route([]);
  await bench.submit(loadReport('a', bench.now));
  await bench.clock.advance(TRIM_MS);
  const replica = bench.replica;
  const storage = new FormerStorage({
    partitions: { replica: () => replica },
    shared: { move: async () => 0, detach: async () => undefined },
  });
  const detach = async () => {
    const [outcome] = await Promise.all([storage.detach(0), bench.clock.advance(100)]);
    return outcome.clusters;
  };
  const move = () => next.written.push(...main.written.splice(0));
  const replaceMain = async (data: string) => {
    main.data = data;
    mainRaw.data = data;
    await bench.clock.advance(10_000);
  };
  const read = () => bench.replica.reader.query.range('a', 0, bench.now + 1, 10);
  return { bench, replica, main, next, storage, route, detach, move, replaceMain, read };
}

test('a storage cluster is detached only after the move, and queries then do without it', async () => {
  const { main, storage, route, detach, move, read } = await open();
  await route(TO_NEXT);
  expect(await storage.listUnmoved(0)).toMatchObject({ hostIds: ['a'] });
  await expect(storage.detach(0)).rejects.toMatchObject({ reason: 'history_unmoved' });
  move();
  expect(await detach()).toEqual(['main']);
  expect(await detach()).toEqual([]);
  main.isFailing = true;
  expect(await read()).toMatchObject({ reports: [{ hostId: 'a' }], missing: [] });
  main.isFailing = false;
});

test('the destination becomes the main cluster without a loss, and keeps its own watermark', async () => {
  const { bench, replica, main, next, route, detach, move, replaceMain, read } = await open();
  await route(TO_NEXT);
  move();
  await detach();
  main.written.push(...next.written);
  await replaceMain('next');
  main.keepWatermark.mockClear();
  await bench.submit(loadReport('b', bench.now));
  await bench.clock.advance(10_000);
  expect(main.keepWatermark).not.toHaveBeenCalled();
  await route([]);
  expect(await detach()).toEqual(['next']);
  expect(main.keepWatermark).toHaveBeenCalled();
  expect(replica.state.routes.clusters).toEqual(['main']);
  expect(findLostHistory(replica, true)).toEqual([]);
  expect(await read()).toMatchObject({ reports: [{ hostId: 'a' }], missing: [] });
});

test('the flushers of a storage cluster stop with its detachment, not with the next trim', async () => {
  const { replica, route, detach } = await open();
  const isWritten = () =>
    ['next', 'next/packed'].map((tier) => replica.targets.flusherOf(tier) !== undefined);
  await route(TO_NEXT);
  await route([]);
  expect(isWritten()).toEqual([true, true]);
  await detach();
  expect(isWritten()).toEqual([false, false]);
});

test('a main cluster that can still receive hosts reports its replacement as a loss', async () => {
  const { replica, route, detach, move, replaceMain } = await open();
  await route([{ hosts: 'a', cluster: 'next' }]);
  move();
  await detach();
  await replaceMain('other');
  expect(findLostHistory(replica, true)[0]).toMatchObject({ cause: 'lost', storage: 'main' });
});

test('an emptied source does not pass for a move: the destination inherits its gap', async () => {
  const { bench, main, storage, route, detach, read } = await open();
  await route(TO_NEXT);
  main.written.length = 0;
  main.data = 'emptied';
  await expect(storage.detach(0)).rejects.toMatchObject({ code: 'unavailable' });
  await bench.clock.advance(10_000);
  await detach();
  expect(await read()).toMatchObject({ missing: [{ cause: 'lost' }] });
});

test('a change of routes flushes the open window, and a source that lacks it stays attached', async () => {
  const { bench, main, storage, route, move } = await open();
  move();
  Object.assign(main, { gatherMs: 86_400_000, isFailing: true });
  await bench.submit(loadReport('a', bench.now));
  await route(TO_NEXT);
  main.isFailing = false;
  await expect(storage.detach(0)).rejects.toThrow('has not caught up');
  await bench.clock.advance(5_000);
  expect(main.written).toHaveLength(1);
});

test('an entry that was checked against earlier routes detaches nothing', async () => {
  const { bench, replica, route } = await open();
  await route(TO_NEXT);
  const { since } = replica.state.routes;
  await route([]);
  await Promise.all([replica.writer.detachFormerRoutes(since), bench.clock.advance(100)]);
  expect(replica.state.routes.clusters).toEqual(['main', 'next']);
});
