import { Fault } from '@ringwatch/kernel';
import { ReportStatus } from './partition-state.ts';

/** Quotas reset every hour. A client that retries every minute notices the reset soon enough. */
export const QUOTA_RETRY_MS = 60_000;
const BEHIND_RETRY_MS = 10_000;

/** The fault that the sender of a report gets for a {@link ReportStatus}. Undefined if it was stored. */
export function statusFault(status: number): Fault | undefined {
  switch (status as ReportStatus) {
    case ReportStatus.accepted:
    case ReportStatus.late:
    case ReportStatus.duplicate:
      return undefined;
    case ReportStatus.conflict:
      return new Fault('already_exists', 'another report of this host and timestamp is stored', {
        reason: 'conflict',
      });
    case ReportStatus.hostQuota:
      return new Fault(
        'resource_exhausted',
        'too many new hosts this hour; raise limits.newHostsPerHourMax',
        {
          reason: 'new_hosts_quota',
          retryAfterMs: QUOTA_RETRY_MS,
        },
      );
    case ReportStatus.schemaQuota:
      return new Fault('resource_exhausted', 'too many new schemas of this host this hour', {
        reason: 'new_schemas_quota',
        retryAfterMs: QUOTA_RETRY_MS,
      });
    case ReportStatus.storeBehind:
      return new Fault('unavailable', 'the storage cluster of this host is too far behind', {
        reason: 'log_full',
        retryAfterMs: BEHIND_RETRY_MS,
      });
    case ReportStatus.schemaLost:
      return new Fault('failed_precondition', 'the schema is not known here: send its keys', {
        reason: 'unknown_schema',
      });
  }
}
