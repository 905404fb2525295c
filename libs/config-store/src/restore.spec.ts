/** The states that the restore of a Consul snapshot leaves, and the operations that meet a lost document. */
import { EmbeddedConsul } from '@ringwatch/consul-client';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { describe, expect, onTestFinished, test } from 'vitest';
import { ALL_FAMILIES, ConfigReader, ConfigStore, MemoryCopy, NO_VERSION } from './index.ts';
import { backUp } from './simulation/network.suite.ts';

const FAMILY = 'feature-flags';
const ON = { enabled: true };
const OFF = { enabled: false };
/** Longer than the interval of the relay's comparisons. */
const SETTLE_MS = 12_000;

describe.each(['Consul', 'Redis'])('with a reader of %s', (source) => {
  /** Only the system with a reader of Redis has a copy. */
  async function openSystem() {
    const clock = new FakeClock();
    const common = { clock, random: new SeededRandom(1) };
    const kv = await EmbeddedConsul.open({ clock });
    onTestFinished(() => kv.close());
    const copy = source === 'Redis' ? { copy: new MemoryCopy() } : undefined;
    const store = new ConfigStore({ ...common, kv, ...copy });
    const reader = new ConfigReader({ ...common, ...(copy ?? { kv }), families: ALL_FAMILIES });
    onTestFinished(() => store.close());
    onTestFinished(() => reader.close());
    await Promise.all([store.start(), reader.start(), clock.advance(5_000)]);
    await store.put('brokers', 'settings', {});
    /** Saves a snapshot, runs `change`, and restores the snapshot. */
    const lose = async (change: () => Promise<unknown>): Promise<void> => {
      const restore = await backUp(kv);
      await change();
      await clock.advance(SETTLE_MS);
      await restore();
      await clock.advance(SETTLE_MS);
    };
    const listInForce = async (): Promise<object> => {
      await clock.advance(SETTLE_MS);
      return Object.fromEntries(reader.list(FAMILY).map(({ key, value }) => [key, value]));
    };
    return { clock, kv, store, reader, lose, listInForce };
  }

  async function openWithLostFlag() {
    const system = await openSystem();
    await system.lose(() => system.store.put(FAMILY, 'lost', ON, { by: 'deploy' }));
    return system;
  }

  test('the snapshot takes effect, and only a document that was created after it is lost', async () => {
    const { store, lose, listInForce } = await openSystem();
    for (const key of ['changed', 'deleted', 'recreated']) await store.put(FAMILY, key, ON);
    await store.delete(FAMILY, 'recreated');
    await lose(async () => {
      for (const key of ['changed', 'recreated', 'created', 'transient']) await store.put(FAMILY, key, OFF);
      for (const key of ['deleted', 'transient']) await store.delete(FAMILY, key);
    });
    expect(await listInForce()).toEqual({ changed: ON, deleted: ON, created: OFF });
    expect(store.lostDocuments).toMatchObject([{ key: 'created' }]);

    for (const key of ['changed', 'deleted', 'created']) await store.delete(FAMILY, key);
    for (const key of ['recreated', 'transient', 'created'])
      await expect(store.delete(FAMILY, key)).rejects.toMatchObject({ reason: 'document_missing' });
    expect(await listInForce()).toEqual({});
    expect(store.lostDocuments).toEqual([]);
  });

  test('a lost document is returned as missing, and has its version in the history', async () => {
    const { store } = await openWithLostFlag();
    const document = await store.get(FAMILY, 'lost');
    expect(document).toMatchObject({ value: ON, missing: true });
    expect(await store.list(FAMILY)).toMatchObject({
      documents: [],
      missing: [{ key: 'lost', missing: true }],
    });
    expect(await store.history(FAMILY, 'lost')).toMatchObject([
      { version: document.version, value: ON, by: 'deploy' },
    ]);
  });

  test('a deletion checks the lost version, and a rollback undoes it', async () => {
    const { store, listInForce } = await openWithLostFlag();
    const { version } = await store.get(FAMILY, 'lost');
    const stale = store.delete(FAMILY, 'lost', { ifVersion: { ...version, index: version.index + 1 } });
    await expect(stale).rejects.toMatchObject({ reason: 'version_mismatch' });
    await store.delete(FAMILY, 'lost', { dryRun: true });
    expect(await listInForce()).toEqual({ lost: ON });
    await store.delete(FAMILY, 'lost', { ifVersion: version });
    expect(await listInForce()).toEqual({});

    const history = await store.history(FAMILY, 'lost');
    expect(history).toMatchObject([{ deleted: true }, { value: ON }]);
    await store.rollback(FAMILY, 'lost', history[1]?.version ?? NO_VERSION);
    expect(await listInForce()).toEqual({ lost: ON });
  });

  test.each([
    { condition: 'its version', value: ON },
    { condition: 'its version', value: OFF },
    { condition: 'its absence', value: ON },
  ])('a write of $value on the condition of $condition stores it again', async ({ condition, value }) => {
    const { store, listInForce } = await openWithLostFlag();
    const ifVersion = condition === 'its version' ? (await store.get(FAMILY, 'lost')).version : NO_VERSION;
    expect(await store.put(FAMILY, 'lost', value, { ifVersion })).toMatchObject({ changed: true });
    expect(await listInForce()).toEqual({ lost: value });
    expect(store.lostDocuments).toEqual([]);
  });

  test('a plan creates a lost document again, or prunes it', async () => {
    const { store, listInForce } = await openWithLostFlag();
    const restoring = await store.plan({ documents: [{ family: FAMILY, key: 'lost', value: ON }] });
    expect(restoring.changes).toMatchObject([{ action: 'create' }]);
    const pruning = await store.plan({ documents: [], prune: [FAMILY], force: true });
    expect(pruning.changes).toMatchObject([{ key: 'lost', action: 'delete', before: ON }]);
    await store.apply(pruning);
    expect(await listInForce()).toEqual({});
  });

  test('an apply accepts the lost version', async () => {
    const { store, listInForce } = await openWithLostFlag();
    const { version } = await store.get(FAMILY, 'lost');
    await store.apply({ changes: [{ family: FAMILY, key: 'lost', version }] });
    expect(await listInForce()).toEqual({});
  });

  test('a deletion takes effect in a held family', async () => {
    const { store, lose, listInForce } = await openSystem();
    await store.put(FAMILY, 'kept', ON);
    await lose(async () => {
      for (const key of ['a', 'b', 'c', 'd']) await store.put(FAMILY, key, ON);
    });
    await store.delete(FAMILY, 'a');
    expect(await listInForce()).toEqual({ kept: ON, b: ON, c: ON, d: ON });
    expect(store.sources[0]?.held).toEqual([FAMILY]);
    expect(await store.release(FAMILY)).toEqual(['b', 'c', 'd']);
    expect(await listInForce()).toEqual({ kept: ON });
  });

  test('a deletion takes effect although Consul gives it a lower index than the lost version', async () => {
    const { kv, store, lose, listInForce } = await openSystem();
    await lose(async () => {
      for (let i = 0; i < 20; i++) await kv.put('other', String(i));
      await store.put(FAMILY, 'lost', ON);
    });
    const { version } = await store.get(FAMILY, 'lost');
    const { document } = await store.delete(FAMILY, 'lost');
    expect(document.version.index).toBeLessThan(version.index);
    expect(await listInForce()).toEqual({});
  });

  test('a lost query route protects its storage until it is deleted', async () => {
    const { clock, store, reader, lose } = await openSystem();
    await store.put('query-storages', 's', { type: 'influxdb', address: 'storage:1' });
    await lose(() => store.put('query-routes', 'cpu', { storageID: 's', db: 'db' }));
    await expect(store.delete('query-storages', 's')).rejects.toMatchObject({
      reason: 'query_storage_in_use',
    });
    await store.delete('query-routes', 'cpu');
    await store.delete('query-storages', 's');
    await clock.advance(SETTLE_MS);
    expect(reader.list('query-routes')).toEqual([]);
    expect(reader.list('query-storages')).toEqual([]);
  });

  test('lost query storages can be released before their lost routes', async () => {
    const { store, lose } = await openSystem();
    await lose(async () => {
      await store.put('query-storages', 's', { type: 'influxdb', address: 'storage:1' });
      await store.put('query-routes', 'cpu', { storageID: 's', db: 'db' });
    });
    expect(await store.release('query-storages')).toEqual(['s']);
    expect(await store.release('query-routes')).toEqual(['cpu']);
  });

  test('a lost dashboard can be deleted', async () => {
    const { clock, store, lose } = await openSystem();
    await lose(() => store.put('dashboards', 'lost', { title: 'lost', rows: [] }));
    await store.delete('dashboards', 'lost');
    await clock.advance(SETTLE_MS);
    expect(store.reader.list('dashboards')).toEqual([]);
  });
});
