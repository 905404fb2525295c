/** Finds the gaps that the flush marks of a replica record. */
import { clusterOf, MAIN_CLUSTER } from '@ringwatch/partition';
import type { PartitionReplica } from '@ringwatch/replica';
import { ROLLUP_RETENTION_MS } from '@ringwatch/samples';
import type { FoundLoss } from './found-loss.ts';

const EMBEDDED_STORAGE = 'embedded';
const DETAIL = 'the store lacks history that no log retains';

/** @param isFinal false while another replica may still fill the gap of an embedded store. */
export function findLostHistory(
  {
    targets,
    state,
    nowMs,
    flush: { lostUntil },
  }: Pick<PartitionReplica, 'targets' | 'state' | 'nowMs' | 'flush'>,
  isFinal: boolean,
): FoundLoss[] {
  const losses: FoundLoss[] = [];
  const add = (storage: string, until: number | undefined): void => {
    if (until === undefined || until * 1_000 < nowMs - ROLLUP_RETENTION_MS) return;
    losses.push({ cause: 'lost', storage, until, detail: DETAIL });
  };
  if (targets.isShared)
    for (const tier of state.routes.tiers) add(clusterOf(tier), targets.markOf(tier)?.lostUntil);
  else if (isFinal) add(EMBEDDED_STORAGE, lostUntil);
  if (targets.isShared) add(MAIN_CLUSTER, targets.targetOf(MAIN_CLUSTER).knownGaps?.()?.lostUntil);
  return losses;
}
