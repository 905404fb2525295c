/**
 * Clients that write to and read from random brokers, and check every read against the acknowledged writes.
 */
import { Fault, randomBelow } from '@ringwatch/kernel';
import type { BrokerProcess } from './broker-process.ts';
import type { BrokerWorld } from './simulated-broker.ts';
import type { ReadResponse } from './simulated-reads.ts';

const READ_EVERY_MS = 2_000;

export class SimulatedWorkload {
  readonly counts = { writes: 0, completeReads: 0, partialReads: 0 };
  #isStopped = false;

  constructor(
    private readonly world: BrokerWorld<BrokerProcess>,
    writeEveryMs: number,
  ) {
    this.#repeat(writeEveryMs, (process) => this.#write(process));
    this.#repeat(READ_EVERY_MS, (process) => this.read(process));
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Reads all partitions. Resolves with true if the response reports no gap. */
  async read(process: BrokerProcess): Promise<boolean> {
    const expected = this.world.copies.acknowledged.map((indexes) => indexes.slice());
    const response = await process.reads.read([...expected.keys()]);
    for (const [partition, indexes] of expected.entries()) this.#check(response, partition, indexes);
    this.counts[response.gaps.length === 0 ? 'completeReads' : 'partialReads']++;
    return response.gaps.length === 0;
  }

  #check({ records, gaps }: ReadResponse, partition: number, expected: readonly number[]): void {
    const named = gaps.filter(({ why }) => why.match(/\d+/g)?.includes(`${partition}`));
    const coveredUntil = Math.max(0, ...named.map(({ to = Infinity }) => to));
    const found = records.get(partition);
    const absent = expected.find((index) => index > coveredUntil && found?.has(index) !== true);
    if (absent !== undefined)
      this.world.rules.fail(
        `a read lacks write ${absent} of partition ${partition}, and reports no such gap`,
      );
  }

  async #write(process: BrokerProcess): Promise<void> {
    const { random, copies, founding } = this.world;
    const partition = randomBelow(random, founding.partitions);
    const index = await process.write(partition);
    copies.acknowledged[partition]?.push(index);
    this.counts.writes++;
  }

  #repeat(meanMs: number, request: (process: BrokerProcess) => Promise<unknown>): void {
    const { time, random, brokers, rules } = this.world;
    // A client retries after a fault. Any other error is a bug.
    const onError = (error: unknown): void => {
      if (!(error instanceof Fault)) rules.fail(String((error as Error).stack ?? error));
    };
    time.after(-Math.log(1 - random.next()) * meanMs, () => {
      if (this.#isStopped) return;
      const processes = [...brokers.values()].flatMap(({ process }) => process ?? []);
      const process = processes[randomBelow(random, processes.length)];
      process?.life.enter(() => void request(process).catch(onError));
      this.#repeat(meanMs, request);
    });
  }
}
