/** Decides whether the result cache can serve a range query, and which data each of its steps reads. */
import { createHash } from 'node:crypto';
import { reachOf, type Expression } from '@ringwatch/promql';
import { REVISION_SECONDS } from '@ringwatch/replica';
import { REVISION_WINDOWS_MAX, revisionHostsOf, type RevisionsRequest } from '../../port/revision-batch.ts';
import { derivedReaches } from '../../select/select.ts';
import type { QueryContext } from '../../sources/query-context.ts';

export interface StepRange {
  readonly startMs: number;
  readonly endMs: number;
  readonly stepMs: number;
}

export interface RangeQuery extends StepRange {
  readonly text: string;
  readonly expression: Expression;
  readonly lookbackMs: number;
  readonly hasAliases?: boolean;
  /** The host id patterns that the caller may read; undefined for all hosts. */
  readonly scope: readonly string[] | undefined;
}

/** The steps from `first` to `last`, both inclusive. The query's first step is 0. */
export interface Steps {
  readonly first: number;
  readonly last: number;
}

/** The steps of a query that share one cache entry. */
export interface Segment extends Steps {
  readonly key: string;
}

const HOUR_MS = 3_600_000;
const WINDOW_MS = REVISION_SECONDS * 1_000;
/** With a long step, a segment is longer than an hour, so that an entry is not mostly labels. */
const SEGMENT_STEPS_MIN = 60;
/** Covers the rounding of timestamps and durations to milliseconds. */
const MARGIN_MS = 2;

export class RangePlan {
  readonly steps: number;
  readonly revisionsRequest: RevisionsRequest;

  /** Step t reads the samples from t + `fromMs` to t + `toMs`. */
  private constructor(
    readonly query: RangeQuery,
    readonly fromMs: number,
    readonly toMs: number,
    hosts: Pick<RevisionsRequest, 'hostIds' | 'addsSampleHosts'>,
  ) {
    this.steps = Math.floor((query.endMs - query.startMs) / query.stepMs) + 1;
    const [firstWindow, endWindow] = this.windowsOf({ first: 0, last: this.steps - 1 });
    this.revisionsRequest = { firstWindow, windows: endWindow - firstWindow, scope: query.scope, ...hosts };
  }

  /** @returns the plan, or the reason why the query bypasses the cache. */
  static of(query: RangeQuery, context: QueryContext): RangePlan | string {
    const { startMs, endMs, stepMs } = query;
    if (!(stepMs > 0 && endMs >= startMs) || Math.floor((endMs - startMs) / stepMs) > context.limits.stepsMax)
      return 'the range is invalid';
    const reaches = reachOf(query.expression, query.lookbackMs);
    if (reaches === undefined) return 'the expression uses @, step() or range()';
    if (reaches.length === 0) return 'the expression has no selector';
    let derivedMs = 0;
    for (const reach of reaches.flatMap(({ matchers }) => derivedReaches(context, matchers))) {
      if (typeof reach === 'string') return reach;
      derivedMs = Math.max(derivedMs, reach);
    }
    const plan = new RangePlan(
      query,
      reaches.reduce((least, { fromMs }) => Math.min(least, fromMs), Infinity) - MARGIN_MS - derivedMs,
      reaches.reduce((most, { toMs }) => Math.max(most, toMs), -Infinity) + MARGIN_MS,
      revisionHostsOf(reaches.map(({ matchers }) => matchers)),
    );
    const { windows } = plan.revisionsRequest;
    return windows > 0 && windows <= REVISION_WINDOWS_MAX ? plan : 'the query reads too long a range';
  }

  timeOf(step: number): number {
    return this.query.startMs + step * this.query.stepMs;
  }

  /** The step at or before the time. It may lie outside the query's range. */
  stepAt(timeMs: number): number {
    return Math.floor((timeMs - this.query.startMs) / this.query.stepMs);
  }

  /** The numbers of the windows that the steps read. `end` is exclusive. */
  windowsOf({ first, last }: Steps): [first: number, end: number] {
    const windowAt = (timeMs: number): number => Math.floor(timeMs / WINDOW_MS);
    return [windowAt(this.timeOf(first) + this.fromMs), windowAt(this.timeOf(last) + this.toMs) + 1];
  }

  /** The steps that read the window. They may lie outside the query's range. */
  readersOf(window: number): Steps {
    return {
      first: this.stepAt(window * WINDOW_MS - this.toMs - 1) + 1,
      last: this.stepAt((window + 1) * WINDOW_MS - this.fromMs - 1),
    };
  }

  segments(): Segment[] {
    const { text, stepMs, startMs, lookbackMs, scope, hasAliases } = this.query;
    const phaseMs = ((startMs % stepMs) + stepMs) % stepMs;
    const identity = JSON.stringify([text, stepMs, phaseMs, lookbackMs, scope ?? null, hasAliases]);
    const digest = createHash('sha256').update(identity).digest('base64');
    const lengthMs = Math.ceil((SEGMENT_STEPS_MIN * stepMs) / HOUR_MS) * HOUR_MS;
    const segments: Segment[] = [];
    for (let first = 0; first < this.steps;) {
      const number = Math.floor(this.timeOf(first) / lengthMs);
      const last = Math.max(first, Math.min(this.steps - 1, this.stepAt((number + 1) * lengthMs - 1)));
      segments.push({ key: `${digest} ${number}`, first, last });
      first = last + 1;
    }
    return segments;
  }

  /**
   * The ranges to evaluate. Neighbours that would read the same samples become one range, so that the ranges
   * together never read more than the whole query does.
   */
  missingRanges(isCached: Uint8Array): Steps[] {
    const ranges: { first: number; last: number }[] = [];
    const reachMs = this.toMs - this.fromMs;
    for (let step = 0; step < this.steps; step++) {
      if (isCached[step] === 1) continue;
      const previous = ranges.at(-1);
      if (previous !== undefined && (step - previous.last - 1) * this.query.stepMs <= reachMs + WINDOW_MS)
        previous.last = step;
      else ranges.push({ first: step, last: step });
    }
    return ranges;
  }
}
