/** Appends reports to the replicated log in batches, in order within each partition. */
import { Fault } from '@ringwatch/kernel';
import {
  Block,
  encodeBlock,
  keyBytesOf,
  upgradeReport,
  type Report,
  type Selection,
} from '@ringwatch/metrics';
import { ReportStatus } from '@ringwatch/partition';

/** The cluster that receives the reports. */
export interface ImportTarget {
  partitionOf(hostId: string): number;
  /** Resolves with one `ReportStatus` per report once the reports are committed. */
  submit(partition: number, selection: Selection): Promise<{ readonly statuses: Uint8Array }>;
  /** True when the host was deleted in the cluster; the import must not bring it back. */
  isDeleted(hostId: string): boolean;
}

/** Runs `work` until it succeeds. Rejects only when the migration is stopped. */
export type Retry = <T>(work: () => Promise<T>) => Promise<T>;

interface Lane {
  reports: Report[];
  readonly schemas: Set<string>;
  bytes: number;
  inFlight: Promise<void>;
}

const BATCH_BYTES_MAX = 256 * 1024;
/** An estimate of a record's header, host id and labels. */
const RECORD_OVERHEAD_BYTES = 256;
/** After these outcomes the cluster has a report for the host and timestamp. */
const STORED: ReadonlySet<number> = new Set([
  ReportStatus.accepted,
  ReportStatus.duplicate,
  ReportStatus.conflict,
  ReportStatus.late,
]);

export class ReportImporter {
  /** Reports that the cluster did not have yet. */
  imported = 0;
  readonly #lanes = new Map<number, Lane>();
  readonly #newest = new Map<string, number>();

  constructor(
    private readonly target: ImportTarget,
    private readonly retry: Retry,
  ) {}

  /** Queues reports. Waits while their partition has one batch in flight and the next one full. */
  async add(reports: readonly Report[]): Promise<void> {
    for (const report of reports.map(upgradeReport)) {
      const { hostId, timestamp, schema, values } = report;
      this.#newest.set(hostId, Math.max(timestamp, this.newestOf(hostId)));
      const partition = this.target.partitionOf(hostId);
      let lane = this.#lanes.get(partition);
      lane ??= { reports: [], schemas: new Set(), bytes: 0, inFlight: Promise.resolve() };
      this.#lanes.set(partition, lane);
      lane.reports.push(report);
      lane.bytes += RECORD_OVERHEAD_BYTES + values.length;
      if (!lane.schemas.has(schema.hash)) lane.bytes += keyBytesOf(schema);
      lane.schemas.add(schema.hash);
      if (lane.bytes >= BATCH_BYTES_MAX) await this.#dispatch(partition, lane);
    }
  }

  /** The greatest timestamp that was added for a host, or -Infinity. */
  newestOf(hostId: string): number {
    return this.#newest.get(hostId) ?? -Infinity;
  }

  /** Resolves when every added report is committed. */
  async flush(): Promise<void> {
    for (const [partition, lane] of this.#lanes) await this.#dispatch(partition, lane);
    await Promise.all(Array.from(this.#lanes.values(), ({ inFlight }) => inFlight));
  }

  async #dispatch(partition: number, lane: Lane): Promise<void> {
    await lane.inFlight;
    let pending = lane.reports;
    lane.reports = [];
    lane.schemas.clear();
    lane.bytes = 0;
    lane.inFlight = this.retry(async () => {
      pending = pending.filter(({ hostId }) => !this.target.isDeleted(hostId));
      if (pending.length === 0) return;
      const { statuses } = await this.target.submit(partition, selectionOf(pending));
      for (const status of statuses) if (status === ReportStatus.accepted) this.imported++;
      pending = pending.filter((_, i) => !STORED.has(statuses[i] ?? -1));
      if (pending.length > 0)
        throw new Fault('unavailable', `partition ${partition} refused ${pending.length} reports`);
    });
    // The next dispatch or flush observes the rejection.
    lane.inFlight.catch(() => undefined);
  }
}

function selectionOf(reports: readonly Report[]): Selection {
  const block = new Block(encodeBlock(reports));
  const schemas = [...new Map(reports.map(({ schema }) => [schema.hash, schema])).values()];
  const records: number[] = [];
  for (let at = block.start; at < block.end; at = block.next(at)) records.push(at);
  return { block, schemas, records };
}
