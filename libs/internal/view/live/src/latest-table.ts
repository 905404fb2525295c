/**
 * The newest report of each host. It is the source of snapshots and filters out duplicates.
 *
 * 1. A report replaces the newest report if its timestamp is higher. A newest report that is more than
 *    AHEAD_SLACK_SECONDS in the future came from a fast clock, and any report that is not late replaces it.
 * 2. A report that does not replace the newest is passed on as `older`. Duplicates of (host, timestamp) are
 *    rejected within the host's last SEEN_MAX reports. A late report that does not replace the newest is also
 *    rejected, because the store may hold a conflicting report.
 * 3. Beyond `capacity`, the least recently heard host is evicted. Evicted hosts are counted, so that viewers
 *    can be told how many are not shown.
 * 4. A host keeps its labels while reports omit them. Equal labels keep the same object, so a change can be
 *    detected by comparing references.
 * 5. {@link LatestTable.names} counts the metrics and labels of exactly the reports in the table.
 */
import { checkInteger } from '@ringwatch/kernel';
import type { HostLimit } from './frame.ts';
import type { Labels, LiveReport } from './live-report.ts';
import { NameIndex } from './name-index.ts';

/** An incoming report. If `labels` is undefined, the host keeps its current labels. */
export type IncomingReport = Omit<LiveReport, 'labels' | 'older' | 'clockWentBackFrom'> & {
  readonly labels: Labels | undefined;
  /** True if the report arrived long after its timestamp, so it is no evidence about the host's clock. */
  readonly late?: boolean;
};

/** Default capacity of a table, in hosts. */
export const LATEST_HOSTS_MAX = 100_000;
/** Maximum number of evicted hosts that are counted. Beyond it, the reported total is a lower bound. */
const DISPLACED_MAX = 1_000_000;
/** Number of recent reports per host that are checked for duplicates. */
const SEEN_MAX = 64;
/** Tolerated clock skew of a host, in seconds. */
const AHEAD_SLACK_SECONDS = 1;

interface Entry {
  readonly report: LiveReport;
  /** A ring buffer with the timestamps of the last SEEN_MAX reports. */
  readonly seen: number[];
  /** Number of reports so far. Modulo SEEN_MAX, it is the next slot of the ring buffer. */
  readonly count: number;
}

export class LatestTable {
  readonly #byHost = new Map<string, Entry>();
  readonly #displaced = new Set<string>();
  /** The metric and label names in use. */
  readonly names = new NameIndex();

  /** @throws {Fault} `invalid_argument` if the capacity is not a positive integer. */
  constructor(readonly capacity = LATEST_HOSTS_MAX) {
    checkInteger('capacity', capacity, { min: 1 });
  }

  get size(): number {
    return this.#byHost.size;
  }

  /** The tracked and total host counts, or undefined if no host is evicted. */
  get limit(): HostLimit | undefined {
    const displaced = this.#displaced.size;
    return displaced === 0 ? undefined : { hosts: this.size, total: this.size + displaced };
  }

  /** Returns true if the host has reported but was evicted. */
  isDisplaced(hostId: string): boolean {
    return this.#displaced.has(hostId);
  }

  /**
   * Offers a report that arrives at `nowSeconds` (invariant 1). By default, no clock counts as ahead.
   * @returns the report with its host's metadata, or undefined if it is rejected.
   */
  offer(incoming: IncomingReport, nowSeconds = Infinity): LiveReport | undefined {
    const entry = this.#byHost.get(incoming.hostId);
    if (entry === undefined) return this.#keep(incoming, undefined, { seen: [], count: 0 });
    if (entry.seen.includes(incoming.timestamp)) return undefined;
    const { report: before } = entry;
    const wasAhead = before.timestamp > nowSeconds + AHEAD_SLACK_SECONDS;
    const replaces = incoming.timestamp > before.timestamp || (wasAhead && incoming.late !== true);
    if (replaces) return this.#keep(incoming, before, entry);
    if (incoming.late === true) return undefined;
    this.#put(before, entry, incoming.timestamp);
    const { hostId, timestamp, schema, values } = incoming;
    return { ...before, hostId, timestamp, schema, values, older: true };
  }

  /** Overwrites a host's newest report with one from an authoritative source. */
  restore(incoming: IncomingReport): void {
    const before = this.#byHost.get(incoming.hostId)?.report;
    if (before?.timestamp !== incoming.timestamp) this.#keep(incoming, before, { seen: [], count: 0 });
  }

  /** Deletes a host. Returns true if it was known. */
  remove(hostId: string): boolean {
    const entry = this.#byHost.get(hostId);
    if (entry === undefined) return this.#displaced.delete(hostId);
    this.#byHost.delete(hostId);
    this.names.replace(entry.report, undefined);
    return true;
  }

  get(hostId: string): LiveReport | undefined {
    return this.#byHost.get(hostId)?.report;
  }

  /** Yields the newest report of each host, least recently heard first. */
  *values(): Generator<LiveReport> {
    for (const { report } of this.#byHost.values()) yield report;
  }

  clear(): void {
    this.#byHost.clear();
    this.#displaced.clear();
    this.names.clear();
  }

  #keep(
    incoming: IncomingReport,
    before: LiveReport | undefined,
    entry: Pick<Entry, 'seen' | 'count'>,
  ): LiveReport {
    const { hostId, timestamp, intervalMs, schema, values } = incoming;
    const labels = stickyLabels(before?.labels, incoming.labels);
    const from = Math.max(before?.clockWentBackFrom ?? -Infinity, before?.timestamp ?? -Infinity);
    const went = from > timestamp && { clockWentBackFrom: from };
    const report: LiveReport = { hostId, timestamp, intervalMs, labels, schema, values, ...went };
    this.#put(report, entry, timestamp);
    this.names.replace(before, report);
    this.#displaced.delete(hostId);
    if (this.#byHost.size > this.capacity) this.#evictOldest();
    return report;
  }

  /** Reinserts the host at the end of the map, which keeps the map in LRU order. */
  #put(report: LiveReport, { seen, count }: Pick<Entry, 'seen' | 'count'>, timestamp: number): void {
    seen[count % SEEN_MAX] = timestamp;
    this.#byHost.delete(report.hostId);
    this.#byHost.set(report.hostId, { report, seen, count: count + 1 });
  }

  #evictOldest(): void {
    const oldest = this.#byHost.values().next();
    if (oldest.done === true) return;
    const { report } = oldest.value;
    this.#byHost.delete(report.hostId);
    this.names.replace(report, undefined);
    if (this.#displaced.size < DISPLACED_MAX) this.#displaced.add(report.hostId);
  }
}

const NO_LABELS: Labels = Object.freeze({});

function stickyLabels(before: Labels | undefined, reported: Labels | undefined): Labels {
  if (reported === undefined) return before ?? NO_LABELS;
  if (before === undefined) return reported;
  const names = Object.keys(reported);
  if (names.length !== Object.keys(before).length) return reported;
  return names.every((name) => before[name] === reported[name]) ? before : reported;
}
