/**
 * Replays the log of the legacy broker to find the reports that were acknowledged. It logged a report
 * before it checked conflicts and quotas, so the log also contains refused reports.
 */
import { Fault } from '@ringwatch/kernel';
import type { Labels, Report, Schema } from '@ringwatch/metrics';
import { decodeEntry } from './legacy-entry.ts';
import type { LegacySettings, LegacySnapshot } from './legacy-snapshot.ts';
import { readLog, type LogEntry } from './segment-log.ts';

export interface ReplayedHost {
  labels: Labels | undefined;
  /** The newest report. */
  latest: Report | undefined;
  /** True when a report in the log carries labels. */
  hasLoggedLabels: boolean;
}

interface HostState extends ReplayedHost {
  schemaHour: number;
  hourSchemas: Set<string>;
  /** Timestamps of the accepted reports in the log. */
  readonly timestamps: Set<number>;
}

/** Status bytes in a snapshot. */
const ACCEPTED = 0;
const LATE = 3;
const HOUR_MS = 3_600_000;

export class LogReplay {
  readonly #hosts = new Map<string, HostState>();
  readonly #schemas: Map<string, Schema>;
  readonly #statuses: ReadonlyMap<number, string>;
  #settings: LegacySettings;
  #newHosts: { hour: number; count: number };
  #timeMs: number;

  constructor(private readonly snapshot: LegacySnapshot) {
    this.#schemas = new Map(snapshot.schemas.map((schema) => [schema.hash, schema]));
    this.#statuses = new Map(snapshot.oddStatuses);
    this.#settings = snapshot.settings;
    this.#newHosts = { ...snapshot.newHosts };
    this.#timeMs = snapshot.timeMs;
    for (const { id: hostId, intervalMs, labels, latest, schemaHour, hourSchemas } of snapshot.hosts) {
      const host = Object.assign(this.#addHost(hostId, schemaHour, hourSchemas), { labels });
      const schema = latest && this.#schemas.get(latest.schema);
      if (latest === undefined || schema === undefined) continue;
      const values = Buffer.from(latest.values, 'base64');
      host.latest = { hostId, timestamp: latest.timestamp, intervalMs, labels, schema, values, late: false };
    }
  }

  /** The host table after the entries that were replayed so far. */
  get hosts(): ReadonlyMap<string, ReplayedHost> {
    return this.#hosts;
  }

  /**
   * The acknowledged reports of each entry of the log in `folder`. Call it once.
   * @throws {Fault} as {@link readLog}; `data_loss` if the log does not match the snapshot.
   */
  async *replay(folder: string): AsyncGenerator<readonly Report[], void, undefined> {
    const { index: covered } = this.snapshot;
    let lastIndex = 0;
    for await (const entry of readLog(folder)) {
      if (lastIndex === 0 && entry.index > covered + 1)
        throw mismatch(`the log starts at index ${entry.index}`, covered);
      lastIndex = entry.index;
      yield this.#apply(entry);
    }
    if (lastIndex < covered) throw mismatch(`the log ends at index ${lastIndex}`, covered);
  }

  #apply({ index, bytes }: LogEntry): readonly Report[] {
    const entry = decodeEntry(bytes, this.#schemas);
    const isCovered = index <= this.snapshot.index;
    this.#timeMs = Math.max(this.#timeMs, entry.timeMs);
    if (entry.kind === 'settings' && !isCovered) this.#settings = entry.settings;
    if (entry.kind !== 'reports') return [];
    const statuses = Buffer.from(this.#statuses.get(index) ?? '', 'base64');
    return entry.reports.flatMap((report, i) => {
      if (report !== undefined) {
        const late = isCovered ? statuses[i] === LATE : this.#isLate(report);
        const isAccepted = isCovered ? this.#recall(report, statuses[i] ?? ACCEPTED) : this.#admit(report);
        return isAccepted ? [{ ...report, late }] : [];
      }
      // A snapshot drops the schemas of flushed entries, although their segment may still be on disk.
      if (index <= this.snapshot.watermark) return [];
      throw new Fault('data_loss', `the schema of log entry ${index} is missing`, { reason: 'schema_lost' });
    });
  }

  #isLate({ timestamp }: Report): boolean {
    return timestamp * 1_000 < this.#timeMs - this.#settings.retainedMs;
  }

  /** The snapshot has recorded the outcome of this report. */
  #recall(report: Report, status: number): boolean {
    const host = this.#hosts.get(report.hostId);
    if (host === undefined || (status !== ACCEPTED && status !== LATE)) return false;
    if (status === ACCEPTED) host.timestamps.add(report.timestamp);
    host.hasLoggedLabels ||= report.labels !== undefined;
    return true;
  }

  /** Repeats the decision of the legacy broker: false for a duplicate, a conflict or an exceeded quota. */
  #admit(report: Report): boolean {
    const { hostId, timestamp, labels, schema } = report;
    const known = this.#hosts.get(hostId);
    const isLate = this.#isLate(report);
    if (!isLate && known?.timestamps.has(timestamp) === true) return false;
    const hour = Math.floor(this.#timeMs / HOUR_MS);
    if (known === undefined ? !this.#admitHost(hour) : !this.#admitSchema(known, schema, hour)) return false;
    const host = known ?? this.#addHost(hostId, hour, [schema.hash]);
    if (!isLate) host.timestamps.add(timestamp);
    host.hasLoggedLabels ||= labels !== undefined;
    if (timestamp >= (host.latest?.timestamp ?? -Infinity))
      Object.assign(host, { latest: report, labels: labels ?? host.labels });
    return true;
  }

  #admitHost(hour: number): boolean {
    if (hour !== this.#newHosts.hour) this.#newHosts = { hour, count: 0 };
    if (this.#newHosts.count >= this.#settings.newHostsPerHourMax) return false;
    this.#newHosts.count++;
    return true;
  }

  #admitSchema(host: HostState, { hash }: Schema, hour: number): boolean {
    if (hour !== host.schemaHour) {
      host.schemaHour = hour;
      host.hourSchemas = new Set(host.latest && [host.latest.schema.hash]);
    }
    if (host.hourSchemas.has(hash)) return true;
    if (host.hourSchemas.size > this.#settings.newSchemasPerHostHourMax) return false;
    host.hourSchemas.add(hash);
    return true;
  }

  #addHost(hostId: string, schemaHour: number, hashes: readonly string[]): HostState {
    const host: HostState = {
      labels: undefined,
      latest: undefined,
      hasLoggedLabels: false,
      schemaHour,
      hourSchemas: new Set(hashes),
      timestamps: new Set(),
    };
    this.#hosts.set(hostId, host);
    return host;
  }
}

function mismatch(log: string, covered: number): Fault {
  const detail = `${log}, but the snapshot covers the entries up to index ${covered}`;
  return new Fault('data_loss', detail, { reason: 'log_lost' });
}
