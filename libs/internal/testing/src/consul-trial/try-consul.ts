/**
 * Runs the client against a Consul under injected faults, and checks:
 *
 * 1. Every watch converges on Consul's state, with strictly increasing versions.
 * 2. Each holder of a lock has a greater token than all earlier holders.
 * 3. Clients that lose Consul at the same time do not retry at the same time.
 * 4. Calls are distributed by weight.
 * 5. The request rate is bounded.
 */
import {
  Consul,
  type ConsulOptions,
  type KvEntry,
  type ServiceInstance,
  type ServiceRegistration,
} from '@ringwatch/consul-client';
import { randomBelow, sleep, type Random } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import type { FaultyProxy } from './faulty-proxy.ts';
import { LockHolders } from './lock-holders.ts';
import { Watched } from './watched.ts';

/** A Consul with fault injection. */
export interface World {
  readonly proxy: FaultyProxy;
  /** Connection options that bypass the faulty proxy. */
  readonly direct: ConsulOptions;
  /** Injects one fault and resolves when it has ended. */
  disturb(random: Random): Promise<void>;
}

export interface TrialCounters {
  disturbances: number;
  writes: number;
  states: number;
  requests: number;
  acquired: number;
  refused: number;
}

const KEYS = Array.from({ length: 10 }, (_, i) => `trial/folder/${i}`);
const FAULTS = 0.15;
const WEIGHTS = { light: 1, heavy: 9 };
const PICKS = 2_000;
/** Maximum duration of a blocking query. */
const WAITED_MS = 16_000;
/** Once all watches have converged, a change must arrive within this time. */
const PROMPT_MS = 4_000;
const OUTAGE_MS = 1_500;
const BETWEEN_MS = 5;
const ATTEMPTS_MAX = 30;
const ATTEMPT_EVERY_MS = 1_000;
/** Number of queries behind the watches below. */
const QUERIES = 12;
/** This many retries within WINDOW_MS cannot be a coincidence. */
const TOGETHER = 8;
const WINDOW_MS = 10;
const REQUESTS_PER_SECOND_MAX = 30;

const showEntries = (entries: readonly KvEntry[]): string =>
  entries.map(({ key, value }) => `${key}=${value.toString()}`).join();
const showInstances = (instances: readonly ServiceInstance[]): string =>
  instances
    .map(({ id, port }) => `${id}:${port}`)
    .sort()
    .join();

export async function tryConsul(
  { proxy, direct, disturb }: World,
  random: Random,
  disturbedMs: number,
): Promise<{ readonly counters: TrialCounters; readonly violation: string | undefined }> {
  const token = direct.token === undefined ? {} : { token: direct.token };
  const client = new Consul({ url: proxy.url, ...token });
  const directClient = new Consul(direct);
  const watches: readonly Watched[] = [
    ...KEYS.map((key) =>
      Watched.of(key, client.watches.key(key), (entry) => (entry ? showEntries([entry]) : '')),
    ),
    Watched.of('all keys', client.watches.prefix('trial/folder/'), showEntries),
    Watched.of('the service', client.watches.service('trial'), showInstances),
  ];
  const holders = new LockHolders(proxy.url, direct, random);
  const counters: TrialCounters = {
    disturbances: 0,
    writes: 0,
    states: 0,
    requests: 0,
    acquired: 0,
    refused: 0,
  };
  const begunMs = systemClock.monotonicMs();
  const registered: ServiceRegistration[] = [];
  const violation =
    (await outage(proxy, random)) ??
    (await disturbed({ proxy, direct, disturb }, directClient, random, disturbedMs, counters)) ??
    // A query that blocks on an index from a lost state returns only when its wait time elapses.
    (await settled(directClient, watches, registered, 1, WAITED_MS)) ??
    (await settled(directClient, watches, registered, 2, PROMPT_MS)) ??
    (await spread(client));
  await holders.end();
  counters.acquired = holders.acquired;
  counters.refused = holders.refused;
  counters.requests = proxy.requests;
  counters.states = watches.reduce((sum, { count }) => sum + count, 0);
  const perSecond = (1_000 * proxy.requests) / (systemClock.monotonicMs() - begunMs) / QUERIES;
  const load =
    perSecond > REQUESTS_PER_SECOND_MAX ? `${perSecond} requests a second for each watch` : undefined;
  await client.close();
  await directClient.close();
  const broken = watches.find((watch) => watch.violation !== undefined)?.violation;
  return { counters, violation: broken ?? holders.violation ?? violation ?? load };
}

