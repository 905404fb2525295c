/** Keeps a scraped series under its target's host if the agent may not write the host that it names. */
import type { HostScope } from '@ringwatch/access';
import { formatSeriesKey, parseSeriesKey } from '@ringwatch/metrics';
import { hasHostName, hostOfSeries, SampleBatch, type SampleRequest } from '@ringwatch/samples';

/** Renames each `host_name` outside the scope to `exported_host_name`. The result is not yet authorized. */
export function renameForeignHosts(request: SampleRequest, scope: HostScope): SampleRequest {
  const { hosts } = request.batch;
  if (hosts.every(({ hostId }) => scope.has(hostId))) return request;
  const batch = new SampleBatch();
  for (const host of hosts) {
    const isForeign = !scope.has(host.hostId);
    for (const [i, sent] of host.keys.entries()) {
      const { hostId, key } =
        isForeign && hasHostName(sent) ? renameHostLabel(sent) : { hostId: host.hostId, key: sent };
      batch.of(hostId).add(key, host.timesMs[i] as number, host.values[i] as number, host.isStaleAt(i));
    }
  }
  return { ...request, batch };
}

function renameHostLabel(key: string): { hostId: string; key: string } {
  const { name, labels: pairs } = parseSeriesKey(key);
  const { host_name: named, ...labels } = Object.fromEntries(pairs);
  let exported = 'exported_host_name';
  while (exported in labels) exported = `exported_${exported}`;
  if (named !== undefined) labels[exported] = named;
  return { hostId: hostOfSeries((label) => labels[label]), key: formatSeriesKey(name, labels) };
}
