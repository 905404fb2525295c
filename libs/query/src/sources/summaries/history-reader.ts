/**
 * Reads the history of many hosts from the cheapest tier that a query allows, and passes it to a sink. Each
 * series arrives in time order, as samples, as summaries or as a mix of both.
 */
import { STATS } from '@ringwatch/metrics';
import { expiredUntil, type TimeRange } from '../../model/expiry.ts';
import { HOUR_SECONDS } from '../../model/hours.ts';
import type { Cohort } from '../../port/host-batch.ts';
import type { HoursPiece, Piece, RawPiece, WindowPiece } from '../../port/summary-batch.ts';
import { MetricReader } from '../../select/metric-reader.ts';
import type { QueryContext } from '../query-context.ts';

export interface SeriesSink {
  /** `values` has one value per timestamp; NaN means absent. */
  addSamples(hostId: string, key: string, times: Float64Array, values: Float64Array): void;
  /**
   * Adds the statistics at offset `at`, which summarise a window or an hour that starts at `time`. The
   * tiers of summaries and rollups need it.
   */
  addSummary?(hostId: string, key: string, time: number, stats: Float64Array, at: number): void;
  /** True if expired data is no gap of the result. */
  readonly isOptional?: boolean;
  /** Limits scans to this range, if the read is wider in order to get more summaries. */
  readonly sampleRange?: TimeRange;
  /** Returns false for a series whose samples need not be decoded. */
  wants?(hostId: string, key: string): boolean;
  /** Returns false for a series that its rollups cannot serve. */
  acceptsRollups?(key: string): boolean;
  /** Receives the timestamps of all reports, including the reports without a selected series. */
  addReports?(times: Float64Array): void;
  /** As {@link addReports}, for the hours that rollups serve. */
  addHours?(hours: HoursPiece['hours']): void;
  /** Returns true to end the read early. */
  isFull?(): boolean;
}

/**
 * - `imported`: the samples of imported series.
 * - `imported+rollups`: as `imported`, and rollups for the hours whose samples may have expired.
 * - `reports`: the samples of reports only.
 * - `rollups`: each host's hourly rollups, which is cheapest for a few hosts.
 * - `summaries`: each partition's window summaries, which is cheapest for many hosts.
 * - `summaries+rollups`: as `summaries`, and rollups for the hours whose reports may have expired, here
 *   or in the system that a restored backup came from.
 */
export type Tiers =
  | 'imported'
  | 'imported+rollups'
  | 'reports'
  | 'rollups'
  | 'summaries'
  | 'summaries+rollups';

/** One scan holds at most this many samples of a host, so that a long range needs little memory. */
const SLAB_SAMPLES_MAX = 2_000_000;
/** The bytes that a sample may take in a growing column, with a margin for a wrong estimate. */
const SLAB_BYTES_PER_SAMPLE = 64;
const SLAB_SECONDS_MIN = 60;
/** The work that one summary counts as, in samples. */
const SUMMARY_WORK = 10;

/** The time at which the tiers `summaries+rollups` change from rollups to summaries. */
export function rollupsUntil({ expiry }: Cohort): number {
  return Math.ceil(expiredUntil(expiry) / HOUR_SECONDS) * HOUR_SECONDS;
}

export class HistoryReader {
  hasUsedRollups = false;
  /** The ranges in which the sink has not received the reports that expired. */
  readonly uncovered: TimeRange[] = [];
  readonly #samples: MetricReader;

  /** @param metrics series selectors; empty selects all series. */
  constructor(
    private readonly context: QueryContext,
    private readonly cohort: Cohort,
    private readonly metrics: readonly string[],
    private readonly sink: SeriesSink,
  ) {
    this.#samples = new MetricReader(context, metrics, sink);
  }

  async read(tiers: Tiers, { start, end }: TimeRange): Promise<void> {
    const { hostIds } = this.cohort;
    if (start >= end) return;
    if (tiers === 'imported+rollups') {
      await this.#samples.readImported({ start, end, hostIds }, true);
      for (const span of this.#samples.unusable) this.uncovered.push(span);
      return;
    }
    if (tiers === 'imported') {
      // Rollups may serve the expired range of a metric that only reports have.
      const hasSamples = await this.#samples.readImported({ start, end, hostIds }, false);
      if (hasSamples) this.uncovered.push({ start, end });
      return;
    }
    if (tiers === 'reports') {
      this.uncovered.push({ start, end });
      return this.#scan({ start, end, hostIds });
    }
    if (tiers === 'summaries+rollups') {
      const boundary = rollupsUntil(this.cohort);
      await this.read('rollups', { start, end: Math.min(end, boundary) });
      return this.#readSummariesAndRestored({ start: Math.max(start, boundary), end });
    }
    await this.#readPieces(tiers, { start, end });
  }

  async #readPieces(
    tier: 'rollups' | 'summaries',
    range: TimeRange,
    beforePiece?: (piece: Piece) => Promise<void>,
  ): Promise<void> {
    const { hostIds, expiry } = this.cohort;
    const request = { ...range, hostIds, metrics: this.metrics, expiry };
    for await (const { pieces, uncovered } of this.context.read(tier, request, hostIds)) {
      this.uncovered.push(...uncovered);
      for (const piece of inTimeOrder(pieces)) {
        await beforePiece?.(piece);
        if (piece.kind === 'raw') await this.#scan(piece);
        else if (piece.kind === 'window') await this.#addWindow(piece);
        else await this.#addHours(piece);
        if (this.sink.isFull?.() === true) return;
      }
    }
  }

