/** Reads the window summaries of a partition, and omits the summaries that may lack reports. */
import type { MetricSelection, SummarisedHosts } from '@ringwatch/metrics';
import type { LoggedSpans } from '../log/logged-spans.ts';
import { findKnownGapEnd, type History, type HistoryTarget } from '../target.ts';

/** The window width for targets without summaries. */
const WINDOW_SECONDS = 600;

export interface SummaryQueryOptions {
  /** Returns the target that holds a host's entire history, if there is one. */
  readonly placeOf: (hostId: string) => History | undefined;
  readonly logged: Pick<LoggedSpans, 'neededFor'>;
}

export class SummaryQuery {
  constructor(readonly options: SummaryQueryOptions) {}

  /** The width of summarised windows. With several targets, it is that of the default route. */
  get windowSeconds(): number {
    return this.options.placeOf('')?.target.summaries?.windowSeconds ?? WINDOW_SECONDS;
  }

  /**
   * The summaries of `windows` in one storage target; undefined for a window whose summary is missing or may
   * lack reports. Never rejects.
   */
  async summaries(
    place: History | undefined,
    windows: readonly number[],
    windowSeconds: number,
    select: MetricSelection,
  ): Promise<(readonly SummarisedHosts[] | undefined)[]> {
    const { flushed = 0, lostUntil = Number.NEGATIVE_INFINITY } = place?.mark() ?? {};
    const knownGapEnd = findKnownGapEnd(place?.target);
    const isWritten = (window: number): boolean =>
      window > Math.max(lostUntil, knownGapEnd) &&
      this.options.logged.neededFor(window, window + windowSeconds) <= flushed;
    const tables = await readSummaries(place?.target, windows, select);
    return windows.map((window, i) => (isWritten(window) ? tables[i] : undefined));
  }
}

async function readSummaries(
  place: HistoryTarget | undefined,
  windows: readonly number[],
  select: MetricSelection,
): Promise<readonly (readonly SummarisedHosts[] | undefined)[]> {
  try {
    return (await place?.summaries?.read(windows, select)) ?? [];
  } catch {
    // The fallback to reports will surface the error.
    return [];
  }
}
