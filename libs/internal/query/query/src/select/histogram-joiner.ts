/**
 * Joins the parts of native histograms with their anchors, and passes all other series on.
 * The parts of a histogram precede its anchor, unless it has no labels. Such an anchor waits for the end of
 * its host.
 */
import { firstAbove } from '@ringwatch/promql/internal';
import { hostOfSeries, isPartKey, joinParts, parsePartKey, type PartSeries } from '@ringwatch/samples';
import { bytesOfSeries, type KeyedSeries } from '../model/rolled-series.ts';
import { createBatch, type Batch } from '../sources/batch.ts';
import type { QueryContext } from '../sources/query-context.ts';
import type { SeriesRequest } from '../sources/source.ts';
import { hasExpiredSamples, isSummarised, withoutExpiredFloats } from './exact-samples.ts';
import { describeSeries, type WarningSink } from './warnings.ts';

const HOST_WITHOUT_LABELS = hostOfSeries(() => undefined);

/** A series that is not complete yet, with the batch that it came in. */
interface Deferred {
  readonly batch: Pick<Batch, 'host' | 'origin' | 'unit'>;
  readonly series: KeyedSeries;
}

export class HistogramJoiner {
  /** By the key of their anchor. */
  readonly #parts = new Map<string, (PartSeries & KeyedSeries)[]>();
  #unlabelled: Deferred[] = [];
  #hostId: string | undefined;
  #heldBytes = 0;

  constructor(
    private readonly context: QueryContext,
    private readonly request: SeriesRequest,
    private readonly warn: WarningSink | undefined,
  ) {}

  /** Hot path. */
  add(batches: readonly Batch[]): readonly Batch[] {
    const isIdle = this.#parts.size === 0 && this.#unlabelled.length === 0;
    if (isIdle && !batches.some(mayHaveHistograms)) return batches;
    const complete: Batch[] = [];
    for (const batch of batches) {
      if (batch.origin !== 'imported' || batch.host.hostId !== this.#hostId) this.#endHost(complete);
      this.#hostId = batch.host.hostId;
      complete.push(batch.origin === 'imported' ? this.#addImported(batch) : batch);
    }
    return complete;
  }

  get isEmpty(): boolean {
    return this.#unlabelled.length === 0;
  }

  /** Returns the remaining series. Call it after the last batch. */
  finish(): Batch[] {
    const complete: Batch[] = [];
    this.#endHost(complete);
    return complete;
  }

  #addImported(batch: Batch): Batch {
    const complete: KeyedSeries[] = [];
    for (const series of batch.series) {
      const key = parsePartKey(series.key);
      if (key !== undefined) this.#hold(key.anchor, { ...series, part: key.part });
      else if (series.key.includes('{')) complete.push(this.#join(series));
      else {
        this.#unlabelled.push({ batch, series });
        this.#charge(bytesOfSeries(series));
      }
    }
    return createBatch(batch, complete, batch.targets);
  }

  #hold(anchor: string, part: PartSeries & KeyedSeries): void {
    this.#parts.getOrInsert(anchor, []).push(part);
    this.#charge(bytesOfSeries(part));
  }

  #charge(bytes: number): void {
    this.#heldBytes += bytes;
    this.context.checkMemory(this.#heldBytes);
  }

  /** Parts without an anchor belong to a write that was never acknowledged. */
  #endHost(complete: Batch[]): void {
    const [first] = this.#unlabelled;
    const joined = this.#unlabelled.map(({ series }) => this.#join(series));
    if (first !== undefined) complete.push(createBatch(first.batch, joined));
    this.#unlabelled = [];
    this.#parts.clear();
    this.#heldBytes = 0;
  }

  #join(series: KeyedSeries): KeyedSeries {
    const { key, labels } = series;
    const parts = this.#parts.get(key);
    if (parts === undefined) return series;
    this.#parts.delete(key);
    for (const part of parts) this.#heldBytes -= bytesOfSeries(part);
    // A source cannot know that the floats which it has summarised continue as histograms in another source.
    if ([series, ...parts].some((one) => isSummarised(this.request, one)))
      return { ...series, lacksSamples: true };
    const anchor = withoutExpiredFloats(series, parts);
    if (hasExpiredSamples(this.request, anchor)) this.warn?.('expired', describeExpired(series));
    const { tornMs, ...samples } = joinParts(anchor, parts);
    const joined = { key, labels, ...samples };
    const tornInRange = tornMs.find((timeMs) => this.#isNeeded(timeMs, joined));
    if (tornInRange === undefined) return joined;
    // The sample before a torn sample replaces it, and a source may have omitted that sample.
    const { firstInstantMs = -Infinity } = this.request;
    if (tornInRange <= firstInstantMs && tornInRange === anchor.timestamps[0])
      return { ...series, lacksSamples: true };
    this.warn?.('torn', describeTorn(series, tornInRange));
    return joined;
  }

  /** Sources may return further samples, and need not return them for all parts. */
  #isNeeded(timeMs: number, { timestamps }: KeyedSeries): boolean {
    const { startMs, endMs, steps, firstInstantMs = -Infinity } = this.request;
    if (timeMs < startMs || timeMs > endMs) return false;
    if (steps !== undefined && (endMs - timeMs) % steps.everyMs >= steps.widthMs) return false;
    const nextMs = timestamps[firstAbove(timestamps, timeMs)] ?? Infinity;
    return nextMs > firstInstantMs;
  }
}

function mayHaveHistograms(batch: Batch): boolean {
  if (batch.origin !== 'imported') return false;
  return batch.host.hostId === HOST_WITHOUT_LABELS || batch.series.some(({ key }) => isPartKey(key));
}

function describeExpired(series: KeyedSeries): string {
  return (
    `PromQL warning: the samples of the histogram ${describeSeries(series)} that are older than ` +
    'the retention are omitted, because histograms have no rollups; raise the retention, or record the ' +
    'quantiles with a rule'
  );
}

function describeTorn(series: KeyedSeries, timeMs: number): string {
  return (
    `PromQL warning: the sample of the histogram ${describeSeries(series)} at ` +
    `${new Date(timeMs).toISOString()} is incomplete and is omitted; check whether two senders write this ` +
    'series, or a restore is running'
  );
}
