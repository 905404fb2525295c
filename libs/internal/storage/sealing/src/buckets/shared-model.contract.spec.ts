/**
 * Two replicas with a shared bucket against a map of all accepted data, on both stores. An upload may fail,
 * hang across a change of the leader, or complete late. A proposal may be lost or arrive late, stores may lag
 * behind the log, and writes, deletions and reads intervene.
 */
import type { Bucket } from '@ringwatch/history-blocks';
import { Fault } from '@ringwatch/kernel';
import { SettledWindows } from '@ringwatch/metrics-store';
import { SharedCatalogue } from '@ringwatch/partition';
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { testServer } from '../../../../../../tools/services/index.mjs';
import { IS_FULL, seedList } from '../../../../../../tools/services/seeds.mjs';
import { HOUR, RETENTION } from '../history-model.suite.ts';
import { BlockUploader } from './block-uploader.ts';
import { FolderWriter } from './folder-writer.ts';
import { RedisSealer } from './redis-sealer.ts';
import { ReplicaGroup } from './replica-group.suite.ts';

const redis = testServer('redis');
// oxlint-disable-next-line typescript/unbound-method
const applyEntry = SharedCatalogue.prototype.apply;

type Store = 'embedded' | 'redis';

vi.setConfig({ testTimeout: 900_000 });
afterEach(() => void vi.restoreAllMocks());

class Model extends ReplicaGroup {
  /** The uploads and the proposals that were reported as failed, and still take effect. */
  readonly late: (() => unknown)[] = [];
  #isIntervening = false;

  override disturbBucket = (bucket: Bucket): Bucket => ({
    gapBytes: bucket.gapBytes,
    read: (...request) => bucket.read(...request),
    list: (folder) => bucket.list(folder),
    delete: (name) => this.#step(() => bucket.delete(name)),
    put: async (name, content) => {
      const parts: Uint8Array[] = [];
      for await (const part of content) parts.push(part);
      await this.#step(() => bucket.put(name, parts));
    },
  });

  override proposeChange = (entry: Buffer) => this.#step(async () => this.append(entry));

  /** Logs deletions and late data that the stores apply only after a pass. */
  async maintainWithLag() {
    let open = () => {};
    this.flushGate = new Promise((resolve) => (open = resolve));
    try {
      await (this.below(2) === 0 ? this.delete() : this.deleteSeries());
      await this.write(6);
      await this.maintain();
    } finally {
      this.flushGate = undefined;
      open();
    }
    await this.flush();
  }

  async #step<T>(change: () => Promise<T>) {
    const event = this.isCalm || this.#isIntervening ? Infinity : this.below(100);
    if (event === 0 || event === 1) this.late.push(change);
    if (event <= 2) throw new Fault('unavailable', 'the request has timed out');
    const result = await change();
    if (event === 3) throw new Fault('unavailable', 'the change was made, but not confirmed');
    if (event < 14) {
      this.#isIntervening = true;
      await this.#intervene(event).catch((error) => this.failures.push(error));
      this.#isIntervening = false;
    }
    return result;
  }

  async #intervene(event: number) {
    if (event === 4) return this.delete();
    if (event === 5) return this.deleteSeries();
    if (event === 6) return this.#hang();
    return event < 11 ? this.write(6) : this.check();
  }

  /** The next leader finds the unlisted upload, and deletes it before the request returns. */
  async #hang() {
    if (this.flushGate !== undefined || this.running !== this.leader) return;
    await this.elect();
    await this.leader.shared.maintain();
    // A read barrier keeps a follower from reading with a catalogue of that age.
    this.replicate();
    this.now += HOUR;
    await this.leader.shared.maintain();
  }
}

async function runModel(store: Store, seed: number) {
  const model = new Model(seed, store === 'redis' && redis.available ? redis.url : undefined);
  await model.start();
  try {
    for (let step = 0; step < (IS_FULL ? 12 : 5); step++) {
      model.now += HOUR * (1 + model.below(12));
      await model.write(20);
      if (model.below(3) === 0) await model.deleteSeries();
      if (model.below(3) === 0) model.logWatermarks();
      if (model.below(5) === 0) await model.elect();
      if (model.below(3) === 0) await model.maintainWithLag();
      await model.maintain(2);
      if (model.below(3) === 0) await model.late.shift()?.();
      await model.check();
    }
    model.isCalm = true;
    model.checkSnapshot();
    for (const hours of [3, 1, 1]) await runQuietly(model, hours);
    for (const complete of model.late) await complete();
    await model.check();
    for (const hours of [RETENTION / HOUR, 1, 1]) await runQuietly(model, hours);
    await checkEnd(model);
  } finally {
    await model.close();
  }
}

async function runQuietly(model: Model, hours: number) {
  model.now += hours * HOUR;
  await model.flush();
  await model.maintain(2);
}

