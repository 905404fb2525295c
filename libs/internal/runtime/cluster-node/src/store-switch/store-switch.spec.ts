import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ControlState, encodeControl, type AnyControlEntry } from '@ringwatch/cluster';
import { Fault, randomBelow, silentLogger } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { controlEntry, PartitionState } from '@ringwatch/partition';
import { expect, onTestFinished, test } from 'vitest';
import { importWithBug } from '../../../../../../tools/services/planted-bug.mjs';
import { deleteStoreFolder, StoreRecord, type RecordedPhase } from './store-record.ts';
import { StoreSwitch } from './store-switch.ts';

const IDS = ['a', 'b', 'c'];
const SEEDS = Array.from({ length: 20 }, (_, i) => i + 1);
const QUOTAS = { newHostsPerHourMax: 1, newSchemasPerHostHourMax: 1 };

class Broker {
  /** The name of its Redis, or `down`. */
  redis: string | undefined;
  readsEmbedded = true;
  embeddedFault: Fault | undefined;
  hasCaughtUp = true;
  isDeleted = false;
  fatal: Fault | undefined;
  phase: RecordedPhase | undefined;
  own!: StoreSwitch;

  async save(phase: RecordedPhase) {
    this.phase = phase;
  }
}

/** The broker `a` leads, and the cluster starts at version 10. */
class Cluster {
  readonly clock = new FakeClock();
  readonly brokers = new Map<string, Broker>();
  readonly state: ControlState;
  readonly #listeners: (() => void)[] = [];

  constructor(private readonly Switch = StoreSwitch) {
    const addresses = { cluster: '', raft: '', grpc: '', http: '' };
    const members = IDS.map((id) => ({ id, addresses, zone: '', weight: 1, version: 10 }));
    const founded = ControlState.founded({ clusterId: 'c', partitions: 1, members, replicas: [IDS] });
    this.state = founded;
  }

