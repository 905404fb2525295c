/**
 * The read path of one simulated process: the production routed reader, peer protocol and local reader, over
 * a model of each replica. Each partition has one host, and a record is a report with its index as timestamp.
 */
import type { PartitionDirectory } from '@ringwatch/cluster-node';
import { Fault, sleep, type Clock } from '@ringwatch/kernel';
import type { Report } from '@ringwatch/metrics';
import { LocalReader, RoutedReader, servePeerRead, type RoutedReaderOptions } from '@ringwatch/query';
import type { Missing, RangeAnswer, ReplicaReader } from '@ringwatch/replica';
import type { SimulatedBroker, RunningProcess } from './simulated-broker.ts';
import type { HistoryCopy } from './simulated-history.ts';
import type { SimulatedReplicas } from './simulated-replicas.ts';

interface PeerProcess extends RunningProcess {
  readonly reads: SimulatedReads;
}

export interface ReadsOptions {
  readonly broker: SimulatedBroker<PeerProcess>;
  readonly replicas: SimulatedReplicas;
  readonly directory: PartitionDirectory;
  readonly clock: Clock;
}

export interface ReadResponse {
  /** The records of each partition that the response covers. */
  readonly records: ReadonlyMap<number, ReadonlySet<number>>;
  readonly gaps: readonly Missing[];
}

type PeerCall = RoutedReaderOptions['call'];

const STORE_READ_MS_MAX = 100;
/** Some store reads take long enough for a move to finish and drop the replica. */
const SLOW_READ_MS_MAX = 10_000;
const SLOW_READ_RATIO = 0.1;
const REPORT = {
  intervalMs: 1_000,
  labels: {},
  late: false,
  schema: { hash: '', keys: [] },
  values: Buffer.alloc(0),
};

export class SimulatedReads {
  readonly #local: LocalReader;
  readonly #reader: RoutedReader;
  readonly #partitions: readonly number[];

  constructor(private readonly options: ReadsOptions) {
    const { broker, replicas, directory, clock } = options;
    const partitionCount = broker.world.founding.partitions;
    this.#partitions = Array.from({ length: partitionCount }, (_, partition) => partition);
    const hosted = {
      replica: (partition: number) => this.#replicaOf(partition),
      tenureOf: (partition: number) =>
        replicas.serves(partition) ? replicas.local.get(partition) : undefined,
      catchUp: async (partition: number): Promise<readonly Missing[]> =>
        (await replicas.catchUp(partition)) ? [] : [{ what: 'recent', why: `partition ${partition} lags` }],
    };
    this.#local = new LocalReader(hosted, clock, (run) => void clock.after(0, run));
    this.#reader = new RoutedReader({
      partitionCount,
      local: this.#local,
      servesAll: () => this.#partitions.every((partition) => replicas.serves(partition)),
      replicasOf: (partition) => directory.replicasOf(partition),
      call: (address, request, signal) => this.#call(address, request, signal),
      clock,
    });
  }

  /** Reads all records of `partitions`. @throws {Fault} as the routed reader. */
  async read(partitions: readonly number[]): Promise<ReadResponse> {
    const ranges = partitions.map((partition) => ({ hostId: `${partition}`, partition, start: 0, end: 1e9 }));
    const request = { ranges, metrics: [], pick: 'first', limit: 1e9 } as const;
    const { signal } = new AbortController();
    const [records, gaps] = [new Map<number, Set<number>>(), [] as Missing[]];
    for await (const batch of this.#reader.read({ kind: 'reports', partitions, request }, { signal })) {
      gaps.push(...batch.gaps);
      for (const { hostId, reports } of batch.results) {
        if (records.has(Number(hostId))) throw new Error(`a read returned partition ${hostId} twice`);
        records.set(Number(hostId), new Set(reports.rows.map(({ timestamp }) => timestamp)));
      }
    }
    return { records, gaps };
  }

  /** Each frame is a call of its own, so a stream can break at any point. */
  async *#call(...[address, request, signal]: Parameters<PeerCall>): ReturnType<PeerCall> {
    const { broker } = this.options;
    const peer = broker.at(address);
    const server = peer?.process;
    if (server === undefined) throw new Fault('unavailable', 'the connection was refused');
    const served = {
      local: server.reads.#local,
      partitionCount: this.#partitions.length,
      clock: server.clock,
    };
    const frames = servePeerRead(served, request, signal);
    try {
      for (;;) {
        const next = await broker.call(peer, async (process) => {
          if (process !== server) throw new Fault('unavailable', 'the connection was reset');
          return frames.next();
        });
        if (next.done === true) return;
        yield next.value;
      }
    } finally {
      frames.return(undefined).catch(() => undefined);
    }
  }

  /** Returns the members of `ReplicaReader` that the read `reports` uses. */
  #replicaOf(partition: number): ReplicaReader {
    const copy = this.options.replicas.local.get(partition)?.copy;
    if (copy === undefined) throw new Fault('unavailable', 'no replica', { reason: 'partition_not_hosted' });
    return {
      query: { range: () => this.#readStore(partition, copy) },
      state: { hosts: new Map() },
      targets: { isShared: false },
      flush: { knowsTarget: true, lostUntil: copy.gapUntil > 0 ? copy.gapUntil : undefined },
    } as unknown as ReplicaReader;
  }

  async #readStore(partition: number, copy: HistoryCopy): Promise<RangeAnswer> {
    const { broker, clock } = this.options;
    const { random } = broker.world;
    const msMax = random.next() < SLOW_READ_RATIO ? SLOW_READ_MS_MAX : STORE_READ_MS_MAX;
    await sleep(clock, random.next() * msMax);
    const hostId = `${partition}`;
    const reports = Array.from(copy.records, (timestamp): Report => ({ ...REPORT, hostId, timestamp }));
    const gap = {
      what: 'history',
      to: copy.gapUntil,
      why: `partition ${partition} is being copied`,
    } as const;
    return { reports, missing: copy.gapUntil > 0 ? [gap] : [], stalenessMs: 0, nextStart: undefined };
  }
}
