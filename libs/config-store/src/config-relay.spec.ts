import { EmbeddedConsul } from '@ringwatch/consul-client';
import { Fault } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { ConfigDocument } from './document.ts';
import { SourceOfTruth, ConfigRelay, ConfigWriter, MemoryCopy, META_KEY } from './index.ts';

const ROUNDS_MAX = 400;
const down = new Fault('unavailable', 'Redis is unavailable');
const flag = { enabled: true };

let clock: FakeClock;
let kv: EmbeddedConsul;
let copy: MemoryCopy;
let writer: ConfigWriter;
let relay: ConfigRelay;
let end: AbortController;
let running: Promise<void>;
let seen: ConfigDocument[];

beforeEach(async () => {
  clock = new FakeClock();
  kv = await EmbeddedConsul.open({ clock });
  copy = new MemoryCopy();
  writer = new ConfigWriter({ authority: new SourceOfTruth(kv), clock });
  seen = [];
  relay = new ConfigRelay({ kv, copy, clock, random: new SeededRandom(1), seen: () => seen });
  end = new AbortController();
  running = relay.run(end.signal);
});
afterEach(async () => {
  end.abort();
  await running;
  await kv.close();
});

/** Advances the clock in steps of 50 ms until `holds`, at most 20 s. */
async function eventually(holds: () => boolean | Promise<boolean>): Promise<void> {
  for (let round = 0; round < ROUNDS_MAX; round++) {
    if (await holds()) return;
    await clock.advance(50);
  }
  throw new Error('did not come to hold');
}

function fail(fault: Fault): never {
  throw fault;
}

const copied = async (key: string): Promise<string | undefined> =>
  (await copy.read('feature-flags')).find((document) => document.key === key)?.text;

test('a write to the source of truth alone reaches the copy', async () => {
  await writer.put('feature-flags', 'a', flag);
  await eventually(async () => (await copied('a')) !== undefined);
  expect(await copied('a')).toBe('{"enabled":true}');
});

test('a write during an outage of the copy reaches it afterwards', async () => {
  copy.down(down);
  await writer.put('feature-flags', 'a', flag);
  await eventually(() => relay.report.fault === 'Redis is unavailable');
  copy.down(undefined);
  await eventually(async () => (await copied('a')) !== undefined);
  expect(relay.report).toMatchObject({ fault: undefined, repaired: 1 });
});

test('a copy that was changed by hand is repaired within 10 s', async () => {
  await writer.put('feature-flags', 'a', flag);
  await eventually(async () => (await copied('a')) !== undefined);
  copy.tamper('feature-flags', 'a', '{"enabled":false}');
  await clock.advance(10_100);
  expect(await copied('a')).toBe('{"enabled":true}');
});

test('a deletion reaches the copy as a tombstone', async () => {
  await writer.put('feature-flags', 'a', flag);
  await eventually(async () => (await copied('a')) !== undefined);
  await writer.delete('feature-flags', 'a');
  await eventually(async () => (await copied('a')) === undefined);
  expect(await copy.read('feature-flags')).toHaveLength(1);
});

test('a tombstone is purged from both stores after 24 h', async () => {
  await writer.put('feature-flags', 'a', flag);
  await writer.delete('feature-flags', 'a');
  await eventually(async () => (await copy.read('feature-flags')).length === 1);
  clock.jumpWall(24 * 3_600_000 - 60_000);
  await clock.advance(10_100);
  expect(await copy.read('feature-flags')).toHaveLength(1);
  clock.jumpWall(60_000);
  await eventually(async () => (await copy.read('feature-flags')).length === 0);
  expect(await kv.get('ringwatch/config/feature-flags/a')).toBeUndefined();
});

test('a clock that jumps a year ahead purges no tombstone', async () => {
  await writer.put('feature-flags', 'a', flag);
  await writer.delete('feature-flags', 'a');
  await eventually(async () => (await copy.read('feature-flags')).length === 1);
  clock.jumpWall(365 * 24 * 3_600_000);
  await clock.advance(31_000);
  expect(await kv.get('ringwatch/config/feature-flags/a')).toBeDefined();
});

test('a tombstone that the copy does not have yet is not purged', async () => {
  copy.down(down);
  await writer.put('feature-flags', 'a', flag);
  await writer.delete('feature-flags', 'a');
  clock.jumpWall(25 * 3_600_000);
  await clock.advance(10_100);
  expect(await kv.get('ringwatch/config/feature-flags/a')).toBeDefined();
});

test('an orphan in the copy is reported and kept', async () => {
  const { document } = await writer.put('feature-flags', 'a', flag);
  await copy.apply({ ...document, key: 'orphan' });
  await eventually(() => relay.report.orphans.length > 0);
  expect(relay.report.orphans).toEqual(['feature-flags/orphan']);
  expect(await copied('orphan')).toBeDefined();
});

test('a family that lacks more than 30 % is held', async () => {
  const keys = ['a', 'b', 'c', 'd', 'e'];
  for (const key of keys) await writer.put('feature-flags', key, flag);
  await eventually(async () => (await copy.read('feature-flags')).length === keys.length);
  for (const key of ['a', 'b']) await kv.delete(`ringwatch/config/feature-flags/${key}`);
  await eventually(() => relay.report.held.length > 0);
  expect(relay.report).toMatchObject({
    held: ['feature-flags'],
    orphans: ['feature-flags/a', 'feature-flags/b'],
  });
  expect(await copied('a')).toBeDefined();
});

