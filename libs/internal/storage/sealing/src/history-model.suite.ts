/** Random writes and deletions, and a map of all accepted data, against which the models read a store. */
import type { Tombstone } from '@ringwatch/history-blocks';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { MetricSelection, packValues, schemaOf, STATS, valueAt, type Report } from '@ringwatch/metrics';
import type { PackedTarget } from '@ringwatch/replica';
import {
  mergeRollups,
  mergeSeries,
  readPage,
  RollupPage,
  type HostSeries,
  type StoredPage,
} from '@ringwatch/samples';
import { expect } from 'vitest';

export const HOUR = 3_600;
export const RETENTION = 96 * HOUR;
export const ORIGIN = 1_700_006_400;
export const HOSTS = ['a', 'b', 'c'];

export abstract class HistoryModel {
  /** Unix seconds. */
  now = ORIGIN;
  isCalm = false;
  /** By host and timestamp. Each report has a sample with its time and its first value. */
  readonly hosts = new Map(HOSTS.map((hostId) => [hostId, new Map<number, Report>()]));
  /** As `hosts`, for a second imported series, which is deleted on its own. */
  readonly extras = new Map(HOSTS.map((hostId) => [hostId, new Map<number, Report>()]));
  /** A failed deletion is repeated before the host is used again, as the flusher does. */
  readonly deleting = new Map<string, () => Promise<void>>();
  /** A pass swallows the errors of the steps that run within it. */
  readonly failures: unknown[] = [];
  readonly random: SeededRandom;

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
  }

  abstract send(reports: readonly Report[], samples: HostSeries): Promise<void>;
  abstract forget(hostId: string): Promise<void>;
  abstract applyTombstones(tombstones: readonly Tombstone[]): Promise<void>;

  below(count: number) {
    return Math.floor(this.random.next() * count);
  }

  /** Writes reports and samples on a coarse grid, so that many are duplicates or conflicts. */
  async write(count: number) {
    const hostId = HOSTS[this.below(HOSTS.length)] as string;
    if (this.deleting.has(hostId)) return;
    const times = new Set(
      Array.from(
        { length: count },
        () => this.now - 1_800 * (1 + this.below(this.below(4) === 0 ? 60 : 14)) + 60.25 * this.below(3),
      ),
    );
    const reports = [...times]
      .sort((a, b) => a - b)
      .map((timestamp) => this.#createReport(hostId, timestamp));
    const series = this.#seriesOf(hostId).map(([key]) => ({ key, ...samplesOf(reports), stale: undefined }));
    await this.send(reports, { hostId, series });
    for (const [, known] of this.#seriesOf(hostId))
      for (const report of reports) if (!known.has(report.timestamp)) known.set(report.timestamp, report);
  }

  async delete(hostId = HOSTS[this.below(HOSTS.length)] as string) {
    for (const [, known] of this.#seriesOf(hostId)) known.clear();
    await this.attempt(hostId, () => this.forget(hostId));
  }

  /** Deletes either whole reports and `queue`, or `sent_total` and `extra`. Old ranges are whole hours. */
  async deleteSeries(hostId = HOSTS[this.below(HOSTS.length)] as string) {
    if (this.deleting.has(hostId)) return;
    const isOld = this.below(4) === 0;
    const start = this.now - (isOld ? HOUR * this.below(150) : 900 * this.below(120) - 60.25 * this.below(3));
    const end = start + HOUR * (1 + this.below(12));
    const isWhole = this.below(2) === 0;
    const range = { hostIds: [hostId], startMs: start * 1_000, endMs: end * 1_000 - 1 };
    const select = (value: string) => ({ selectors: [[{ name: '__name__', type: '=' as const, value }]] });
    const tombstones: Tombstone[] = [
      { ...range, origin: 'reported', ...(!isWhole && select('sent_total')) },
      { ...range, origin: 'imported', ...select(isWhole ? 'queue' : 'extra') },
    ];
    const stored = this.hosts.get(hostId) as Map<number, Report>;
    const removed = isWhole ? stored : (this.extras.get(hostId) as Map<number, Report>);
    const isCovered = (timestamp: number) => timestamp >= start && timestamp < end;
    for (const timestamp of removed.keys()) if (isCovered(timestamp)) removed.delete(timestamp);
    for (const [timestamp, report] of stored)
      if (isCovered(timestamp)) stored.set(timestamp, without(report, 'sent_total'));
    await this.attempt(hostId, () => this.applyTombstones(tombstones));
  }

  async attempt(hostId: string, deletion: () => Promise<void>) {
    this.deleting.set(hostId, deletion);
    const [outcome] = await Promise.allSettled([deletion()]);
    if (outcome.status === 'fulfilled') this.deleting.delete(hostId);
  }

  #seriesOf(hostId: string) {
    const series = { extra: this.extras.get(hostId), queue: this.hosts.get(hostId) };
    return Object.entries(series) as [string, Map<number, Report>][];
  }

  #unexpired(stored: Map<number, Report>) {
    return [...stored.values()]
      .filter(({ timestamp }) => timestamp > this.now - RETENTION)
      .sort((a, b) => a.timestamp - b.timestamp);
  }

  async checkRows(target: PackedTarget) {
    for (const [hostId, stored] of this.hosts) {
      if (this.deleting.has(hostId)) continue;
      const { reports, unreadable } = await target.range(hostId, 0, Infinity, Infinity);
      expect(unreadable, 'unreadable reports').toEqual([]);
      expect(reports.map(describe), 'wrong rows').toEqual(this.#unexpired(stored).map(describe));
      const parts = (await readPages(target.samples, hostId)).flatMap((page) =>
        readPage(page, undefined, this.now * 1_000),
      );
      for (const [key, known] of this.#seriesOf(hostId)) {
        const own = parts.filter((part) => part.key === key);
        expect(own.length === 0 ? samplesOf([]) : mergeSeries(own), 'wrong rows').toMatchObject(
          samplesOf(this.#unexpired(known)),
        );
      }
    }
  }

  /** Call it when all raw data has expired. */
  async checkRollups(target: PackedTarget, hostIds = HOSTS) {
    for (const hostId of hostIds) {
      const stored = this.hosts.get(hostId) as Map<number, Report>;
      const hours = await target.summaries.hours(
        hostId,
        ORIGIN - RETENTION,
        this.now,
        new MetricSelection([]),
      );
      expect(sum(hours.map(({ reports }) => reports)), 'wrong rollups').toBe(stored.size);
      const counts = hours.map(({ schema, stats }) => stats[schema.keys.indexOf('sent_total') * STATS] ?? 0);
      expect(sum(counts), 'wrong rollups').toBe(
        [...stored.values()].filter(({ schema }) => schema.keys.includes('sent_total')).length,
      );
      const pages = await readPages(target.sampleRollups, hostId);
      for (const [key, known] of this.#seriesOf(hostId)) {
        const own = pages.filter(({ schema }) => schema.keys.includes(key));
        const parts = own.flatMap(({ bytes, schema }) =>
          new RollupPage(bytes).rollupsOf(schema.keys.indexOf(key)),
        );
        const total = sum(mergeRollups(parts, []).map((rollup) => rollup.sum));
        expect(total, 'wrong rollups').toBe(sum(samplesOf([...known.values()]).values));
      }
    }
  }

  #createReport(hostId: string, timestamp: number): Report {
    const schema = schemaOf(['load', 'sent_total', 'used{disk="é"}'].slice(0, 1 + this.below(3)));
    const values = packValues(schema.keys.map(() => 1 + this.below(100)));
    const labels = this.below(3) === 0 ? { zone: `z${this.below(2)}` } : undefined;
    return { hostId, timestamp, intervalMs: 1_000 * this.below(3), labels, schema, values, late: false };
  }
}

function sum(values: Iterable<number>) {
  return [...values].reduce((total, value) => total + value, 0);
}

function without(report: Report, deleted: string): Report {
  const keys = report.schema.keys.filter((key) => key !== deleted);
  const values = packValues(keys.map((key) => valueAt(report, report.schema.keys.indexOf(key))));
  return { ...report, schema: schemaOf(keys), values };
}

function describe({ timestamp, intervalMs, labels, schema, values }: Report) {
  return JSON.stringify([timestamp, intervalMs, labels, schema.keys, values.toString('hex')]);
}

function samplesOf(reports: readonly Report[]) {
  return {
    timestamps: Float64Array.from(reports, ({ timestamp }) => timestamp * 1_000),
    values: Float64Array.from(reports, ({ values }) => values.readDoubleLE(0)),
  };
}

export async function readPages(source: Pick<PackedTarget['sampleRollups'], 'pages'>, hostId: string) {
  const pages: StoredPage[] = [];
  for (let start: number | undefined = 0; start !== undefined;) {
    const part = await source.pages(hostId, { start, end: Infinity });
    expect(part.unreadable, 'unreadable pages').toEqual([]);
    pages.push(...part.pages);
    start = part.nextStart;
  }
  return pages;
}
