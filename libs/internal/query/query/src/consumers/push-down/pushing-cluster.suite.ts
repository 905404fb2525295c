/** Brokers with query threads and heads, which share the replicas of one bench and each serve one of them. */
import type { ReadFrame, ReadRequest } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import type { FragmentQuery, FragmentResult } from '../../port/fragment-batch.ts';
import type { RunFragmentQuery } from '../../port/local/local-read.ts';
import { LocalReader } from '../../port/local/local-reader.ts';
import { servePeerRead } from '../../port/routing/peer-source.ts';
import { RoutedReader } from '../../port/routing/routed-reader.ts';
import { PARTITIONS, type QueryBench } from '../../query-bench.suite.ts';
import type { QueryLimits } from '../../runtime/query-limits.ts';
import type { QueryThread } from '../../thread/query-thread.ts';

/** By partition, the preferred replica first. */
const HOLDERS = [
  ['a', 'c'],
  ['b', 'd'],
];

export interface ClusterOptions {
  readonly limits?: Partial<QueryLimits>;
  /** These change each fragment and its result. */
  readonly query?: (query: FragmentQuery) => Partial<FragmentQuery>;
  readonly result?: (result: FragmentResult) => Partial<FragmentResult>;
}

export class PushingCluster {
  /** The kind of each read between brokers. */
  readonly calls: string[] = [];
  /** By broker: the frames after which each of its calls fails. */
  readonly failsAfter = new Map<string, number>();
  readonly #brokers = new Map<string, { local: LocalReader; thread: QueryThread }>();

  constructor(
    private readonly bench: QueryBench,
    private readonly options: ClusterOptions = {},
  ) {
    for (const [partition, ids] of HOLDERS.entries()) for (const id of ids) this.#start(id, partition);
  }

  threadOf(id: string): QueryThread {
    return this.#brokers.get(id)!.thread;
  }

  #start(self: string, own: number): void {
    const { bench, options } = this;
    const clock = { ...systemClock, nowMs: () => bench.now * 1_000 };
    const partitions = {
      ...bench.hosted,
      tenureOf: (partition: number) => (partition === own ? this : undefined),
    };
    const run: RunFragmentQuery = async (query, signal) => {
      const result = await this.threadOf(self).run(
        'fragment',
        { ...query, ...options.query?.(query) },
        signal,
      );
      return { ...result, ...options.result?.(result) };
    };
    const local = new LocalReader(partitions, clock, setImmediate, bench.retention, undefined, run);
    const reader = new RoutedReader({
      partitionCount: PARTITIONS,
      local,
      clock,
      servesAll: () => false,
      replicasOf: (partition) => HOLDERS[partition]!.map((id) => ({ id, address: id, isLocal: id === self })),
      call: (id, wire, signal) => this.#call(id, wire, signal),
    });
    const thread = bench.thread(options.limits, reader, {
      clock: bench.benches[0]!.clock,
      headBytes: 2 ** 30,
      headSources: { partitions, retention: bench.retention, servesAll: () => false },
      resultCacheBytes: 2 ** 20,
      // Only the coordinator's setting counts.
      hasAliases: () => self === 'a',
      remotePartitions: () => [1 - own],
    });
    thread.prepare();
    this.#brokers.set(self, { local, thread });
  }

  async *#call(id: string, wire: ReadRequest, signal: AbortSignal): AsyncGenerator<ReadFrame> {
    this.calls.push(wire.kind);
    const peer = { local: this.#brokers.get(id)!.local, partitionCount: PARTITIONS, clock: systemClock };
    let frames = 0;
    for await (const frame of servePeerRead(peer, wire, signal)) {
      if (frames === this.failsAfter.get(id)) throw new Fault('unavailable', `${id} closed the connection`);
      frames++;
      yield frame;
    }
  }
}
