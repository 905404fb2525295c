/**
 * A real store against a map of all accepted data. At every write or deletion of an object, the process may
 * crash, the disk may fill, and a late write, a host deletion or a read may intervene.
 */
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FolderBucket, type Bucket } from '@ringwatch/history-blocks';
import { Fault, Semaphore } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { systemClock } from '@ringwatch/kernel/system';
import { MetricSelection, packValues, schemaOf, type Report } from '@ringwatch/metrics';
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
  /** A failed deletion is repeated before the host is used again, as the flusher does. */
  readonly deleting = new Set<string>();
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
    await this.target.writeSamples(
      [{ hostId, series: [{ key: 'queue', ...samplesOf(reports), stale: undefined }] }],
      options,
    );
    for (const report of reports) if (!stored.has(report.timestamp)) stored.set(report.timestamp, report);
  }

  async delete(hostId = HOSTS[this.below(HOSTS.length)] as string) {
    this.deleting.add(hostId);
    this.hosts.get(hostId)?.clear();
    const [outcome] = await Promise.allSettled([this.target.forget([hostId])]);
    if (outcome.status === 'fulfilled') this.deleting.delete(hostId);
  }

  async maintain() {
    await this.sealed.maintain();
    if (this.failures.length > 0) throw this.failures[0];
    if (this.isDead) {
      await this.store.close();
      await this.open();
    }
    for (const hostId of this.deleting) await this.delete(hostId);
  }

  async check() {
    for (const [hostId, stored] of this.hosts) {
      if (this.deleting.has(hostId)) continue;
      const kept = [...stored.values()]
        .filter(({ timestamp }) => timestamp > this.now - RETENTION)
        .sort((a, b) => a.timestamp - b.timestamp);
      const { reports, unreadable } = await this.target.range(hostId, 0, Infinity, Infinity);
      expect([unreadable, reports.map(describe)]).toEqual([[], kept.map(describe)]);
      const parts = (await readPages(this.target, hostId)).flatMap((page) =>
        readPage(page, undefined, this.now * 1_000),
      );
      expect(parts.length === 0 ? samplesOf([]) : mergeSeries(parts)).toMatchObject(samplesOf(kept));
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
      const pages = await readPages(this.target.sampleRollups, hostId);
      const rollups = mergeRollups(
        pages.flatMap(({ bytes }) => new RollupPage(bytes).rollupsOf(0)),
        [],
      );
      expect(sum(rollups.map((rollup) => rollup.sum))).toBe(sum(samplesOf([...stored.values()]).values));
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
    return event < 15 ? this.write(6) : this.check();
  }
}

function sum(values: Iterable<number>) {
  return [...values].reduce((total, value) => total + value, 0);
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
