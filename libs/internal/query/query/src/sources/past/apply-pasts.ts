/** Rewrites a stream of batches with the pasts of its hosts. It keeps the order of the batches. */
import { SOURCE_BY_METRIC, SOURCE_COMPLETE_KEYS, SOURCE_COMPLETE_METRIC } from '@ringwatch/metrics';
import { METRIC_NAME } from '@ringwatch/promql';
import type { TimeSpan } from '@ringwatch/series-index';
import { nameMatcher } from '../../model/alias-selector.ts';
import { findLabelSpans, findSilenceEnds, type Past } from '../../model/past.ts';
import { bytesOfSeries, type KeyedSeries } from '../../model/rolled-series.ts';
import { SeriesFilter } from '../../model/series-filter.ts';
import { UP } from '../../model/up.ts';
import { countSeriesIn, createBatch, type Batch } from '../batch.ts';
import { RegexMatchers } from '../regex-matchers.ts';
import type { BatchStream, SeriesRequest, SourceRead } from '../source.ts';
import { placeRollups } from './place-rollups.ts';
import { addMarkers, findFirstLapse, findSubjectEnds, sourceOf, withoutRuns } from './series-ends.ts';
import { splitSeries } from './split-labels.ts';

/** The batches that wait for one read of the complete reports. */
const HELD_BYTES_MAX = 4 * 1024 * 1024;
const SERIES_BYTES = 500;
const SERIES_WORK = 50;
const COMPLETE_MATCHERS = [nameMatcher(SOURCE_COMPLETE_METRIC)];

interface Pasts {
  readonly pasts: readonly Past[];
  /** These hosts were selected without the matchers of their labels. */
  readonly relabelled: readonly Past[];
  /** The time in which changes and ends affect the result. */
  readonly span: TimeSpan;
  readonly marksEnds: boolean;
}

/** By host id and source: the times of the reports in which that source was complete. */
type CompleteTimes = ReadonlyMap<string, Float64Array>;

export async function* applyPasts(
  read: SourceRead<SeriesRequest>,
  stream: BatchStream,
  pasts: Pasts,
): BatchStream {
  const rewriter = new Rewriter(read, pasts);
  let held: Batch[] = [];
  let bytes = 0;
  for await (const batches of stream) {
    for (const batch of batches) {
      held.push(batch);
      if (!rewriter.findsLapses(batch)) continue;
      bytes += countSeriesIn(batch) * SERIES_BYTES;
      for (const series of batch.table === undefined ? batch.series : []) bytes += bytesOfSeries(series);
    }
    if (bytes > 0 && bytes < HELD_BYTES_MAX) continue;
    yield await rewriter.rewrite(held);
    held = [];
    bytes = 0;
  }
  if (held.length > 0) yield await rewriter.rewrite(held);
}

class Rewriter {
  readonly #pasts: ReadonlyMap<string, Past>;
  readonly #relabelled: ReadonlySet<Past>;
  readonly #regexes: RegexMatchers;
  readonly #filter: SeriesFilter;
  /** The series that lack some reports of their host. */
  readonly #lapsed = new Set<KeyedSeries>();
  readonly #lapsedHosts = new Set<string>();
  readonly #lapsedSources = new Set<string>();
  #lapsedFromMs = Infinity;

