/**
 * The lifetime of a silent host. By default it leaves the listings after 15 days, and is deleted when its
 * last hourly rollup has expired. With an explicit retention it stays listed until it is deleted.
 *
 * Listing is computed at read time and is not part of the replicated state. Only deletions are logged. System
 * hosts, pseudo-hosts such as `job:batch`, and hosts that have only results of rules are never listed.
 */
import { isSystemHost } from '@ringwatch/kernel';
import type { HostRecord, PartitionState } from '@ringwatch/partition';
import { isPseudoHost } from '@ringwatch/samples';

const DAY_MS = 86_400_000;
const LISTED_MS = 15 * DAY_MS;
const ROLLUPS_MS = 400 * DAY_MS;
/** Covers reports that are dated ahead, and rollups that expire by the day. */
const MARGIN_MS = 2 * DAY_MS;

export interface HostRetentionOptions {
  readonly state: Pick<PartitionState, 'hosts'>;
  /** Milliseconds of silence after which a host is deleted. Undefined selects the default. */
  readonly explicitMs: number | undefined;
  /** Returns the retention of a host's reports, in milliseconds. */
  readonly historyMsOf: (hostId: string) => number;
  readonly nowMs: () => number;
}

export class HostRetention {
  constructor(private readonly options: HostRetentionOptions) {}

  /** Milliseconds of silence after which a host leaves the listings. */
  get listedMs(): number {
    return this.options.explicitMs === undefined ? LISTED_MS : Infinity;
  }

  /** No host is deleted after a shorter silence than this. */
  get keptMs(): number {
    return this.options.explicitMs ?? ROLLUPS_MS + MARGIN_MS;
  }

  /** The number of listed hosts. */
  get listedCount(): number {
    const sinceMs = this.options.nowMs() - this.listedMs;
    let count = 0;
    for (const host of this.options.state.hosts.values()) if (isListedSince(host, sinceMs)) count++;
    return count;
  }

  /** Returns true if the host appears in listings, counts and live snapshots. */
  isListed(host: HostRecord): boolean {
    return isListedSince(host, this.options.nowMs() - this.listedMs);
  }

  /** Returns true if the host is due for deletion at `nowMs`. */
  isExpired({ hostId, lastSeenMs }: HostRecord, nowMs: number): boolean {
    const { explicitMs, historyMsOf } = this.options;
    const silentMs = nowMs - lastSeenMs;
    return silentMs > this.keptMs && (explicitMs !== undefined || silentMs > historyMsOf(hostId) + MARGIN_MS);
  }
}

function isListedSince({ hostId, lastSeenMs, latestSchema, samples }: HostRecord, sinceMs: number): boolean {
  if (latestSchema === undefined && isPseudoHost(hostId)) return false;
  return lastSeenMs >= sinceMs && samples?.isDerived !== true && !isSystemHost(hostId);
}
