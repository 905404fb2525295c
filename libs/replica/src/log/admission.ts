/**
 * Admission control while storage clusters lag. Reports for a cluster with too large a backlog are refused,
 * and the other reports of the same request are accepted.
 */
import type { Selection } from '@ringwatch/metrics';
import { MAIN_CLUSTER, ReportStatus, type StorageRoutes } from '@ringwatch/partition';
import type { Outcome } from './submissions.ts';

/** Reports are refused when their cluster's backlog exceeds this fraction of the log share. */
export const FILL_MAX = 0.8;
/** Backpressure starts at this fraction. */
const PACED_FILL = 0.5;
/** The delay halfway between `PACED_FILL` and `FILL_MAX`, and the maximum delay. */
const PACE_MS = 100;
const PACE_MS_MAX = 500;

export interface Admission {
  /** The admitted reports, or undefined if there are none. */
  readonly taken: Selection | undefined;
  /** The smallest backlog among the reports' clusters, as a fraction of the log share. */
  readonly fill: number;
  /** Expands the outcome of the admitted reports to the whole request. Absent if all were admitted. */
  readonly outcomeOf?: (taken: Outcome) => Outcome;
}

/**
 * Returns the delay of an acknowledgement in milliseconds. Senders wait for it before they send much more,
 * which lets the store keep up. It rises steeply towards a refusal, which would pause them for seconds.
 */
export function paceMsOf(fill: number): number {
  if (fill <= PACED_FILL) return 0;
  return Math.min(PACE_MS_MAX, (PACE_MS * (fill - PACED_FILL)) / Math.max(0, FILL_MAX - fill));
}

/** @param fillOf returns a cluster's backlog as a fraction of the log share. */
export function admit(
  selection: Selection,
  routes: StorageRoutes,
  fillOf: (cluster: string) => number,
): Admission {
  const { block, records } = selection;
  if (routes.clusters.length === 1) {
    const fill = fillOf(MAIN_CLUSTER);
    return { taken: fill > FILL_MAX ? undefined : selection, fill };
  }
  const fills = new Map(routes.clusters.map((cluster) => [cluster, fillOf(cluster)]));
  let least = Number.POSITIVE_INFINITY;
  const isTaken = records.map((at) => {
    const fill = fills.get(routes.clusterAt(block.hostIdAt(at), Infinity)) ?? 0;
    least = Math.min(least, fill);
    return fill <= FILL_MAX;
  });
  if (!isTaken.includes(true)) return { taken: undefined, fill: least };
  if (!isTaken.includes(false)) return { taken: selection, fill: least };
  return {
    taken: { ...selection, records: records.filter((_, i) => isTaken[i]) },
    fill: least,
    outcomeOf: ({ index, statuses }) => {
      let next = 0;
      const all = isTaken.map((taken) => (taken ? (statuses[next++] as number) : ReportStatus.storeBehind));
      return { index, statuses: Uint8Array.from(all) };
    },
  };
}
