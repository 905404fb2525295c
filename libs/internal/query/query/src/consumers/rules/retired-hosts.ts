import type { QueryContext } from '../../sources/query-context.ts';
import { HOSTS_MAX } from '../typed/query-checks.ts';

/** Removes the samples of retired hosts. A host whose partition does not respond keeps its samples. */
export async function omitRetiredHosts<Sample extends { readonly hostId: string }>(
  samples: readonly Sample[],
  context: QueryContext,
): Promise<Sample[]> {
  const candidates = [...new Set(samples.map(({ hostId }) => hostId))];
  const retired = new Set<string>();
  for (let from = 0; from < candidates.length; from += HOSTS_MAX) {
    const hostIds = candidates.slice(from, from + HOSTS_MAX);
    const request = { hostIds, retired: true, after: '', limit: HOSTS_MAX };
    for await (const { hosts } of context.probe('hosts', request, hostIds)) {
      // An older broker ignores the filter.
      for (const { hostId, retiredAtMs } of hosts) if (retiredAtMs !== undefined) retired.add(hostId);
    }
  }
  return samples.filter(({ hostId }) => !retired.has(hostId));
}
