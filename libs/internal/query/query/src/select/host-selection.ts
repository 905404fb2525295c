/** The hosts that a query across hosts reads, and the labels of their series. */
import type { Range } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import type { SeriesKey } from '@ringwatch/metrics';
import type { Labels } from '@ringwatch/promql';
import type { TimeRange } from '../model/expiry.ts';
import { parseStoredKey, seriesLabels, targetLabels } from '../model/host-labels.ts';
import { HOUR_SECONDS, ROLLUP_SECONDS, toSpan } from '../model/hours.ts';
import { labelsOfKey } from '../model/key-labels.ts';
import { findLabelSpans, hasLabels, type Past } from '../model/past.ts';
import { CohortSet, type CohortsBatch, type CohortsRequest, type SampleSpan } from '../port/host-batch.ts';
import type { QueryContext } from '../sources/query-context.ts';
import type { SeriesGroup } from './select-metrics.ts';
import { selectPasts } from './select.ts';

/** The summaries and rollups of one query, counted once per host: some seconds of work. */
const HOST_SUMMARIES_MAX = 10_000_000;
/** The window width that is assumed while no partition can be read. */
const WINDOW_SECONDS = 600;

export async function selectHosts(context: QueryContext, request: CohortsRequest): Promise<HostSelection> {
  const batches: CohortsBatch[] = [];
  for (const source of context.sources.stored)
    for await (const batch of source.hosts?.(context, request) ?? []) batches.push(batch);
  return new HostSelection(batches, request.scope);
}

/** Some reports of a host that had other labels during a query's range. */
export interface RelabelledGroup extends SeriesGroup, TimeRange {
  readonly target: Labels;
}

/**
 * Finds the hosts whose labels in the range were not their present ones.
 * @returns their ids, and a group for each time in which one of them had the request's labels.
 */
export async function selectRelabelled(
  context: QueryContext,
  { labels = {}, ...request }: CohortsRequest,
  range: Range,
): Promise<{ readonly hostIds: ReadonlySet<string>; readonly groups: readonly RelabelledGroup[] }> {
  const span = toSpan(range);
  const usesLabels = request.needsLabels === true || Object.keys(labels).length > 0;
  const { scope, hostIds: wanted, metrics } = request;
  const pasts = usesLabels
    ? await selectPasts(context, { ...span, scope, hostIds: wanted, needs: 'relabelled' })
    : [];
  const byHost = new Map(pasts.map((past) => [past.hostId, past]));
  const hostIds = new Set(byHost.keys());
  if (hostIds.size === 0) return { hostIds, groups: [] };
  const { cohorts } = await selectHosts(context, { scope, metrics, hostIds: [...hostIds] });
  const groups = cohorts.flatMap((cohort) =>
    cohort.hostIds.flatMap((hostId) =>
      findLabelSpans(byHost.get(hostId) as Past, span)
        .filter((own) => hasLabels(own.labels, labels))
        .map(({ startMs, endMs, target }) => ({
          ...cohort,
          hostIds: [hostId],
          target,
          // The times of reports are rounded to milliseconds.
          start: startMs === span.startMs ? range.start : (startMs - 0.5) / 1_000,
          end: endMs === span.endMs ? range.end : (endMs + 0.5) / 1_000,
        })),
    ),
  );
  return { hostIds, groups };
}

export class HostSelection {
  /** The series of all hosts' reports. */
  readonly cohorts: readonly SeriesGroup[];
  /** The request must have set `needsSampleSpans`. */
  readonly sampleSpans: readonly SampleSpan[];
  readonly windowSeconds: number;
  /** Unix seconds. */
  readonly now: number;
  /** Whether any of the hosts has imported series. */
  readonly hasSamples: boolean;
  readonly #hostLabels: ReadonlyMap<string, Labels>;
  readonly #keys = new Map<string, SeriesKey>();

  constructor(batches: readonly CohortsBatch[], scope: SeriesGroup['scope']) {
    const cohorts = new CohortSet();
    for (const cohort of batches.flatMap((batch) => batch.cohorts)) cohorts.add(cohort);
    this.cohorts = cohorts.all.map((cohort) => ({ ...cohort, scope, origin: 'reported' }));
    this.windowSeconds = batches.find((batch) => batch.windowSeconds)?.windowSeconds ?? WINDOW_SECONDS;
    this.now = (batches.find((batch) => batch.nowMs)?.nowMs ?? 0) / 1_000;
    this.hasSamples = batches.some((batch) => batch.hasSamples === true);
    this.sampleSpans = batches.flatMap((batch) => batch.sampleSpans ?? []);
    this.#hostLabels = new Map(batches.flatMap((batch) => batch.hostLabels ?? []));
  }

  /** All series of the hosts. It has the imported series only if the request has set `needsSampleSpans`. */
  get groups(): SeriesGroup[] {
    const importing = new Set(this.sampleSpans.map(({ hostId }) => hostId));
    const imported = this.cohorts.map((cohort): SeriesGroup => {
      const hostIds = cohort.hostIds.filter((hostId) => importing.has(hostId));
      return { ...cohort, hostIds, origin: 'imported' };
    });
    return [...this.cohorts, ...imported.filter(({ hostIds }) => hostIds.length > 0)];
  }

  /** The labels that PromQL gives a series. The request must have set `needsLabels`. */
  labelsOf(group: SeriesGroup | RelabelledGroup, hostId: string, key: string): Labels {
    if (group.origin === 'imported') return labelsOfKey(key);
    let parsed = this.#keys.get(key);
    if (parsed === undefined) this.#keys.set(key, (parsed = parseStoredKey(key)));
    const target = 'target' in group ? group.target : targetLabels(hostId, this.#hostLabels.get(hostId));
    return seriesLabels(target, parsed);
  }

  /**
   * Refuses a query before the work, if the stored part of its range has too many summaries.
   * @throws {Fault} `invalid_argument` with the reason `range_too_long`.
   */
  checkCost(range: Range, usesRollups: boolean): void {
    const { now, windowSeconds } = this;
    const overlap = (start: number, end: number): number =>
      Math.max(0, Math.min(end, range.end) - Math.max(start, range.start));
    const summaries = this.cohorts.reduce((sum, { hostIds, expiry: [{ end: keptSince }] }) => {
      const hours = usesRollups ? overlap(now - ROLLUP_SECONDS, keptSince) / HOUR_SECONDS : 0;
      return sum + hostIds.length * Math.floor(hours + overlap(keptSince, now) / windowSeconds);
    }, 0);
    if (summaries <= HOST_SUMMARIES_MAX) return;
    const detail =
      `the query would read ${summaries} summaries of hosts (limit ${HOST_SUMMARIES_MAX}); ` +
      'use a shorter range or select fewer hosts by their labels';
    throw new Fault('invalid_argument', detail, { reason: 'range_too_long' });
  }
}
