/** Backups of the simulated Consul, and the network between a process and the two stores. */
import type { EmbeddedConsul, KvStore } from '@ringwatch/consul-client';
import { Fault, randomBelow, sleep, type Clock, type Random } from '@ringwatch/kernel';
import type { ConfigCopy, CopyListener, MemoryCopy } from '../config-copy.ts';
import type { ConfigDocument } from '../document.ts';

const LATENCY_MS_MAX = 60;
/** A few messages are delayed for so long that later writes overtake them. */
const STRAGGLER = { share: 0.02, latencyMsMax: 2_000 };
const LOST_NOTIFICATION_SHARE = 0.3;

/** Saves the state of Consul. The returned function restores it, including its earlier index. */
export async function backUp(consul: EmbeddedConsul): Promise<() => Promise<unknown>> {
  const saved = await consul.waitFor('kv', (table) => table, {});
  return () => consul.change((next) => Object.assign(next, { kv: saved.clone(next.sessions) }));
}

/** A copy with the faults that the simulation injects. */
export interface SimulatedRedis
  extends Required<Omit<ConfigCopy, 'prefix'>>, Pick<MemoryCopy, 'clear' | 'down' | 'tamper'> {
  /** Reports each accepted write, for a Redis whose notifications do not show their order. */
  watchWrites?(observe: (document: ConfigDocument) => void): () => void;
  /** Resolves when no real I/O is in flight. */
  readonly settle?: () => Promise<void>;
}

/** What the networks of all processes share. */
export interface Environment {
  readonly clock: Clock;
  readonly random: Random;
  readonly consul: EmbeddedConsul;
  readonly redis: SimulatedRedis;
  /** While true, messages can straggle and notifications can be lost. */
  isFaulty: boolean;
}

/** The connections of one process. A call can fail before it takes effect, or after. */
export class Network {
  readonly isUp = { consul: true, redis: true };
  /** The process crashes when it has sent or received this many more messages. */
  messagesUntilCrash = Infinity;
  readonly kv: KvStore;
  readonly copy: Required<Omit<ConfigCopy, 'prefix'>>;
  readonly #environment: Environment;

  constructor(environment: Environment) {
    this.#environment = environment;
    const { consul, redis } = environment;
    this.kv = {
      get: (key) => this.#call('consul', () => consul.get(key)),
      list: (prefix, options) => this.#call('consul', () => consul.list(prefix, options)),
      put: (key, value, options) => this.#call('consul', () => consul.put(key, value, options)),
      delete: (key, options) => this.#call('consul', () => consul.delete(key, options)),
      transact: (operations) => this.#call('consul', () => consul.transact(operations)),
    };
    this.copy = {
      apply: (document) => this.#call('redis', () => redis.apply(document)),
      read: (family) => this.#call('redis', () => redis.read(family)),
      readDocuments: (family, keys) => this.#call('redis', () => redis.readDocuments(family, keys)),
      readState: () => this.#call('redis', () => redis.readState()),
      confirm: (confirmation) => this.#call('redis', () => redis.confirm(confirmation)),
      forget: (document) => this.#call('redis', () => redis.forget(document)),
      subscribe: (listener) => this.#subscribe(listener),
    };
  }

  get hasCrashed(): boolean {
    return this.messagesUntilCrash <= 0;
  }

  async #call<T>(server: 'consul' | 'redis', call: () => Promise<T>): Promise<T> {
    // A request that was sent before the crash still arrives.
    const isSent = this.messagesUntilCrash-- > 0;
    await this.#travel();
    if (!isSent || !this.isUp[server]) throw new Fault('unavailable', `the request to ${server} was lost`);
    const response = await call();
    await this.#travel();
    if (this.messagesUntilCrash-- > 0 && this.isUp[server]) return response;
    throw new Fault('unavailable', `the response of ${server} was lost`);
  }

  #subscribe(listener: CopyListener): () => void {
    const { redis, random } = this.#environment;
    const deliver = async (notify: () => void): Promise<void> => {
      if (this.#environment.isFaulty && random.next() < LOST_NOTIFICATION_SHARE) return;
      await this.#travel();
      if (this.isUp.redis && !this.hasCrashed) notify();
    };
    return redis.subscribe({
      ...listener,
      onMessage: (message) => void deliver(() => listener.onMessage(message)),
    });
  }

  #travel(): Promise<void> {
    const { clock, random, isFaulty } = this.#environment;
    const isStraggler = isFaulty && random.next() < STRAGGLER.share;
    return sleep(clock, 1 + randomBelow(random, isStraggler ? STRAGGLER.latencyMsMax : LATENCY_MS_MAX));
  }
}
