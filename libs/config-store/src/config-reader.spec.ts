import { readFileSync, writeFileSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { EmbeddedConsul, type KvListing, type KvListOptions, type KvStore } from '@ringwatch/consul-client';
import { Fault } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { SourceOfTruth, ConfigReader, ConfigWriter, MemoryCopy, type ConfigReaderOptions } from './index.ts';

const ROUNDS_MAX = 400;
const down = new Fault('unavailable', 'unreachable');

/** A store that can be disconnected. */
class PluggedStore implements KvStore {
  plugged = true;
  constructor(readonly kv: EmbeddedConsul) {}
  get = (key: string) => this.#through(() => this.kv.get(key));
  put = (...args: Parameters<EmbeddedConsul['put']>) => this.#through(() => this.kv.put(...args));
  delete = (...args: Parameters<EmbeddedConsul['delete']>) => this.#through(() => this.kv.delete(...args));
  transact = (...args: Parameters<EmbeddedConsul['transact']>) =>
    this.#through(() => this.kv.transact(...args));
  list = (prefix: string, options?: KvListOptions): Promise<KvListing> =>
    this.#through(() => this.kv.list(prefix, options));
  async #through<T>(call: () => Promise<T>): Promise<T> {
    if (!this.plugged) throw down;
    return call();
  }
}

let folder: string;
let clock: FakeClock;
let kv: PluggedStore;
let copy: MemoryCopy;
let writer: ConfigWriter;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'ringwatch-reader-'));
  clock = new FakeClock();
  kv = new PluggedStore(await EmbeddedConsul.open({ clock }));
  copy = new MemoryCopy();
  writer = new ConfigWriter({ authority: new SourceOfTruth(kv), copy, clock });
});
afterEach(() => kv.kv.close());

/** Starts a reader of both sources, and closes it when the test ends. */
async function startReader(options: Partial<ConfigReaderOptions> = {}): Promise<ConfigReader> {
  const reader = new ConfigReader({ kv, copy, clock, random: new SeededRandom(1), ...options });
  onTestFinished(() => reader.close());
  await reader.start();
  return reader;
}

/** Advances the clock in steps of 50 ms until `holds`, at most 20 s; returns the time that passed. */
async function eventually(holds: () => boolean): Promise<number> {
  for (let round = 0; round < ROUNDS_MAX; round++) {
    if (holds()) return round * 50;
    await clock.advance(50);
  }
  throw new Error('did not come to hold');
}

const untilAborted = (signal?: AbortSignal) =>
  new Promise<never>((_, reject) => {
    signal?.addEventListener('abort', () => reject(down));
  });

const settingsOf = (reader: ConfigReader) => reader.get('brokers', 'settings');

test('a reading has a value, version, source and age', async () => {
  const { document } = await writer.put('brokers', 'settings', { intervalMs: 500 });
  const reader = await startReader();
  await eventually(() => settingsOf(reader).value !== undefined);
  const { value, version, source, ageMs } = settingsOf(reader);
  expect({ value, version }).toEqual({ value: { intervalMs: 500 }, version: document.version });
  expect(['authority', 'redis']).toContain(source);
  expect(ageMs).toBeLessThan(1_000);
});

test('a document that was never written is absent and has no source', async () => {
  const reader = await startReader();
  expect(settingsOf(reader)).toMatchObject({
    value: undefined,
    source: 'none',
    version: { epoch: 0, index: 0 },
  });
});

test.each([
  { title: 'both sources', options: () => ({}) },
  { title: 'Consul alone', options: () => ({ copy: undefined }) },
  { title: 'Redis alone', options: () => ({ kv: undefined }) },
])('a change is seen within a second over $title', async ({ options }) => {
  await writer.put('brokers', 'settings', { intervalMs: 500 });
  const reader = await startReader(options());
  await eventually(() => settingsOf(reader).value?.intervalMs === 500);
  const heard: (string | undefined)[] = [];
  reader.onChange(({ text }) => heard.push(text));
  await writer.put('brokers', 'settings', { intervalMs: 900 });
  expect(await eventually(() => settingsOf(reader).value?.intervalMs === 900)).toBeLessThan(1_000);
  expect(heard).toEqual(['{"intervalMs":900}']);
});

