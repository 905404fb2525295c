/** The request and the batches of the read `revisions`. */
import type { Matcher } from '@ringwatch/promql';
import { reportHostsOf, sampleHostsOf, unionOf } from '../model/selector-hosts.ts';
import type { BatchCompleteness } from './batch-completeness.ts';

export interface RevisionsRequest {
  /** The number of the first window: its start in Unix seconds, divided by `REVISION_SECONDS`. */
  readonly firstWindow: number;
  readonly windows: number;
  /** As in a scan. */
  readonly scope?: readonly string[] | undefined;
  readonly hostIds?: readonly string[] | undefined;
  /** Adds every host that has imported series to `hostIds`. */
  readonly addsSampleHosts?: boolean;
}

/**
 * If two reads of the same hosts have no gaps, the same `base` and the same revision of a window, then scans
 * of that window return the same data, unless an edge of the expiry has passed it in between.
 */
export interface RevisionsBatch extends BatchCompleteness {
  /** Changes with the set of hosts, their labels, their stores, and the replicas that served the read. */
  readonly base: string;
  /** One per window. */
  readonly revisions: Float64Array;
  /** Earlier reports of some host may have expired. Unix seconds. */
  readonly expiredUntil: number;
  /**
   * The times at which samples and rollups are expiring now, in Unix seconds. They advance with the clock.
   */
  readonly expiryEdges: readonly number[];
}

/** 416 days. */
export const REVISION_WINDOWS_MAX = 60_000;

/** Returns the hosts whose revisions cover all series of the selectors. */
export function revisionHostsOf(
  selectors: readonly (readonly Matcher[])[],
): Pick<RevisionsRequest, 'hostIds' | 'addsSampleHosts'> {
  const ofSamples = unionOf(selectors.map(sampleHostsOf));
  const hostIds = unionOf([...selectors.map(reportHostsOf), ofSamples ?? []]);
  return { hostIds, addsSampleHosts: ofSamples === undefined };
}
