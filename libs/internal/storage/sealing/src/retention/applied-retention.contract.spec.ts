/** Two replicas on either store, against the retention of each row. The hosts `a` and `b` have a bucket. */
import { randomUUID } from 'node:crypto';
import { silentLogger } from '@ringwatch/kernel';
import { packValues, schemaOf, type Report } from '@ringwatch/metrics';
import { EmbeddedLifetimes, EmbeddedStore } from '@ringwatch/metrics-store';
import { controlEntry, findRule, type RetentionEntry, type RetentionRules } from '@ringwatch/partition';
import { readPage } from '@ringwatch/samples';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { testServer } from '../../../../../../tools/services/index.mjs';
import { IS_FULL, seedList } from '../../../../../../tools/services/seeds.mjs';
import { ReplicaGroup, type Node } from '../buckets/replica-group.suite.ts';
import { HOSTS, HOUR, readPages } from '../history-model.suite.ts';
import { BlockRetention } from './block-retention.ts';
import { RetentionApplier } from './retention-applier.ts';
import { WindowRetention } from './window-retention.ts';

const redis = testServer('redis');
const SCHEMA = schemaOf(['load']);

vi.setConfig({ testTimeout: 900_000 });
afterEach(() => void vi.restoreAllMocks());

/** A row must be readable for `least` seconds, and must not be after `most`. */
interface Row {
  readonly hostId: string;
  readonly time: number;
  least: number;
  most: number;
}

function createRules(hours: number, hoursOfB = hours): RetentionRules {
  return [
    { hosts: 'b', historyMs: hoursOfB * HOUR * 1_000, rawMs: 1 },
    { hosts: '*', historyMs: hours * HOUR * 1_000, rawMs: 1 },
  ];
}

class Model extends ReplicaGroup {
  rules = createRules(48);
  applied: RetentionRules | undefined;
  readonly rows: Row[] = [];
  readonly appliers = new Map<Node, RetentionApplier>();
  override retentions = {
    rawRetentionMsOf: () => 1,
    historyRetentionMsOf: (hostId: string) => findRule(this.rules, hostId).historyMs,
  };

  override async start() {
    const clusterId = randomUUID();
    await super.start(clusterId);
    for (const node of this.nodes) {
      const { history, store, replica } = node;
      const applier = new RetentionApplier({
        history,
        clusterId,
        logger: silentLogger,
        lifetimesOf: (tier) =>
          store instanceof EmbeddedStore
            ? new EmbeddedLifetimes(store.parts.tables)
            : store.get(tier).store.lifetimes,
        replicaOf: () => (node === this.starting ? undefined : replica),
        inForce: () => this.rules,
        awaitSettings: async () => undefined,
        propose: async (_, entry) => this.#log(entry),
      });
      this.appliers.set(node, applier);
    }
  }

  /** Gives every host a report and a sample of each age, in hours. */
  async writeAges(...ages: number[]) {
    const times = ages.map((age) => this.now - age * HOUR - 300);
    for (const hostId of HOSTS) {
      const common = {
        hostId,
        intervalMs: 0,
        labels: undefined,
        schema: SCHEMA,
        values: packValues([1]),
        late: false,
      };
      const reports = times.map((timestamp): Report => ({ ...common, timestamp }));
      const timestamps = Float64Array.from(times, (time) => time * 1_000);
      await this.send(reports, {
        hostId,
        series: [{ key: 'queue', timestamps, values: timestamps.map(() => 1) }],
      });
      for (const report of reports) this.hosts.get(hostId)?.set(report.timestamp, report);
      const least = findRule(this.rules, hostId).historyMs / 1_000;
      // A row may share its block with rows that the latest application covers.
      const most = Math.max(least, findRule(this.applied ?? this.rules, hostId).historyMs / 1_000);
      this.rows.push(...times.map((time) => ({ hostId, time, least, most })));
    }
  }

  async setRules(rules: RetentionRules) {
    this.rules = rules;
    await this.appliers.get(this.leader)?.logChangedRules(0);
  }

  apply() {
    this.applied = this.rules;
    this.#log({ kind: 'apply', id: randomUUID(), by: '', rules: this.rules });
    for (const row of this.rows) {
      row.most = findRule(this.rules, row.hostId).historyMs / 1_000;
      row.least = row.time + row.least > this.now ? row.most : 0;
    }
  }

  async settle() {
    await this.flush();
    for (const applier of this.appliers.values()) await applier.applyToWindows(0);
    await this.maintain(2);
    await this.flush();
  }

  async preview() {
    const effects = await this.appliers.get(this.leader)?.preview(0, this.leader.replica, this.rules);
    return effects?.map(({ rule, outcome, hosts }) => `${this.rules[rule]?.hosts} ${outcome} ${hosts}`);
  }

