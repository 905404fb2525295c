/** Reads the state of cluster version 10, in the same way for the writer and for the tests. */
import { request } from '../json-request.ts';

export const PROMOTED_ATTRIBUTE = 'k8s.pod.name';

interface ListedHost {
  readonly hostId: string;
  readonly retiredAt: number;
  readonly retiredBy: string;
}

export async function readRetirements(gateway: string): Promise<readonly object[]> {
  const { hosts } = (await request(`${gateway}/api/v1/hosts?retired=true`)) as { hosts: ListedHost[] };
  return hosts.map(({ hostId, retiredAt, retiredBy }) => ({ hostId, retiredAt, retiredBy }));
}

/** Returns the ids of the applied retentions, sorted. */
export async function readAppliedRetentions(broker: string): Promise<readonly string[]> {
  const changes = (await request(`${broker}/api/v1/cluster/changes`)) as { kind: string; id: string }[];
  const applied = changes.filter(({ kind }) => kind === 'apply-retention');
  return applied.map(({ id }) => id).toSorted();
}