  /**
   * Restored rollups have no summaries, and precede all reports of their host. So they are read just before
   * the host's first piece, and a host that has a summary in the first hour costs no read.
   */
  async #readSummariesAndRestored({ start, end }: TimeRange): Promise<void> {
    if (start >= end) return;
    const unseen = new Set(this.cohort.hostIds);
    await this.#readPieces('summaries', { start, end }, async (piece) => {
      if (unseen.size === 0 || piece.kind === 'hours') return;
      const parts = piece.kind === 'raw' ? [piece] : piece.tables;
      const hostIds = parts.flatMap((part) => part.hostIds.filter((hostId) => unseen.has(hostId)));
      for (const hostId of hostIds) unseen.delete(hostId);
      await this.#addRestored(hostIds, { start, end: piece.kind === 'raw' ? end : piece.start });
    });
    await this.#addRestored([...unseen], { start, end });
  }

  async #addRestored(hostIds: readonly string[], range: TimeRange): Promise<void> {
    const { sampleRange = range } = this.sink;
    const start = Math.ceil(Math.max(range.start, sampleRange.start) / HOUR_SECONDS) * HOUR_SECONDS;
    const end = Math.min(range.end, sampleRange.end);
    if (hostIds.length === 0 || start + HOUR_SECONDS > end) return;
    const { metrics, cohort } = this;
    const request = { start, end, hostIds, metrics, expiry: cohort.expiry, onlyRestored: true } as const;
    for await (const { pieces } of this.context.read('rollups', request, hostIds))
      for (const piece of pieces)
        if (piece.kind === 'hours' && piece.isRestored === true) await this.#addHours(piece);
  }

  async #addWindow({ start, tables }: WindowPiece): Promise<void> {
    for (const { hostIds, keys, stats } of tables) {
      for (const [column, key] of keys.entries()) {
        const own = stats[column] as Float64Array;
        for (let row = 0; row < hostIds.length; row++) {
          const hostId = hostIds[row] as string;
          if (hostId !== '' && own[row * STATS] !== 0)
            this.sink.addSummary?.(hostId, key, start, own, row * STATS);
        }
        const pause = this.context.checkpoint(hostIds.length * SUMMARY_WORK);
        if (pause !== undefined) await pause;
      }
    }
  }

  async #addHours({ hostId, start, end, hours }: HoursPiece): Promise<void> {
    const { sink } = this;
    if (hours.some(({ keys }) => keys.some((key) => sink.acceptsRollups?.(key) === false))) {
      this.uncovered.push({ start, end });
      return this.#scan({ start, end, hostIds: [hostId] });
    }
    this.hasUsedRollups = true;
    sink.addHours?.(hours);
    let summaries = 0;
    for (const { start: time, keys, stats } of hours) {
      summaries += keys.length;
      for (const [column, key] of keys.entries())
        if (stats[column * STATS] !== 0) sink.addSummary?.(hostId, key, time, stats, column * STATS);
    }
    await this.context.checkpoint(summaries * SUMMARY_WORK);
  }

  /** Scans a range in slabs, and jumps over the stretches without reports. */
  async #scan({ hostIds, ...piece }: Omit<RawPiece, 'kind'>): Promise<void> {
    const { sampleRange = piece } = this.sink;
    const [start, end] = [Math.max(piece.start, sampleRange.start), Math.min(piece.end, sampleRange.end)];
    const samples = Math.min(SLAB_SAMPLES_MAX, this.context.limits.memoryBytesMax / SLAB_BYTES_PER_SAMPLE);
    const slabSeconds = Math.max(SLAB_SECONDS_MIN, samples / this.cohort.samplesPerSecond);
    for (let from = start; from < end && this.sink.isFull?.() !== true;) {
      const to = Math.min(end, from + slabSeconds);
      const hasReports = await this.#samples.readReports({ start: from, end: to, hostIds });
      from = hasReports || to === end ? to : await this.#firstTimestamp({ start: to, end, hostIds });
    }
  }

  /** The timestamp of the first report of any of the hosts in the range, or its end if there is none. */
  async #firstTimestamp({ start, end, hostIds }: Omit<RawPiece, 'kind'>): Promise<number> {
    const { context, metrics } = this;
    const ranges = hostIds.map((hostId) => ({ hostId, partition: context.partitionOf(hostId), start, end }));
    let first = end;
    for await (const batch of context.read('reports', { ranges, metrics, pick: 'first', limit: 1 }, hostIds))
      for (const { reports } of batch.results) first = Math.min(first, reports.rows[0]?.timestamp ?? end);
    return first;
  }
}

/** Sorts pieces by their start, and merges raw pieces of the same range so that one scan serves them. */
function inTimeOrder(pieces: readonly Piece[]): Piece[] {
  const raw = new Map<string, RawPiece>();
  for (const piece of pieces) {
    if (piece.kind !== 'raw') continue;
    const range = `${piece.start} ${piece.end}`;
    raw.set(range, { ...piece, hostIds: (raw.get(range)?.hostIds ?? []).concat(piece.hostIds) });
  }
  return [...pieces.filter(({ kind }) => kind !== 'raw'), ...raw.values()].sort((a, b) => a.start - b.start);
}
