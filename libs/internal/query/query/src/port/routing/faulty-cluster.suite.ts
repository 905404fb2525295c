/**
 * Brokers that share the replicas of one bench, and that crash, hang and lose partitions as a seed decides.
 */
import { Fault } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import type { ReplicaAddress } from './replica-choice.ts';

/** The first broker coordinates. */
export const BROKERS = ['self', 'b', 'c', 'd', 'e'];
const REPLICAS = 3;
const TICK_MS = 250;

export class FaultyCluster {
  readonly clock = new FakeClock();
  readonly random: SeededRandom;
  /** The brokers that have crashed or hung at some time. */
  readonly everFailed = new Set<string>();
  readonly failures = new Map<string, 'crashed' | 'hung'>();
  /** The brokers that respond, but whose replicas know no leader. */
  readonly cutOff = new Set<string>();
  /** By partition and broker: an object that stands for an uninterrupted period of serving. */
  readonly tenures: Map<string, object>[];
  /** The probability of a fault or a move at each message. */
  faultRate = 0;

  constructor(seed: number, partitions: number) {
    this.random = new SeededRandom(seed);
    this.tenures = Array.from({ length: partitions }, () => {
      const holders = new Map<string, object>();
      while (holders.size < REPLICAS) holders.set(this.pick(BROKERS), {});
      return holders;
    });
  }

  pick<T>(items: readonly T[]): T {
    return items[Math.floor(this.random.next() * items.length)] as T;
  }

  readonly replicasOf = (partition: number): ReplicaAddress[] =>
    Array.from(this.tenures[partition]?.keys() ?? [], (id) => ({ id, address: id, isLocal: id === 'self' }));

  /** Replaces the broker's replica of a partition with a new one elsewhere. */
  move(partition: number, from: string): void {
    const holders = this.tenures[partition] as Map<string, object>;
    const to = this.pick(BROKERS.filter((id) => !holders.has(id)));
    if (holders.delete(from)) holders.set(to, {});
  }

  fail(broker: string): void {
    this.everFailed.add(broker);
    this.failures.set(broker, this.pick(['crashed', 'hung'] as const));
  }

  /** Passes on the messages of a call to `broker` until the broker fails. */
  async *transmit<T>(broker: string, messages: AsyncIterable<T>): AsyncGenerator<T> {
    for await (const message of messages) {
      if (this.random.next() < this.faultRate) this.fail(broker);
      const failure = this.failures.get(broker);
      if (failure === 'crashed') throw new Fault('unavailable', `${broker} closed the connection`);
      if (failure === 'hung') await new Promise(() => undefined);
      yield message;
    }
  }

  /** Advances the clock until the work has ended. */
  async finish<T>(work: Promise<T>): Promise<T> {
    const ended = Promise.allSettled([work]).then(() => true);
    const tick = (): Promise<boolean> => this.clock.advance(TICK_MS).then(() => false);
    for (let hasEnded = false; !hasEnded;) {
      const ticked = tick();
      hasEnded = await Promise.race([ended, ticked]);
      await ticked;
    }
    return work;
  }
}