  readonly propose = async (entry: AnyControlEntry) => {
    const refusal = this.state.apply(this.state.appliedIndex + 1, encodeControl(entry, 0));
    if (refusal !== undefined) throw refusal;
    for (const listener of this.#listeners) listener();
  };

  async restart(self: string, fields: Partial<Broker>) {
    await this.brokers.get(self)?.own.stop();
    const broker = Object.assign(new Broker(), fields);
    const { redis } = broker;
    const identify = async () => {
      if (redis === 'down') throw new Fault('unavailable', 'refused');
      return { server: String(redis), data: 'data' };
    };
    broker.own = new this.Switch({
      self,
      record: broker,
      readsEmbedded: () => broker.readsEmbedded,
      embeddedFault: broker.embeddedFault,
      identifyRedis: redis === undefined ? undefined : identify,
      cutOver: async () => (broker.readsEmbedded = false),
      deleteEmbedded: async () => void (broker.isDeleted = true),
      control: {
        state: this.state,
        leaderTerm: self === 'a' ? 1 : undefined,
        group: { readIndex: async () => undefined },
        propose: this.propose,
        onChange: (listener) => this.#listeners.push(listener),
      },
      peerReports: () =>
        [...this.brokers].flatMap(([id, { own }]) => (id === self ? [] : (own.report ?? []))),
      onFatal: (fault) => (broker.fatal = fault),
      clock: this.clock,
      logger: silentLogger,
    });
    this.brokers.set(self, broker);
    broker.own.start(() => broker.hasCaughtUp);
    await this.clock.advance(2_000);
    return broker;
  }

  async commit(entry: AnyControlEntry) {
    await this.propose(entry);
    await this.clock.advance(2_000);
  }
}

/** Restarts brokers with random flags until the switch, and then walks through the later phases. */
async function runModel(seed: number, Switch = StoreSwitch) {
  const random = new SeededRandom(seed);
  const pick = <T>(items: readonly T[]) => items[randomBelow(random, items.length)] as T;
  const cluster = new Cluster(Switch);
  while (cluster.state.storePhase === undefined) {
    const redis = pick(['one', 'one', 'one', 'two', 'down', undefined]);
    await cluster.restart(pick(IDS), { redis, hasCaughtUp: random.next() < 0.8 });
    const ready = [...cluster.brokers.values()].filter(({ hasCaughtUp }) => hasCaughtUp);
    const agree = ['one', 'two'].some((name) => ready.filter(({ redis }) => redis === name).length === 3);
    expect(cluster.state.storePhase, 'the switch').toBe(agree ? 'both' : undefined);
  }
  for (const phase of ['both', 'moved', 'redis'] as const) {
    await cluster.commit({ kind: 'store', phase });
    await cluster.restart(pick(IDS), { redis: 'one' });
    for (const broker of cluster.brokers.values()) {
      expect(broker.readsEmbedded, 'the cut-over').toBe(phase === 'both');
      expect(broker.isDeleted, 'the deletion').toBe(phase === 'redis');
      expect(broker.phase).toBe(phase);
    }
  }
  return cluster;
}

test.each(SEEDS)('each phase begins exactly when its conditions hold, seed %i', async (seed) => {
  const { state, brokers } = await runModel(seed);
  expect(new ControlState(state.snapshot()).storePhase).toBe('redis');
  expect(brokers.get('a')?.own.describe()).toBeUndefined();
});

test.each([
  [
    'ignores a broker without Redis',
    'switch-obstacles.ts',
    'absent.length > 0',
    'absent.length > 1',
    'the switch',
  ],
  ['accepts different servers', 'switch-obstacles.ts', 'idsByRedis.size <= 1', 'true', 'the switch'],
  [
    'deletes the source with the move',
    'store-switch.ts',
    "if (committed === 'moved') return;",
    '',
    'the deletion',
  ],
])('the model finds a broker that %s', { timeout: 60_000 }, async (_, file, from, to, violation) => {
  const planted = await importWithBug<{ StoreSwitch: typeof StoreSwitch }>(
    new URL('../', import.meta.url),
    [`store-switch/${file}`, from, to],
    'store-switch/store-switch.ts',
  );
  const runAll = async () => {
    for (const seed of SEEDS) await runModel(seed, planted.StoreSwitch);
  };
  await expect(runAll()).rejects.toThrow(violation);
});

test('the status names each obstacle and the next command', async () => {
  const cluster = new Cluster();
  expect((await cluster.restart('b', {})).own.describe()).toBeUndefined();
  const { own } = await cluster.restart('a', { redis: 'one' });
  expect(own.describe()?.detail).toContain('restart b, c with --redis-url');
  await cluster.restart('b', { redis: 'one' });
  await cluster.restart('c', { redis: 'down' });
  expect(own.describe()?.detail).toContain('c cannot reach Redis: refused');
  await cluster.restart('c', { redis: 'one' });
  expect(own.describe()?.detail).toContain('store move');
  await expect(own.advance('redis')).rejects.toMatchObject({ reason: 'store_phase' });
  await cluster.restart('c', { redis: 'two' });
  await expect(own.advance('moved')).rejects.toThrow('[a, b] and [c] reach different Redis servers');
  await cluster.restart('c', { redis: 'one' });
  await own.advance('moved');
  expect(own.describe()?.detail).toContain('store delete-embedded');
});

test('a broker records the switch without waiting for its next step', async () => {
  const cluster = new Cluster();
  const broker = await cluster.restart('b', { redis: 'one' });
  await cluster.propose({ kind: 'store', phase: 'both' });
  await broker.own.stop();
  expect(broker.phase).toBe('both');
});

test('a broker exits if it lacks a store that the phase needs', async () => {
  const cluster = new Cluster();
  const embedded = await cluster.restart('b', {});
  const redis = await cluster.restart('c', { redis: 'one', readsEmbedded: false });
  await cluster.commit({ kind: 'store', phase: 'both' });
  expect(embedded.fatal?.reason).toBe('redis_required');
  expect(redis.fatal?.detail).toContain('start this broker again');
  expect(redis.phase).toBe('both');
  await expect(cluster.restart('b', {})).rejects.toMatchObject({ reason: 'redis_required' });
});

test.each([
  [['embedded'], false],
  [['embedded', 'redis'], true],
  [['redis', 'embedded'], false],
])('after leaders on %j, the embedded store is stale: %s', async (stores, isStale) => {
  const state = new PartitionState(QUOTAS);
  const append = (entry: Buffer) => state.apply(state.appliedIndex + 1, entry);
  const storage = { routes: [], historyMs: 1, layout: 'raw+packed' } as const;
  const mark = { target: 'redis', identity: { server: 's', data: 'd' }, flushed: 1, believed: 1 };
  for (const store of stores) {
    append(controlEntry('settings', { ...QUOTAS, ...(store === 'redis' && { storage }) }, 0));
    if (store === 'redis') append(controlEntry('watermark', mark, 0));
  }
  const cluster = new Cluster();
  const embeddedFault = new Fault('data_loss', 'corrupt');
  const intact = await cluster.restart('a', { redis: 'one' });
  const corrupt = await cluster.restart('b', { redis: 'one', readsEmbedded: false, embeddedFault });
  for (const { own } of [intact, corrupt]) own.checkLog(state);
  await cluster.clock.advance(2_000);
  expect(intact).toMatchObject({ readsEmbedded: !isStale, isDeleted: false });
  expect(intact.phase).toBe(isStale ? 'stale' : undefined);
  expect(corrupt.fatal).toBe(isStale ? undefined : embeddedFault);
  const flagless = await cluster.restart('c', {});
  flagless.own.checkLog(state);
  expect(flagless.fatal?.reason).toBe(isStale ? 'redis_required' : undefined);
});

test.each([
  ['one', 'stale'],
  ['down', undefined],
])('a broker that starts on the Redis %j records %j', async (redis, phase) => {
  const cluster = new Cluster();
  const broker = await cluster.restart('a', { redis, readsEmbedded: false });
  await cluster.clock.advance(2_000);
  expect(broker.phase).toBe(phase);
});

function createDataDir() {
  const dataDir = mkdtempSync(join(tmpdir(), 'ringwatch-switch-'));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  const storeFolder = join(dataDir, 'store');
  mkdirSync(join(storeFolder, 'blocks'), { recursive: true });
  writeFileSync(join(storeFolder, 'data.mdb'), '');
  return { dataDir, storeFolder };
}

test('neither a stale store nor a moved store is used without Redis', async () => {
  const { dataDir, storeFolder } = createDataDir();
  const start = async (hasRedis: boolean, isNewLog = false) => {
    const record = await StoreRecord.open(dataDir);
    return record.startsEmbedded({ storeFolder, hasRedis, isNewLog, hasEmbeddedPeer: false });
  };
  expect(await start(true, true)).toBe(false);
  expect(await start(true)).toBe(false);
  await expect(start(false)).rejects.toThrow('pass --redis URL to ringwatch start');
  await (await StoreRecord.open(dataDir)).save('moved');
  expect(await start(true)).toBe(false);
  await expect(start(false)).rejects.toMatchObject({ reason: 'redis_required' });
  writeFileSync(join(dataDir, 'store.json'), '{');
  await expect(start(true)).rejects.toThrow('it is corrupt; delete it');
});

test.each([
  ['both', 'the embedded store has all history'],
  ['moved', 'The history has moved to that Redis'],
] as const)('the refusal in the phase %s says where the history is', async (phase, advice) => {
  const { dataDir, storeFolder } = createDataDir();
  const record = await StoreRecord.open(dataDir);
  await Promise.all([record.save('both'), record.save(phase)]);
  const conditions = { storeFolder, hasRedis: false, isNewLog: false, hasEmbeddedPeer: false };
  await expect(record.startsEmbedded(conditions)).rejects.toThrow(advice);
});

test("a deletion removes only the store's own files", async () => {
  const { storeFolder } = createDataDir();
  writeFileSync(join(storeFolder, 'notes'), '');
  await deleteStoreFolder(storeFolder);
  expect(readdirSync(storeFolder)).toEqual(['notes']);
  rmSync(join(storeFolder, 'notes'));
  await deleteStoreFolder(storeFolder);
  expect(existsSync(storeFolder)).toBe(false);
});