describe('a configured process starts and serves', () => {
  beforeEach(async () => {
    await writer.put('brokers', 'settings', { intervalMs: 500 });
  });

  test('with Redis stopped', async () => {
    copy.down(down);
    const reader = await startReader();
    await eventually(() => settingsOf(reader).source === 'authority');
    expect(reader.sources).toEqual([
      { source: 'authority', fault: undefined, held: [], unreadable: [] },
      { source: 'redis', fault: 'unreachable', held: [], unreadable: [] },
    ]);
  });

  test('with Consul stopped', async () => {
    kv.plugged = false;
    const reader = await startReader();
    await eventually(() => settingsOf(reader).source === 'redis');
    expect(reader.sources[0]).toEqual({
      source: 'authority',
      fault: 'unreachable',
      held: [],
      unreadable: [],
    });
  });

  test('with both stopped, from its snapshot, whose age keeps growing', async () => {
    const snapshotPath = join(folder, 'snapshot');
    await (await startReader({ snapshotPath })).close();
    kv.plugged = false;
    copy.down(down);
    await clock.advance(60_000);
    const reader = await startReader({ snapshotPath });
    expect(settingsOf(reader)).toMatchObject({ value: { intervalMs: 500 }, source: 'snapshot' });
    expect(settingsOf(reader).ageMs).toBeGreaterThanOrEqual(60_000);
    kv.plugged = true;
    await eventually(() => settingsOf(reader).source === 'authority');
  });

  test('with a corrupt snapshot, which is not used and is replaced', async () => {
    const snapshotPath = join(folder, 'snapshot');
    await (await startReader({ snapshotPath })).close();
    const good = readFileSync(snapshotPath, 'utf8');
    writeFileSync(snapshotPath, good.replace('500', '501'));
    const reader = await startReader({ snapshotPath });
    await eventually(() => settingsOf(reader).value !== undefined);
    expect(settingsOf(reader).value).toEqual({ intervalMs: 500 });
    await reader.close();
    expect(readFileSync(snapshotPath, 'utf8')).toContain('500');
  });
});

test('continues with the other source when one stops, and never goes back', async () => {
  await writer.put('brokers', 'settings', { intervalMs: 500 });
  const reader = await startReader();
  copy.down(down); // From here on the copy is behind.
  await writer.put('brokers', 'settings', { intervalMs: 900 });
  await eventually(() => settingsOf(reader).value?.intervalMs === 900);
  kv.plugged = false;
  copy.down(undefined);
  await clock.advance(12_000);
  expect(settingsOf(reader).value).toEqual({ intervalMs: 900 });
});

test('a lost message costs at most the poll of 5 s', async () => {
  const deaf = { apply: copy.apply.bind(copy), read: copy.read.bind(copy), subscribe: () => () => undefined };
  const reader = await startReader({ kv: undefined, copy: deaf } as unknown as Partial<ConfigReaderOptions>);
  await writer.put('brokers', 'settings', { intervalMs: 900 });
  expect(await eventually(() => settingsOf(reader).value?.intervalMs === 900)).toBeLessThanOrEqual(5_000);
});

test('an unreadable document is ignored, and the last good one stays', async () => {
  await writer.put('brokers', 'settings', { intervalMs: 500 });
  const reader = await startReader();
  await eventually(() => settingsOf(reader).value !== undefined);
  await kv.put('ringwatch/config/brokers/settings', '{"format":2}');
  copy.tamper('brokers', 'settings', '{"unknown":1}');
  await clock.advance(6_000);
  expect(settingsOf(reader).value).toEqual({ intervalMs: 500 });
});

test('unreadable documents are reported per source, and do not count as missing', async () => {
  for (const key of ['a', 'b', 'c', 'd']) await writer.put('feature-flags', key, { enabled: true });
  const reader = await startReader();
  await eventually(() => reader.list('feature-flags').length === 4);
  for (const key of ['a', 'b']) await kv.put(`ringwatch/config/feature-flags/${key}`, 'by hand');
  for (const key of ['c', 'd']) copy.garble('feature-flags', key);
  await clock.advance(6_000);
  const [consul, redis] = reader.sources;
  expect(consul).toMatchObject({ fault: undefined, held: [] });
  expect(consul?.unreadable.map((text) => text.split(' ')[0])).toEqual([
    'ringwatch/config/feature-flags/a',
    'ringwatch/config/feature-flags/b',
  ]);
  expect(redis).toMatchObject({ fault: undefined, held: [] });
  expect(redis?.unreadable).toEqual(
    ['c', 'd'].map((key) => `feature-flags/${key} in the copy: its version is not a valid epoch-index pair`),
  );
  expect(reader.list('feature-flags')).toHaveLength(4);
});