test('any number of tombstones does not hold a family, and later changes propagate', async () => {
  for (const key of ['a', 'b', 'c', 'd']) await writer.put('feature-flags', key, flag);
  await eventually(async () => (await copy.read('feature-flags')).length === 4);
  copy.down(down); // The relay must see all deletions at once.
  for (const key of ['a', 'b', 'c']) await writer.delete('feature-flags', key);
  await writer.put('feature-flags', 'd', { enabled: false });
  await eventually(() => relay.report.fault !== undefined);
  copy.down(undefined);
  await eventually(async () => (await copied('d')) === '{"enabled":false}');
  expect(await copied('a')).toBeUndefined();
  expect(relay.report.held).toEqual([]);
});

describe('manual edits', () => {
  beforeEach(async () => {
    for (const key of ['a', 'b']) await writer.put('feature-flags', key, flag);
    await writer.put('routes', 'r', { hosts: '*', storageCluster: 'main' });
    await eventually(async () => (await copy.read('routes')).length === 1);
  });

  test('an invalid version in the copy is repaired and reported', async () => {
    copy.garble('feature-flags', 'a');
    await clock.advance(10_100);
    expect((await copy.read('feature-flags'))[0]?.version).not.toEqual({ epoch: 0, index: 0 });
    expect(relay.report).toMatchObject({
      driftTotal: 1,
      drift: [{ id: 'feature-flags/a', what: 'its version in the copy was invalid' }],
    });
  });

  test('changed content in the copy is repaired and reported', async () => {
    copy.tamper('feature-flags', 'a', '{"enabled":false}');
    await clock.advance(10_100);
    expect(await copied('a')).toBe('{"enabled":true}');
    expect(relay.report.drift).toMatchObject([{ what: 'its content in the copy was changed' }]);
  });

  test.each(['read', 'apply'] as const)(
    'a family whose %s fails does not affect the others',
    async (call) => {
      const refused = new Fault('internal', 'WRONGTYPE');
      const { read, apply } = { read: copy.read.bind(copy), apply: copy.apply.bind(copy) };
      if (call === 'read')
        copy.read = async (family) => (family === 'brokers' ? fail(refused) : read(family));
      else copy.apply = async (one) => (one.family === 'brokers' ? fail(refused) : apply(one));
      await writer.put('brokers', 'settings', {});
      copy.garble('routes', 'r');
      await clock.advance(10_100);
      expect((await copy.read('routes'))[0]?.version.epoch).toBe(1);
      expect(relay.report.fault).toBe('brokers: WRONGTYPE');
    },
  );

  test('an unreadable document leaves its last good copy, and is not an orphan', async () => {
    await kv.put('ringwatch/config/feature-flags/a', 'by hand');
    await writer.put('feature-flags', 'b', { enabled: false });
    await eventually(async () => (await copied('b')) === '{"enabled":false}');
    expect(await copied('a')).toBe('{"enabled":true}');
    expect(relay.report).toMatchObject({ fault: undefined, orphans: [], held: [] });
  });

  test.each(['by hand', '{}', '{"format":1,"epoch":-1}', '{"format":1,"epoch":9007199254740991}'])(
    'the epoch %j is replaced by a later one than any seen',
    async (record) => {
      await kv.put(META_KEY, record);
      await eventually(async () => (await kv.get(META_KEY))?.value.toString().endsWith('}') === true);
      await eventually(async () => (await copy.read('routes'))[0]?.version.epoch === 2);
      expect(relay.report.fault).toBeUndefined();
      expect(relay.report.drift.map(({ id }) => id)).toContain('.meta');
    },
  );

  test('the epoch of a later ringwatch is left alone', async () => {
    await kv.put(META_KEY, '{"format":2,"epoch":1}');
    await clock.advance(10_100);
    expect((await kv.get(META_KEY))?.value.toString()).toBe('{"format":2,"epoch":1}');
    expect(relay.report.fault).toContain('has format 2');
  });
});

describe('a rollback of the source of truth', () => {
  const epochOf = async (): Promise<number> =>
    JSON.parse((await kv.get(META_KEY))?.value.toString() ?? '{}').epoch;

  test('begins a new epoch, so that its documents win over later copies', async () => {
    const { document } = await writer.put('feature-flags', 'a', flag);
    const version = { epoch: 1, index: document.version.index + 100 };
    await copy.apply({ ...document, version, text: '{"enabled":false}' });
    await eventually(async () => (await copied('a')) === '{"enabled":true}');
    expect(await epochOf()).toBe(2);
  });

  test('is noticed against a snapshot of this process too, beyond the greatest epoch seen', async () => {
    const { document } = await writer.put('feature-flags', 'a', flag);
    seen = [{ ...document, version: { epoch: 7, index: 1 } }];
    await eventually(async () => (await epochOf()) !== 1);
    expect(await epochOf()).toBe(8);
  });

  test('is detected from a missing document of a later epoch', async () => {
    const { document } = await writer.put('feature-flags', 'a', flag);
    seen = [{ ...document, key: 'b', version: { epoch: 7, index: 1 } }];
    await eventually(async () => (await epochOf()) !== 1);
    expect(await epochOf()).toBe(8);
  });

  test('is not mistaken for a writer that is faster than the watch', async () => {
    const fast = new ConfigWriter({ authority: new SourceOfTruth(kv), copy, clock });
    for (let percentage = 0; percentage < 50; percentage++) {
      await fast.put('feature-flags', 'a', { enabled: true, percentage });
      await clock.advance(10);
    }
    await clock.advance(10_100);
    expect(await epochOf()).toBe(1);
  });
});