  override async check() {
    for (const node of this.nodes) {
      for (const hostId of HOSTS) {
        const { reports } = await this.targetOf(node).range(hostId, 0, Infinity, Infinity);
        const pages = await readPages(this.targetOf(node).samples, hostId);
        const series = pages.flatMap((page) => readPage(page, undefined, this.now * 1_000));
        this.#checkTimes(
          hostId,
          reports.map(({ timestamp }) => timestamp),
        );
        this.#checkTimes(
          hostId,
          series.flatMap(({ timestamps }) => Array.from(timestamps, (ms) => ms / 1_000)),
        );
      }
    }
    expect([...this.corruptions]).toEqual([]);
  }

  #checkTimes(hostId: string, times: readonly number[]) {
    const own = this.rows.filter((row) => row.hostId === hostId);
    expect(
      own.filter(({ time, least }) => time + least > this.now && !times.includes(time)),
      'lost rows',
    ).toEqual([]);
    expect(
      own.filter(({ time, most }) => time + most <= this.now && times.includes(time)),
      'expired rows',
    ).toEqual([]);
  }

  #log(entry: RetentionEntry) {
    this.append(controlEntry('retention', entry, this.now * 1_000));
  }
}

async function withModel(store: string, seed: number, run: (model: Model) => Promise<void>) {
  const model = new Model(seed, store === 'redis' && redis.available ? redis.url : undefined);
  await model.start();
  try {
    await run(model);
  } finally {
    await model.close();
  }
}

async function runRandomly(model: Model) {
  const hours = () => [1, 12, 30, 90][model.below(4)] as number;
  for (let step = 0; step < (IS_FULL ? 12 : 6); step++) {
    model.now += HOUR * (1 + model.below(12));
    await model.writeAges(0);
    if (model.below(3) > 0) await model.setRules(createRules(hours(), hours()));
    if (model.below(2) === 0) model.apply();
    await model.settle();
    await model.check();
    model.logWatermarks();
    if (model.below(4) === 0) await model.elect();
  }
}

for (const store of ['embedded', 'redis']) {
  describe.skipIf(store === 'redis' && !redis.available)(`with the store ${store}`, () => {
    test.each(seedList('RETENTION_SEEDS', { quick: 1, full: 30 }))(
      'seed %i keeps each row for its retention',
      async (seed) => {
        await expect(withModel(store, seed, runRandomly)).resolves.toBeUndefined();
      },
    );

    test('the previewed history expires or stays, and all rollups remain', () =>
      withModel(store, 1, async (model) => {
        await model.writeAges(40, 30, 20);
        await model.setRules(createRules(10, 90));
        await model.settle();
        await model.check();
        expect(await model.preview()).toEqual(['b lengthened 1', '* deleted 2']);
        model.apply();
        await model.settle();
        await model.check();
        expect(await model.preview()).toEqual([]);
        await model.checkRollups(model.targetOf(model.leader));
        model.now += 40 * HOUR;
        await model.settle();
        await model.check();
        for (const { history } of model.nodes) {
          const raw = history.readableOf(0).filter(({ resolution }) => resolution === 'raw');
          const described = await Promise.all(raw.map((block) => history.reader.describe(block)));
          expect(new Set(described.map(({ lifetimeSeconds }) => lifetimeSeconds))).toEqual(
            new Set([90 * HOUR]),
          );
        }
      }));

    test('an earlier application spares history that was restored under a longer retention', async () => {
      await expect(withModel(store, 1, restoreAfterShortening)).resolves.toBeUndefined();
    });
  });
}

async function restoreAfterShortening(model: Model) {
  await model.writeAges(5);
  await model.settle();
  await model.setRules(createRules(10));
  model.apply();
  await model.setRules(createRules(48));
  await model.writeAges(40, 30);
  await model.setRules(createRules(10));
  await model.settle();
  await model.check();
}

test('a replica that starts after a lengthening expires nothing before it has caught up', async () => {
  const run = withModel('embedded', 1, async (model) => {
    await model.writeAges(47.7);
    await model.setRules(createRules(0.25));
    await model.writeAges(0);
    await model.settle();
    model.starting = model.follower;
    await model.setRules(createRules(90));
    model.apply();
    await model.settle();
    model.now += 1_500;
    await model.settle();
    model.starting = undefined;
    await model.maintain();
    await model.settle();
    await model.check();
  });
  await expect(run).resolves.toBeUndefined();
});

test.each([
  [
    'blocks are left out',
    /lost rows|expired rows/,
    runRandomly,
    () => vi.spyOn(BlockRetention.prototype, 'apply').mockResolvedValue(false),
  ],
  [
    'blocks are not split',
    /expired rows/,
    runRandomly,
    () => vi.spyOn(BlockRetention.prototype, 'split').mockResolvedValue(false),
  ],
  [
    'windows are left out',
    /lost rows|expired rows/,
    runRandomly,
    () => vi.spyOn(WindowRetention.prototype, 'run').mockResolvedValue(),
  ],
  [
    'later rules are not logged',
    /lost rows/,
    restoreAfterShortening,
    () => vi.spyOn(RetentionApplier.prototype, 'logChangedRules').mockResolvedValue(),
  ],
] as const)(
  'the model finds the planted bug: %s',
  { tags: ['full'] },
  async (_bug, violation, run, plant) => {
    plant();
    const runSeeds = async () => {
      for (let seed = 1; seed <= 20; seed++) await withModel('embedded', seed, run);
    };
    await expect(runSeeds()).rejects.toThrow(violation);
  },
);
