/** Serves the requests with which a restore returns deleted values to existing reports. */
import type { DropRules } from '@ringwatch/ingest';
import { Fault } from '@ringwatch/kernel';
import {
  Block,
  checkRecords,
  LIMITS_CEILING,
  RecordCheck,
  recordFault,
  resolveSchemas,
  SchemaTable,
  type Report,
  type Schema,
} from '@ringwatch/metrics';
import { refillReports } from '@ringwatch/replica';
import type { ReadIndex } from '../hosting/read-index.ts';
import type { ReplicaSet } from '../hosting/replica-set.ts';
import type { ControlGroup } from '../membership/control-group.ts';
import type { SettingsHolder } from '../settings/settings-holder.ts';

const ANY_TIME = { ...LIMITS_CEILING, pastMaxMs: Infinity, futureMaxMs: Infinity };

export interface ReportRefillsOptions {
  readonly partitions: Pick<ReplicaSet, 'partitionOf' | 'replica' | 'local'>;
  readonly readIndex: Pick<ReadIndex, 'catchUp'>;
  readonly control: Pick<ControlGroup, 'state'>;
  readonly settings: Pick<SettingsHolder, 'keptMsOf'>;
  readonly dropRules: Pick<DropRules, 'filterReport'>;
}

/** Times are Unix seconds. */
export interface ReportingHost {
  readonly hostId: string;
  readonly latest: number;
  /** From this time on, the log may have reports that hide those of a restored block. */
  readonly loggedFrom: number;
}

export class ReportRefills {
  constructor(private readonly options: ReportRefillsOptions) {}

  /** Makes the stores apply host deletions now, for which a restore waits. The leader lists its hosts. */
  async prepare(partition: number): Promise<{ isLeader: boolean; hosts: ReportingHost[] }> {
    const { partitions, readIndex } = this.options;
    await readIndex.catchUp(partition);
    const { state, targets, isLeading } = partitions.replica(partition);
    const { deletedIndex } = targets;
    if ([...state.forgotten.values()].some((index) => index > deletedIndex))
      for (const tier of state.routes.tiers) await targets.flusherOf(tier)?.flushNow(0);
    const hosts: ReportingHost[] = [];
    for (const { hostId, latestSchema, latestTimestamp: latest } of isLeading ? state.hosts.values() : []) {
      if (latestSchema === undefined) continue;
      const [oldest] = state.locationsOf(hostId, 0, latest, 1);
      hosts.push({ hostId, latest, loggedFrom: oldest?.timestamp ?? latest });
    }
    return { isLeader: isLeading, hosts };
  }

  /**
   * @param bytes a report block of one host.
   * @throws {Fault} `invalid_argument`, or as `refillReports`.
   */
  async refill(partition: number, bytes: Buffer): Promise<{ values: number; hasDropped: boolean }> {
    const { partitions, settings, dropRules } = this.options;
    const reports = decodeReports(bytes).sort((a, b) => a.timestamp - b.timestamp);
    const [hostId, otherHostId] = new Set(reports.map((report) => report.hostId));
    if (hostId === undefined || otherHostId !== undefined || partitions.partitionOf(hostId) !== partition) {
      const detail = `cannot restore deleted values: send the reports of one host of partition ${partition}`;
      throw new Fault('invalid_argument', detail, { reason: 'request_invalid' });
    }
    const replica = partitions.replica(partition);
    const log = partitions.local.get(partition)?.log;
    if (!replica.isLeading || log === undefined)
      throw new Fault('unavailable', `this broker does not lead partition ${partition}; use its leader`);
    const allowed = reports.flatMap((report) => dropRules.filterReport(report) ?? []);
    const values = await refillReports(
      { replica: replica.reader, log, keptMs: settings.keptMsOf(hostId) },
      allowed,
    );
    return { values, hasDropped: reports.some((report, i) => report !== allowed[i]) };
  }
}

function decodeReports(bytes: Buffer): Report[] {
  const block = new Block(bytes);
  const schemas = resolveSchemas(block.schemas, new SchemaTable(), ANY_TIME);
  const checks = checkRecords(block, schemas, ANY_TIME, 0);
  const reports: Report[] = [];
  for (let at = block.start; at < block.end; at = block.next(at)) {
    if (checks[reports.length] !== RecordCheck.good) throw recordFault(block, at, schemas, ANY_TIME, 0);
    reports.push(block.reportAt(at, schemas as readonly Schema[]));
  }
  return reports;
}
