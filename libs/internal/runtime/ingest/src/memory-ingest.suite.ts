/** The write path over one in-memory partition. */
import type { Batch } from '@ringwatch/contracts';
import { silentLogger } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { DEFAULT_LIMITS, packValues, schemaOf } from '@ringwatch/metrics';
import { PartitionState, type PartitionSettings } from '@ringwatch/partition';
import { EntryCache, PartitionReplica, SeriesBudget } from '@ringwatch/replica';
import { DISCARDED_SAMPLES, FakeTarget, MemoryLog } from '@ringwatch/replica/fake';
import type { IngestResult } from './ingest-result.ts';
import { Ingest } from './ingest.ts';
import { submitSamplesChecked } from './leader-checks.ts';
import type { IngestPartitions, IngestSettings } from './ports.ts';

export const schema = schemaOf(['load1', 'mem']);
export const QUOTAS: PartitionSettings = { newHostsPerHourMax: 1_000, newSchemasPerHostHourMax: 100 };
const RETENTION_MS = 15 * 86_400_000;

export const SETTINGS: IngestSettings = {
  current: { limits: DEFAULT_LIMITS },
  keptMsMin: RETENTION_MS,
  keptMsOf: () => RETENTION_MS,
};

export class MemoryIngest {
  readonly clock = new FakeClock();
  readonly log = new MemoryLog();
  readonly replica: PartitionReplica;
  readonly partitions: IngestPartitions;
  readonly ingest: Ingest;
  readonly results: IngestResult[] = [];

  constructor(settings = SETTINGS, budgetBytes = Infinity, quotas = QUOTAS) {
    const { clock, log, results } = this;
    const seriesBudget = new SeriesBudget({
      clock,
      budgetBytes,
      replicas: () => [this.replica],
      peers: () => [],
    });
    const replica = new PartitionReplica({
      seriesBudget,
      clock,
      random: new SeededRandom(1),
      logger: silentLogger,
      state: new PartitionState(quotas),
      log,
      target: Object.assign(new FakeTarget(), { samples: DISCARDED_SAMPLES }),
      cache: new EntryCache(),
      defer: (run) => void clock.after(0, run),
      settings: () => quotas,
    });
    this.replica = replica;
    log.replica = replica;
    replica.start();
    replica.lead();
    const partitions: IngestPartitions = {
      count: 1,
      seriesBudget,
      partitionOfBytes: () => 0,
      writes: {
        stateOf: () => replica.state,
        submit: (_, selection) => replica.writer.submit(selection),
        submitSamples: (_, write, checks) => submitSamplesChecked(replica.writer, write, checks),
      },
    };
    this.partitions = partitions;
    this.ingest = new Ingest({ partitions, settings, clock, onResult: (result) => results.push(result) });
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
