/**
 * A real store against a map of all accepted data. At every write or deletion of an object, the process may
 * crash, the disk may fill, and a late write, a deletion of a host or of series, or a read may intervene.
 */
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FolderBucket, type Bucket, type Tombstone } from '@ringwatch/history-blocks';
import { Fault, Semaphore } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { systemClock } from '@ringwatch/kernel/system';
import { MetricSelection, packValues, schemaOf, STATS, valueAt, type Report } from '@ringwatch/metrics';
import { EmbeddedStore } from '@ringwatch/metrics-store';
import { mergeSeries, readPage, type StoredPage } from '@ringwatch/samples';
import { mergeRollups, RollupPage } from '@ringwatch/samples/internal';
import { afterEach, expect, test, vi } from 'vitest';
import { seedList } from '../../../tools/services/seeds.mjs';
import { EmbeddedWindows } from './embedded-windows.ts';
import { Compactor } from './jobs/compactor.ts';
import { SealedHistory } from './sealed-history.ts';
import { SealedStore } from './sealed-store.ts';

const HOUR = 3_600;
const RETENTION = 96 * HOUR;
const ORIGIN = 1_700_006_400;
const HOSTS = ['a', 'b', 'c'];

// oxlint-disable-next-line typescript/unbound-method
const deleteFromBlocks = SealedHistory.prototype.delete;

vi.setConfig({ testTimeout: 600_000 });
afterEach(() => void vi.restoreAllMocks());

class Model {
  /** Unix seconds. */
  now = ORIGIN;
  isCalm = false;
  isDead = false;
  store!: EmbeddedStore;
  sealed!: SealedStore;
  target!: ReturnType<SealedStore['targetOf']>;
  /** By host and timestamp. Each report has a sample with its time and its first value. */
  readonly hosts = new Map(HOSTS.map((hostId) => [hostId, new Map<number, Report>()]));
  /** As `hosts`, for a second imported series, which is deleted on its own. */
  readonly extras = new Map(HOSTS.map((hostId) => [hostId, new Map<number, Report>()]));
  /** A failed deletion is repeated before the host is used again, as the flusher does. */
  readonly deleting = new Map<string, () => Promise<void>>();
  /** A pass swallows the errors of the steps that run within it. */
  readonly failures: unknown[] = [];
  readonly random: SeededRandom;

  constructor(
    seed: number,
    readonly folder: string,
  ) {
    this.random = new SeededRandom(seed);
  }

  below(count: number) {
    return Math.floor(this.random.next() * count);
  }

  async open() {
    const monotonicMs = () => systemClock.monotonicMs() + (this.now - ORIGIN) * 1_000;
    const clock = { ...systemClock, nowMs: () => this.now * 1_000, monotonicMs };
    this.isDead = false;
    this.store = await EmbeddedStore.open({ folder: this.folder, clock });
    this.sealed = await SealedStore.open({
      store: this.store,
      partitionCount: 1,
      wrapBucket: (bucket) => this.#disturb(bucket),
    });
    this.sealed.isAllowed = () => true;
    const settings = { rawRetentionMsOf: () => 0, historyRetentionMsOf: () => RETENTION * 1_000 };
    this.target = this.sealed.targetOf(new Semaphore(1), {
      partition: 0,
      partitions: 1,
      clusterId: 'c',
      logBytesMax: 1e6,
      settings,
    });
  }

