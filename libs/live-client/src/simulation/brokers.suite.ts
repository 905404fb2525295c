/** A model of the brokers: a partitioned log, and subscriptions to it that lag, disconnect and reset. */
import { Fault, sleep } from '@ringwatch/kernel';
import type { FeedEvent, SubscribeToReports } from '@ringwatch/live';
import { packValues, schemaOf, type Report } from '@ringwatch/metrics';
import { SampleLog } from './sample-log.suite.ts';
import type { World } from './world.suite.ts';

const PARTITIONS = [0, 1, 2];
const HOSTS = ['web-0', 'web-1', 'web-2', 'web-3', 'web-4', 'db-0', 'db-1', 'db-2'];
/** A report with the widest schema needs several datagrams. */
const SCHEMAS = [1, 1, 2, 2, 3, 12, 64].map((size) =>
  schemaOf(Array.from({ length: size }, (_, at) => `m${at}`)),
);

export interface LoggedReport extends Report {
  readonly writtenMs: number;
  /** True if the host already had a report with a higher timestamp. */
  readonly outOfOrder: boolean;
}

interface Entry {
  readonly writtenMs: number;
  readonly reports: readonly Report[];
  readonly deleted?: string;
}

/** Every value is a function of its report and key, so that a viewer can verify it. */
export function valueOf(timestamp: number, key: string): number {
  return (timestamp % 1_000) + Number(key.slice(1));
}

export class Brokers {
  logId = 'log';
  /** The reports of each host since its last deletion. */
  readonly hosts = new Map<string, LoggedReport[]>();
  readonly entries: Entry[][] = PARTITIONS.map(() => []);
  readonly samples: SampleLog;
  readonly #deletionRate: number;

  constructor(private readonly world: World) {
    this.samples = new SampleLog(world);
    this.#deletionRate = world.pick([0.01, 0.03, 0.15]);
  }

  latest(hostId: string): Report | undefined {
    return this.hosts.get(hostId)?.findLast(({ outOfOrder }) => !outOfOrder);
  }

  /** Appends one entry: reports of some hosts of a partition, or rarely a deletion. */
  write(): void {
    const { world } = this;
    const partition = world.pick(PARTITIONS);
    const hosts = hostsOf(partition);
    const writtenMs = world.monotonicMs();
    if (world.chance(this.#deletionRate)) {
      const deleted = world.pick(hosts);
      this.hosts.delete(deleted);
      this.entries[partition]?.push({ writtenMs, reports: [], deleted });
      return;
    }
    const reports = hosts.filter(() => world.chance(0.7)).map((hostId) => this.#report(hostId));
    this.entries[partition]?.push({ writtenMs, reports });
  }

  #report(hostId: string): Report {
    const { world } = this;
    const earlier = this.hosts.get(hostId) ?? [];
    const schema = (world.chance(0.98) ? earlier.at(-1)?.schema : undefined) ?? world.pick(SCHEMAS);
    const last = earlier.at(-1);
    const outOfOrder = last?.outOfOrder === false && world.chance(0.05);
    const timestamp = outOfOrder ? last.timestamp - 0.01 : world.nowMs() / 1_000;
    const labels = (outOfOrder || world.chance(0.97) ? last?.labels : undefined) ?? {
      since: String(timestamp),
    };
    const values = packValues(schema.keys.map((key) => valueOf(timestamp, key)));
    const report = { hostId, timestamp, intervalMs: 1_000, labels, schema, values, late: false };
    earlier.push({ ...report, writtenMs: world.monotonicMs(), outOfOrder });
    this.hosts.set(hostId, earlier);
    return report;
  }
}

/** The last index of each partition of a subscription; undefined if the partition must be reset. */
type Indexes = (number | undefined)[];

/** The subscriptions of one gateway view. */
export class Feed {
  /** While true, the subscription receives nothing, so its gateway falls behind the others. */
  stalled = false;
  /** The age from which entries are delivered. */
  lagMs = 0;
  /** The indexes of the newest subscription. */
  #indexes: Indexes = [];

  constructor(
    private readonly world: World,
    private readonly brokers: Brokers,
  ) {}

  /** The brokers no longer retain the entries that this subscription needs from one partition. */
  losePosition(): void {
    this.#indexes[this.world.pick(PARTITIONS)] = undefined;
  }

  async *subscribe(request: Parameters<SubscribeToReports>[0]): AsyncGenerator<FeedEvent> {
    const { world, brokers } = this;
    const { cursors = [], onlySnapshots = false, signal } = request;
    const indexes: Indexes = cursors.map(({ fromIndex }) => fromIndex - 1);
    let logId = cursors[0]?.logId;
    let snapshotDueMs = 0;
    this.#indexes = indexes;
    if (cursors.length > 0) world.count('rewind');
    while (!signal.aborted) {
      await sleep(world, world.below(120), signal);
      if (this.stalled || signal.aborted) continue;
      if (logId !== brokers.logId || (onlySnapshots && world.monotonicMs() >= snapshotDueMs)) {
        indexes.length = 0;
        snapshotDueMs = world.monotonicMs() + 30_000;
      }
      logId = brokers.logId;
      yield { kind: 'idle' };
      for (const partition of PARTITIONS.filter(() => world.chance(0.6))) {
        if (indexes[partition] === undefined) yield* this.#reset(partition, logId, indexes);
        else if (!onlySnapshots) yield* this.#catchUp(partition, indexes);
      }
    }
  }

  async *#reset(partition: number, logId: string, indexes: Indexes): AsyncGenerator<FeedEvent> {
    const index = this.brokers.entries[partition]?.length ?? 0;
    const reports = hostsOf(partition).flatMap((hostId) => this.brokers.latest(hostId) ?? []);
    const shared = {
      partition,
      partitions: PARTITIONS.length,
      logId,
      index,
      httpAddress: undefined,
    };
    yield { kind: 'reset', ...shared, reports: reports.slice(0, 1), complete: false };
    await sleep(this.world, this.world.below(150));
    indexes[partition] = index;
    yield { kind: 'reset', ...shared, reports: reports.slice(1), complete: true };
  }

  *#catchUp(partition: number, indexes: Indexes): Generator<FeedEvent> {
    let index = indexes[partition] ?? 0;
    for (const { writtenMs, reports, deleted } of this.brokers.entries[partition]?.slice(index) ?? []) {
      if (writtenMs + this.lagMs > this.world.monotonicMs()) return;
      index++;
      const split = reports.length > 1 && this.world.chance(0.1);
      if (split) yield { kind: 'applied', partition, index, reports: reports.slice(0, 1), partial: true };
      if (split && this.world.chance(0.2)) {
        yield { kind: 'disconnected', broker: 'broker', fault: new Fault('unavailable', 'killed') };
        return;
      }
      indexes[partition] = index;
      if (deleted !== undefined) yield { kind: 'forgotten', partition, index, hostIds: [deleted] };
      // Brokers send no event for an entry without reports.
      else if (reports.length > 0)
        yield { kind: 'applied', partition, index, reports: reports.slice(+split) };
    }
  }
}

function hostsOf(partition: number): string[] {
  return HOSTS.filter((_, index) => index % PARTITIONS.length === partition);
}
