/**
 * Copies one part of a host's embedded history to Redis, and verifies it (decision 0069).
 *
 * 1. A copy is idempotent, so any replica may repeat any part.
 * 2. Rows are verified by a write that finds only duplicates, because only a write always reads the primary.
 * 3. Every write carries the log position of the read. Redis refuses it after a later deletion.
 *
 * Tested by host-copy.contract.spec.ts.
 */
import { Fault, TimeSlices } from '@ringwatch/kernel';
import { MetricSelection, uniteHours, type Hours } from '@ringwatch/metrics';
import type { StorageClusters } from '@ringwatch/metrics-store';
import { clusterOf } from '@ringwatch/partition';
import type { Target, TargetWrite } from '@ringwatch/replica';
import { dayStartMs, pagesByDay, ROLLUP_RETENTION_MS, type SampleCounts } from '@ringwatch/samples';
import { decodeEach, readLocalReports, readLocalSamples, type LocalHost } from './local-parts.ts';

/** Rollups come last, so that they cover the rows that expire during the copy. */
export const COPY_STAGES = ['reports', 'samples', 'report-rollups', 'sample-rollups'] as const;

const HOUR_SECONDS = 3_600;
const DAY_SECONDS = 86_400;
const ROLLUP_DAYS_PER_PART = 64;
const REPORTS_PER_WRITE = 2_000;
/** This many samples cost about as much as one report. */
const SAMPLES_PER_REPORT = 100;
const ALL_METRICS = new MetricSelection([]);
const LOCAL = { isLocalOnly: true };
const RAW_LAYOUT = 'its route has the layout "raw", which keeps only recent reports';

export interface CopyCursor {
  readonly stage: (typeof COPY_STAGES)[number];
  /** Unix seconds. */
  readonly start: number;
}

export interface HostCopyOptions extends Pick<LocalHost, 'hostId' | 'history' | 'source'> {
  readonly clusters: Pick<StorageClusters, 'get'>;
  /** The tier of Redis that keeps the host's history, and its target. */
  readonly tier: string;
  readonly destination: Pick<Target, 'write' | 'samples' | 'summaries' | 'retentionMs'>;
  /** Both stores have applied the host's deletions up to this position. */
  readonly logged: NonNullable<TargetWrite['logged']>;
}

export class HostCopy {
  /** The data that Redis did not have. */
  readonly copied = { reports: 0, samples: 0, rollupDays: 0 };
  /** The amount of compared data, in reports. */
  work = 0;
  /** Describes the first data that cannot be moved. */
  problem: string | undefined;
  readonly #host: LocalHost;

  constructor(private readonly options: HostCopyOptions) {
    const slices = new TimeSlices(options.history.clock);
    this.#host = { ...options, pause: () => slices.pause(), onCorrupt: (detail) => this.#report(detail) };
  }

  /** @returns the next part, or undefined after the last. @throws {Fault} if the part must be repeated. */
  async copyPart(cursor: CopyCursor = { stage: 'reports', start: 0 }): Promise<CopyCursor | undefined> {
    const start = await this.#copy(cursor);
    if (start < Infinity) return { ...cursor, start };
    const stage = COPY_STAGES[COPY_STAGES.indexOf(cursor.stage) + 1];
    return stage && { stage, start: 0 };
  }

