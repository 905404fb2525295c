/** The recent activity of the replicas of an HA pair. All times are Unix milliseconds. */

/** A summary of the samples that a replica has sent. */
export interface ReplicaActivity {
  readonly newestMs: number;
  /** The newest sample of `up` with the value 1, or 0. */
  readonly upMs: number;
  /** The smallest hashes of its series keys, ascending: a sample that is comparable between replicas. */
  readonly hashes: readonly number[];
}

export interface ReplicaStatus extends Omit<ReplicaActivity, 'hashes'> {
  readonly name: string;
  /** The time of the last entry about the replica. */
  readonly seenMs: number;
  /** Ascending by hash. */
  readonly series: readonly (readonly [hash: number, seenMs: number])[];
}

export const HA_REPLICAS_MAX = 4;
export const HA_HASHES_MAX = 16;
/** PromQL's default lookback. */
const SERIES_KEPT_MS = 300_000;

/** Returns the replicas, most recently seen first. The elected replica is never evicted. */
export function recordActivity(
  replicas: readonly ReplicaStatus[],
  elected: string,
  { replica: name, activity }: { readonly replica: string; readonly activity: ReplicaActivity },
  timeMs: number,
): ReplicaStatus[] {
  const known = replicas.find((status) => status.name === name);
  const series = new Map(known?.series.filter(([, seenMs]) => timeMs - seenMs < SERIES_KEPT_MS));
  for (const hash of activity.hashes) series.set(hash, timeMs);
  const updated = {
    name,
    seenMs: timeMs,
    newestMs: Math.max(known?.newestMs ?? 0, activity.newestMs),
    upMs: Math.max(known?.upMs ?? 0, activity.upMs),
    series: [...series].sort(([a], [b]) => a - b).slice(0, HA_HASHES_MAX),
  };
  const all = [updated, ...replicas.filter((status) => status !== known)];
  if (all.length <= HA_REPLICAS_MAX) return all;
  const evicted = all.findLast((status) => status.name !== elected);
  return all.filter((status) => status !== evicted);
}
