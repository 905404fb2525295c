import { systemClock } from '@ringwatch/kernel/system';
import type { Clock } from '@ringwatch/kernel';
import { sameReport, type Report } from '@ringwatch/metrics';
import {
  leftMsOf,
  type MetricsStore,
  type StoredHost,
  type StoredRange,
  type StoreIdentity,
  type WriteOptions,
  type WriteOutcome,
} from './metrics-store.ts';

interface Kept {
  readonly report: Report;
  readonly expiresAtMs: number;
}

/** An in-memory store for tests and experiments. Expired reports are removed lazily, on access. */
export class MemoryStore implements MetricsStore {
  readonly kind = 'memory';
  readonly #reports = new Map<string, Map<number, Kept>>();
  readonly #hosts = new Map<string, StoredHost>();

  constructor(private readonly clock: Clock = systemClock) {}

  async write(reports: readonly Report[], options: WriteOptions): Promise<readonly WriteOutcome[]> {
    return reports.map((report) => this.#writeOne(report, leftMsOf(report, options, this.clock.nowMs())));
  }

  async point(hostId: string, timestamp: number): Promise<Report | undefined> {
    return this.#alive(hostId, timestamp);
  }

  async range(hostId: string, start: number, end: number, limit: number): Promise<StoredRange> {
    const timestamps = [...(this.#reports.get(hostId)?.keys() ?? [])].filter((at) => at >= start && at < end);
    const reports: Report[] = [];
    for (const timestamp of timestamps.sort((a, b) => a - b)) {
      const report = this.#alive(hostId, timestamp);
      if (report !== undefined && reports.length < limit) reports.push(report);
    }
    return { reports, unreadable: [] };
  }

  async host(hostId: string): Promise<StoredHost | undefined> {
    return this.#hosts.get(hostId);
  }

  async hostIds(offset: number, limit: number): Promise<string[]> {
    const hosts = [...this.#hosts.values()].sort((a, b) => b.lastSeen - a.lastSeen);
    return hosts.slice(offset, offset + limit).map(({ hostId }) => hostId);
  }

  async forget(hostIds: readonly string[]): Promise<void> {
    for (const hostId of hostIds) {
      this.#reports.delete(hostId);
      this.#hosts.delete(hostId);
    }
  }

  async identity(): Promise<StoreIdentity> {
    return { server: 'memory', data: 'memory' };
  }

  async close(): Promise<void> {}

  #writeOne(report: Report, leftMs: number): WriteOutcome {
    if (leftMs <= 0) return 'expired';
    const stored = this.#alive(report.hostId, report.timestamp);
    if (stored !== undefined) return sameReport(stored, report) ? 'duplicate' : { kept: stored };
    const ofHost = this.#reports.getOrInsertComputed(report.hostId, () => new Map<number, Kept>());
    ofHost.set(report.timestamp, { report, expiresAtMs: this.clock.nowMs() + leftMs });
    this.#hosts.set(report.hostId, mergeHost(this.#hosts.get(report.hostId), report));
    return 'written';
  }

  #alive(hostId: string, timestamp: number): Report | undefined {
    const ofHost = this.#reports.get(hostId);
    const kept = ofHost?.get(timestamp);
    if (kept === undefined || kept.expiresAtMs > this.clock.nowMs()) return kept?.report;
    ofHost?.delete(timestamp);
    return undefined;
  }
}

/** Returns a host's metadata after storing one more report. */
export function mergeHost(known: StoredHost | undefined, report: Report): StoredHost {
  const { hostId, timestamp, labels } = report;
  if (known === undefined)
    return { hostId, firstSeen: timestamp, lastSeen: timestamp, labels, latest: report };
  const firstSeen = Math.min(known.firstSeen, timestamp);
  if (timestamp < known.lastSeen) return { ...known, firstSeen };
  return { hostId, firstSeen, lastSeen: timestamp, labels: labels ?? known.labels, latest: report };
}