  /** Writes reports and samples on a coarse grid, so that many are duplicates or conflicts. */
  async write(count: number) {
    const hostId = HOSTS[this.below(HOSTS.length)] as string;
    const stored = this.hosts.get(hostId) as Map<number, Report>;
    if (this.deleting.has(hostId)) return;
    const times = new Set(
      Array.from(
        { length: count },
        () => this.now - 1_800 * (1 + this.below(this.below(4) === 0 ? 60 : 14)) + 60.25 * this.below(3),
      ),
    );
    const reports = [...times]
      .sort((a, b) => a - b)
      .map((timestamp) => this.#createReport(hostId, timestamp));
    const options = { retentionMs: () => RETENTION * 1_000, nowMs: this.now * 1_000 };
    const outcomes = await this.target.write(reports, options);
    expect(outcomes.map((outcome) => outcome === 'written')).toEqual(
      reports.map(({ timestamp }) => !stored.has(timestamp)),
    );
    const series = this.#seriesOf(hostId).map(([key]) => ({ key, ...samplesOf(reports), stale: undefined }));
    await this.target.writeSamples([{ hostId, series }], options);
    for (const [, known] of this.#seriesOf(hostId))
      for (const report of reports) if (!known.has(report.timestamp)) known.set(report.timestamp, report);
  }

  async delete(hostId = HOSTS[this.below(HOSTS.length)] as string) {
    for (const [, known] of this.#seriesOf(hostId)) known.clear();
    await this.#attempt(hostId, () => this.target.forget([hostId]));
  }

  /** Deletes either whole reports and `queue`, or `sent_total` and `extra`. Old ranges are whole hours. */
  async deleteSeries(hostId = HOSTS[this.below(HOSTS.length)] as string) {
    if (this.deleting.has(hostId)) return;
    const isOld = this.below(4) === 0;
    const start = this.now - (isOld ? HOUR * this.below(150) : 900 * this.below(120) - 60.25 * this.below(3));
    const end = start + HOUR * (1 + this.below(12));
    const isWhole = this.below(2) === 0;
    const range = { hostIds: [hostId], startMs: start * 1_000, endMs: end * 1_000 - 1 };
    const select = (value: string) => ({ selectors: [[{ name: '__name__', type: '=' as const, value }]] });
    const tombstones: Tombstone[] = [
      { ...range, origin: 'reported', ...(!isWhole && select('sent_total')) },
      { ...range, origin: 'imported', ...select(isWhole ? 'queue' : 'extra') },
    ];
    const stored = this.hosts.get(hostId) as Map<number, Report>;
    const removed = isWhole ? stored : (this.extras.get(hostId) as Map<number, Report>);
    const isCovered = (timestamp: number) => timestamp >= start && timestamp < end;
    for (const timestamp of removed.keys()) if (isCovered(timestamp)) removed.delete(timestamp);
    for (const [timestamp, report] of stored)
      if (isCovered(timestamp)) stored.set(timestamp, without(report, 'sent_total'));
    const options = { retentionMs: () => RETENTION * 1_000 };
    await this.#attempt(hostId, async () => this.target.deleteSeries?.(tombstones, options));
  }

  async #attempt(hostId: string, deletion: () => Promise<void>) {
    this.deleting.set(hostId, deletion);
    const [outcome] = await Promise.allSettled([deletion()]);
    if (outcome.status === 'fulfilled') this.deleting.delete(hostId);
  }

  #seriesOf(hostId: string) {
    const series = { extra: this.extras.get(hostId), queue: this.hosts.get(hostId) };
    return Object.entries(series) as [string, Map<number, Report>][];
  }

  #unexpired(stored: Map<number, Report>) {
    return [...stored.values()]
      .filter(({ timestamp }) => timestamp > this.now - RETENTION)
      .sort((a, b) => a.timestamp - b.timestamp);
  }

  async maintain() {
    await this.sealed.maintain();
    if (this.failures.length > 0) throw this.failures[0];
    if (this.isDead) {
      await this.store.close();
      await this.open();
    }
    for (const [hostId, deletion] of this.deleting) await this.#attempt(hostId, deletion);
  }

