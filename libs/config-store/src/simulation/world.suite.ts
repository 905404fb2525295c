/** The processes of the simulation: two config-syncs and a reader of each kind, all on production code. */
import { EmbeddedConsul, type KvEntry } from '@ringwatch/consul-client';
import { Fault, randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { MemoryCopy } from '../config-copy.ts';
import { ConfigReader } from '../config-reader.ts';
import { ConfigStore } from '../config-store.ts';
import { QUERY_FAMILIES, type Family } from '../families.ts';
import { Checker, FAMILIES } from './checker.suite.ts';
import { SimulatedClock } from './clock.suite.ts';
import { Network, type Environment, type SimulatedRedis } from './network.suite.ts';

/** Longer than any blocking query, so that every process has stopped. */
const CLOSE_MS = 120_000;

const READERS = [
  { name: 'the reader of Consul', sources: ['kv'], families: FAMILIES },
  { name: 'the reader of Redis', sources: ['copy'], families: FAMILIES },
  { name: 'the reader of both', sources: ['kv', 'copy'], families: FAMILIES },
  { name: 'the query router', sources: ['kv', 'copy'], families: QUERY_FAMILIES },
] as const;

interface StoreProcess {
  readonly network: Network;
  readonly store: ConfigStore;
}

interface ReaderProcess {
  readonly name: string;
  readonly families: readonly Family[];
  readonly network: Network;
  readonly reader: ConfigReader;
  readonly observe: ReturnType<Checker['monotonic']>;
}

export class World implements Environment {
  readonly random: SeededRandom;
  readonly checker = new Checker();
  isFaulty = false;
  crashes = 0;
  /** The number of times that a reader was observed in `redis-first`. */
  redisFirstReads = 0;
  stores: readonly StoreProcess[];
  readers: readonly ReaderProcess[];
  /** The starts and shutdowns that {@link close} waits for. */
  readonly #lifecycles: Promise<void>[] = [];
  #stopWatchingCopy = (): void => undefined;

  private constructor(
    seed: number,
    readonly clock: SimulatedClock,
    readonly consul: EmbeddedConsul,
    readonly redis: SimulatedRedis,
  ) {
    this.random = new SeededRandom(seed);
    this.stores = [this.#startStore(), this.#startStore()];
    this.readers = READERS.map((kind) => this.#startReader(kind));
    this.#watchCopy();
  }

  static async open(seed: number, redis: SimulatedRedis = new MemoryCopy()): Promise<World> {
    const clock = new SimulatedClock(redis.settle);
    return new World(seed, clock, await EmbeddedConsul.open({ clock }), redis);
  }

  get networks(): readonly Network[] {
    return [...this.stores, ...this.readers].map(({ network }) => network);
  }

  pick<T>(from: readonly T[]): T {
    return from[randomBelow(this.random, from.length)] as T;
  }

  async entries(): Promise<readonly KvEntry[]> {
    const table = await this.consul.waitFor('kv', (current) => current, {});
    return [...table.entries];
  }

  /** Subscribers notice a restart of Redis, because they reconnect. They do not notice a `FLUSHALL`. */
  emptyRedis(): void {
    const isRestart = this.random.next() < 0.5;
    if (isRestart) this.redis.down(new Fault('unavailable', 'Redis is restarting'));
    this.redis.clear();
    if (isRestart) this.redis.down(undefined);
    this.#watchCopy();
  }

  /** Advances time, restarts crashed processes with empty memory, and checks the invariants. */
  async advance(ms: number): Promise<void> {
    await this.clock.advance(ms);
    this.stores = this.stores.map((process) =>
      this.#reap(process.network, process.store) ? this.#startStore() : process,
    );
    this.readers = READERS.map((kind, index) => {
      const process = this.readers[index] as ReaderProcess;
      if (process.reader.mode === 'redis-first') this.redisFirstReads++;
      for (const document of process.reader.documents) process.observe(document);
      return this.#reap(process.network, process.reader) ? this.#startReader(kind) : process;
    });
    this.checker.checkConsul(await this.entries());
  }

  /** Ends all outages, and cancels the crashes that have not happened yet. */
  async heal(): Promise<void> {
    this.isFaulty = false;
    await this.advance(0);
    for (const network of this.networks) {
      Object.assign(network.isUp, { consul: true, redis: true });
      network.messagesUntilCrash = Infinity;
    }
  }

  async checkConverged(): Promise<void> {
    const entries = await this.entries();
    const copied = await Promise.all(FAMILIES.map((family) => this.redis.read(family)));
    this.checker.checkConverged('Redis', copied.flat(), FAMILIES, entries);
    for (const { name, reader, families } of this.readers)
      this.checker.checkConverged(name, reader.documents, families, entries);
  }

  async close(): Promise<void> {
    const closing = [...this.stores.map(({ store }) => store), ...this.readers.map(({ reader }) => reader)];
    const closed = Promise.all([...this.#lifecycles, ...closing.map((process) => process.close())]);
    await this.clock.advance(CLOSE_MS);
    await closed;
    await this.consul.close();
  }

  #reap(network: Network, process: ConfigStore | ConfigReader): boolean {
    if (!network.hasCrashed) return false;
    this.crashes++;
    this.#lifecycles.push(process.close());
    return true;
  }

  #startStore(): StoreProcess {
    const network = new Network(this);
    const { clock, random } = this;
    const store = new ConfigStore({ kv: network.kv, copy: network.copy, clock, random });
    this.#lifecycles.push(store.start());
    return { network, store };
  }

  #startReader({ name, sources, families }: (typeof READERS)[number]): ReaderProcess {
    const network = new Network(this);
    const connections = Object.fromEntries(sources.map((source) => [source, network[source]]));
    const reader = new ConfigReader({ ...connections, families, clock: this.clock, random: this.random });
    const observe = this.checker.monotonic(name);
    reader.onChange(observe);
    this.#lifecycles.push(reader.start());
    return { name, families, network, reader, observe };
  }

  /** Versions in Redis must not decrease until it loses its data. */
  #watchCopy(): void {
    this.#stopWatchingCopy();
    const listener = { onMessage: this.checker.monotonic('Redis'), onSubscribed: () => undefined };
    this.#stopWatchingCopy = this.redis.watchWrites?.(listener.onMessage) ?? this.redis.subscribe(listener);
  }
}
