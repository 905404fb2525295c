/**
 * Admission control while storage clusters lag. Reports for a cluster with too large a backlog are refused,
 * and the other reports of the same request are accepted.
 */
import { Fault, sleep, type Clock, type Random } from '@ringwatch/kernel';
import type { Selection } from '@ringwatch/metrics';
import { MAIN_CLUSTER, ReportStatus, type StorageRoutes } from '@ringwatch/partition';
import type { SampleOutcome, SampleWrite } from './sample-submissions.ts';
import type { Outcome } from './submissions.ts';

/** Reports are refused when their cluster's backlog exceeds this fraction of the log share. */
export const FILL_MAX = 0.8;
/** Backpressure starts at this fraction. */
const PACED_FILL = 0.5;
/** The delay halfway between `PACED_FILL` and `FILL_MAX`, and the maximum delay. */
const PACE_MS = 100;
const PACE_MS_MAX = 500;
const RETRY_BASE_MS = 5_000;
const RETRY_SPREAD_MS = 10_000;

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

/** Delays an acknowledgement by {@link paceMsOf} the backlog `fill`. */
export function paced<T>(outcome: Promise<T>, fill: number, clock: Clock): Promise<T> {
  const paceMs = paceMsOf(fill);
  return paceMs === 0 ? outcome : outcome.then((result) => sleep(clock, paceMs).then(() => result));
}

/** The fault for a write that is refused because of the backlog. Its retries are spread over time. */
export function logFull(random: Random): Fault {
  const retryAfterMs = RETRY_BASE_MS + random.next() * RETRY_SPREAD_MS;
  return new Fault('unavailable', 'the store is too far behind', { reason: 'log_full', retryAfterMs });
}

/**
 * Submits the samples of the hosts whose cluster keeps up.
 * @param fillOf returns the backlog of a host's cluster as a fraction of the log share.
 * @throws {Fault} `log_full` if any host was left out, because senders can only retry whole requests.
 */
export async function admitSamples(
  write: SampleWrite,
  fillOf: (hostId: string) => number,
  submit: (admitted: SampleWrite) => Promise<SampleOutcome>,
  { clock, random }: { readonly clock: Clock; readonly random: Random },
): Promise<SampleOutcome> {
  const fills = write.hosts.map(({ hostId }) => fillOf(hostId));
  const hosts = write.hosts.filter((_, i) => (fills[i] as number) <= FILL_MAX);
  const fill = fills.reduce((most, one) => Math.max(most, one), 0);
  if (hosts.length === write.hosts.length) return paced(submit(write), fill, clock);
  if (hosts.length > 0) await submit({ ...write, hosts });
  throw logFull(random);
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
