/**
 * Which reports are taken while storage clusters are behind: those of a cluster for which too much of the log
 * waits are refused, the others of the same request are not.
 */
import type { Selection } from '@ringwatch/metrics';
import { MAIN_CLUSTER, ReportStatus, type StorageRoutes } from '@ringwatch/partition';
import type { Outcome } from './submissions.ts';

/** New reports are refused when this part of the log's share waits for their cluster. */
export const FILL_MAX = 0.8;
/** From this part on senders are slowed down. */
const PACED_FILL = 0.5;
/** Halfway from there to the refusal, and at most. */
const PACE_MS = 100;
const PACE_MS_MAX = 500;

export interface Admission {
  /** What is taken; undefined: nothing. */
  readonly taken: Selection | undefined;
  /** Of the clusters that they go to the least part of the log's share that waits. */
  readonly fill: number;
  /** The outcome of all that were asked for, from that of those that are taken; undefined: it is the same. */
  readonly outcomeOf?: (taken: Outcome) => Outcome;
}

/**
 * How much later an outcome is told, milliseconds: senders wait for it before they send much more, and the
 * store keeps up. It rises steeply towards the refusal, after which they would pause for seconds.
 */
export function paceMsOf(fill: number): number {
  if (fill <= PACED_FILL) return 0;
  return Math.min(PACE_MS_MAX, (PACE_MS * (fill - PACED_FILL)) / Math.max(0, FILL_MAX - fill));
}

/** @param fillOf the part of the log's share that waits for a cluster. */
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
