/**
 * Reads a host's hourly rollups, for the hours in which they are certain to cover all its reports.
 *
 * Tested by hour-query.spec.ts.
 */
import type { BlockHint, MetricSelection, SummarisedHour } from '@ringwatch/metrics';
import type { LoggedSpans } from '../log/logged-spans.ts';
import { findKnownGapEnd, type History } from '../target.ts';

const HOUR_SECONDS = 3_600;
/** The retention of rollups. */
const KEPT_SECONDS = 400 * 86_400;

export interface HourQueryOptions {
  /** Returns the target that holds a host's entire history, if there is one. */
  readonly placeOf: (hostId: string) => History | undefined;
  readonly logged: Pick<LoggedSpans, 'neededFor'>;
  /** The log index of each host's last deletion. */
  readonly forgotten: ReadonlyMap<string, number>;
  /** Unix milliseconds. */
  readonly nowMs: () => number;
}

/** A part of a range, start <= time < end in Unix seconds. */
export interface HourSpan {
  readonly start: number;
  readonly end: number;
  /** The rollups that cover the span completely. Undefined if it must be read from reports. */
  readonly hours: readonly SummarisedHour[] | undefined;
  /** True if the rollups could not be read. */
  readonly hasFailed?: boolean;
}

export class HourQuery {
  constructor(private readonly options: HourQueryOptions) {}

  /**
   * Splits the range into consecutive spans with and without rollups. Never rejects.
   * @param expiredUntil reports before this time may have expired under an earlier, shorter retention.
   */
  async spans(
    hostId: string,
    start: number,
    end: number,
    select: MetricSelection,
    expiredUntil = 0,
    blocks?: BlockHint,
  ): Promise<HourSpan[]> {
    const nowSeconds = this.options.nowMs() / 1_000;
    const first = Math.ceil(Math.max(start, nowSeconds - KEPT_SECONDS) / HOUR_SECONDS) * HOUR_SECONDS;
    const last = Math.floor(Math.min(end, nowSeconds) / HOUR_SECONDS) * HOUR_SECONDS;
    const place = this.options.placeOf(hostId);
    const summaries = place?.target.summaries;
    const unknown = { start, end, hours: undefined };
    if (place === undefined || summaries === undefined || first >= last) return [unknown];
    try {
      const hours = await summaries.hours(hostId, first, last, select, blocks);
      const lacking = await this.#lacking(hostId, place, hours, select, expiredUntil);
      const certain = hours.filter((hour) => !lacking.has(hour.start));
      return spansOf({ start, end }, certain);
    } catch {
      // The fallback to reports will surface the error.
      return [{ ...unknown, hasFailed: true }];
    }
  }

  /** Returns the starts of the hours whose rollups may not match their reports. */
  async #lacking(
    hostId: string,
    { target, mark }: History,
    hours: readonly SummarisedHour[],
    select: MetricSelection,
    expiredUntil: number,
  ): Promise<ReadonlySet<number>> {
    const { logged, forgotten, nowMs } = this.options;
    const { flushed = 0, lostUntil = Number.NEGATIVE_INFINITY } = mark() ?? {};
    const starts = hours.map(({ start }) => start);
    if ((forgotten.get(hostId) ?? 0) > flushed) return new Set(starts);
    // An hour's completeness marker expires with its reports, while its rollups live on.
    const keptSince = Math.max((nowMs() - target.retentionMs(hostId)) / 1_000, expiredUntil) + HOUR_SECONDS;
    const kept = starts.filter((hour) => hour >= keptSince);
    // Reports that have begun to expire cannot replace a rollup, even while some of them are unflushed.
    const knownGapEnd = findKnownGapEnd(target);
    const isIncomplete = (hour: number): boolean =>
      hour >= keptSince - HOUR_SECONDS &&
      (hour <= knownGapEnd || logged.neededFor(hour, hour + HOUR_SECONDS) > flushed);
    const unwritten = starts.filter((hour) => hour <= lostUntil || isIncomplete(hour));
    const unmarked = (await target.summaries?.missingHours(kept)) ?? [];
    return new Set([...unwritten, ...(await hoursWithReports(target, hostId, unmarked, select))]);
  }
}

/**
 * Returns those of the ascending `hours` in which a host may have stored reports. The rollup of any other
 * hour was restored without its reports, so it is the only source and never gets a completeness marker.
 */
async function hoursWithReports(
  target: History['target'],
  hostId: string,
  hours: readonly number[],
  select: MetricSelection,
): Promise<number[]> {
  const findReport = async (from: number, to: number): Promise<number | undefined> => {
    if (from >= to) return undefined;
    const { reports, unreadable } = await target.range(hostId, from, to, 1, select);
    return unreadable.length > 0 ? from : reports[0]?.timestamp;
  };
  const end = (hours.at(-1) ?? 0) + HOUR_SECONDS;
  const found: number[] = [];
  let nextReport = Number.NEGATIVE_INFINITY;
  for (const hour of hours) {
    const hourEnd = hour + HOUR_SECONDS;
    // The hour alone comes first, because a longer range decodes the timestamps of a whole block.
    if (nextReport < hour)
      nextReport = (await findReport(hour, hourEnd)) ?? (await findReport(hourEnd, end)) ?? end;
    if (nextReport < hourEnd) found.push(hour);
  }
  return found;
}

/** An hour without a rollup is read from reports, of which there may be none. */
function spansOf(
  { start, end }: Pick<HourSpan, 'start' | 'end'>,
  hours: readonly SummarisedHour[],
): HourSpan[] {
  const spans: HourSpan[] = [];
  let known: SummarisedHour[] = [];
  let at = start;
  const close = (): void => {
    const last = known.at(-1);
    if (last === undefined) return;
    spans.push({ start: at, end: last.start + HOUR_SECONDS, hours: known });
    at = last.start + HOUR_SECONDS;
    known = [];
  };
  for (const hour of hours) {
    const last = known.at(-1);
    if (hour.start !== (last === undefined ? at : last.start + HOUR_SECONDS)) {
      close();
      if (at < hour.start) spans.push({ start: at, end: hour.start, hours: undefined });
      at = hour.start;
    }
    known.push(hour);
  }
  close();
  if (at < end) spans.push({ start: at, end, hours: undefined });
  return spans;
}