  async check() {
    for (const [hostId, stored] of this.hosts) {
      if (this.deleting.has(hostId)) continue;
      const { reports, unreadable } = await this.target.range(hostId, 0, Infinity, Infinity);
      expect([unreadable, reports.map(describe)]).toEqual([[], this.#unexpired(stored).map(describe)]);
      const parts = (await readPages(this.target, hostId)).flatMap((page) =>
        readPage(page, undefined, this.now * 1_000),
      );
      for (const [key, known] of this.#seriesOf(hostId)) {
        const own = parts.filter((part) => part.key === key);
        expect(own.length === 0 ? samplesOf([]) : mergeSeries(own)).toMatchObject(
          samplesOf(this.#unexpired(known)),
        );
      }
    }
  }

  /** Call it when all raw data has expired. */
  async checkRollups() {
    for (const [hostId, stored] of this.hosts) {
      const hours = await this.target.summaries.hours(
        hostId,
        ORIGIN - RETENTION,
        this.now,
        new MetricSelection([]),
      );
      expect(sum(hours.map(({ reports }) => reports))).toBe(stored.size);
      const counts = hours.map(({ schema, stats }) => stats[schema.keys.indexOf('sent_total') * STATS] ?? 0);
      expect(sum(counts)).toBe(
        [...stored.values()].filter(({ schema }) => schema.keys.includes('sent_total')).length,
      );
      const pages = await readPages(this.target.sampleRollups, hostId);
      for (const [key, known] of this.#seriesOf(hostId)) {
        const own = pages.filter(({ schema }) => schema.keys.includes(key));
        const parts = own.flatMap(({ bytes, schema }) =>
          new RollupPage(bytes).rollupsOf(schema.keys.indexOf(key)),
        );
        const total = sum(mergeRollups(parts, []).map((rollup) => rollup.sum));
        expect(total).toBe(sum(samplesOf([...known.values()]).values));
      }
    }
    const files = (await readdir(join(this.folder, 'blocks/0'))).filter((name) => name.includes('.block'));
    expect(files.map((name) => `0/${name}`).sort()).toEqual(
      this.sealed.history
        .blocksOf(0)
        .map(({ name }) => name)
        .sort(),
    );
    expect(this.sealed.history.rawBlocks).toEqual([]);
  }

  #createReport(hostId: string, timestamp: number): Report {
    const schema = schemaOf(['load', 'sent_total', 'used{disk="é"}'].slice(0, 1 + this.below(3)));
    const values = packValues(schema.keys.map(() => 1 + this.below(100)));
    const labels = this.below(3) === 0 ? { zone: `z${this.below(2)}` } : undefined;
    return { hostId, timestamp, intervalMs: 1_000 * this.below(3), labels, schema, values, late: false };
  }

  #disturb(bucket: Bucket): Bucket {
    const step = async (name: string, change: () => Promise<void>) => {
      const event = this.isCalm ? Infinity : this.below(60);
      this.isDead ||= event === 0;
      if (this.isDead) throw new Fault('unavailable', 'the process has crashed');
      if (event === 1) throw new Fault('resource_exhausted', 'the disk is full');
      await change();
      this.isDead = event === 2;
      if (event === 2 || event === 3)
        throw new Fault('unavailable', 'the change was made, but not confirmed');
      if (event < 20)
        await this.#intervene(event, name.endsWith('.block')).catch((error) => this.failures.push(error));
    };
    return {
      gapBytes: bucket.gapBytes,
      read: (...request) => bucket.read(...request),
      list: (folder) => bucket.list(folder),
      put: (name, content) => step(name, () => bucket.put(name, content)),
      delete: (name) => step(name, () => bucket.delete(name)),
    };
  }

  /** A deletion would wait for the write of the catalogue. */
  #intervene(event: number, mayDelete: boolean) {
    if (event < 6 && mayDelete) return this.delete();
    if (event < 9 && mayDelete) return this.deleteSeries();
    return event < 15 ? this.write(6) : this.check();
  }
}

function sum(values: Iterable<number>) {
  return [...values].reduce((total, value) => total + value, 0);
}

