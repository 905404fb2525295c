/**
 * A real store against a map of all accepted data. At every write or deletion of an object, the process may
 * crash, the disk may fill, and a late write, a deletion of a host or of series, or a read may intervene.
 * Some restarts have a wrong clock, under which a local sender writes and maintenance runs.
 */
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FolderBucket, type Bucket, type Tombstone } from '@ringwatch/history-blocks';
import { Fault, GuardedClock, Semaphore } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { type Report } from '@ringwatch/metrics';
import { reportOf } from '@ringwatch/metrics/fake';
import { EmbeddedStore } from '@ringwatch/metrics-store';
import type { HostSeries } from '@ringwatch/samples';
import type { PackedTarget } from '@ringwatch/replica';
import { afterEach, expect, test, vi } from 'vitest';
import { IS_FULL, seedList } from '../../../../../tools/services/seeds.mjs';
import { EmbeddedWindows } from './embedded-windows.ts';
import { HistoryModel, HOUR, ORIGIN, RETENTION } from './history-model.suite.ts';
import { Compactor } from './jobs/compactor.ts';
import { SealedHistory } from './sealed-history.ts';
import { SealedStore } from './sealed-store.ts';
import { createOpenGuards } from './open-guards.suite.ts';
import { buildTarget } from './target/build-target.ts';

// oxlint-disable-next-line typescript/unbound-method
const deleteFromBlocks = SealedHistory.prototype.delete;

const WRONG_CLOCK = 'under a wrong clock';

vi.setConfig({ testTimeout: 600_000 });
afterEach(() => void vi.restoreAllMocks());

class Model extends HistoryModel {
  isDead = false;
  clockErrorMs = 0;
  clock: GuardedClock | undefined;
  store!: EmbeddedStore;
  sealed!: SealedStore;
  target!: PackedTarget;
  constructor(
    seed: number,
    readonly folder: string,
  ) {
    super(seed);
  }

  async open() {
    const monotonicMs = () => systemClock.monotonicMs() + (this.now - ORIGIN) * 1_000;
    const nowMs = () => this.now * 1_000 + this.clockErrorMs;
    // The wall clock of the model stands still between its steps, so its running time must too.
    const runningMs = () => (this.now - ORIGIN) * 1_000;
    const guarded = new GuardedClock({ ...systemClock, nowMs, monotonicMs: runningMs }, this.clock?.save());
    const clock = Object.assign(guarded, { monotonicMs });
    this.clock = clock;
    this.isDead = false;
    this.store = await EmbeddedStore.open({ folder: this.folder, clock });
    this.sealed = await SealedStore.open({
      store: this.store,
      partitionCount: 1,
      wrapBucket: (bucket) => this.#disturb(bucket),
      guards: createOpenGuards(),
    });
    const settings = { rawRetentionMsOf: () => 0, historyRetentionMsOf: () => RETENTION * 1_000 };
    this.target = buildTarget(
      this.sealed.targetParts(new Semaphore(1), {
        partition: 0,
        partitions: 1,
        clusterId: 'c',
        logBytesMax: 1e6,
        settings,
      }),
    );
  }

  async send(reports: readonly Report[], samples: HostSeries) {
    const stored = this.hosts.get(samples.hostId) as Map<number, Report>;
    const options = { retentionMs: () => RETENTION * 1_000, nowMs: this.now * 1_000 };
    const outcomes = await this.target.write(reports, options);
    expect(
      outcomes.map((outcome) => outcome === 'written'),
      'wrong outcomes',
    ).toEqual(reports.map(({ timestamp }) => !stored.has(timestamp)));
    await this.target.samples.write([samples], options);
  }

  async forget(hostId: string) {
    await this.target.forget([hostId], { log: 'log', index: 1 }, await this.target.identity());
  }

  async applyTombstones(tombstones: readonly Tombstone[]) {
    await this.target.deleteSeries(tombstones, {
      retentionMs: () => RETENTION * 1_000,
      nowMs: this.now * 1_000,
    });
  }

  check() {
    return this.checkRows(this.target);
  }

  async maintain() {
    await this.sealed.maintain();
    if (this.failures.length > 0) throw this.failures[0];
    if (this.isDead) {
      await this.store.close();
      await this.open();
    }
    for (const [hostId, deletion] of this.deleting) await this.attempt(hostId, deletion);
  }

  async restart(clockErrorMs: number) {
    await this.store.close();
    this.clockErrorMs = clockErrorMs;
    await this.open();
  }

  /** The clock is corrected either by another restart or while the store runs. */
  async runWithWrongClock() {
    await this.restart(1_000 * RETENTION * 10 ** this.below(4));
    const timestamp = this.now + this.clockErrorMs / 1_000;
    const options = { retentionMs: () => RETENTION * 1_000, nowMs: this.now * 1_000 };
    await this.target.write([reportOf('local', timestamp, { load: 1 })], options);
    for (let pass = 0; pass < 3; pass++) await this.maintain();
    if (this.below(2) === 0) await this.restart(0);
    this.clockErrorMs = 0;
    await this.check();
    await this.attempt('local', () => this.forget('local'));
  }

  async checkFiles() {
    const files = (await readdir(join(this.folder, 'blocks/0'))).filter((name) => name.includes('.block'));
    expect(files.map((name) => `0/${name}`).sort(), 'wrong objects').toEqual(
      this.sealed.history
        .blocksOf(0)
        .map(({ name }) => name)
        .sort(),
    );
    expect(this.sealed.history.rawBlocks, 'unexpired blocks').toEqual([]);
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

async function runModel(seed: number) {
  const model = new Model(seed, await mkdtemp(join(tmpdir(), 'ringwatch-sealing-')));
  await model.open();
  try {
    for (let step = 0; step < (IS_FULL ? 24 : 8); step++) {
      model.now += HOUR * (1 + model.below(9));
      await model.write(20);
      if (model.below(2) === 0) await model.deleteSeries();
      // The first passes convert a backlog.
      for (let pass = 0; pass < (step < 4 ? 0 : 3); pass++) await model.maintain();
      await model.check();
      if (step % 8 === 5)
        await model.runWithWrongClock().catch((cause) => expect.fail(`${WRONG_CLOCK}: ${String(cause)}`));
    }
    model.isCalm = true;
    await model.maintain();
    model.now += RETENTION + HOUR;
    for (let pass = 0; pass < 3; pass++) await model.maintain();
    await model.check();
    await model.checkRollups(model.target);
    await model.checkFiles();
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

test('the model finds the planted bug: a restart trusts the clock', async () => {
  vi.spyOn(GuardedClock.prototype, 'save').mockReturnValue({ wallMs: 0 });
  await expect(runModel(1)).rejects.toThrow(`${WRONG_CLOCK}: AssertionError: wrong rows: expected []`);
});

/** The other planted bugs lose or revive rows. */
const VIOLATIONS: Record<string, string> = {
  // A write meets the surviving report as a duplicate before a read returns it.
  'a deletion of series skips the windows': 'wrong outcomes',
  'no block expires': 'unexpired blocks',
  'a restart finds no catalogue': 'unreadable reports',
  'the leftovers of a crash stay': 'wrong objects',
};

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
)('the model finds the planted bug: %s', { tags: ['full'] }, async (bug, plant) => {
  plant();
  const runSeeds = async () => {
    for (let seed = 1; seed <= 20; seed++) await runModel(seed);
  };
  await expect(runSeeds()).rejects.toThrow(VIOLATIONS[bug] ?? 'wrong rows');
});
