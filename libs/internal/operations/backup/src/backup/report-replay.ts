/**
 * Decides which reports of a backup a restore sends. The input is ordered by host, then by time.
 *
 * 1. Expired reports are not sent. Their hours are summarised here instead, since the backup has no rollup of
 *    its last hours, and one of version 1 has none at all.
 * 2. The last report of a host is always sent, so that the host exists and its rollups can be found.
 * 3. That report carries the host's labels if the reports before it would leave the host with others.
 *
 * Tested by report-replay.spec.ts.
 */
import {
  encodeRollupRecord,
  JsonReportDecoder,
  LIMITS_CEILING,
  rollupRecordToJson,
  sameLabels,
  SchemaTable,
  summaryOf,
  type Labels,
  type PlainReport,
  type Report,
  type Summary,
} from '@ringwatch/metrics';
import type { HostRollups } from '@ringwatch/operator-client';
import { Replay, type Cutoffs, type Retentions } from './replay.ts';

const HOUR_SECONDS = 3_600;
const DAY_SECONDS = 86_400;
/** Reports that expire within this time may do so before a broker has flushed and summarised them. */
const EXPIRING_SECONDS = 2 * HOUR_SECONDS;
/** Hosts without reports in one page. */
const PAGE_HOSTS = 1_000;

export interface ReplayOptions extends Retentions {
  /** By host id: its latest report with its current labels. Entries are removed as hosts are replayed. */
  readonly hosts: Map<string, PlainReport>;
  readonly mergeRollups: (rollups: HostRollups) => Promise<void>;
}

/** The progress through one host. Times are Unix seconds. */
interface HostReplay extends Cutoffs {
  /** The newest report, which is held back until the next one shows that it is not the last. */
  last: PlainReport;
  /** The labels that the host should have, and those that the reports sent so far give it. */
  labels: Labels | undefined;
  sentLabels: Labels | undefined;
  /** The time of the backup's host record; reports after it have newer labels. */
  readonly recordedAt: number;
  /** The reports of the hour that is being summarised. */
  hour: Report[];
}

export class ReportReplay extends Replay {
  readonly #options: ReplayOptions;
  readonly #decoder = new JsonReportDecoder(new SchemaTable(), () => LIMITS_CEILING);
  #host: HostReplay | undefined;
  #page: PlainReport[] = [];
  #rollups: HostRollups[] = [];

  constructor(options: ReplayOptions) {
    super(options);
    this.#options = options;
  }

  /** The reports to send, page by page. */
  async *pages(stored: AsyncIterable<readonly PlainReport[]>): AsyncGenerator<readonly PlainReport[]> {
    for await (const page of stored) {
      for (const report of page) this.#add(report);
      yield await this.#endPage();
    }
    this.#endHost();
    for (const latest of this.#options.hosts.values()) {
      this.#page.push(latest);
      if (this.#page.length >= PAGE_HOSTS) yield await this.#endPage();
    }
    yield await this.#endPage();
  }

  #add(report: PlainReport): void {
    if (report.hostId !== this.#host?.last.hostId) this.#endHost();
    else this.#release(this.#host);
    this.#host ??= this.#beginHost(report);
    const host = this.#host;
    host.last = report;
    if (report.timestamp > host.recordedAt) host.labels = report.labels ?? host.labels;
    const hour = hourOf(report.timestamp);
    if (host.hour[0] !== undefined && hourOf(host.hour[0].timestamp) !== hour) this.#endHour(host);
    if (hour < host.keptSince + EXPIRING_SECONDS) host.hour.push(this.#decoder.decode(report));
  }

  #beginHost(first: PlainReport): HostReplay {
    const { hosts } = this.#options;
    const { hostId } = first;
    const recorded = hosts.get(hostId);
    hosts.delete(hostId);
    return {
      ...this.cutoffsOf(hostId),
      last: first,
      labels: recorded?.labels,
      sentLabels: undefined,
      recordedAt: recorded?.timestamp ?? Number.NEGATIVE_INFINITY,
      hour: [],
    };
  }

  /** Invariant 1. */
  #release(host: HostReplay): void {
    const { last } = host;
    if (last.timestamp >= host.keptSince) {
      this.#page.push(last);
      host.sentLabels = last.labels ?? host.sentLabels;
      return;
    }
    this.countExpired(last.timestamp, host);
  }

  /** Invariants 2 and 3. */
  #endHost(): void {
    const host = this.#host;
    if (host === undefined) return;
    this.#host = undefined;
    this.#endHour(host);
    const { last, labels, sentLabels } = host;
    const needsLabels = labels !== undefined && !sameLabels(labels, last.labels ?? sentLabels);
    this.#page.push(needsLabels ? { ...last, labels } : last);
  }

  #endHour(host: HostReplay): void {
    const [first] = host.hour;
    if (first === undefined) return;
    const day = Math.floor(first.timestamp / DAY_SECONDS) * DAY_SECONDS;
    const hours = new Map([
      [(hourOf(first.timestamp) - day) / HOUR_SECONDS, summaryOf(host.hour) as Summary],
    ]);
    this.#rollups.push({
      hostId: first.hostId,
      records: [rollupRecordToJson(encodeRollupRecord(day, hours))],
    });
    host.hour = [];
  }

  async #endPage(): Promise<readonly PlainReport[]> {
    const page = this.#page;
    const rollups = this.#rollups;
    this.#page = [];
    this.#rollups = [];
    for (const one of rollups) await this.#options.mergeRollups(one);
    return page;
  }
}

function hourOf(timestamp: number): number {
  return Math.floor(timestamp / HOUR_SECONDS) * HOUR_SECONDS;
}
