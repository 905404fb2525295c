/**
 * The expected state, built from the outcomes of the first replica to apply each entry. The other replicas
 * must produce the same outcomes.
 */
import { sameReport, toPlain, type Report } from '@ringwatch/metrics';
import { ReportStatus, type AppliedEntry, type DeleteSeries } from '@ringwatch/partition';
import { deletedHosts, type FlushMark } from '@ringwatch/replica';
import { remainderOf } from './series-deletions.ts';

export interface KeptReport {
  readonly index: number;
  report: Report;
  /** The report as it was logged, and after each series deletion that changed it. */
  readonly forms: Report[];
  /** The entry that deleted the whole report by a series deletion. */
  deletedAt?: number;
  /** True if its host was deleted, and a later refill of that host has replaced its range. */
  isReplaced?: boolean;
  /** The entry that last logged the report, and the storage tiers that must have it since then. */
  held: { readonly index: number; readonly tiers: readonly string[] };
}

export interface StoredReport {
  readonly report: { readonly schema: { readonly hash: string } };
}

/** The contents of one storage tier. */
export interface StoreContent {
  /** By host and timestamp. */
  readonly hosts: () => ReadonlyMap<string, ReadonlyMap<number, StoredReport>>;
  /** The host and timestamp of every report ever written to the tier. */
  readonly taken: ReadonlySet<string>;
}

export class Truth {
  /** The expected reports, by host and timestamp. */
  readonly hosts = new Map<string, Map<number, KeptReport>>();
  /** For each host, the entry that last deleted it. */
  readonly #forgottenAt = new Map<string, number>();
  readonly #outcomes = new Map<number, string>();
  /** All accepted and late reports in log order, which a subscriber must see. */
  readonly stream: KeptReport[] = [];
  /** Number of reports of the stream that are trimmed. */
  #trimmed = 0;
  /** The trimmed reports that were logged again. */
  #carried: KeptReport[] = [];
  readonly counts = {
    accepted: 0,
    duplicates: 0,
    conflicts: 0,
    lateReports: 0,
    deletions: 0,
    seriesDeletions: 0,
    refilledReports: 0,
    carriedReports: 0,
  };

  /** Increases whenever the expected reports change. */
  get revision(): number {
    return this.stream.length + this.counts.deletions + this.counts.seriesDeletions;
  }

