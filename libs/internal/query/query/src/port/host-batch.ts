/** The requests and the batches of the reads `hosts` and `cohorts`. */
import type { Host, HostKind, HostSource, HostStatus as WireStatus } from '@ringwatch/contracts';
import type { Labels } from '@ringwatch/promql';
import type { Expiry } from '../model/expiry.ts';
import type { BatchCompleteness } from './batch-completeness.ts';
import type { PackedReports } from './packed-reports.ts';

export interface HostFilter {
  /** The host id patterns that the caller may read. Undefined: all hosts. */
  readonly scope?: readonly string[] | undefined;
  /** Undefined: all hosts in the scope. */
  readonly hostIds?: readonly string[] | undefined;
  /** A host must currently have all of these labels. */
  readonly labels?: Labels | undefined;
  readonly status?: WireStatus | undefined;
  readonly source?: HostSource | undefined;
  readonly kind?: HostKind | undefined;
  readonly retired?: boolean | undefined;
  /** Omits the machines that have only results of rules, such as the `ALERTS` of a deleted host. */
  readonly omitsDerived?: boolean;
  /** Omits the hosts that have been silent for too long to be listed. */
  readonly onlyListed?: boolean;
}

export interface HostsRequest extends HostFilter {
  /** Only hosts whose ids sort after this id, in UTF-8 byte order. */
  readonly after: string;
  readonly limit: number;
  readonly needsTotal?: boolean;
  /** Requests {@link HostsBatch.neverOnline} for `hostIds`. */
  readonly needsNeverOnline?: boolean;
  /** Requests each host's latest report, narrowed to these metrics. Empty: all metrics. */
  readonly latest?: readonly string[] | undefined;
}

/** The first `limit` matching hosts of some partitions. A consumer of several batches merges them. */
export interface HostsBatch extends BatchCompleteness {
  /** Sorted by {@link compareHostIds}. */
  readonly hosts: readonly Host[];
  /** The number of hosts that match the filter, whatever `after` and `limit` are; 0 if not requested. */
  readonly total: number;
  readonly latest: PackedReports;
  /** The ids of the hosts that have only imported history, whatever the filter is. */
  readonly neverOnline?: readonly string[];
}

export interface CohortsRequest extends HostFilter {
  readonly metrics: readonly string[];
  readonly needsLabels?: boolean;
  readonly needsSampleSpans?: boolean;
  /** The time to which the expiry refers, in Unix milliseconds. Default: the replicas' time. */
  readonly nowMs?: number;
}

/** Hosts whose reports expire at the same times, so that one query plan serves them all. */
export interface Cohort {
  readonly hostIds: readonly string[];
  readonly expiry: Expiry;
  /** The highest rate of selected samples of any host, estimated from its latest report. */
  readonly samplesPerSecond: number;
}

/** The oldest and newest timestamps of a host's imported series, in Unix milliseconds. */
export interface SampleSpan {
  readonly hostId: string;
  readonly firstMs: number;
  readonly lastMs: number;
}

export interface CohortsBatch extends BatchCompleteness {
  readonly cohorts: readonly Cohort[];
  /** The current labels of each host, if the request needs them. */
  readonly hostLabels?: readonly (readonly [hostId: string, labels: Labels])[];
  /** Whether any of the hosts has imported series. */
  readonly hasSamples?: boolean;
  /** One per host that has imported series, if the request needs them. */
  readonly sampleSpans?: readonly SampleSpan[];
  /** The width of the windows that have summaries. Undefined if every partition has stopped. */
  readonly windowSeconds: number | undefined;
  readonly nowMs: number;
}

/** Merges cohorts whose reports expire at the same times. */
export class CohortSet {
  readonly #byEnds = new Map<string, { hostIds: string[]; expiry: Expiry; samplesPerSecond: number }>();

  /** In an order that does not depend on the order of {@link add}. */
  get all(): Cohort[] {
    return [...this.#byEnds].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, cohort]) => cohort);
  }

  add({ hostIds, expiry, samplesPerSecond }: Cohort): void {
    const key = [expiry[0].rollupsSince, ...expiry.map(({ end }) => end)].join();
    const cohort = this.#byEnds.getOrInsertComputed(key, () => ({ hostIds: [], expiry, samplesPerSecond }));
    for (const hostId of hostIds) cohort.hostIds.push(hostId);
    // The ranges of a cohort differ only in their starts, which are earliest for its oldest host.
    if (expiry.some(({ start }, at) => start < (cohort.expiry[at]?.start ?? 0))) cohort.expiry = expiry;
    cohort.samplesPerSecond = Math.max(cohort.samplesPerSecond, samplesPerSecond);
  }
}
