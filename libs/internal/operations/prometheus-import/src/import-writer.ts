/** Writes the series of one read as samples or as rollups, in requests of a bounded size. */
import { sleep, toFault, type Clock, type Fault } from '@ringwatch/kernel';
import { isCounter, metricName, type RollupRecord } from '@ringwatch/metrics';
import {
  appendSamples,
  checkRollupKey,
  encodeSampleBatch,
  HostAnchors,
  recordOfPage,
  RollupDay,
  roundSums,
  SampleBatch,
  samplesWithin,
  splitSamples,
  type MetricMetadata,
  type Rollup,
} from '@ringwatch/samples';
import { HistogramRequest } from './histogram-request.ts';
import type { SourceSeries } from './prometheus-source.ts';

export interface WriteResult {
  readonly written: number;
  readonly refused: number;
  readonly firstRefusal?: { readonly reason: string; readonly detail: string } | undefined;
}

/** The cluster. All writes are idempotent, and retry temporary failures. */
export interface ImportTarget {
  /** @param batch the result of `encodeSampleBatch`. */
  writeSamples(batch: Buffer): Promise<WriteResult>;
  /** @param request a remote_write 1.0 request with only native histograms. */
  writeHistograms(request: Buffer): Promise<WriteResult>;
  mergeRollups(hostId: string, records: readonly RollupRecord[]): Promise<void>;
  retentionMsOf(hostId: string): number;
}

export interface WriterOptions {
  readonly target: ImportTarget;
  readonly clock: Clock;
  readonly samplesPerSecond: number;
  readonly warn: (message: string) => void;
}

type RollupsByKey = Map<string, Rollup[]>;

const REQUEST_SAMPLES = 50_000;
const REQUEST_KEY_CHARS = 512 * 1024;
const ROLLUP_REQUEST_BYTES = 512 * 1024;
const BUFFERED_SERIES = 2_048;
const QUOTA_WAIT_MS = 30_000;
/** A long history can exhaust the hourly quota of new hosts. A rate limit refuses only histograms. */
const QUOTA_REASONS = ['new_hosts_quota', 'too_many_reports_per_second'];

export class ImportWriter {
  readonly totals = { written: 0, rolledUp: 0, refused: 0 };
  /** The first message of each reason. */
  readonly refusals = new Map<string, string>();
  /** The metrics with native histograms that are older than the retention, and have no rollups. */
  readonly expiredHistograms = new Set<string>();
  #nextReadMs = 0;

  constructor(private readonly options: WriterOptions) {}

  async writeMetadata(metadata: readonly MetricMetadata[]): Promise<void> {
    for (const portion of splitSamples([], metadata))
      await this.options.target.writeSamples(encodeSampleBatch([], portion.metadata));
  }

  /** Skips the samples that have expired. */
  async writeSamples(source: AsyncIterable<SourceSeries>): Promise<void> {
    const { target, clock } = this.options;
    let batch = new SampleBatch();
    let samples = 0;
    let keyChars = 0;
    const flush = async (): Promise<void> => {
      this.#count(await this.#sendFloats(batch));
      batch = new SampleBatch();
      samples = 0;
      keyChars = 0;
    };
    let histograms = new HistogramRequest();
    const flushHistograms = async (): Promise<void> => {
      const request = histograms.encode();
      histograms = new HistogramRequest();
      this.#count(await this.#send(() => target.writeHistograms(request)));
    };
    for await (const read of source) {
      const startMs = clock.nowMs() - target.retentionMsOf(read.hostId);
      const { labels = {}, samples: histogramSamples = [] } = read.histograms ?? {};
      for (const sample of histogramSamples) {
        if (sample.timeMs < startMs) continue;
        await this.#pace(1);
        histograms.add(labels, sample);
        if (histograms.isFull) await flushHistograms();
      }
      const series = samplesWithin(read, { startMs, endMs: Infinity });
      if (series === undefined) continue;
      const { key, timestamps, values, stale } = series;
      await this.#pace(timestamps.length);
      for (let i = 0; i < timestamps.length; i++) {
        batch.of(read.hostId).add(key, timestamps[i] as number, values[i] as number, stale?.[i] === 1);
        samples++;
        if (samples === REQUEST_SAMPLES) await flush();
      }
      keyChars += key.length;
      if (keyChars >= REQUEST_KEY_CHARS) await flush();
    }
    if (samples > 0) await flush();
    if (!histograms.isEmpty) await flushHistograms();
  }

