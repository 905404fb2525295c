/** Reads the samples of a plan's matches from the head, host after host. */
import type { Labels } from '@ringwatch/promql';
import { SampleBuffer, type Samples, type TimeSpan } from '@ringwatch/series-index';
import type { KeyedSeries } from '../../model/rolled-series.ts';
import type { Batch } from '../batch.ts';
import { ClaimLost } from '../claim-lost.ts';
import type { SourceContext } from '../source-context.ts';
import type { BatchStream } from '../source.ts';
import type { CachedPart, HeadPlan, PlannedMatches } from './head-plan.ts';
import type { HostOrigin } from './host-origin.ts';
import type { LabelledSeries, Match } from './selections.ts';

/** The work that a series counts as, besides its samples. */
const SERIES_WORK = 50;
/** The work of one batch: a fraction of a millisecond. */
const BATCH_WORK = 20_000;

export class HeadCursor {
  readonly #buffer = new SampleBuffer();
  #head = 0;
  #match = 0;
  /** The match whose series are being read, and the position in them. */
  #open: Match | undefined;
  #series: readonly LabelledSeries[] | undefined;
  #position = 0;
  #work = 0;

  constructor(
    private readonly context: SourceContext,
    private readonly plan: HeadPlan,
  ) {}

  /** Yields the series that have samples, and pauses between batches. */
  async *batches(): BatchStream {
    const { context } = this;
    let batches: Batch[] = [];
    for (;;) {
      const need = this.#fill(batches);
      if (need === 'nothing') break;
      if (need === 'labels') {
        const match = this.#open as Match;
        await context.run(this.plan.selection.label(match));
        this.#series = match.labelled;
        continue;
      }
      yield batches;
      await context.checkpoint(this.#work);
      batches = [];
      this.#work = 0;
    }
    if (batches.length > 0) yield batches;
  }

  /** Reads a series of the current match. The head has no sample before its floor. @throws {ClaimLost} */
  read(id: number, span: TimeSpan = this.plan.request): Samples | undefined {
    const { head, floorMs, snapshot } = this.plan.heads[this.#head] as PlannedMatches;
    const { request } = this.plan;
    const isAffected = head.floorMs !== floorMs && request.startMs < head.floorMs;
    if (isAffected && head.mayHaveSamples(id, request.startMs, head.floorMs - 1))
      throw new ClaimLost('the head has evicted samples that a paused query was about to read');
    return (snapshot ?? head).read(id, span, this.#buffer, request.firstInstantMs);
  }

  #next(): Match | undefined {
    const { heads } = this.plan;
    while (heads[this.#head]?.matches.length === this.#match) {
      this.#head++;
      this.#match = 0;
    }
    return heads[this.#head]?.matches[this.#match++];
  }

  /** Hot path. Adds batches, and returns what it needs in order to continue. */
  #fill(batches: Batch[]): 'nothing' | 'labels' | 'pause' {
    for (;;) {
      if (this.#series !== undefined) this.#readSeries(batches, (this.#open as Match).origin, this.#series);
      if (this.#work >= BATCH_WORK) return 'pause';
      this.#series = undefined;
      this.#position = 0;
      this.#open = this.#next();
      if (this.#open === undefined) return 'nothing';
      if (this.#open.labelled.length === this.#open.ids.length) this.#series = this.#open.labelled;
      else if (this.#mayHaveSamples(this.#open)) return 'labels';
    }
  }

  #readSeries(batches: Batch[], host: HostOrigin, all: readonly LabelledSeries[]): void {
    const series: KeyedSeries[] = [];
    const targets: Labels[] = [];
    let sampleCount = 0;
    const cached = this.plan.cachedParts.get(host);
    for (; this.#position < all.length && this.#work < BATCH_WORK; this.#position++) {
      const { id, key, labels, target } = all[this.#position] as LabelledSeries;
      const samples = cached === undefined ? this.read(id) : this.#readJoined(id, key, cached);
      this.#work += SERIES_WORK;
      if (samples === undefined) continue;
      const { timestamps, values, stale } = samples;
      series.push({ key, labels, timestamps, values, stale });
      if (target !== targets.at(-1)) targets.push(target);
      sampleCount += values.length;
      this.#work += values.length;
    }
    if (series.length === 0) return;
    batches.push({
      kind: 'samples',
      valueType: 'float',
      host,
      origin: host.kind,
      unit: 'ms',
      series,
      targets,
    });
    this.context.countHeadSamples(sampleCount);
  }

  #readJoined(id: number, key: string, { span, pages }: CachedPart): Samples | undefined {
    const recent = this.read(id, { startMs: span.endMs + 1, endMs: this.plan.request.endMs });
    return pages.read(key, span, recent);
  }

  /** Label sets are expensive, and a host whose matching series have all ended needs none. */
  #mayHaveSamples({ origin, ids }: Match): boolean {
    const { startMs, endMs } = this.plan.request;
    return ids.some((id) => origin.head.mayHaveSamples(id, startMs, endMs));
  }
}
