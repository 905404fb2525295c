import { EmbeddedConsul, type KvStore } from '@ringwatch/consul-client';
import { Fault, sleep } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { expect, onTestFinished, test } from 'vitest';
import { encodeEnvelope, encodeEpoch } from '../document.ts';
import { ConfigReader, ConfigRelay, MemoryCopy } from '../index.ts';
import { META_KEY, encodeHead, headKeyOf } from '../layout.ts';
import { RINGWATCH } from '../ringwatch-namespace.ts';
import { recorded } from './read-world.suite.ts';

const ROUTES = RINGWATCH.kvKeyOf('query-routes', '');
/** The default of `ConsulKv`. */
const CLIENT_TIMEOUT_MS = 2_000;

/** A Consul whose head announces `count` routes, and which needs `latencyMs` to list them. */
async function openSlowConsul(count: number, latencyMs: number) {
  const [clock, random] = [new FakeClock(), new SeededRandom(1)];
  const consul = await EmbeddedConsul.open({ clock });
  onTestFinished(() => consul.close());
  await consul.put(META_KEY, encodeEpoch(1));
  await consul.put(`${ROUTES}a`, encodeEnvelope('{"db":"db","storageID":"s"}', { atMs: 1 }));
  await consul.put(headKeyOf('query-routes'), encodeHead({ sequence: 1, count, recent: [] }));
  const listings: { readonly atMs: number; readonly timeoutMs: number }[] = [];
  const list: KvStore['list'] = async (prefix, options) => {
    if (prefix !== ROUTES) return consul.list(prefix, options);
    const timeoutMs = Math.max(CLIENT_TIMEOUT_MS, options?.minTimeoutMs ?? 0);
    listings.push({ atMs: clock.monotonicMs(), timeoutMs });
    await sleep(clock, Math.min(latencyMs, timeoutMs), options?.signal);
    if (latencyMs > timeoutMs) throw new Fault('unavailable', 'the listing timed out');
    return consul.list(prefix, options);
  };
  const kv = { ...recorded(consul, []), list };
  const startReader = (): ConfigReader => {
    const reader = new ConfigReader({ kv, families: ['query-routes'], clock, random });
    onTestFinished(() => reader.close());
    void reader.start();
    return reader;
  };
  /** The pauses between a listing's timeout and the next listing. */
  const pausesMs = (): number[] =>
    listings.slice(1).map(({ atMs, timeoutMs }, at) => atMs - timeoutMs - (listings[at]?.atMs ?? 0));
  return { clock, random, kv, listings, startReader, pausesMs };
}

// 40 s also exceeds the watchdog timeout of the watch on the head.
test.each([3_000, 40_000])(
  '20 readers list a large family once each if it takes %i ms',
  async (latencyMs) => {
    const { clock, listings, startReader } = await openSlowConsul(10_000, latencyMs);
    const readers = Array.from({ length: 20 }, startReader);
    await clock.advance(60_000);
    expect(listings).toHaveLength(20);
    for (const reader of readers) {
      expect(reader.get('query-routes', 'a').value?.db).toBe('db');
      expect(reader.sources[0]?.fault).toBeUndefined();
    }
  },
);

test('the backoff after failed listings of a large family grows to at most 30 s', async () => {
  const { clock, startReader, pausesMs } = await openSlowConsul(10_000, Infinity);
  const reader = startReader();
  await clock.advance(900_000);
  expect(reader.sources[0]?.fault).toBe('the listing timed out');
  expect(Math.max(...pausesMs())).toBeGreaterThan(15_000);
  expect(Math.max(...pausesMs())).toBeLessThanOrEqual(32_000); // The watch adds its own 2 s.
});

test('a small family keeps the timeout of the client and the backoff of the watch', async () => {
  const { clock, listings, startReader, pausesMs } = await openSlowConsul(499, Infinity);
  startReader();
  await clock.advance(60_000);
  expect(new Set(listings.map(({ timeoutMs }) => timeoutMs))).toEqual(new Set([CLIENT_TIMEOUT_MS]));
  expect(Math.max(...pausesMs())).toBeLessThanOrEqual(2_000);
});

test('the relay copies a large family whose listing is slow', async () => {
  const { clock, random, kv } = await openSlowConsul(10_000, 3_000);
  const [copy, end] = [new MemoryCopy(), new AbortController()];
  const running = new ConfigRelay({ kv, copy, clock, random }).run(end.signal);
  await clock.advance(5_000);
  end.abort();
  await Promise.all([running, clock.advance(5_000)]);
  expect(await copy.read('query-routes')).toHaveLength(1);
});
