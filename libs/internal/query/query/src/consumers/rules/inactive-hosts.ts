import type { QueryContext } from '../../sources/query-context.ts';
import { HOSTS_MAX } from '../typed/query-checks.ts';

/**
 * Removes the samples of hosts that are retired, or were never online. A host whose partition does not
 * respond keeps its samples.
 */
export async function omitInactiveHosts<Sample extends { readonly hostId: string }>(
  samples: readonly Sample[],
  context: QueryContext,
): Promise<Sample[]> {
  const candidates = [...new Set(samples.map(({ hostId }) => hostId))];
  const inactive = new Set<string>();
  for (let from = 0; from < candidates.length; from += HOSTS_MAX) {
    const hostIds = candidates.slice(from, from + HOSTS_MAX);
    const request = { hostIds, retired: true, needsNeverOnline: true, after: '', limit: HOSTS_MAX };
    for await (const { hosts, neverOnline = [] } of context.probe('hosts', request, hostIds)) {
      for (const { hostId } of hosts) inactive.add(hostId);
      for (const hostId of neverOnline) inactive.add(hostId);
    }
  }
  return samples.filter(({ hostId }) => !inactive.has(hostId));
}