test('an unreadable family in the copy does not affect the others', async () => {
  await writer.put('brokers', 'settings', { intervalMs: 500 });
  const read = copy.read.bind(copy);
  copy.read = (family) =>
    family === 'routes' ? Promise.reject(new Fault('internal', 'WRONGTYPE')) : read(family);
  const reader = await startReader({ kv: undefined });
  await eventually(() => settingsOf(reader).value !== undefined);
  expect(reader.sources[0]).toMatchObject({ source: 'redis', fault: 'routes: WRONGTYPE' });
});

test('a wiped store is held: the last good copy stays and the hold is visible', async () => {
  for (const key of ['a', 'b', 'c', 'd']) await writer.put('feature-flags', key, { enabled: true });
  const reader = await startReader({ copy: undefined });
  await eventually(() => reader.list('feature-flags').length === 4);
  await kv.kv.deleteTree('ringwatch/');
  await eventually(() => reader.sources[0]?.held.includes('feature-flags') === true);
  expect(reader.list('feature-flags')).toHaveLength(4);
});

describe('a document that only the copy has', () => {
  const lostKeys = (reader: ConfigReader) => reader.lostDocuments.map(({ key }) => key);
  const wipe = () => kv.kv.delete('ringwatch/config/feature-flags/a');

  test('is not lost while the watch on Consul is silent', async () => {
    const watched = new PluggedStore(kv.kv);
    const reader = await startReader({ kv: watched, alwaysDual: true });
    await clock.advance(1_000);
    const list = vi.spyOn(watched, 'list').mockImplementation((_, options) => untilAborted(options?.signal));
    await writer.put('brokers', 'settings', { intervalMs: 500 });
    await eventually(() => list.mock.calls.length > 0);
    await writer.put('feature-flags', 'a', { enabled: true });
    await eventually(() => reader.get('feature-flags', 'a').source === 'redis');
    expect(lostKeys(reader)).toEqual([]);
    await clock.advance(8_000);
    expect(lostKeys(reader)).toEqual([]);
  });

  test('is lost once a later listing lacks it', async () => {
    const reader = await startReader({ alwaysDual: true });
    await clock.advance(1_000);
    await writer.put('feature-flags', 'a', { enabled: true });
    await clock.advance(1_000);
    await wipe();
    await eventually(() => lostKeys(reader).length > 0);
    expect(lostKeys(reader)).toEqual(['a']);
  });

  test('is lost at the start', async () => {
    await writer.put('feature-flags', 'a', { enabled: true });
    await wipe();
    await clock.advance(6_000);
    const reader = await startReader({ alwaysDual: true });
    expect(await eventually(() => lostKeys(reader).length > 0)).toBeLessThan(1_000);
  });
});

describe('an empty copy', () => {
  beforeEach(async () => {
    for (const key of ['a', 'b', 'c', 'd']) await writer.put('feature-flags', key, { enabled: true });
  });

  test('is not held until a relay has written to it', async () => {
    const unused = new MemoryCopy();
    const reader = await startReader({ copy: unused });
    await clock.advance(11_000);
    expect(reader.list('feature-flags')).toHaveLength(4);
    expect(reader.sources[1]).toMatchObject({ source: 'redis', fault: undefined, held: [] });
    await unused.confirm('{}');
    await clock.advance(11_000);
    expect(reader.sources[1]?.held).toEqual(['feature-flags']);
  });

  test('is held if it had documents, also after the restart of a reader without Consul', async () => {
    const snapshotPath = join(folder, 'snapshot');
    const reader = await startReader({ snapshotPath });
    await clock.advance(1_000);
    copy.clear();
    await clock.advance(11_000);
    expect(reader.sources[1]?.held).toEqual(['feature-flags']);
    await reader.close();
    const restarted = await startReader({ snapshotPath, kv: undefined });
    await clock.advance(1_000);
    expect(restarted.sources[0]?.held).toEqual(['feature-flags']);
  });
});

test('start resolves after 5 s when nothing answers and nothing is known', async () => {
  kv.plugged = false;
  copy.down(down);
  const reader = new ConfigReader({ kv, copy, clock, random: new SeededRandom(1) });
  onTestFinished(() => reader.close());
  let started = false;
  void reader.start().then(() => (started = true));
  expect(await eventually(() => started)).toBe(5_000);
  expect(settingsOf(reader).ageMs).toBe(Infinity);
});
