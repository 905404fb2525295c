/** Hosts as plain values, for programs that do not want to use the protobuf messages. */
import { HostStatus, type Host, type ListHostsRequest } from '@ringwatch/contracts';
import type { Labels } from '@ringwatch/metrics';

/** `unknown` stands for a status that only newer brokers know. */
export type PlainHostStatus = 'online' | 'late' | 'offline' | 'unknown';

export interface PlainHost {
  readonly hostId: string;
  readonly status: PlainHostStatus;
  /** The broker's time of the first accepted report, Unix seconds. */
  readonly firstSeen: number;
  /** The broker's time of the newest accepted report, Unix seconds. */
  readonly lastSeen: number;
  /** The reporting interval in milliseconds; 0 if the host has not declared one. */
  readonly intervalMs: number;
  readonly labels: Labels;
}

/** A host filter. By default all hosts match. */
export interface HostSelector {
  /** A host must have all of these labels. */
  readonly labels?: Labels;
  readonly status?: Exclude<PlainHostStatus, 'unknown'>;
}

const STATUSES = { online: HostStatus.ONLINE, late: HostStatus.LATE, offline: HostStatus.OFFLINE } as const;

/** Builds the request for the first page of the matching hosts. */
export function hostsRequest({ labels = {}, status }: HostSelector): ListHostsRequest {
  const wanted = status === undefined ? HostStatus.UNSPECIFIED : STATUSES[status];
  return { after: '', limit: 0, labels: { ...labels }, status: wanted };
}

export function plainHost({ hostId, status, firstSeenMs, lastSeenMs, intervalMs, labels }: Host): PlainHost {
  return {
    hostId,
    status: statusName(status),
    firstSeen: firstSeenMs / 1_000,
    lastSeen: lastSeenMs / 1_000,
    intervalMs,
    labels,
  };
}

function statusName(status: HostStatus): PlainHostStatus {
  if (status === HostStatus.ONLINE) return 'online';
  if (status === HostStatus.LATE) return 'late';
  return status === HostStatus.OFFLINE ? 'offline' : 'unknown';
}
