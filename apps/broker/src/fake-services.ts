/** Test fixture: the broker's ingest and query services over one in-memory partition. */
import type { WriteRouter } from '@ringwatch/cluster-node';
import { ConfigReader } from '@ringwatch/config-store';
import type { Batch, BatchAck } from '@ringwatch/contracts';
import { createIngest, unrestrictedReporter } from '@ringwatch/ingest';
import { silentLogger } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { packValues, schemaOf, type Selection } from '@ringwatch/metrics';
import { PartitionState } from '@ringwatch/partition';
import { DEFAULT_QUERY_LIMITS, LocalReader, Monitor } from '@ringwatch/query';
import { EntryCache, PartitionReplica, SeriesBudget, type Missing } from '@ringwatch/replica';
import { FakeTarget, MemoryLog } from '@ringwatch/replica/fake';
import { HostAdmin } from './query/host-admin.ts';
import { SettingsHolder } from './settings.ts';

export const schema = schemaOf(['load1', 'mem']);
const quotas = { newHostsPerHourMax: 1_000, newSchemasPerHostHourMax: 100 };

export class FakeServices {
  readonly clock = new FakeClock();
  readonly log = new MemoryLog();
  readonly replica: PartitionReplica;
  readonly ingest: { storeBatch(batch: Batch): Promise<BatchAck> };
  readonly monitor: Monitor;
  readonly hosts: HostAdmin;
  /** The gaps that `catchUp` returns. */
  behind: readonly Missing[] = [];

  constructor() {
    const { clock, log } = this;
    const settings = new SettingsHolder(new ConfigReader({}));
    const replica = new PartitionReplica({
      clock,
      random: new SeededRandom(1),
      logger: silentLogger,
      state: new PartitionState(quotas),
      log,
      target: new FakeTarget(),
      cache: new EntryCache(),
      defer: (run) => void clock.after(0, run),
      settings: () => quotas,
    });
    this.replica = replica;
    log.replica = replica;
    replica.start();
    replica.lead();
    const partitions = {
      count: 1,
      catchUp: async () => this.behind,
      replica: () => replica,
      writes: {
        stateOf: () => replica.state,
        submit: (_: number, selection: Selection) => replica.writer.submit(selection),
        deleteHost: async (hostId: string, by: string) => ({
          partition: 0,
          index: await replica.writer.deleteHost(hostId, by),
        }),
      } as unknown as WriteRouter,
      seriesBudget: new SeriesBudget({ clock, budgetBytes: Infinity, replicas: () => [], peers: () => [] }),
      partitionOfBytes: () => 0,
    };
    const onResult = (): void => undefined;
    const { ingest } = createIngest({ partitions, settings, clock, onResult, brokers: () => 1 });
    this.ingest = { storeBatch: (batch) => ingest.storeBatch(batch, unrestrictedReporter('test')) };
    const served = { replica: () => replica.reader, catchUp: async () => this.behind };
    const reader = new LocalReader(served, clock, setImmediate);
    this.monitor = new Monitor({ reader, partitionCount: 1, limits: DEFAULT_QUERY_LIMITS });
    this.hosts = new HostAdmin(partitions.writes);
  }

  /** Seconds of the fake wall clock. */
  get now(): number {
    return this.clock.nowMs() / 1_000;
  }

  /** Advances the clock so that staged reports are committed. */
  async done<T>(promise: Promise<T>): Promise<T> {
    await this.clock.advance(5);
    return promise;
  }

  async stop(): Promise<void> {
    const stopped = this.replica.stop(0);
    await this.clock.advance(100);
    await stopped;
  }
}

export function batchOf(
  sequence: number,
  ...reports: { hostId: string; timestamp: number; load?: number }[]
): Batch {
  const wire = reports.map(({ hostId, timestamp, load = 1 }) => {
    const values = packValues([load, Number.NaN]);
    return { hostId, timestamp, intervalMs: 1_000, schema: 0, values, labels: {}, late: false };
  });
  return { sequence, schemas: [{ hash: Buffer.from(schema.hash, 'hex'), keys: schema.keys }], reports: wire };
}