/** Only the bucket has the rollups of its hosts, and it has nothing else. */
async function checkEnd(model: Model) {
  await model.check();
  for (const node of model.nodes) {
    await model.checkRollups(model.targetOf(node), ['a', 'b']);
    for (const block of node.history.blocksOf(0))
      expect(await node.sealed?.uploader.awaitsUpload(block)).toBe(false);
  }
  const blocks = model.leader.shared.ledBlocks;
  expect(await model.listBlocks(), 'wrong objects').toEqual(blocks.map(({ name }) => name).sort());
  expect(
    blocks.filter(({ resolution }) => resolution === 'raw'),
    'unexpired blocks',
  ).toEqual([]);
  expect([...model.corruptions], 'corrupt blocks').toEqual([]);
  expect(model.leader.shared.statuses.get('first')).toEqual({ problem: undefined, unadopted: 0 });
}

async function observeBacklog(store: Store) {
  const group = new ReplicaGroup(1, store === 'redis' && redis.available ? redis.url : undefined);
  const backlogs: number[] = [];
  group.proposeChange = async (entry) => {
    const index = group.append(entry);
    if (group.leader.shared.ledBlocks.length > 0) backlogs.push(group.leader.shared.backlogSeconds);
    return index;
  };
  await group.start();
  try {
    for (let i = 0; i < 4; i++) await group.write(5);
    group.now += 3 * HOUR;
    await group.maintain(2);
    return { during: backlogs[0], after: group.leader.shared.backlogSeconds };
  } finally {
    await group.close();
  }
}

const BUGS: Record<Store, Record<string, () => unknown>> = {
  embedded: {
    'a follower drops rows that the bucket lacks': () =>
      vi.spyOn(BlockUploader.prototype, 'isCovered').mockResolvedValue(true),
    'an upload ignores a pending deletion': () =>
      vi.spyOn(BlockUploader.prototype, 'isCurrent').mockReturnValue(true),
  },
  redis: {
    'a late proposal takes effect': () =>
      vi.spyOn(SharedCatalogue.prototype, 'apply').mockImplementation(function (
        this: SharedCatalogue,
        index,
        entry,
      ) {
        applyEntry.call(this, index, entry.kind === 'claim' ? entry : { ...entry, claim: this.claim });
      }),
    'a deletion skips the shared blocks': () =>
      vi.spyOn(SharedCatalogue.prototype, 'delete').mockReturnValue(),
    'late data does not reopen a sweep': () =>
      vi.spyOn(SharedCatalogue.prototype, 'unseal').mockReturnValue(),
    'a seal ignores a pending deletion': () =>
      vi.spyOn(RedisSealer.prototype, 'isSealable').mockReturnValue(true),
    'a follower reads with an outdated catalogue': () =>
      vi.spyOn(SettledWindows.prototype, 'readListedIndex').mockResolvedValue(0),
    'retired objects stay': () => vi.spyOn(FolderWriter.prototype, 'isReleased').mockReturnValue(false),
  },
};

/** The other planted bugs lose or revive rows. */
const VIOLATIONS: Record<string, string | RegExp> = {
  // The catalogue lists a deleted object. A read reports it as a gap, or fails.
  'a late proposal takes effect': /unreadable|its file is missing/,
  'late data does not reopen a sweep': 'wrong sealed range',
  'retired objects stay': 'wrong objects',
};

for (const store of ['embedded', 'redis'] as const) {
  describe.skipIf(store === 'redis' && !redis.available)(`with the store ${store}`, () => {
    test.each(seedList('BUCKET_SEEDS', { quick: 1, full: 30 }))(
      'seed %i loses, doubles and revives nothing',
      async (seed) => {
        await expect(runModel(store, seed)).resolves.toBeUndefined();
      },
    );

    test('the backlog is not 0 while the first pass is running', async () => {
      const { during, after } = await observeBacklog(store);
      expect(during).toBeGreaterThan(0);
      expect(after).toBe(0);
    });

    test('one pass gives every converted day its minute rollups', async () => {
      const group = new ReplicaGroup(1, store === 'redis' && redis.available ? redis.url : undefined);
      await group.start();
      onTestFinished(() => group.close());
      for (let day = 0; day < 3; day++) {
        await group.write(5);
        group.now += 24 * HOUR;
      }
      await group.maintain();
      const raw = group.leader.shared.ledBlocks.filter(({ resolution }) => resolution === 'raw');
      expect(raw.length).toBeGreaterThan(1);
      expect(raw.filter(({ minutes }) => minutes === undefined)).toEqual([]);
    });

    test.each(Object.entries(BUGS[store]))(
      'the model finds the planted bug: %s',
      { tags: ['full'] },
      async (bug, plant) => {
        plant();
        const runSeeds = async () => {
          for (let seed = 1; seed <= 20; seed++) await runModel(store, seed);
        };
        await expect(runSeeds()).rejects.toThrow(VIOLATIONS[bug] ?? 'wrong rows');
      },
    );
  });
}