  /** @returns a violation if another replica had different outcomes, or a deleted report returns. */
  applied(
    { index, entry, statuses }: AppliedEntry,
    reportsOf: () => readonly Report[],
    tiersOf: (hostId: string) => readonly string[],
  ): string | undefined {
    const outcome = `${entry.kind} ${statuses.join()}`;
    const known = this.#outcomes.get(index);
    if (known !== undefined)
      return known === outcome ? undefined : `entry ${index} has different outcomes: ${known} and ${outcome}`;
    this.#outcomes.set(index, outcome);
    if (entry.kind !== 'carried' && entry.kind !== 'samples')
      for (const status of statuses) this.#count(entry.kind, status);
    for (const hostId of deletedHosts({ index, entry, statuses })) {
      this.hosts.delete(hostId);
      this.#forgottenAt.set(hostId, index);
    }
    if (entry.kind === 'delete-series') this.#deleteSeries(index, entry.body);
    if (entry.kind === 'reports' && entry.claim !== undefined) {
      const violation = this.#refill(index, reportsOf());
      if (violation !== undefined) return violation;
    }
    for (const report of reportsOf()) {
      const held = { index, tiers: tiersOf(report.hostId) };
      if (entry.kind !== 'carried') this.#keep(held, report);
      else if (entry.asOf >= (this.#forgottenAt.get(report.hostId) ?? 0))
        this.#carry(held, report, entry.asOf);
      else return `entry ${index} logs ${report.hostId} at ${report.timestamp} again after its deletion`;
    }
    return undefined;
  }

  #precedesHostDeletion({ index, report }: KeptReport): boolean {
    return index < (this.#forgottenAt.get(report.hostId) ?? 0);
  }

  #deleteSeries(index: number, deletion: DeleteSeries): void {
    this.counts.seriesDeletions++;
    for (const kept of this.stream) {
      if (this.#precedesHostDeletion(kept)) addPossibleForms(kept, deletion);
      const remainder = kept.deletedAt === undefined ? remainderOf(deletion, kept.report) : kept.report;
      if (remainder === kept.report) continue;
      if (remainder !== undefined) {
        kept.report = remainder;
        kept.forms.push(remainder);
        continue;
      }
      kept.deletedAt = index;
      this.hosts.get(kept.report.hostId)?.delete(kept.report.timestamp);
    }
  }

  /** Removes the reports that a refill logs again. @returns a violation if it overwrites or omits a value. */
  #refill(index: number, reports: readonly Report[]): string | undefined {
    for (const report of reports) {
      const { hostId, timestamp } = report;
      const before = this.hosts.get(hostId)?.get(timestamp)?.report ?? report;
      const { metrics } = toPlain(report);
      if (Object.entries(toPlain(before).metrics).some(([key, value]) => metrics[key] !== value))
        return `entry ${index} overwrites a value of ${hostId} at ${timestamp}`;
      this.hosts.get(hostId)?.delete(timestamp);
    }
    const timestamps = new Set(reports.map(({ timestamp }) => timestamp));
    const first = Math.min(...timestamps);
    const last = Math.max(...timestamps);
    for (const kept of this.stream) {
      const { hostId, timestamp } = kept.report;
      if (hostId !== reports[0]?.hostId || timestamp < first || timestamp > last) continue;
      if (timestamps.has(timestamp)) kept.deletedAt ??= index;
      else if (this.#precedesHostDeletion(kept)) kept.isReplaced = true;
    }
    this.counts.refilledReports += reports.length;
    return undefined;
  }

  #carry(held: KeptReport['held'], report: Report, asOf: number): void {
    this.counts.carriedReports++;
    const known = this.hosts.get(report.hostId)?.get(report.timestamp);
    if (known !== undefined && known.index <= asOf && sameReport(known.forms[0] as Report, report))
      known.held = held;
  }

  /** Records a report. The first content for a host and timestamp wins, even against a late report. */
  #keep(held: KeptReport['held'], report: Report): void {
    const reports = this.hosts.get(report.hostId) ?? new Map<number, KeptReport>();
    this.hosts.set(report.hostId, reports);
    const copy = { ...report, values: Buffer.from(report.values) };
    const kept = { index: held.index, report: copy, forms: [copy], held };
    this.stream.push(kept);
    if (!reports.has(report.timestamp)) reports.set(report.timestamp, kept);
  }