  /** @param source samples of the UTC day that begins at `dayMs`. */
  async writeRollups(source: AsyncIterable<SourceSeries>, dayMs: number): Promise<void> {
    const byHost = new Map<string, RollupsByKey>();
    let buffered = 0;
    let previousKey = '';
    const flush = async (): Promise<void> => {
      for (const [hostId, byKey] of byHost) await this.#merge(hostId, dayMs, byKey);
      byHost.clear();
      buffered = 0;
    };
    for await (const series of source) {
      this.#noteExpiredHistograms(series);
      if (buffered >= BUFFERED_SERIES && series.key !== previousKey) await flush();
      await this.#pace(series.timestamps.length);
      const byKey = byHost.get(series.hostId) ?? new Map<string, Rollup[]>();
      const rollups = byKey.get(series.key) ?? [];
      appendSamples(rollups, series);
      if (rollups.length === 0) continue;
      byKey.set(series.key, rollups);
      byHost.set(series.hostId, byKey);
      previousKey = series.key;
      buffered++;
    }
    await flush();
  }

  /** The rollups reach into the retention, whose histograms are stored. */
  #noteExpiredHistograms({ key, hostId, histograms }: SourceSeries): void {
    const { target, clock } = this.options;
    const [first] = histograms?.samples ?? [];
    if (first !== undefined && first.timeMs < clock.nowMs() - target.retentionMsOf(hostId))
      this.expiredHistograms.add(metricName(key));
  }

  async #merge(hostId: string, dayMs: number, byKey: RollupsByKey): Promise<void> {
    let samples = 0;
    for (const [key, rollups] of byKey) {
      const count = rollups.reduce((sum, rollup) => sum + rollup.count, 0);
      const fault = keyFaultOf(key);
      if (fault === undefined) samples += count;
      else {
        this.totals.refused += count;
        this.#recordRefusal(fault);
        byKey.delete(key);
      }
      for (const rollup of rollups) roundSums(rollup, isCounter(key));
    }
    const day = await RollupDay.open(dayMs, [], undefined);
    const pages = await day.encode(byKey, (_own, added) => added);
    const anchors = new HostAnchors(hostId);
    for (const page of pages) anchors.add(page);
    const batch = new SampleBatch();
    for (const { key, timeMs, value } of anchors.all) batch.of(hostId).add(key, timeMs, value);
    // The anchors also show whether the cluster accepts this host from this client.
    const { refused } = await this.#sendFloats(batch);
    if (refused === 0)
      for (const records of inRequests(pages.map(recordOfPage)))
        await this.options.target.mergeRollups(hostId, records);
    this.totals[refused === 0 ? 'rolledUp' : 'refused'] += samples;
  }

  #count({ written, refused }: WriteResult): void {
    this.totals.written += written;
    this.totals.refused += refused;
  }

  #sendFloats(batch: SampleBatch): Promise<WriteResult> {
    const bytes = encodeSampleBatch(batch.hosts, []);
    return this.#send(() => this.options.target.writeSamples(bytes));
  }

  /** Waits while a quota is exhausted. */
  async #send(write: () => Promise<WriteResult>): Promise<WriteResult> {
    const { clock, warn } = this.options;
    let result = await write();
    while (result.firstRefusal !== undefined && QUOTA_REASONS.includes(result.firstRefusal.reason)) {
      warn(`${result.firstRefusal.detail}; waiting for the quota`);
      await sleep(clock, QUOTA_WAIT_MS);
      result = await write();
    }
    if (result.firstRefusal !== undefined) this.#recordRefusal(result.firstRefusal);
    return result;
  }

  #recordRefusal({ reason, detail }: NonNullable<WriteResult['firstRefusal']>): void {
    if (this.refusals.has(reason)) return;
    this.refusals.set(reason, detail);
    this.options.warn(`refused: ${detail}`);
  }

  async #pace(samples: number): Promise<void> {
    const { clock, samplesPerSecond } = this.options;
    const nowMs = clock.monotonicMs();
    this.#nextReadMs = Math.max(this.#nextReadMs, nowMs - 1_000) + (1_000 * samples) / samplesPerSecond;
    if (this.#nextReadMs > nowMs) await sleep(clock, this.#nextReadMs - nowMs);
  }
}

/** One invalid key would make the broker refuse its whole page. */
function keyFaultOf(key: string): Fault | undefined {
  try {
    checkRollupKey(key);
    return undefined;
  } catch (error) {
    return toFault(error);
  }
}

function inRequests(records: readonly RollupRecord[]): RollupRecord[][] {
  const requests: RollupRecord[][] = [];
  let bytes = Infinity;
  for (const record of records) {
    const size = record.data.length + record.schemas.join().length;
    if (bytes + size > ROLLUP_REQUEST_BYTES) {
      requests.push([]);
      bytes = 0;
    }
    requests.at(-1)?.push(record);
    bytes += size;
  }
  return requests;
}