  #copy({ stage, start }: CopyCursor): Promise<number> {
    const firstDay = dayStartMs(this.options.history.clock.nowMs() - ROLLUP_RETENTION_MS) / 1_000;
    switch (stage) {
      case 'reports':
        return this.#copyReports(start);
      case 'samples':
        return this.#copySamples(start);
      case 'report-rollups':
        return this.#copyReportRollups(Math.max(start, firstDay));
      case 'sample-rollups':
        return this.#copySampleRollups(Math.max(start, firstDay + DAY_SECONDS));
    }
  }

  async #copyReports(start: number): Promise<number> {
    const { destination } = this.options;
    const { rows, nextStart } = await readLocalReports(this.#host, start);
    for (const [lifetimeSeconds, reports] of rows) {
      reports.sort((a, b) => a.timestamp - b.timestamp);
      this.work += reports.length;
      for (let from = 0; from < reports.length; from += REPORTS_PER_WRITE) {
        const batch = reports.slice(from, from + REPORTS_PER_WRITE);
        this.copied.reports += await this.#writeVerified(async () => {
          const outcomes = await destination.write(batch, this.#writeOptions(lifetimeSeconds));
          if (this.#isRaw && outcomes.includes('expired')) this.#report(RAW_LAYOUT);
          return {
            written: outcomes.filter((outcome) => outcome === 'written').length,
            conflicts: outcomes.filter((outcome) => outcome === 'refused' || typeof outcome === 'object')
              .length,
          };
        });
      }
    }
    return nextStart;
  }

  async #copySamples(start: number): Promise<number> {
    const { hostId } = this.options;
    const { samples } = this.options.destination;
    const { rows, nextStart } = await readLocalSamples(this.#host, start);
    for (const [lifetimeSeconds, series] of rows) {
      for (const { values } of series) this.work += values.length / SAMPLES_PER_REPORT;
      if (samples === undefined) this.#report(RAW_LAYOUT);
      else
        this.copied.samples += await this.#writeVerified(() =>
          samples.write([{ hostId, series }], this.#writeOptions(lifetimeSeconds)),
        );
    }
    return nextStart;
  }

  async #copyReportRollups(start: number): Promise<number> {
    const { hostId, source, history } = this.options;
    const end = start + ROLLUP_DAYS_PER_PART * DAY_SECONDS;
    // After a fault, the read of each day reports it.
    const schemas = await source.summaries?.hourSchemas(hostId, start, end, LOCAL).catch(() => undefined);
    const length = schemas?.length === 0 ? 0 : ROLLUP_DAYS_PER_PART;
    const days = Array.from({ length }, (_, i) => start + i * DAY_SECONDS);
    await decodeEach(this.#host, days, async (day) => {
      const found = (await source.summaries?.hours(hostId, day, day + DAY_SECONDS, ALL_METRICS, LOCAL)) ?? [];
      const hours = new Map(found.map((hour) => [(hour.start - day) / HOUR_SECONDS, hour]));
      if (hours.size > 0) await this.#mergeReportRollups(day, hours);
    });
    return end > history.clock.nowMs() / 1_000 + DAY_SECONDS ? Infinity : end;
  }

  #mergeReportRollups(day: number, hours: Hours): Promise<void> {
    const { hostId, destination, clusters, tier, logged } = this.options;
    const isCovered = async (): Promise<boolean> => {
      const stored = (await destination.summaries?.readRollups(hostId, [day]))?.get(day);
      return stored !== undefined && uniteHours(stored, hours) === stored;
    };
    const { store } = clusters.get(clusterOf(tier));
    return this.#mergeVerified(isCovered, () => store.destination.mergeRollups(hostId, day, hours, logged));
  }

  async #copySampleRollups(start: number): Promise<number> {
    const { hostId, source, clusters, tier, logged } = this.options;
    const { store } = clusters.get(tier);
    const part = await source.sampleRollups?.pages(hostId, { start, end: Infinity, blocks: LOCAL });
    for (const detail of part?.unreadable ?? []) this.#report(detail);
    await decodeEach(this.#host, pagesByDay(part?.pages ?? []), ([dayMs, pages]) =>
      this.#mergeVerified(
        () => store.sampleRollups.covers(hostId, dayMs, pages),
        () => store.sampleRollups.merge(hostId, dayMs, pages, { logged }),
      ),
    );
    return part?.nextStart ?? Infinity;
  }

  /** Invariant 2. @returns the number of rows that Redis did not have. */
  async #writeVerified(write: () => Promise<Pick<SampleCounts, 'written' | 'conflicts'>>): Promise<number> {
    const first = await write();
    await this.#host.pause();
    const last = first.written === 0 ? first : await write();
    if (last.written > 0) throw this.#unverified();
    if (last.conflicts > 0) this.#report('Redis has other values for some of its timestamps');
    return first.written;
  }

  async #mergeVerified(isCovered: () => Promise<boolean>, merge: () => Promise<void>): Promise<void> {
    if (this.#isRaw) return this.#report(RAW_LAYOUT);
    this.work += DAY_SECONDS / HOUR_SECONDS;
    if (await isCovered()) return;
    await merge();
    if (!(await isCovered())) throw this.#unverified();
    this.copied.rollupDays++;
  }

  #writeOptions(lifetimeSeconds: number): TargetWrite {
    const { hostId, destination, history, logged } = this.options;
    // A write also merges the windows of other hosts.
    const retentionMs = (id: string): number =>
      id === hostId && !this.#isRaw ? lifetimeSeconds * 1_000 : destination.retentionMs(id);
    return { retentionMs, nowMs: history.clock.nowMs(), logged };
  }

  get #isRaw(): boolean {
    return this.options.destination.summaries === undefined;
  }

  #report(detail: string): void {
    this.problem ??= `host ${JSON.stringify(this.options.hostId)}: ${detail}`;
  }

  #unverified(): Fault {
    return new Fault(
      'unavailable',
      `Redis does not return the copied history of host ${JSON.stringify(this.options.hostId)}`,
    );
  }
}
