import type { RuleSample } from '@ringwatch/alerting';
import { HostStatus } from '@ringwatch/contracts';
import { REPORT_JOB } from '@ringwatch/samples';
import type { QueryContext } from '../../sources/query-context.ts';
import { HOSTS_MAX } from '../typed/query-checks.ts';

/** Below 1, because a report arrives later than its timestamp. */
const DUE_INTERVALS = 0.9;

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

/** Sets `lateness` in the samples of the reporting hosts. */
export async function markLateHosts(
  samples: readonly RuleSample[],
  timeMs: number,
  context: QueryContext,
): Promise<RuleSample[]> {
  const reported = new Set(samples.filter(({ labels }) => labels['job'] === REPORT_JOB));
  const candidates = Array.from(reported, ({ hostId = '' }) => hostId);
  const late = new Map<string | undefined, RuleSample['lateness']>();
  for (let from = 0; from < candidates.length; from += HOSTS_MAX) {
    const hostIds = candidates.slice(from, from + HOSTS_MAX);
    for await (const { hosts } of context.probe('hosts', { hostIds, after: '', limit: HOSTS_MAX }, hostIds)) {
      for (const { hostId, status, lastSeenMs, intervalMs } of hosts) {
        if (status !== HostStatus.ONLINE) late.set(hostId, 'late');
        else if (timeMs - lastSeenMs > intervalMs * DUE_INTERVALS) late.set(hostId, 'due');
      }
    }
  }
  return samples.map((sample) =>
    reported.has(sample) ? { ...sample, lateness: late.get(sample.hostId) } : sample,
  );
}
