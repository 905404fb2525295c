/** Writes the series of one read as samples or as rollups, in requests of a bounded size. */
import { sleep, toFault, type Clock, type Fault } from '@ringwatch/kernel';
import { isCounter, type RollupRecord } from '@ringwatch/metrics';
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
import type { SourceSeries } from './prometheus-source.ts';

export interface WriteResult {
  readonly written: number;
  readonly refused: number;
  readonly firstRefusal?: { readonly reason: string; readonly detail: string } | undefined;
}

/** The cluster. Both writes are idempotent, and retry temporary failures. */
export interface ImportTarget {
  /** @param batch the result of `encodeSampleBatch`. */
  writeSamples(batch: Buffer): Promise<WriteResult>;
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

export class ImportWriter {
  readonly totals = { written: 0, rolledUp: 0, refused: 0 };
  /** The first message of each reason. */
  readonly refusals = new Map<string, string>();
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
      const result = await this.#send(batch);
      this.totals.written += result.written;
      this.totals.refused += result.refused;
      batch = new SampleBatch();
      samples = 0;
      keyChars = 0;
    };
    for await (const read of source) {
      const series = samplesWithin(read, {
        startMs: clock.nowMs() - target.retentionMsOf(read.hostId),
        endMs: Infinity,
      });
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
    const { refused } = await this.#send(batch);
    if (refused === 0)
      for (const records of inRequests(pages.map(recordOfPage)))
        await this.options.target.mergeRollups(hostId, records);
    this.totals[refused === 0 ? 'rolledUp' : 'refused'] += samples;
  }

  /** Waits for the hourly quota of new hosts, which a long history can exhaust. */
  async #send(batch: SampleBatch): Promise<WriteResult> {
    const { target, clock, warn } = this.options;
    const bytes = encodeSampleBatch(batch.hosts, []);
    let result = await target.writeSamples(bytes);
    while (result.firstRefusal?.reason === 'new_hosts_quota') {
      warn(`${result.firstRefusal.detail}; waiting for the quota`);
      await sleep(clock, QUOTA_WAIT_MS);
      result = await target.writeSamples(bytes);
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
