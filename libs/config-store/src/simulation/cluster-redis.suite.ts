/**
 * The simulation's Redis on a real cluster, through the production `RedisCopy`. Commands run one at a time,
 * in the order that the simulated network delivers them, and a write waits for its notification.
 */
import { EventEmitter, once } from 'node:events';
import { Keyspace, type FenceOutcome } from '@ringwatch/redis-keyspace';
import type { CopyListener } from '../config-copy.ts';
import type { ConfigDocument } from '../document.ts';
import type { Family } from '../families.ts';
import { RedisCopy } from '../redis-copy.ts';
import type { TestCluster } from '../redis/test-cluster.suite.ts';
import type { SimulatedRedis } from './network.suite.ts';

const WRITES_PER_TOPOLOGY_CHANGE = 30;
const KEYS = new Keyspace({ isConfigTagged: true });

export class ClusterRedis implements SimulatedRedis {
  moves = 0;
  failovers = 0;
  readonly #copy: RedisCopy;
  readonly #listeners = new Set<CopyListener>();
  readonly #observers = new Set<(document: ConfigDocument) => void>();
  readonly #events = new EventEmitter();
  /** Ends after the last queued command. It rejects only if a fault could not be injected. */
  #queue: Promise<unknown>;
  #writes = 0;
  /** Counts notifications, and new subscriptions, which stand in for the notifications that they missed. */
  #hints = 0;

  constructor(private readonly cluster: TestCluster) {
    this.#copy = new RedisCopy({ url: cluster.url });
    this.#queue = once(this.#events, 'hint');
    this.#copy.subscribe({
      onMessage: (message) => this.#deliver((listener) => listener.onMessage(message)),
      onSubscribed: () => this.#deliver((listener) => listener.onSubscribed()),
    });
    this.clear();
  }

  read = (family: Family) => this.#enqueue(() => this.#copy.read(family));
  readDocuments = (family: Family, keys: readonly string[]) =>
    this.#enqueue(() => this.#copy.readDocuments(family, keys));
  readState = () => this.#enqueue(() => this.#copy.readState());
  confirm = (confirmation: string) => this.#enqueue(() => this.#copy.confirm(confirmation));
  forget = (document: ConfigDocument) => this.#enqueue(() => this.#copy.forget(document));

  apply(document: ConfigDocument): Promise<FenceOutcome> {
    return this.#enqueue(async () => {
      const hintsBefore = this.#hints;
      const outcome = await this.#copy.apply(document);
      if (outcome !== 'applied') return outcome;
      for (const observe of this.#observers) observe(document);
      if (this.#hints === hintsBefore) await once(this.#events, 'hint');
      this.#writes++;
      if (this.#writes % WRITES_PER_TOPOLOGY_CHANGE === 0) this.#inject(() => this.#changeTopology());
      return outcome;
    });
  }

  subscribe(listener: CopyListener): () => void {
    this.#listeners.add(listener);
    listener.onSubscribed();
    return () => this.#listeners.delete(listener);
  }

  /** A new primary may repeat earlier notifications, which the cluster bus has relayed to it late. */
  watchWrites(observe: (document: ConfigDocument) => void): () => void {
    this.#observers.add(observe);
    return () => this.#observers.delete(observe);
  }

  clear(): void {
    this.#inject(async () => (await this.cluster.findPrimary()).flushall());
  }

  /** The simulation's restarts take no time, so only the subscribers notice them. */
  down(fault: Error | undefined): void {
    for (const { onSubscribed, onDisconnected } of this.#listeners) {
      if (fault === undefined) onSubscribed();
      else onDisconnected?.();
    }
  }

  tamper(family: Family, key: string, text: string): void {
    this.#inject(async () => {
      const primary = await this.cluster.findPrimary();
      const isStored = (await primary.hexists(KEYS.configVersions(family), key)) === 1;
      if (isStored) await primary.hset(KEYS.config(family), key, text);
    });
  }

  readonly settle = async (): Promise<void> => {
    let settled: Promise<unknown> | undefined;
    while (settled !== this.#queue) {
      settled = this.#queue;
      await settled;
      await new Promise((resolve) => process.nextTick(resolve));
    }
  };

  close(): void {
    this.#copy.close();
  }

  #enqueue<T>(command: () => Promise<T>): Promise<T> {
    const result = this.#queue.then(command);
    this.#queue = Promise.all([this.#queue, result.catch(() => undefined)]);
    return result;
  }

  #inject(fault: () => Promise<unknown>): void {
    this.#queue = this.#queue.then(fault);
  }

  async #changeTopology(): Promise<void> {
    if (this.moves === this.failovers) {
      await this.cluster.moveSlot();
      this.moves++;
    } else {
      await this.cluster.failOver();
      this.failovers++;
    }
  }

  #deliver(notify: (listener: CopyListener) => void): void {
    for (const listener of this.#listeners) notify(listener);
    this.#hints++;
    this.#events.emit('hint');
  }
}
