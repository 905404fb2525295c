/**
 * Joins the parts of native histograms with their anchors, and passes all other series on.
 *
 * 1. The parts of a histogram precede its anchor, unless it has no labels. Such an anchor waits for the end
 *    of its host.
 * 2. The head has no snapshots, so a sample that arrives during a query may lack the cells that were already
 *    read. A series that looks torn is therefore read once more, after all other series.
 */
import type { Matcher } from '@ringwatch/promql';
import { firstAbove } from '@ringwatch/promql/internal';
import { hostOfSeries, isPartKey, joinParts, parsePartKey, type PartSeries } from '@ringwatch/samples';
import { bytesOfSeries, type KeyedSeries } from '../model/rolled-series.ts';
import { createBatch, type Batch } from '../sources/batch.ts';
import type { QueryContext } from '../sources/query-context.ts';
import type { SeriesRequest } from '../sources/source.ts';
import { hasExpiredSamples, requireSamples, withoutExpiredFloats } from './exact-samples.ts';
import { Planner } from './planner.ts';
import { describeSeries, type WarningSink } from './warnings.ts';

/** Later series that look torn are taken as torn. */
const SECOND_READS_MAX = 100;
const HOST_WITHOUT_LABELS = hostOfSeries(() => undefined);

/** A series that is not complete yet, with the batch that it came in. */
interface Deferred {
  readonly batch: Pick<Batch, 'host' | 'origin' | 'unit'>;
  readonly series: KeyedSeries;
}

export class HistogramJoiner {
  /** By the key of their anchor. */
  readonly #parts = new Map<string, (PartSeries & KeyedSeries)[]>();
  readonly #doubtful: Deferred[] = [];
  #unlabelled: Deferred[] = [];
  #hostId: string | undefined;
  #heldBytes = 0;

  constructor(
    private readonly context: QueryContext,
    private readonly request: SeriesRequest,
    private readonly warn: WarningSink | undefined,
    private readonly secondReadsMax = SECOND_READS_MAX,
  ) {}

  /** Hot path. @throws {AllSamplesNeeded} if a source has summarised a histogram. */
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
    return this.#unlabelled.length === 0 && this.#doubtful.length === 0;
  }

  /** Returns the remaining series. Call it after the last batch. */
  async finish(): Promise<Batch[]> {
    const complete: Batch[] = [];
    this.#endHost(complete);
    for (const doubtful of this.#doubtful)
      complete.push(createBatch(doubtful.batch, await this.#readAgain(doubtful)));
    return complete;
  }

  #addImported(batch: Batch): Batch {
    const complete: KeyedSeries[] = [];
    for (const series of batch.series) {
      const key = parsePartKey(series.key);
      if (key !== undefined) this.#hold(key.anchor, { ...series, part: key.part });
      else if (series.key.includes('{')) complete.push(...this.#join({ batch, series }));
      else {
        this.#unlabelled.push({ batch, series });
        this.#charge(bytesOfSeries(series));
      }
    }
    return createBatch(batch, complete, batch.targets);
  }

  #hold(anchor: string, part: PartSeries & KeyedSeries): void {
    requireSamples(this.request, part);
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
    const joined = this.#unlabelled.flatMap((deferred) => this.#join(deferred));
    if (first !== undefined) complete.push(createBatch(first.batch, joined));
    this.#unlabelled = [];
    this.#parts.clear();
    this.#heldBytes = 0;
  }

  /** Returns the complete series, or nothing if it must be read again. */
  #join({ batch, series }: Deferred): KeyedSeries[] {
    const { key, labels } = series;
    const parts = this.#parts.get(key);
    if (parts === undefined) return [series];
    this.#parts.delete(key);
    for (const part of parts) this.#heldBytes -= bytesOfSeries(part);
    requireSamples(this.request, series);
    const anchor = withoutExpiredFloats(series, parts);
    if (hasExpiredSamples(this.request, anchor)) this.warn?.('expired', describeExpired(series));
    const { tornMs, ...samples } = joinParts(anchor, parts);
    const joined = { key, labels, ...samples };
    const tornInRange = tornMs.find((timeMs) => this.#isNeeded(timeMs, joined));
    const isDoubtful = tornInRange !== undefined || endsWithFloat(joined);
    if (isDoubtful && this.#doubtful.length < this.secondReadsMax) {
      const { host, origin, unit } = batch;
      this.#doubtful.push({ batch: { host, origin, unit }, series });
      return [];
    }
    if (tornInRange !== undefined) this.warn?.('torn', describeTorn(series, tornInRange));
    return [joined];
  }

  /** Sources may return further samples, and need not return them for all parts. */
  #isNeeded(timeMs: number, { timestamps }: KeyedSeries): boolean {
    const { startMs, endMs, steps, firstInstantMs = -Infinity } = this.request;
    if (timeMs < startMs || timeMs > endMs) return false;
    if (steps !== undefined && (endMs - timeMs) % steps.everyMs >= steps.widthMs) return false;
    const nextMs = timestamps[firstAbove(timestamps, timeMs)] ?? Infinity;
    return nextMs > firstInstantMs;
  }

  /** It also reads the samples before the newest one, which replace that sample if it is torn. */
  async #readAgain({ batch, series }: Deferred): Promise<KeyedSeries[]> {
    const { context } = this;
    const matchers = Object.entries(series.labels).map(([name, value]): Matcher => ({
      name,
      type: '=',
      value,
    }));
    const request: SeriesRequest = {
      ...this.request,
      matchers,
      hostIds: [batch.host.hostId],
      origin: 'imported',
      firstInstantMs: undefined,
    };
    const isOwn = ({ key }: KeyedSeries): boolean => (parsePartKey(key)?.anchor ?? key) === series.key;
    const joiner = new HistogramJoiner(context, this.request, this.warn, 0);
    const found: Batch[] = [];
    for await (const batches of new Planner(context, request).select(context.sources.stored))
      found.push(...joiner.add(batches.map((one) => createBatch(one, one.series.filter(isOwn)))));
    found.push(...(await joiner.finish()));
    return found.flatMap((one) => one.series);
  }
}

function mayHaveHistograms(batch: Batch): boolean {
  if (batch.origin !== 'imported') return false;
  return batch.host.hostId === HOST_WITHOUT_LABELS || batch.series.some(({ key }) => isPartKey(key));
}

/** True if the anchor's last sample has no cells, although the series has parts. */
function endsWithFloat({ values, stale, histograms }: KeyedSeries): boolean {
  return values.length > 0 && histograms?.at(-1) === undefined && stale?.at(-1) !== 1;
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
