/** The past of a reporting host as a query sees it: its labels over time, and its silences. */
import {
  DORMANT_AFTER_MS,
  DOWN_INTERVALS,
  findRun,
  runningAtMs,
  type HostRecord,
  type PastTimes,
  type Run,
} from '@ringwatch/partition';
import { sameLabels, type Labels as HostLabels } from '@ringwatch/metrics';
import type { Labels } from '@ringwatch/promql';
import type { TimeSpan } from '@ringwatch/series-index';
import { targetLabels } from './host-labels.ts';

/** A broker's failover and a network's hiccup are shorter than this silence. */
const END_DELAY_MS_MIN = 60_000;
/** The lag of a host's clock is rounded down to this, so that it rarely changes. */
const LAG_STEP_MS = 15_000;

/** Plain data. Times are Unix milliseconds. */
export interface Past extends PastTimes {
  readonly hostId: string;
  /** The labels that the stored sources give to all series of the host. */
  readonly labels: HostLabels;
  readonly isDormant: boolean;
  /** The store has reports before this time that the runs still lack. */
  readonly unreadBeforeMs: number | undefined;
  /** How far the host's clock is behind, with the delay of its reports. */
  readonly lagMs: number;
}

/** `relabelled` needs the hosts with other labels in the span, and `ended` also those that fell silent. */
export interface PastRequest extends TimeSpan {
  readonly needs: 'relabelled' | 'ended' | 'all';
}

/** The time in which a host had the labels of a target. */
export interface LabelSpan extends TimeSpan {
  readonly labels: HostLabels;
  readonly target: Labels;
}

const targets = new WeakMap<HostLabels, Map<string, Labels>>();
const NO_LABELS: HostLabels = {};

/** The lists are valid until the next entry. */
export function pastOf(host: HostRecord): Past {
  const { hostId, labels: present = NO_LABELS, past } = host;
  const { periods, runs, endsMs } = past.times;
  // Every selector compares the two, which is quick for one object.
  const newest = periods.at(-1)?.labels;
  const labels = newest !== undefined && sameLabels(newest, present) ? newest : present;
  const unreadBeforeMs = past.stored === 'has' ? runs[0]?.firstMs : undefined;
  const { isDormant } = past;
  return { hostId, labels, periods, runs, endsMs, isDormant, unreadBeforeMs, lagMs: lagMsOf(host) };
}

export function lagMsOf(host: HostRecord): number {
  const lagMs = runningAtMs(host) - host.latestTimestamp * 1_000;
  return lagMs >= LAG_STEP_MS ? lagMs - (lagMs % LAG_STEP_MS) : 0;
}

/** During an upgrade, a broker without pasts knows only the newest report. */
export function guessPast(
  host: Pick<Past, 'hostId' | 'labels'> & Record<'newest' | 'intervalMs', number>,
  nowMs: number,
): Past {
  const { hostId, labels, newest, intervalMs } = host;
  const lastMs = Math.round(newest * 1_000);
  const firstMs = lastMs - END_DELAY_MS_MIN;
  const runs: Run[] = [{ firstMs, lastMs, intervalMs, source: 'assumed', hasUp: false }];
  const isDormant = nowMs - lastMs >= DORMANT_AFTER_MS;
  return { hostId, labels, periods: [], runs, endsMs: [], isDormant, unreadBeforeMs: firstMs, lagMs: 0 };
}

/** Copies the runs that affect the span. */
export function narrowPast(past: Past, { startMs, endMs }: TimeSpan): Past {
  const runs = past.runs.slice(Math.max(0, findRun(past.runs, startMs) - 1), findRun(past.runs, endMs) + 2);
  return { ...past, runs: runs.map((run) => ({ ...run })) };
}

/** Hot path: every selector tests every host. */
export function isNeeded(past: Past, request: PastRequest): boolean {
  if (request.needs === 'all' || isRelabelled(past, request)) return true;
  if (request.needs === 'relabelled') return false;
  const run = past.runs.at(-1);
  if (run !== undefined && run.firstMs <= request.startMs && run.lastMs + END_DELAY_MS_MIN > request.endMs)
    return false;
  return findSilenceEnds(past, request, Infinity).length > 0;
}

/** Whether the host has had other labels than its present ones in the span. */
export function isRelabelled({ periods, labels }: Past, { startMs, endMs }: TimeSpan): boolean {
  for (let i = periods.length - 1; i >= 0; i--) {
    const period = periods[i] as Past['periods'][number];
    if ((i === 0 || period.fromMs <= endMs) && !sameLabels(period.labels, labels)) return true;
    if (period.fromMs <= startMs) break;
  }
  return false;
}

/** Divides the span at each change of the labels. Spans with equal labels share their target. */
export function findLabelSpans(past: Past, { startMs, endMs }: TimeSpan): LabelSpan[] {
  const { hostId, periods } = past;
  if (periods.length === 0)
    return [{ startMs, endMs, labels: past.labels, target: targetOf(hostId, past.labels) }];
  const spans: { -readonly [K in keyof LabelSpan]: LabelSpan[K] }[] = [];
  const distinct: Labels[] = [];
  for (const [i, { fromMs, labels }] of periods.entries()) {
    const from = i === 0 ? startMs : Math.max(startMs, fromMs);
    const until = Math.min(endMs, (periods[i + 1]?.fromMs ?? Infinity) - 1);
    if (from > until) continue;
    const own = targetOf(hostId, labels);
    const target = distinct.find((known) => sameLabels(known, own)) ?? own;
    if (target === own) distinct.push(own);
    const previous = spans.at(-1);
    if (previous?.target === target) previous.endMs = until;
    else spans.push({ startMs: from, endMs: until, labels, target });
  }
  return spans;
}

/** Whether a host with these labels has all the `wanted` ones. */
export function hasLabels(labels: HostLabels, wanted: HostLabels): boolean {
  return Object.entries(wanted).every(
    ([name, value]) => Object.hasOwn(labels, name) && labels[name] === value,
  );
}

/** The same labels give the same object. */
export function targetOf(hostId: string, labels: HostLabels): Labels {
  const byHost = labels === NO_LABELS ? undefined : targets.getOrInsertComputed(labels, () => new Map());
  return (
    byHost?.getOrInsertComputed(hostId, () => targetLabels(hostId, labels)) ?? targetLabels(hostId, labels)
  );
}

/** Returns the times in the span at which the host's series end, because it has fallen silent. */
export function findSilenceEnds(
  { runs, lagMs }: Past,
  { startMs, endMs }: TimeSpan,
  nowMs: number,
): number[] {
  const endsMs: number[] = [];
  for (let i = Math.max(0, findRun(runs, startMs)); i < runs.length; i++) {
    const { lastMs, intervalMs, source } = runs[i] as Run;
    const timeMs = lastMs + Math.max(DOWN_INTERVALS * intervalMs, END_DELAY_MS_MIN);
    if (lastMs > endMs) break;
    const isSilent = timeMs < (runs[i + 1]?.firstMs ?? Infinity) && timeMs + lagMs <= nowMs;
    if (isSilent && source !== 'assumed' && startMs <= timeMs && timeMs <= endMs) endsMs.push(timeMs);
  }
  return endsMs;
}
