/**
 * A simple reference model of a partition, computed from its log entries. It sees each entry once and
 * survives all restarts. Entries that a restarted replica replays must have their original outcomes.
 */
import {
  DeleteStatus,
  ReportStatus,
  type AppliedEntry,
  type Entry,
  type DeleteHosts,
  type PartitionSettings,
} from '@ringwatch/partition';
import type { Block } from '@ringwatch/metrics';
import { codesOf, schemaNumberOf } from './coded-report.ts';

/** An accepted report: its content and the index of its entry. */
export interface Kept {
  readonly code: number;
  readonly index: number;
}

export interface ExpectedHost {
  /** The first content of every acknowledged report, by timestamp. */
  readonly kept: Map<number, Kept>;
  /** The reports in the retained log, in log order. */
  readonly retained: Map<number, Kept>;
  /** The greatest timestamp that is no longer retained. */
  forgotten: number;
  lastSeenMs: number;
  latestTimestamp: number;
  latestSchema: number | undefined;
  schemaHour: number;
  hourSchemas: Set<number>;
}

const HOUR_MS = 3_600_000;
const CLOCK_SLACK_MS = 1_000;
/** The FNV-1a prime. */
const PRIME = 0x01000193;
/** No restart replays more entries than this, because the log is bounded. */
const REPLAYED_MAX = 5_000;

export class ExpectedPartition {
  readonly hosts = new Map<string, ExpectedHost>();
  /** Counts of reports by status, and of deleted hosts. */
  readonly counts = new Uint32Array(Object.keys(ReportStatus).length);
  deletedHosts = 0;
  /** Hash of all outcomes so far. Identical runs have the same fingerprint. */
  fingerprint = 0;
  appliedIndex = 0;
  firstIndex = 1;
  /** A digest of the outcomes of each of the last {@link REPLAYED_MAX} entries. */
  readonly #outcomes = new Map<number, number>();
  #timeMs = 0;
  #newHosts = { hour: 0, count: 0 };

  constructor(private settings: PartitionSettings) {}

  /** @returns a violation if the entry's outcomes are wrong. */
  applied({ index, entry, statuses }: AppliedEntry): string | undefined {
    const outcome = digestOf(entry.timeMs, statuses);
    if (index <= this.appliedIndex) {
      const known = this.#outcomes.get(index);
      if (known === outcome) return undefined;
      return `entry ${index} ${known === undefined ? 'should be compacted' : 'changed its outcomes'}`;
    }
    this.appliedIndex = index;
    this.fingerprint = Math.imul(this.fingerprint ^ outcome, PRIME);
    this.#outcomes.set(index, outcome);
    if (this.#outcomes.size > REPLAYED_MAX) this.#outcomes.delete(this.#outcomes.keys().next().value ?? 0);
    this.#timeMs = entry.kind === 'clock' ? entry.timeMs : Math.max(this.#timeMs, entry.timeMs);
    const wanted = this.#apply(index, entry);
    const wrong = wanted.findIndex((status, i) => status !== statuses[i]);
    if (wrong < 0 && wanted.length === statuses.length) return undefined;
    return `item ${wrong} of entry ${index} (${entry.kind}): ${statuses[wrong]} instead of ${wanted[wrong]}`;
  }

  /** Drops the host's reports that are no longer retained. */
  trimmed(host: ExpectedHost): ExpectedHost {
    for (const [timestamp, { index }] of host.retained) {
      if (index >= this.firstIndex) break;
      host.retained.delete(timestamp);
      host.forgotten = Math.max(host.forgotten, timestamp);
    }
    return host;
  }

  #apply(index: number, entry: Entry): readonly number[] {
    switch (entry.kind) {
      case 'reports':
        return this.#applyReports(index, entry.block);
      case 'forget':
        return entry.body.hostIds.map((hostId) => this.#forget(hostId, entry.body));
      case 'trim':
        this.firstIndex = Math.max(this.firstIndex, Math.min(entry.body.before, index));
        return [];
      case 'settings':
        this.settings = entry.body;
        return [];
      case 'clock':
        for (const host of this.hosts.values()) host.lastSeenMs = Math.min(host.lastSeenMs, this.#timeMs);
        return [];
      case 'watermark':
      case 'retire':
      case 'past':
      case 'detach':
      case 'delete-series':
      case 'retention':
      case 'deletion-step':
      case 'refill-claim':
      case 'catalogue':
      case 'samples': // The soak test sends only reports.
      case 'carried': // There is one storage cluster.
        return [];
    }
  }

  #forget(hostId: string, { silentBeforeMs = Infinity }: DeleteHosts): number {
    const host = this.hosts.get(hostId);
    if (host === undefined || host.lastSeenMs >= silentBeforeMs) return DeleteStatus.kept;
    this.hosts.delete(hostId);
    this.deletedHosts++;
    return DeleteStatus.forgotten;
  }

  #applyReports(index: number, block: Block): number[] {
    const codeAt = codesOf(block);
    const statuses: number[] = [];
    for (let at = block.start; at < block.end; at = block.next(at)) {
      const status = this.#report(block.hostIdAt(at), block.timestampAt(at), { code: codeAt(at), index });
      (this.counts[status] as number)++;
      statuses.push(status);
    }
    return statuses;
  }

