/** The permanent losses of history that an operator has accepted: a part of the control group's state. */

/**
 * - `lost`: a store lacks data that no log and no other replica has.
 * - `corrupt`: a read found stored data that cannot be decoded.
 * - `stranded`: history remains in a storage cluster to which its hosts are no longer routed.
 */
export const LOSS_CAUSES = ['lost', 'corrupt', 'stranded'] as const;

export interface Loss {
  readonly cause: (typeof LOSS_CAUSES)[number];
  /** The name of a storage cluster, or the kind of store if the loss has no storage cluster. */
  readonly storage: string;
  /** The affected data is no newer than this time, in Unix seconds. A further loss has a later time. */
  readonly until: number;
}

/** Keeps the latest loss of each cause and storage. */
export function mergeLosses<T extends Loss>(losses: Iterable<T>): T[] {
  const latest = new Map<string, T>();
  for (const loss of losses) {
    const key = `${loss.cause} ${loss.storage}`;
    if (loss.until > (latest.get(key)?.until ?? -Infinity)) latest.set(key, loss);
  }
  return [...latest.values()];
}

export function isAccepted(loss: Loss, accepted: readonly Loss[]): boolean {
  return accepted.some(
    ({ cause, storage, until }) => cause === loss.cause && storage === loss.storage && until >= loss.until,
  );
}
