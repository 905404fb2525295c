import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Semaphore, silentLogger } from '@ringwatch/kernel';
import { reportOf } from '@ringwatch/metrics/fake';
import type { LocalMarks, SharedMarks, Target } from '@ringwatch/replica';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { EmbeddedStore } from '../index.ts';
import { StorageClusters } from './storage-clusters.ts';
import { adoptMarks, targetOf, withSummaries, type TargetScope } from './store-target.ts';

const MIB = 1024 * 1024;
const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const WINDOW = Math.floor(Date.now() / HOUR_MS) * 3_600 - 7_200;
const identity = { server: 's', data: 'd' };
const before = { clusterId: 'old', lastIndexes: [50, 100, 70] };
const SCOPE: TargetScope = {
  partition: 1,
  partitions: 4,
  clusterId: 'new',
  logBytesMax: 64 * MIB,
  settings: { rawRetentionMsOf: () => HOUR_MS, historyRetentionMsOf: () => DAY_MS },
};

async function openEmbedded() {
  const folder = await mkdtemp(join(tmpdir(), 'ringwatch-policy-'));
  const store = await EmbeddedStore.open({ folder });
  onTestFinished(async () => {
    await store.close();
    await rm(folder, { recursive: true });
  });
  const target = (partition = 1) => {
    const scope = { ...SCOPE, partition };
    const windows = targetOf({ store, slots: new Semaphore(1) }, scope);
    return withSummaries(windows, store, scope) as Target & LocalMarks;
  };
  return { store, target };
}

/** No document describes the storage cluster `eu`, so its stores never connect. */
function unconnectedClusters(): StorageClusters {
  const settings = { storageCluster: () => undefined, codecOf: () => undefined, onChange: () => undefined };
  const url = 'redis://127.0.0.1:1';
  return new StorageClusters({ url, codec: 'json', windowSeconds: 600, settings, logger: silentLogger });
}

describe('the embedded store', () => {
  async function openSummarised() {
    const target = (await openEmbedded()).target();
    const windows = [WINDOW, WINDOW + 600];
    const write = (timestamp: number, retentionMs = DAY_MS) =>
      target.write([reportOf('a', timestamp, { load1: 1 })], {
        retentionMs: () => retentionMs,
        nowMs: Date.now(),
      });
    for (const window of windows) await write(window);
    for (const window of windows)
      await target.summaries?.make({ window, hostIds: () => ['a'], index: 1, lifetimeMs: DAY_MS });
    const missing = async () => target.summaries?.missing(windows);
    expect(await missing()).toEqual([]);
    return { write, missing };
  }

  test('a write invalidates the summary of its window only', async () => {
    const { write, missing } = await openSummarised();
    expect(await write(WINDOW + 601)).toEqual(['written']);
    expect(await missing()).toEqual([WINDOW + 600]);
  });

  test('a retried write invalidates too, because the first attempt may have failed halfway', async () => {
    const { write, missing } = await openSummarised();
    expect(await write(WINDOW)).toEqual(['duplicate']);
    expect(await missing()).toEqual([WINDOW]);
  });

  test('an expired report invalidates nothing', async () => {
    const { write, missing } = await openSummarised();
    expect(await write(WINDOW + 1, 1_000)).toEqual(['expired']);
    expect(await missing()).toEqual([]);
  });

  test('is a local target that batches by window and uses the history retention', async () => {
    const target = (await openEmbedded()).target();
    expect(target).toMatchObject({ id: 'embedded', scope: 'local', writeBytes: 3 * MIB, gatherMs: 600_000 });
    expect(target.retentionMs('a')).toBe(DAY_MS);
  });

  test('keeps one flush mark per log and partition', async () => {
    const { target } = await openEmbedded();
    const mark = { identity, flushed: 9, believed: 7 };
    target(1).remember('new', mark);
    await vi.waitFor(async () => expect(await target(1).recall('new')).toEqual(mark), 10_000);
    expect(await target(1).recall('old')).toBeUndefined();
    expect(await target(2).recall('new')).toBeUndefined();
  });

  test("adoptMarks copies a former cluster's marks, capped at the end of the snapshot's log", async () => {
    const { store, target } = await openEmbedded();
    const behind = { identity, flushed: 40, believed: 30, lostUntil: 5 };
    target(0).remember('old', behind);
    target(1).remember('old', { identity, flushed: 130, believed: 120 });
    await vi.waitFor(async () => expect(await target(1).recall('old')).toBeDefined(), 10_000);
    adoptMarks(store, before, 'new');
    const marks = () => Promise.all([0, 1, 2].map(async (partition) => target(partition).recall('new')));
    const expected = [behind, { identity, flushed: 100, believed: 100 }, undefined];
    await vi.waitFor(async () => expect(await marks()).toEqual(expected), 10_000);
  });
});

describe('Redis', () => {
  test('each tier has its own retention and write size, and only the packed tier has summaries', () => {
    const clusters = unconnectedClusters();
    const raw = targetOf(clusters.get('eu'), SCOPE);
    const tier = clusters.get('eu/packed');
    const packed = withSummaries(targetOf(tier, SCOPE), tier.store, SCOPE);
    expect(raw).toMatchObject({ id: 'eu', scope: 'shared', writeBytes: 8 * MIB });
    expect(packed).toMatchObject({ id: 'eu/packed', scope: 'shared', writeBytes: MIB, gatherMs: 600_000 });
    expect([raw.retentionMs('a'), packed.retentionMs('a')]).toEqual([HOUR_MS, DAY_MS]);
    expect([raw.summaries, packed.summaries?.windowSeconds]).toEqual([undefined, 600]);
  });

  test('each tier is opened once with its own write slots', () => {
    const clusters = unconnectedClusters();
    const [raw, packed] = [clusters.get('eu'), clusters.get('eu/packed')];
    expect(clusters.get('eu')).toBe(raw);
    expect(packed.slots).not.toBe(raw.slots);
  });

  test.each([
    ["this cluster's own, if it has one", { new: 7, old: 90 }, before, 7],
    ["the former cluster's, if this cluster has none", { new: 0, old: 90 }, before, 90],
    ["capped at the end of the snapshot's log", { new: 0, old: 130 }, before, 100],
    ["unknown if this cluster's is unknown", { new: undefined, old: 90 }, before, undefined],
    ["unknown if the former cluster's is unknown", { new: 0, old: undefined }, before, undefined],
    ['0 for a new cluster that was not restored', { new: 0, old: 90 }, undefined, 0],
  ])('the watermark is %s', async (_, stored: Record<string, number | undefined>, former, expected) => {
    const tier = unconnectedClusters().get('eu');
    vi.spyOn(tier.store, 'readWatermark').mockImplementation(async (partition, logId) =>
      partition === SCOPE.partition ? stored[logId] : 0,
    );
    expect(await (targetOf(tier, { ...SCOPE, before: former }) as SharedMarks).readWatermark('new')).toBe(
      expected,
    );
  });
});