function without(report: Report, deleted: string): Report {
  const keys = report.schema.keys.filter((key) => key !== deleted);
  const values = packValues(keys.map((key) => valueAt(report, report.schema.keys.indexOf(key))));
  return { ...report, schema: schemaOf(keys), values };
}

function describe({ timestamp, intervalMs, labels, schema, values }: Report) {
  return JSON.stringify([timestamp, intervalMs, labels, schema.keys, values.toString('hex')]);
}

function samplesOf(reports: readonly Report[]) {
  return {
    timestamps: Float64Array.from(reports, ({ timestamp }) => timestamp * 1_000),
    values: Float64Array.from(reports, ({ values }) => values.readDoubleLE(0)),
  };
}

async function readPages(source: Pick<Model['target']['sampleRollups'], 'pages'>, hostId: string) {
  const pages: StoredPage[] = [];
  for (let start: number | undefined = 0; start !== undefined;) {
    const part = await source.pages(hostId, { start, end: Infinity });
    expect(part.unreadable).toEqual([]);
    pages.push(...part.pages);
    start = part.nextStart;
  }
  return pages;
}

async function runModel(seed: number) {
  const model = new Model(seed, await mkdtemp(join(tmpdir(), 'ringwatch-sealing-')));
  await model.open();
  try {
    for (let step = 0; step < 24; step++) {
      model.now += HOUR * (1 + model.below(9));
      await model.write(20);
      if (model.below(2) === 0) await model.deleteSeries();
      // The first passes convert a backlog.
      for (let pass = 0; pass < (step < 4 ? 0 : 3); pass++) await model.maintain();
      await model.check();
    }
    model.isCalm = true;
    await model.maintain();
    model.now += RETENTION + HOUR;
    for (let pass = 0; pass < 3; pass++) await model.maintain();
    await model.check();
    await model.checkRollups();
  } finally {
    await model.store.close();
    await rm(model.folder, { recursive: true });
  }
}

test.each(seedList('SEALING_SEEDS', { quick: 1, full: 100 }))(
  'seed %i loses, doubles and revives nothing',
  async (seed) => {
    await expect(runModel(seed)).resolves.toBeUndefined();
  },
);

test.each(
  Object.entries({
    'a changed window is removed': () =>
      vi.spyOn(EmbeddedWindows.prototype, 'isUnchanged').mockReturnValue(true),
    'a deletion does not void a seal': () =>
      vi.spyOn(SealedHistory.prototype, 'watchDeletions').mockReturnValue(() => false),
    'a deletion of series skips the blocks': () =>
      vi.spyOn(SealedHistory.prototype, 'delete').mockImplementation(function (this: SealedHistory, ...call) {
        const [partition, tombstones, deleteWindows] = call;
        return deleteFromBlocks.call(
          this,
          partition,
          tombstones.filter(({ origin }) => !origin),
          deleteWindows,
        );
      }),
    'a deletion of series skips the windows': () =>
      vi.spyOn(SealedHistory.prototype, 'delete').mockImplementation(function (this: SealedHistory, ...call) {
        const [partition, tombstones, deleteWindows] = call;
        const isOfSeries = tombstones.some(({ origin }) => origin);
        return deleteFromBlocks.call(
          this,
          partition,
          tombstones,
          isOfSeries ? async () => {} : deleteWindows,
        );
      }),
    'no block expires': () => vi.spyOn(Compactor.prototype, 'expire').mockResolvedValue(),
    'the leftovers of a crash stay': () =>
      vi.spyOn(SealedHistory.prototype, 'deleteUnlisted').mockResolvedValue(),
    'a restart finds no catalogue': () => vi.spyOn(FolderBucket.prototype, 'list').mockResolvedValue([]),
  }),
)('the model finds the planted bug: %s', { tags: ['full'] }, async (_bug, plant) => {
  plant();
  const runSeeds = async () => {
    for (let seed = 1; seed <= 20; seed++) await runModel(seed);
  };
  await expect(runSeeds()).rejects.toMatchObject({ name: 'AssertionError' });
});