  #count(kind: string, status: number): void {
    if (kind === 'forget') this.counts.deletions += status === 0 ? 1 : 0;
    else if (status === ReportStatus.accepted) this.counts.accepted++;
    else if (status === ReportStatus.duplicate) this.counts.duplicates++;
    else if (status === ReportStatus.conflict) this.counts.conflicts++;
    else if (status === ReportStatus.late) this.counts.lateReports++;
  }

  /**
   * Returns a violation if a report before `firstIndex` was trimmed without reaching all its storage tiers.
   */
  trimmed(firstIndex: number, contentOf: (tier: string) => StoreContent): string | undefined {
    const gone = this.#carried;
    for (let kept = this.stream[this.#trimmed]; kept !== undefined; kept = this.stream[++this.#trimmed]) {
      if (kept.index >= firstIndex) break;
      gone.push(kept);
    }
    this.#carried = gone.filter(({ held }) => held.index >= firstIndex);
    for (const kept of gone) {
      const { index, report, held } = kept;
      const { hostId, timestamp } = report;
      // Skip reports that lost to an earlier one with the same timestamp, and reports of deleted hosts.
      if (held.index >= firstIndex || this.hosts.get(hostId)?.get(timestamp) !== kept) continue;
      const key = `${hostId} ${timestamp}`;
      const lacking = held.tiers.find((tier) => !contentOf(tier).taken.has(key));
      if (lacking !== undefined) return `entry ${index} is trimmed, and ${lacking} never had ${key}`;
    }
    return undefined;
  }

  /** Returns a violation if the store lacks a report that `mark` counts as flushed. */
  lacking(
    store: StoreContent,
    tier: string,
    { flushed, lostUntil = -Infinity }: FlushMark,
  ): string | undefined {
    const stored = store.hosts();
    for (const [hostId, reports] of this.hosts) {
      for (const [timestamp, { held }] of reports) {
        const { index } = held;
        if (index > flushed || timestamp <= lostUntil || !held.tiers.includes(tier)) continue;
        if (stored.get(hostId)?.has(timestamp) !== true)
          return `the store lacks ${hostId} at ${timestamp}, entry ${index} of ${flushed}`;
      }
    }
    return undefined;
  }

  /** Returns a violation if the store has a report of a host whose deletion `mark` counts as flushed. */
  revived(store: StoreContent, { flushed }: FlushMark): string | undefined {
    const stored = store.hosts();
    for (const [hostId, index] of this.#forgottenAt) {
      if (index > flushed) continue;
      const later = this.stream.filter((kept) => kept.index > index && kept.report.hostId === hostId);
      const timestamps = new Set(later.map(({ report }) => report.timestamp));
      for (const timestamp of stored.get(hostId)?.keys() ?? [])
        if (!timestamps.has(timestamp))
          return `the store has ${hostId} at ${timestamp}, deleted by entry ${index} of ${flushed}`;
    }
    return undefined;
  }

  /** Returns a violation if a store that has applied all series deletions has a deleted report or series. */
  undeleted(store: StoreContent, { flushed }: FlushMark): string | undefined {
    const stored = store.hosts();
    // A store may keep any of the reports that were logged with one timestamp.
    const left = new Set<string>();
    const allowed = new Set<string>();
    for (const { report, forms, deletedAt } of this.stream) {
      const hash = stored.get(report.hostId)?.get(report.timestamp)?.report.schema.hash;
      if (hash === undefined || (this.#forgottenAt.get(report.hostId) ?? 0) > flushed) continue;
      const id = `${report.hostId} at ${report.timestamp}`;
      if (deletedAt === undefined && report.schema.hash === hash) allowed.add(id);
      else if (deletedAt !== undefined || forms.length > 1) left.add(id);
    }
    for (const id of left) if (!allowed.has(id)) return `the store has deleted series of ${id}`;
    return undefined;
  }

  /** Checks a query result for a host in `[start, end)`, and returns the first violation. */
  compare(
    hostId: string,
    [start, end]: readonly [number, number],
    answer: readonly Report[],
  ): string | undefined {
    const wanted = [...(this.hosts.get(hostId)?.values() ?? [])]
      .filter(({ report: { timestamp } }) => timestamp >= start && timestamp < end)
      .toSorted((a, b) => a.report.timestamp - b.report.timestamp);
    const found = new Map(answer.map((report) => [report.timestamp, report]));
    for (const { index, report } of wanted) {
      const same = found.get(report.timestamp);
      if (same === undefined) return `${hostId} at ${report.timestamp}, entry ${index}, is missing`;
      if (!sameReport(same, report)) return `${hostId} at ${report.timestamp} has the wrong content`;
    }
    if (answer.length > wanted.length)
      return `${hostId} has ${answer.length} reports instead of ${wanted.length}`;
    return undefined;
  }
}

/**
 * A series deletion omits a host that does not exist, so it may or may not mask the reports that a lagging
 * subscriber receives before the deletion of their host.
 */
function addPossibleForms({ forms }: KeptReport, deletion: DeleteSeries): void {
  const remainders = forms.flatMap((form) => remainderOf(deletion, form) ?? []);
  for (const remainder of remainders)
    if (!forms.some((form) => sameReport(form, remainder))) forms.push(remainder);
}
