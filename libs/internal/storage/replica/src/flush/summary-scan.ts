/**
 * Finds the hours of a storage target that still need summaries. The scan reads only the target, so its
 * result does not depend on which process wrote the reports or on what that process remembered.
 *
 * Tested by summary-maker.spec.ts.
 */
import { TimeSlices, type Clock } from '@ringwatch/kernel';
import { HOUR_SECONDS } from '../ports.ts';
import type { ReportReader, SummaryStore } from '../target.ts';

const DAY_SECONDS = 86_400;
/** Windows or hours in one request to the store. */
const BATCH_MAX = 720;
/** Windows that are checked one by one: 30 days of the default width. Older ones count by their hour. */
const WINDOWS_MAX = 4_320;

export interface SummaryScan {
  readonly target: Pick<ReportReader, 'range'>;
  readonly summaries: Pick<SummaryStore, 'windowSeconds' | 'missing' | 'missingHours'>;
  readonly hostIds: readonly string[];
  /** Start of the oldest window that may still have reports, Unix seconds. */
  readonly start: number;
  /** Start of the window that is still open, Unix seconds. */
  readonly end: number;
  readonly clock: Clock;
}

/**
 * The starts of the hours that lack a rollup or a window summary and that have reports, ascending. An hour
 * without reports is included if it follows a summary within the last day: its empty summaries save queries
 * a read of every host.
 */
export async function unsummarisedHours(scan: SummaryScan): Promise<number[]> {
  const { summaries, start, end } = scan;
  const { windowSeconds } = summaries;
  const slices = new TimeSlices(scan.clock);
  const windows = sequence(Math.max(start, end - WINDOWS_MAX * windowSeconds), end, windowSeconds);
  const missing = new Set(await inBatches(windows, slices, (batch) => summaries.missing(batch)));
  // Windows that do not divide an hour have no rollups.
  const hours = HOUR_SECONDS % windowSeconds === 0 ? completeHours(scan) : [];
  const lacking = new Set([
    ...Array.from(missing, (window) => hourOf(window, windowSeconds)),
    ...(await inBatches(hours, slices, (batch) => summaries.missingHours(batch))),
  ]);
  const summarised = windows.find((window) => !missing.has(window)) ?? Infinity;
  const followsSummary = (hour: number): boolean =>
    hour + HOUR_SECONDS > Math.max(summarised, end - DAY_SECONDS);
  const probe = new ReportProbe(scan, lacking);
  const due: number[] = [];
  for (const hour of Array.from(lacking).toSorted((a, b) => a - b))
    if (followsSummary(hour) || (await probe.hasReports(hour))) due.push(hour);
  return due;
}

/** The hour in which the window of `timestamp` begins. */
export function hourOf(timestamp: number, windowSeconds: number): number {
  const window = Math.floor(timestamp / windowSeconds) * windowSeconds;
  return Math.floor(window / HOUR_SECONDS) * HOUR_SECONDS;
}

/** The windows that begin in an hour. */
export function windowsOf(hour: number, windowSeconds: number): number[] {
  return sequence(Math.ceil(hour / windowSeconds) * windowSeconds, hour + HOUR_SECONDS, windowSeconds);
}

/** Checks hours for reports, in ascending order. A run of empty hours costs one read per host. */
class ReportProbe {
  /** By host: it has no report between the last hour checked and this time, Unix seconds. */
  readonly #silentUntil = new Map<string, number>();
  readonly #slices: TimeSlices;
  #allSilentUntil = Number.NEGATIVE_INFINITY;
  /** The last hour of the current run. It is found once, because a year's retention has 8,760 hours. */
  #lastOfRun = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly scan: SummaryScan,
    private readonly hours: ReadonlySet<number>,
  ) {
    this.#slices = new TimeSlices(scan.clock);
  }

  async hasReports(hour: number): Promise<boolean> {
    const { target, hostIds, summaries } = this.scan;
    const hourEnd = Math.ceil((hour + HOUR_SECONDS) / summaries.windowSeconds) * summaries.windowSeconds;
    if (hourEnd <= this.#allSilentUntil) return false;
    this.#lastOfRun = Math.max(this.#lastOfRun, hour);
    while (this.hours.has(this.#lastOfRun + HOUR_SECONDS)) this.#lastOfRun += HOUR_SECONDS;
    const runEnd = hourEnd + this.#lastOfRun - hour;
    let earliest = Infinity;
    for (const hostId of hostIds) {
      let until = this.#silentUntil.get(hostId) ?? Number.NEGATIVE_INFINITY;
      if (until <= hour) {
        // A host that cannot be read may have reports, and must not hide those of the other hosts.
        until = await target.range(hostId, hour, runEnd, 1).then(
          ({ reports }) => reports[0]?.timestamp ?? runEnd,
          () => hour,
        );
        this.#silentUntil.set(hostId, until);
        await this.#slices.pause();
      }
      if (until < hourEnd) return true;
      earliest = Math.min(earliest, until);
    }
    this.#allSilentUntil = earliest;
    return false;
  }
}

function completeHours({ start, end, summaries: { windowSeconds } }: SummaryScan): number[] {
  return sequence(hourOf(start, windowSeconds), hourOf(end, windowSeconds), HOUR_SECONDS);
}

function sequence(start: number, end: number, step: number): number[] {
  return Array.from({ length: Math.max(0, Math.ceil((end - start) / step)) }, (_, i) => start + i * step);
}

async function inBatches(
  starts: readonly number[],
  slices: TimeSlices,
  request: (batch: readonly number[]) => Promise<number[]>,
): Promise<number[]> {
  const found: number[] = [];
  for (let at = 0; at < starts.length; at += BATCH_MAX) {
    found.push(...(await request(starts.slice(at, at + BATCH_MAX))));
    await slices.pause();
  }
  return found;
}
