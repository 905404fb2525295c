/**
 * Finds the settled history of a replica that its blocks may lack. Data moves from the log to the windows
 * and then into blocks, and is searched in that order. So a later listing of blocks has the rest.
 */
import type { BlockOrigin, RangeSeconds } from '@ringwatch/history-blocks';
import { Fault, toFault } from '@ringwatch/kernel';
import { isRetentionGap, MetricSelection, openChunk } from '@ringwatch/metrics';
import type { HostRecord } from '@ringwatch/partition';
import type { HistoryTarget, Missing, RowReader } from '@ringwatch/replica';
import { ROLLUP_RETENTION_MS } from '@ringwatch/samples';

const HOUR_SECONDS = 3_600;
const DAY_SECONDS = 86_400;
/** With more unsealed hours, all history from the first of them on counts as unsealed. */
const HOURS_MAX = 12;
const ROLLUP_STEP_SECONDS = 32 * DAY_SECONDS;
const NO_BLOCKS = { skips: 'all' } as const;
/** An empty selection would decode all series. */
const ONE_METRIC = new MetricSelection(['up']);

/** Times are Unix seconds. */
export interface UnsealedHost {
  readonly hostId: string;
  readonly origin: BlockOrigin;
  /** Ascending and disjoint. */
  readonly ranges: RangeSeconds[];
  /** The first day with hourly rollups outside the blocks. */
  readonly rollupsFrom?: number | undefined;
}

export class UnsealedHistory {
  /** Describes the history that the replica has lost. */
  readonly losses = new Set<string>();

  /** @param settledUntil a full hour. Later raw history is not searched. */
  constructor(
    private readonly replica: RowReader,
    private readonly settledUntil: number,
    private readonly pause: () => Promise<void>,
  ) {}

  /** @throws {Fault} `unavailable` if a store cannot be read now. */
  async find(host: HostRecord, origin: BlockOrigin): Promise<UnsealedHost | undefined> {
    const { hostId } = host;
    const ranges = await this.#findRanges(host, origin);
    let firstDay = Infinity;
    for (const { target } of this.replica.targets.historiesOf(hostId)) {
      const found =
        origin === 'reported' ? this.#findSummaries(target, hostId) : this.#findRollups(target, hostId);
      firstDay = Math.min(firstDay, floorTo(await found, DAY_SECONDS));
    }
    if (firstDay < Infinity) return { hostId, origin, ranges, rollupsFrom: firstDay };
    return ranges.length === 0 ? undefined : { hostId, origin, ranges };
  }

  async #findRanges(host: HostRecord, origin: BlockOrigin): Promise<RangeSeconds[]> {
    let end = this.settledUntil;
    let hours = await this.#findHours(host, origin, end);
    while (hours.size > HOURS_MAX) {
      end = Math.min(...hours);
      hours = await this.#findHours(host, origin, end);
    }
    // A restore takes a host's last replayed report for its latest.
    if (origin === 'reported' && hours.size > 0 && host.latestTimestamp < end)
      hours.add(floorTo(host.latestTimestamp, HOUR_SECONDS));
    const ranges = [...hours].sort((a, b) => a - b).map((start) => ({ start, end: start + HOUR_SECONDS }));
    return end < this.settledUntil ? [...ranges, { start: end, end: this.settledUntil }] : ranges;
  }

  /** Stops when it has more than {@link HOURS_MAX}. */
  async #findHours(host: HostRecord, origin: BlockOrigin, end: number): Promise<Set<number>> {
    const hours = new Set<number>();
    const scan = origin === 'reported' ? this.#scanReports(host, end) : this.#scanSamples(host, end);
    for await (const times of scan) {
      for (const time of times) if (time < end) hours.add(floorTo(time, HOUR_SECONDS));
      if (hours.size > HOURS_MAX) break;
      await this.pause();
    }
    return hours;
  }

  async *#scanReports(host: HostRecord, end: number): AsyncGenerator<Iterable<number>> {
    const scan = { hosts: [host], start: 0, end, blocks: NO_BLOCKS, pause: this.pause, columnsOf: () => [] };
    for await (const part of this.replica.scan(scan)) {
      if (part.kind === 'end') return this.#checkGaps(part.gaps);
      for (const chunk of part.chunks) yield this.#timesOf(chunk);
      // Without columns, a row has its timestamp and its interval.
      for (const { cells } of part.runs) yield cells.filter((_, i) => i % 2 === 0);
    }
  }

  async *#scanSamples(host: HostRecord, end: number): AsyncGenerator<Iterable<number>> {
    const scan = { hosts: [host], start: 0, end, blocks: NO_BLOCKS, pause: this.pause };
    for await (const part of this.replica.scanSamples(scan)) {
      if (part.kind === 'end') return this.#checkGaps(part.gaps);
      for (const { firstMs, lastMs } of part.pages) yield hoursBetween(firstMs / 1_000, lastMs / 1_000);
      for (const { timestamps } of part.series) yield timestamps.map((timeMs) => timeMs / 1_000);
    }
  }

  #timesOf(chunk: Uint8Array): Iterable<number> {
    try {
      return openChunk(chunk).timestamps();
    } catch (error) {
      this.losses.add(toFault(error).detail);
      return [];
    }
  }

  #checkGaps(gaps: readonly Missing[]): void {
    for (const gap of gaps) {
      if (gap.cause === 'lost' || gap.cause === 'corrupt') this.losses.add(gap.why);
      else if (!isRetentionGap(gap)) throw new Fault('unavailable', gap.why);
    }
  }

  /** Returns the time of the first unsealed rollup of reports, or Infinity. */
  async #findSummaries({ summaries }: HistoryTarget, hostId: string): Promise<number> {
    const { start: first, end } = this.#rollupRange;
    for (let start = first; start < end; start += ROLLUP_STEP_SECONDS) {
      // The export of the rollups reports an unreadable day.
      const hours = await summaries
        ?.hours(hostId, start, start + ROLLUP_STEP_SECONDS, ONE_METRIC, NO_BLOCKS)
        .catch(() => [{ start }]);
      if (hours?.[0] !== undefined) return hours[0].start;
      await this.pause();
    }
    return Infinity;
  }

  /** As {@link #findSummaries}, for imported series. */
  async #findRollups({ sampleRollups }: HistoryTarget, hostId: string): Promise<number> {
    if (sampleRollups === undefined) return Infinity;
    const range = { ...this.#rollupRange, isSchemasOnly: true, blocks: NO_BLOCKS };
    while (range.start < range.end) {
      const { pages, unreadable, nextStart = Infinity } = await sampleRollups.pages(hostId, range);
      if (unreadable.length > 0) return range.start;
      if (pages.length > 0) return Math.min(...pages.map(({ firstMs }) => firstMs / 1_000));
      range.start = nextStart;
      await this.pause();
    }
    return Infinity;
  }

  get #rollupRange(): RangeSeconds {
    const today = floorTo(this.replica.nowMs / 1_000, DAY_SECONDS);
    return { start: Math.max(0, today - ROLLUP_RETENTION_MS / 1_000), end: today + DAY_SECONDS };
  }
}

function floorTo(time: number, seconds: number): number {
  return Math.floor(time / seconds) * seconds;
}

function* hoursBetween(first: number, last: number): Generator<number> {
  for (let hour = floorTo(first, HOUR_SECONDS); hour <= last; hour += HOUR_SECONDS) yield hour;
}