  #report(hostId: string, timestamp: number, report: Kept): number {
    const known = this.hosts.get(hostId);
    const same = known && this.trimmed(known).retained.get(timestamp);
    if (same !== undefined) return same.code === report.code ? ReportStatus.duplicate : ReportStatus.conflict;
    const host = known ?? this.#addHost(hostId);
    if (host === undefined) return ReportStatus.hostQuota;
    const schema = schemaNumberOf(report.code);
    if (!this.#admits(host, schema)) return ReportStatus.schemaQuota;
    host.lastSeenMs = this.#timeMs;
    const isLate = timestamp <= host.forgotten;
    // A report dated after the leader's time must not remain the latest report for ever.
    const isAhead = !isLate && host.latestTimestamp * 1_000 > this.#timeMs + CLOCK_SLACK_MS;
    if (timestamp >= host.latestTimestamp || isAhead) {
      host.latestTimestamp = timestamp;
      host.latestSchema = schema;
    }
    if (!isLate) host.retained.set(timestamp, report);
    if (!host.kept.has(timestamp)) host.kept.set(timestamp, report);
    return isLate ? ReportStatus.late : ReportStatus.accepted;
  }

  /** Returns undefined if the hourly quota of new hosts is exhausted. */
  #addHost(hostId: string): ExpectedHost | undefined {
    const hour = Math.floor(this.#timeMs / HOUR_MS);
    if (hour !== this.#newHosts.hour) this.#newHosts = { hour, count: 0 };
    if (this.#newHosts.count >= this.settings.newHostsPerHourMax) return undefined;
    this.#newHosts.count++;
    const host: ExpectedHost = {
      kept: new Map(),
      retained: new Map(),
      forgotten: Number.NEGATIVE_INFINITY,
      lastSeenMs: this.#timeMs,
      latestTimestamp: Number.NEGATIVE_INFINITY,
      latestSchema: undefined,
      schemaHour: 0,
      hourSchemas: new Set(),
    };
    this.hosts.set(hostId, host);
    return host;
  }

  /** Applies a host's hourly quota of new schemas. Its most recent schema does not count as new. */
  #admits(host: ExpectedHost, schema: number): boolean {
    const hour = Math.floor(this.#timeMs / HOUR_MS);
    if (hour !== host.schemaHour) {
      host.schemaHour = hour;
      host.hourSchemas = new Set(host.latestSchema === undefined ? [] : [host.latestSchema]);
    }
    if (host.hourSchemas.has(schema)) return true;
    if (host.hourSchemas.size > this.settings.newSchemasPerHostHourMax) return false;
    host.hourSchemas.add(schema);
    return true;
  }
}

function digestOf(timeMs: number, statuses: Uint8Array): number {
  let digest = Math.floor(timeMs) | 0;
  for (const status of statuses) digest = Math.imul(digest ^ (status + 1), PRIME);
  return digest;
}