/** Writes while a series of faults is injected. */
async function disturbed(
  { proxy, disturb }: World,
  directClient: Consul,
  random: Random,
  disturbedMs: number,
  counters: TrialCounters,
): Promise<undefined> {
  const over = new AbortController();
  const write = async (): Promise<void> => {
    while (!over.signal.aborted) {
      const isWritten = await writeSomething(directClient, random).catch(() => false);
      if (isWritten) counters.writes++;
      await sleep(systemClock, randomBelow(random, 40));
    }
  };
  const writing = Promise.all([write(), write()]);
  proxy.faults = FAULTS;
  const untilMs = systemClock.monotonicMs() + disturbedMs;
  while (systemClock.monotonicMs() < untilMs) {
    await sleep(systemClock, randomBelow(random, 1_000));
    await disturb(random);
    counters.disturbances++;
  }
  over.abort();
  await writing;
  proxy.faults = 0;
}

function writeSomething(consul: Consul, random: Random): Promise<boolean> {
  const key = KEYS[randomBelow(random, KEYS.length)] as string;
  if (random.next() < 0.2) return consul.kv.delete(key);
  return consul.kv.put(key, String(randomBelow(random, 1_000)));
}

/** Causes an outage, and checks that the watches' retries are jittered. */
async function outage(proxy: FaultyProxy, random: Random): Promise<string | undefined> {
  await sleep(systemClock, 300 + randomBelow(random, 100));
  proxy.isDown = true;
  const stalled = await stalledWindows(OUTAGE_MS);
  proxy.isDown = false;
  const windows = new Map<number, number>();
  for (const atMs of proxy.refusedMs) {
    const window = Math.floor(atMs / WINDOW_MS);
    if (!stalled.has(window)) windows.set(window, (windows.get(window) ?? 0) + 1);
  }
  const together = [...windows.values()].filter((count) => count >= TOGETHER).length;
  return together > 1 ? `the watches retried simultaneously ${together} times` : undefined;
}

/**
 * Waits, and returns the time windows in which this process stalled. After a stall, all due timers fire at
 * once.
 */
async function stalledWindows(forMs: number): Promise<ReadonlySet<number>> {
  const stalled = new Set<number>();
  const endMs = systemClock.monotonicMs() + forMs;
  for (let beforeMs = endMs - forMs; beforeMs < endMs;) {
    await sleep(systemClock, 1);
    const nowMs = systemClock.monotonicMs();
    const window = Math.floor(nowMs / WINDOW_MS);
    if (nowMs - beforeMs > WINDOW_MS)
      stalled
        .add(window - 1)
        .add(window)
        .add(window + 1);
    beforeMs = nowMs;
  }
  return stalled;
}

/**
 * Retries `work` while the servers recover.
 * @throws the last error.
 */
async function retry<T>(work: () => Promise<T>): Promise<T> {
  for (let failures = 0; ; failures++) {
    try {
      return await work();
    } catch (error) {
      if (failures === ATTEMPTS_MAX) throw error;
      await sleep(systemClock, ATTEMPT_EVERY_MS);
    }
  }
}

/** Changes every watched item once more, and checks that the watches converge on Consul's state. */
async function settled(
  directClient: Consul,
  watches: readonly Watched[],
  registered: ServiceRegistration[],
  round: number,
  withinMs: number,
): Promise<string | undefined> {
  for (const key of KEYS) {
    // Make two changes in quick succession, because a watch can easily miss the second.
    await retry(() => directClient.kv.put(key, `before round ${round}`));
    await sleep(systemClock, BETWEEN_MS);
    await retry(() => directClient.kv.put(key, `round ${round}`));
  }
  for (const registration of registered.splice(0)) await registration.deregister();
  for (const [id, passing] of Object.entries(WEIGHTS)) {
    const service = { name: 'trial', id, port: round, weights: { passing, warning: 1 } };
    registered.push(await directClient.services.register(service));
  }
  const { entries } = await retry(() => directClient.kv.list('trial/folder/'));
  const { instances } = await retry(() => directClient.discovery.find('trial'));
  const isRight = ({ name, shown }: Watched): boolean => {
    if (name === 'the service') return shown === showInstances(instances);
    return shown === showEntries(name === 'all keys' ? entries : entries.filter(({ key }) => key === name));
  };
  const untilMs = systemClock.monotonicMs() + withinMs;
  for (;;) {
    const wrong = watches.filter((watch) => !isRight(watch));
    if (wrong.length === 0) return undefined;
    if (systemClock.monotonicMs() > untilMs)
      return `after ${withinMs} ms ${wrong.map(({ name, shown }) => `${name} has ${shown}`).join('; ')}`;
    await sleep(systemClock, 20);
  }
}

async function spread(client: Consul): Promise<string | undefined> {
  const group = await client.discovery.follow('trial', { strategy: 'weighted-random' });
  let heavy = 0;
  for (let i = 0; i < PICKS; i++) if (group.pick().id === 'heavy') heavy++;
  group.close();
  const part = heavy / PICKS;
  return Math.abs(part - 0.9) > 0.05
    ? `an instance with 0.9 of the weight got ${part} of the calls`
    : undefined;
}