  constructor(
    private readonly read: SourceRead<SeriesRequest>,
    private readonly options: Pasts,
  ) {
    this.#pasts = new Map(options.pasts.map((past) => [past.hostId, past]));
    this.#relabelled = new Set(options.relabelled);
    this.#regexes = new RegexMatchers(
      read.context,
      options.relabelled.length > 0 ? read.request.matchers : [],
    );
    this.#filter = new SeriesFilter(this.#regexes.plain);
  }

  /** Notes the series whose subject may have ended. @returns whether any series waits for {@link rewrite}. */
  findsLapses(batch: Batch): boolean {
    const past = this.#pastOf(batch);
    if (past === undefined || !this.options.marksEnds || !mayHaveSource(batch)) return this.#lapsed.size > 0;
    for (const series of batch.series) {
      const source = sourceOf(series);
      const fromMs = source === undefined ? Infinity : findFirstLapse(series, past, this.read.request);
      if (source === undefined || fromMs === Infinity) continue;
      this.#lapsed.add(series);
      this.#lapsedHosts.add(past.hostId);
      this.#lapsedSources.add(source);
      this.#lapsedFromMs = Math.min(this.#lapsedFromMs, fromMs);
    }
    return this.#lapsed.size > 0;
  }

  async rewrite(batches: readonly Batch[]): Promise<Batch[]> {
    const completeTimes = this.#lapsed.size === 0 ? new Map() : await this.#readCompleteTimes();
    const rewritten: Batch[] = [];
    for (const batch of batches) {
      const past = this.#pastOf(batch);
      if (batch.origin === 'imported') {
        rewritten.push(this.#withReports(batch));
        continue;
      }
      const ended =
        past !== undefined && this.options.marksEnds ? this.#markEnds(batch, past, completeTimes) : batch;
      rewritten.push(
        past !== undefined && this.#relabelled.has(past) ? await this.#split(ended, past) : ended,
      );
      if (ended !== batch) await this.read.context.checkpoint(countSeriesIn(batch) * SERIES_WORK);
    }
    for (const noted of [this.#lapsed, this.#lapsedHosts, this.#lapsedSources]) noted.clear();
    this.#lapsedFromMs = Infinity;
    return rewritten;
  }

  /** The reports of a relabelled host follow, even if the read of its imported series has skipped them. */
  #withReports(batch: Batch): Batch {
    const { hostId, skipsReports = false } = batch.host;
    const past = skipsReports ? this.#pasts.get(hostId) : undefined;
    return past !== undefined && this.#relabelled.has(past) ? { ...batch, host: { hostId } } : batch;
  }

  #pastOf({ origin, host }: Batch): Past | undefined {
    return origin === 'reported' ? this.#pasts.get(host.hostId) : undefined;
  }

  #markEnds(batch: Batch, past: Past, completeTimes: CompleteTimes): Batch {
    const silencesMs = findSilenceEnds(past, this.options.span, this.read.context.nowMs());
    if (silencesMs.length === 0 && batch.kind === 'samples' && !this.#lapsedHosts.has(past.hostId))
      return batch;
    const series = batch.series.map((stored) => {
      // The computed `up` continues a reported one.
      if (stored.key === UP) return stored;
      const one = placeRollups(withoutRuns(stored), past);
      const complete = this.#lapsed.has(stored)
        ? completeTimes.get(`${past.hostId} ${sourceOf(one)}`)
        : undefined;
      return addMarkers(
        one,
        complete === undefined ? silencesMs : [...silencesMs, ...findSubjectEnds(one, complete)],
      );
    });
    return createBatch(batch, series);
  }

  async #split(batch: Batch, past: Past): Promise<Batch> {
    const { span, marksEnds } = this.options;
    const spans = findLabelSpans(past, span).filter(({ target }) => this.#filter.mayMatchHost(target));
    const series: KeyedSeries[] = [];
    for (const whole of spans.length === 0 ? [] : batch.series) {
      series.push(
        ...splitSeries(whole, spans, span, marksEnds).filter(({ labels }) => this.#filter.matches(labels)),
      );
      await this.read.context.checkpoint(spans.length * SERIES_WORK + whole.values.length);
    }
    return createBatch(batch, await this.#regexes.filter(series, ({ labels }) => labels));
  }

  /** The newest report at each step is enough, unless its source was incomplete. */
  async #readCompleteTimes(isExact = false): Promise<CompleteTimes> {
    const { request, feedback } = this.read;
    const keys = new Set(Array.from(this.#lapsedSources, (source) => SOURCE_COMPLETE_KEYS.get(source)));
    const inner: SeriesRequest = {
      ...request,
      matchers: COMPLETE_MATCHERS,
      hostIds: [...this.#lapsedHosts],
      origin: 'reported',
      startMs: Math.max(request.startMs, this.#lapsedFromMs),
      rollups: undefined,
      firstInstantMs: isExact ? undefined : request.firstInstantMs,
      ignoresExpiry: true,
    };
    const stream = this.read.selectWrapped(inner, {
      condenserOf: isExact ? undefined : feedback.condenserOf,
      wants: (_, key) => keys.has(key),
    });
    const times = new Map<string, Float64Array>();
    let hasIncomplete = false;
    for await (const batches of stream)
      for (const { host, series } of batches)
        for (const { labels, timestamps, values } of series.map(withoutRuns)) {
          // The host may have a label of that name.
          const source = labels['exported_source'] ?? labels['source'];
          if (source === undefined || !this.#lapsedSources.has(source)) continue;
          hasIncomplete ||= values.some((value) => value !== 1);
          times.set(
            `${host.hostId} ${source}`,
            timestamps.filter((_, row) => values[row] === 1),
          );
        }
    if (hasIncomplete && !isExact) return this.#readCompleteTimes(true);
    return times;
  }
}

/** A table stays in the kernel's memory if none of its metrics has a source. */
function mayHaveSource({ table }: Batch): boolean {
  if (table === undefined) return true;
  for (let column = 0; column < table.size; column++)
    if (SOURCE_BY_METRIC.has(table.label(column, METRIC_NAME) ?? '')) return true;
  return false;
}
