/**
 * Changes routes, moves history and detaches storage clusters, while Redis servers fail, are emptied or are
 * replaced. Routes and servers also change between the requests of a detachment.
 *
 * 1. A query returns every accepted report, or declares its time as missing.
 * 2. No loss is declared unless a server was emptied while it was in use.
 * 3. After a detachment, queries need only the host's current storage cluster.
 *
 * A move's destination is not emptied until a detachment, or until the log and its watermark have passed the
 * change of routes. Brokers cannot know of the move before that, as docs/operations/storage.md states.
 */
import { Fault, randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import type { Report } from '@ringwatch/metrics';
import { clusterOf, packedTierOf, type PartitionSettings, type StorageRoute } from '@ringwatch/partition';
import { FakeTarget, loadReport, MemoryTarget, PartitionBench } from '@ringwatch/replica/fake';
import type { Target } from '@ringwatch/replica';
import { expect } from 'vitest';
import { FormerStorage } from './former-storage.ts';
import { findLostHistory } from './lost-history.ts';

const NO_BLOCKS = { move: async () => 0, detach: async () => undefined };

const CLUSTERS = ['main', 'second', 'third'];
const HOSTS = ['a', 'b', 'c'];
const LIMITS = { newHostsPerHourMax: 100, newSchemasPerHostHourMax: 100 };
const RETENTION_MS = 86_400_000;
const STEPS = 60;
/** The replica notices a change of its settings or of a server within this time. */
const SETTLE_MS = 15_000;
/** The log is trimmed within this time. */
const TRIM_MS = 150_000;

/** A Redis server with a raw and a packed tier. */
class Server {
  readonly raw = new MemoryTarget();
  readonly packed = new MemoryTarget();
  /** The log index of the routes under which the server last received moved history. */
  movedSince = 0;

  constructor(data: string) {
    this.empty(data);
  }

  empty(data: string): void {
    for (const tier of [this.raw, this.packed]) {
      tier.written.length = 0;
      tier.data = data;
    }
  }

  setFailing(isFailing: boolean): void {
    for (const tier of [this.raw, this.packed]) tier.isFailing = isFailing;
  }
}

export class DetachModel {
  readonly #random: SeededRandom;
  /** By storage cluster. Two names can stand for one server. */
  readonly #servers = new Map(CLUSTERS.map((name) => [name, new Server(name)]));
  readonly #accepted: Report[] = [];
  readonly #bench: PartitionBench;
  readonly #storage: FormerStorage;
  #settings: PartitionSettings = LIMITS;
  #identities = 0;
  #hasLostData = false;
  /** Runs before each read of a store, during a detachment. */
  #disturb: (() => Promise<void>) | undefined;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
    this.#bench = new PartitionBench({
      target: this.#targetOf('main'),
      otherTarget: (tier) => this.#targetOf(tier),
      settings: () => this.#settings,
    });
    const partitions = { replica: () => this.#bench.replica };
    this.#storage = new FormerStorage({ partitions, shared: NO_BLOCKS });
  }

  async run(): Promise<void> {
    const isLossy = this.#below(2) === 0;
    const actions: readonly (() => unknown)[] = [
      () => this.#report(),
      () => this.#report(),
      () => this.#reroute(),
      () => this.#move(HOSTS),
      () => this.#move([this.#pick(HOSTS)]),
      () => this.#detach(isLossy),
      () => this.#migrate(isLossy),
      () => this.#replaceMain(),
      () => this.#serverOf(this.#pick(CLUSTERS)).setFailing(this.#below(2) === 0),
      () => isLossy && this.#below(3) === 0 && this.#emptyServer(),
      () => this.#bench.clock.advance(this.#pick([1_000, SETTLE_MS, TRIM_MS])),
      () => this.#check(),
    ];
    try {
      await this.#route([]);
      for (let step = 0; step < STEPS; step++) await this.#pick(actions)();
      await this.#heal(TRIM_MS);
      await this.#check();
    } finally {
      await this.#heal(0);
      await this.#bench.close();
    }
  }

  async #report(): Promise<void> {
    await this.#bench.clock.advance(1_000);
    const reports = HOSTS.map((hostId) => loadReport(hostId, this.#bench.now));
    await this.#bench.submit(...reports);
    this.#accepted.push(...reports);
  }

  #reroute(): Promise<void> {
    const patterns = this.#pick([[], ['*'], ['*'], ['a'], ['b', '*']]);
    return this.#route(patterns.map((hosts) => ({ hosts, cluster: this.#pick(CLUSTERS) })));
  }

  async #route(routes: readonly StorageRoute[]): Promise<void> {
    this.#settings = { ...LIMITS, storage: { routes, historyMs: RETENTION_MS, layout: 'raw+packed' } };
    await this.#bench.clock.advance(3_000);
  }

  /** Acts as `store move`, which may stop after any host. */
  async #move(hostIds: readonly string[]): Promise<void> {
    for (const hostId of hostIds) {
      const server = this.#currentServerOf(hostId);
      const destination = server.packed;
      for (const { packed: source } of this.#servers.values()) {
        if (source === destination || source.isFailing || destination.isFailing) continue;
        const reports = source.written.filter((report) => report.hostId === hostId);
        if (reports.length > 0) server.movedSince = this.#bench.replica.state.routes.since;
        await destination.write(reports);
        await source.forget([hostId]);
      }
    }
  }

  #emptyServer(): void {
    const cluster = this.#pick(CLUSTERS);
    const server = this.#serverOf(cluster);
    const { state, targets } = this.#bench.replica;
    const believed = targets.markOf(packedTierOf(cluster))?.believed ?? 0;
    if (server.movedSince > Math.min(state.firstIndex - 1, believed)) return;
    this.#hasLostData = true;
    server.empty(`emptied-${this.#identities++}`);
  }

  /** Gives `main` the address of the storage cluster that has all hosts, as the manual describes. */
  async #replaceMain(): Promise<void> {
    const { periods } = this.#bench.replica.state.routes;
    const route = periods.length === 1 ? periods[0]?.routes[0] : undefined;
    if (route?.hosts !== '*') return;
    this.#servers.set('main', this.#serverOf(route.cluster));
    await this.#heal(SETTLE_MS);
  }

  /** Runs the whole procedure, possibly right after an outage or a loss. */
  async #migrate(isLossy: boolean): Promise<void> {
    this.#currentServerOf(this.#pick(HOSTS)).setFailing(this.#below(2) === 0);
    await this.#report();
    if (isLossy) this.#emptyServer();
    await this.#reroute();
    await this.#heal(this.#pick([0, SETTLE_MS]));
    await this.#move(HOSTS);
    await this.#detach(isLossy);
  }

  async #detach(isLossy: boolean): Promise<void> {
    const { routes } = this.#bench.replica.state;
    const { since } = routes;
    let readsLeft = this.#below(12);
    this.#disturb = async () => {
      if (readsLeft-- > 0) return;
      this.#disturb = undefined;
      if (isLossy && this.#below(2) === 0) this.#emptyServer();
      else await this.#reroute();
    };
    const clusters = await this.#runToEnd(this.#storage.detach(0)).then(
      (outcome) => outcome.clusters,
      (error: unknown) => {
        if (error instanceof Fault) return [];
        throw error;
      },
    );
    this.#disturb = undefined;
    if (clusters.length === 0 || routes.since !== since) return;
    for (const server of this.#servers.values()) server.movedSince = 0;
    await this.#heal(SETTLE_MS);
    for (const hostId of HOSTS) {
      const current = this.#currentServerOf(hostId);
      for (const server of this.#servers.values()) server.setFailing(server !== current);
      await this.#checkHost(hostId);
    }
    await this.#heal(0);
  }

  async #check(): Promise<void> {
    await this.#heal(SETTLE_MS);
    for (const hostId of HOSTS) await this.#checkHost(hostId);
    const losses = findLostHistory(this.#bench.replica, true);
    if (!this.#hasLostData) expect(losses, 'false loss').toEqual([]);
  }

  async #checkHost(hostId: string): Promise<void> {
    const { replica, now } = this.#bench;
    const { reports, missing } = await this.#runToEnd(replica.reader.query.range(hostId, 0, now + 1, 1_000));
    const unread = missing.filter(({ cause }) => cause !== 'lost');
    expect(unread, 'a former storage cluster is needed').toEqual([]);
    if (!this.#hasLostData) expect(missing, 'false loss').toEqual([]);
    const returned = new Set(reports.map(({ timestamp }) => timestamp));
    const expected = this.#accepted.filter((report) => report.hostId === hostId);
    const unexplained = expected
      .map(({ timestamp }) => timestamp)
      .filter(
        (time) =>
          !returned.has(time) && !missing.some(({ from = 0, to = Infinity }) => from <= time && time <= to),
      );
    expect(unexplained, 'silent loss').toEqual([]);
  }

  async #heal(waitMs: number): Promise<void> {
    for (const server of this.#servers.values()) server.setFailing(false);
    await this.#bench.clock.advance(waitMs);
  }

  /** Advances the clock until `work` has settled. */
  async #runToEnd<T>(work: Promise<T>): Promise<T> {
    const settled = Promise.allSettled([work]).then(() => true);
    const tick = (): Promise<boolean> => this.#bench.clock.advance(10).then(() => false);
    let isSettled = false;
    while (!isSettled) isSettled = await Promise.race([settled, tick()]);
    return work;
  }

  #targetOf(tier: string): Target {
    const cluster = clusterOf(tier);
    const store = (): MemoryTarget =>
      this.#serverOf(cluster)[tier === packedTierOf(cluster) ? 'packed' : 'raw'];
    return Object.assign(new FakeTarget(), {
      retentionMs: () => RETENTION_MS,
      write: (reports) => store().write(reports),
      forget: (hostIds) => store().forget(hostIds),
      identity: () => store().identity(),
      point: (...request) => store().point(...request),
      range: async (hostId, start, end, limit) => {
        await this.#disturb?.();
        return store().range(hostId, start, end, limit);
      },
    } satisfies Partial<Target>);
  }

  #currentServerOf(hostId: string): Server {
    return this.#serverOf(this.#bench.replica.state.routes.clusterAt(hostId, Infinity));
  }

  #serverOf(cluster: string): Server {
    return this.#servers.get(cluster) as Server;
  }

  #below(count: number): number {
    return randomBelow(this.#random, count);
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[this.#below(choices.length)] as T;
  }
}
