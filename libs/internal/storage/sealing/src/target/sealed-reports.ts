/** The reads and writes of reports, over the windows and the blocks together. A block wins a timestamp. */
import { toReports, unitedSchemas, type RangeSeconds } from '@ringwatch/history-blocks';
import { TimeSlices } from '@ringwatch/kernel';
import {
  justAfter,
  OWN_COLUMNS,
  sameReport,
  upgradeReport,
  type ChunkRange,
  type MetricSelection,
  type Report,
  type StoredChunks,
} from '@ringwatch/metrics';
import { packReports } from '@ringwatch/metrics-store';
import type { PackedTarget, StoredRange, StoreOutcome, TargetWrite } from '@ringwatch/replica';
import type { SealedHistory } from '../sealed-history.ts';
import { HostBlocks, ignoreFault, sealedEndMs, type HostRead } from './host-blocks.ts';

/** The values that are converted between two pauses. */
const CELLS_PER_STEP = 20_000;
/** Late reports are looked up by host and by spans of this length. */
const LOOKUP_SECONDS = 600;

export class SealedReports {
  constructor(
    private readonly history: SealedHistory,
    private readonly windows: PackedTarget,
  ) {}

  async point(hostId: string, timestamp: number): Promise<Report | undefined> {
    const stored = this.windows.point(hostId, timestamp);
    await Promise.allSettled([stored]);
    const sealed = await readReports(this.#blocksOf(hostId, { start: timestamp, end: justAfter(timestamp) }));
    return sealed.find((report) => report.timestamp === timestamp) ?? stored;
  }

  async range(
    hostId: string,
    start: number,
    end: number,
    limit: number,
    select?: MetricSelection,
  ): Promise<StoredRange> {
    const stored = await this.windows.range(hostId, start, end, limit, select);
    const unreadable = new Set<string>();
    const rest = (from: number): HostBlocks | undefined =>
      this.#blocksOf(hostId, { start: from, end, unreadable }).firstDay();
    let sealed: Report[] = [];
    for (
      let day = rest(start);
      day !== undefined && day.read.start < end && sealed.length < limit;
      day = rest(day.read.end)
    ) {
      const times = await readTimes(day);
      if (times.length === 0) continue;
      const page = day.with({
        end: times[limit - sealed.length] ?? day.read.end,
        blocks: { names: select?.names },
      });
      sealed = sealed.concat(await readReports(page));
    }
    if (sealed.length === 0 && unreadable.size === 0) return stored;
    const distinct = new Map([...stored.reports, ...sealed].map((report) => [report.timestamp, report]));
    const reports = [...distinct.values()].sort((a, b) => a.timestamp - b.timestamp).slice(0, limit);
    return { ...stored, reports, unreadable: [...stored.unreadable, ...unreadable] };
  }

  /** Encodes the selected series of the blocks as chunks, for a caller that does not read blocks itself. */
  async chunks(hostId: string, range: ChunkRange): Promise<StoredChunks & Pick<StoredRange, 'unreadable'>> {
    const unreadable = new Set<string>();
    const { stored, sealed } = await this.#blocksOf(hostId, { ...range, unreadable }).withWindows(
      this.windows.summaries.windowSeconds,
      (end) => this.windows.packed.chunks(hostId, { ...range, end }),
    );
    const isSchemasOnly = range.blocks?.isSchemasOnly ?? false;
    const { lifetimeSeconds } = sealed;
    const reports = isSchemasOnly ? [] : await readReports(sealed);
    const schemas = isSchemasOnly
      ? unitedSchemas(await sealed.find())
      : new Set(reports.map(({ schema }) => schema));
    const chunks: Uint8Array[] = [];
    const rows = Math.ceil(CELLS_PER_STEP / (OWN_COLUMNS + (reports[0]?.schema.keys.length ?? 0)));
    for (let from = 0; from < reports.length; from += rows) {
      for (const { bytes } of packReports(reports.slice(from, from + rows), lifetimeSeconds))
        chunks.push(bytes);
      await sealed.pause();
    }
    return {
      ...stored,
      chunks: [...chunks, ...stored.chunks],
      schemas: [...schemas, ...stored.schemas],
      unreadable: [...unreadable],
    };
  }

  /** Passes on only the reports whose timestamps the blocks lack. */
  async write(
    partition: number,
    reports: readonly Report[],
    options: TargetWrite,
  ): Promise<readonly StoreOutcome[]> {
    const sealed = await this.#findSealed(partition, reports);
    if (sealed.size === 0) return this.windows.write(reports, options);
    const fresh = reports.filter((report) => !sealed.has(report));
    const outcomes = (await this.windows.write(fresh, options)).toReversed();
    return reports.map((report) => {
      const kept = sealed.get(report);
      if (kept === undefined) return outcomes.pop() as StoreOutcome;
      return sameReport(kept, upgradeReport(report)) ? 'duplicate' : { kept };
    });
  }

  /** Returns the sealed report for each report whose timestamp has one. An unreadable block has none. */
  async #findSealed(partition: number, reports: readonly Report[]): Promise<Map<Report, Report>> {
    const sealedEnd = sealedEndMs(this.history.readableOf(partition)) / 1_000;
    const groups = new Map<string, Report[]>();
    for (const report of reports) {
      if (report.timestamp >= sealedEnd) continue;
      const key = `${Math.floor(report.timestamp / LOOKUP_SECONDS)} ${report.hostId}`;
      groups.getOrInsert(key, []).push(report);
    }
    const found = new Map<Report, Report>();
    const slices = new TimeSlices(this.history.clock, () => true);
    for (const group of groups.values()) {
      const sealed = await this.#readTwins(group).catch(ignoreFault);
      for (const report of group) {
        const kept = sealed?.get(report.timestamp);
        if (kept !== undefined) found.set(report, kept);
      }
      await slices.pause();
    }
    return found;
  }

  /** @param late the reports of one lookup. @returns the sealed reports by timestamp, if any collides. */
  async #readTwins(late: readonly Report[]): Promise<Map<number, Report> | undefined> {
    const { hostId, timestamp } = late[0] as Report;
    const start = Math.floor(timestamp / LOOKUP_SECONDS) * LOOKUP_SECONDS;
    const blocks = this.#blocksOf(hostId, { start, end: start + LOOKUP_SECONDS });
    const times = new Set(await readTimes(blocks));
    if (!late.some((report) => times.has(report.timestamp))) return undefined;
    return new Map((await readReports(blocks)).map((report) => [report.timestamp, report]));
  }

  #blocksOf(hostId: string, read: RangeSeconds & Partial<HostRead>): HostBlocks {
    return new HostBlocks(this.history, { ...read, hostId, origin: 'reported', resolution: 'raw' });
  }
}

async function readTimes(blocks: HostBlocks): Promise<Float64Array> {
  const [reports] = await blocks.with({ blocks: { names: [] } }).series();
  return reports?.times ?? new Float64Array(0);
}

async function readReports(blocks: HostBlocks): Promise<Report[]> {
  const all = await blocks.series();
  const rowsPerStep = Math.ceil(CELLS_PER_STEP / (OWN_COLUMNS + all.length));
  const reports: Report[] = [];
  for (const report of toReports(all)) {
    if (reports.length % rowsPerStep === 0) await blocks.pause();
    reports.push(report);
  }
  return reports;
}
