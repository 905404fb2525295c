/** Reads the samples of a plan's matches from the head, host after host. */
import type { Labels } from '@ringwatch/promql';
import { SampleBuffer, type Samples } from '@ringwatch/series-index';
import type { KeyedSeries } from '../columns/page-decoder.ts';
import type { HostSeries } from '../columns/scan-tables.ts';
import type { QueryContext } from '../query-context.ts';
import { HeadEvicted } from './head-session.ts';
import type { HostOrigin } from './host-origin.ts';
import type { PlannedMatches, ReadPlan } from './read-plan.ts';
import type { Match, Selection } from './selections.ts';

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
  read(id: number): Samples | undefined {
    const { head, floorMs } = this.plan.heads[this.#head] as PlannedMatches;
    const { request } = this.plan;
    const isAffected = head.floorMs !== floorMs && request.startMs < head.floorMs;
    if (isAffected && head.mayHaveSamples(id, request.startMs, head.floorMs - 1)) throw new HeadEvicted();
    return head.read(id, request, this.#buffer, this.instantMs);
  }

  /** Yields the series that have samples, up to the host `beforeHostId`, and pauses between batches. */
  async *batches(beforeHostId?: string): AsyncGenerator<readonly HostSeries[]> {
    const { context } = this;
    let batch: HeadSeries[] = [];
    let work = 0;
    for (let match = this.next(beforeHostId); match !== undefined; match = this.next(beforeHostId)) {
      const { origin, ids } = match;
      if (match.labelled.length < ids.length && !this.#mayHaveSamples(match)) continue;
      if (match.labelled.length < ids.length)
        await context.run((this.plan.selection as Selection).label(match));
      for (const { id, key, labels, target } of match.labelled) {
        const samples = this.read(id);
        work += SERIES_WORK;
        if (samples !== undefined) {
          const { timestamps, values, stale } = samples;
          const { series, targets } = entryOf(batch, origin);
          series.push({ key, labels, timestamps, values, stale });
          if (targets.at(-1) !== target) targets.push(target);
          if (this.plan.request.countsSeries !== false) context.countSeries(1);
          context.countHeadSamples(values.length);
          work += values.length;
        }
        if (work < BATCH_WORK) continue;
        yield batch;
        await context.checkpoint(work);
        batch = [];
        work = 0;
      }
    }
    if (batch.length > 0) yield batch;
  }

  /** Label sets are expensive, and a host whose matching series have all ended needs none. */
  #mayHaveSamples({ origin, ids }: Match): boolean {
    const { startMs, endMs } = this.plan.request;
    return ids.some((id) => origin.head.mayHaveSamples(id, startMs, endMs));
  }
}

/** Returns the batch's last entry, after adding one if that belongs to another origin. */
function entryOf(batch: HeadSeries[], origin: HostOrigin): HeadSeries {
  const last = batch.at(-1);
  if (last?.host === origin) return last;
  const entry = { host: origin, isImported: origin.target === undefined, series: [], targets: [] };
  batch.push(entry);
  return entry;
}
