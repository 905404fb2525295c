import { Fault, isSystemHost } from '@ringwatch/kernel';
import { hasReports, type HostRecord, type RetireHost } from '@ringwatch/partition';

/** @throws {Fault} if the request may not retire this host. */
export function checkRetirement(host: HostRecord, { hostId, stoppedMs }: RetireHost): void {
  const operation = `cannot retire ${JSON.stringify(hostId)}`;
  if (isSystemHost(hostId)) {
    const detail = `${operation}: it is a process of ringwatch; use ringwatch forget-host`;
    throw new Fault('invalid_argument', detail);
  }
  if (stoppedMs !== undefined && !hasReports(host)) {
    const detail = `${operation}: it has no agent; use ringwatch hosts retire, with the right operate`;
    throw new Fault('permission_denied', detail, { reason: 'host_not_permitted' });
  }
}
