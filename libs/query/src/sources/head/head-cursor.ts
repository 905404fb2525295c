/** Reads the samples of a plan's matches from the head, host after host. */
import type { Labels } from '@ringwatch/promql';
import { SampleBuffer, type Samples, type TimeSpan } from '@ringwatch/series-index';
import type { QueryContext } from '../query-context.ts';
import type { KeyedSeries } from '../windows/page-decoder.ts';
import type { HostSeries } from '../windows/scan-tables.ts';
import { HeadEvicted } from './head-session.ts';
import type { HostOrigin } from './host-origin.ts';
import type { CachedPart, PlannedMatches, ReadPlan } from './read-plan.ts';
import type { LabelledSeries, Match, Selection } from './selections.ts';

/** The work that a series counts as, besides its samples. */
const SERIES_WORK = 50;
/** The work of one batch: a fraction of a millisecond. */
const BATCH_WORK = 20_000;

interface HeadSeries extends HostSeries {
  readonly series: KeyedSeries[];
  readonly targets: Labels[];
}

export class HeadCursor {
  readonly #buffer = new SampleBuffer();
  #head = 0;
  #match = 0;
  /** The match whose series are being read, and the position in them. */
  #open: Match | undefined;
  #series: readonly LabelledSeries[] | undefined;
  #position = 0;
  #work = 0;

  /** @param instantMs only the newest of a series' samples up to this time is needed. */
  constructor(
    private readonly context: QueryContext,
    private readonly plan: ReadPlan,
    private readonly instantMs = -Infinity,
  ) {}

  /** Advances to the next match, unless a scan would return its host after `beforeHostId`. */
  next(beforeHostId?: string): Match | undefined {
    const { heads } = this.plan;
    while (heads[this.#head]?.matches.length === this.#match) {
      this.#head++;
      this.#match = 0;
    }
    const match = heads[this.#head]?.matches[this.#match];
    if (match === undefined) return undefined;
    if (beforeHostId !== undefined && this.plan.compareHosts(match.origin.hostId, beforeHostId) > 0)
      return undefined;
    this.#match++;
    return match;
  }

  /** Reads a series of the current match. @throws {HeadEvicted} */
  read(id: number, span: TimeSpan = this.plan.request): Samples | undefined {
    const { head, floorMs } = this.plan.heads[this.#head] as PlannedMatches;
    const { request } = this.plan;
    const isAffected = head.floorMs !== floorMs && request.startMs < head.floorMs;
    if (isAffected && head.mayHaveSamples(id, request.startMs, head.floorMs - 1)) throw new HeadEvicted();
    return head.read(id, span, this.#buffer, this.instantMs);
  }

  /** Yields the series that have samples, up to the host `beforeHostId`, and pauses between batches. */
  async *batches(beforeHostId?: string): AsyncGenerator<readonly HostSeries[]> {
    const { context } = this;
    let batch: HeadSeries[] = [];
    for (;;) {
      const need = this.#fill(batch, beforeHostId);
      if (need === 'nothing') break;
      if (need === 'labels') {
        const match = this.#open as Match;
        await context.run((this.plan.selection as Selection).label(match));
        this.#series = match.labelled;
        continue;
      }
      yield batch;
      await context.checkpoint(this.#work);
      batch = [];
      this.#work = 0;
    }
    if (batch.length > 0) yield batch;
  }

  /** Hot path. Adds series to the batch, and returns what it needs in order to continue. */
  #fill(batch: HeadSeries[], beforeHostId: string | undefined): 'nothing' | 'labels' | 'pause' {
    for (;;) {
      if (this.#series !== undefined) this.#readSeries(batch, (this.#open as Match).origin, this.#series);
      if (this.#work >= BATCH_WORK) return 'pause';
      this.#series = undefined;
      this.#position = 0;
      this.#open = this.next(beforeHostId);
      if (this.#open === undefined) return 'nothing';
      if (this.#open.labelled.length === this.#open.ids.length) this.#series = this.#open.labelled;
      else if (this.#mayHaveSamples(this.#open)) return 'labels';
    }
  }

  #readSeries(batch: HeadSeries[], origin: HostOrigin, all: readonly LabelledSeries[]): void {
    let entry: HeadSeries | undefined;
    let lastTarget: Labels | undefined;
    let sampleCount = 0;
    const cached = this.plan.cachedParts.get(origin);
    for (; this.#position < all.length && this.#work < BATCH_WORK; this.#position++) {
      const { id, key, labels, target } = all[this.#position] as LabelledSeries;
      const samples = cached === undefined ? this.read(id) : this.#readJoined(id, key, cached);
      this.#work += SERIES_WORK;
      if (samples === undefined) continue;
      const { timestamps, values, stale } = samples;
      const series = { key, labels, timestamps, values, stale };
      if (entry === undefined)
        entry = {
          host: origin,
          isImported: origin.target === undefined,
          series: [series],
          targets: [target],
        };
      else {
        entry.series.push(series);
        if (target !== lastTarget) entry.targets.push(target);
      }
      lastTarget = target;
      sampleCount += values.length;
      this.#work += values.length;
    }
    if (entry === undefined) return;
    batch.push(entry);
    if (this.plan.request.countsSeries !== false) this.context.countSeries(entry.series.length);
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
