/**
 * The lifetime of a silent host. By default it leaves the listings after 15 days, and is deleted when its
 * last hourly rollup has expired. A partition keeps a limited number of short-lived hosts that have only
 * rollups left. With an explicit retention, a host stays listed until it is deleted.
 *
 * Listing is computed at read time and is not part of the replicated state. Only deletions are logged. System
 * hosts, pseudo-hosts such as `job:batch`, and hosts that have only results of rules are never listed.
 */
import { isFromFuture, isSystemHost } from '@ringwatch/kernel';
import { hasReports, kindOf, type HostRecord, type PartitionState } from '@ringwatch/partition';
import { HOUR_MS, isPseudoHost } from '@ringwatch/samples';
import type { ReplicaOptions } from './replica-options.ts';

const DAY_MS = 86_400_000;
const LISTED_MS = 15 * DAY_MS;
const ROLLUPS_MS = 400 * DAY_MS;
/** Covers reports that are dated ahead, and rollups that expire by the day. */
const MARGIN_MS = 2 * DAY_MS;
/** A shorter silence may be the time between two scrapes. */
const SILENT_MS_MIN = 60_000;
/** Bounds the memory of a partition whose pods or jobs each live for minutes. */
const SHORT_LIVED_HOSTS_MAX = 10_000;
/** The start of the key of an alert's series. */
const ALERTS_PREFIX = 'ALERTS{';

export interface HostRetentionOptions {
  readonly state: Pick<PartitionState, 'hosts' | 'series'>;
  /** Milliseconds of silence after which a host is deleted. Undefined selects the default. */
  readonly explicitMs: number | undefined;
  /** Returns the retention of a host's reports, in milliseconds. */
  readonly historyMsOf: (hostId: string) => number;
  readonly shortLivedHostsMax?: ReplicaOptions['shortLivedHostsMax'];
  readonly pastRetentionsOf?: ReplicaOptions['pastRetentionsOf'];
  readonly nowMs: () => number;
}

/** True for a host without reports whose samples span less than the resolution of rollups. */
function isShortLived(host: HostRecord): boolean {
  const { firstMs = 0, lastMs = 0 } = host.samples ?? {};
  return !hasReports(host) && lastMs - firstMs < HOUR_MS;
}

export class HostRetention {
  constructor(private readonly options: HostRetentionOptions) {}

  /** Milliseconds of silence after which a host leaves the listings. */
  get listedMs(): number {
    return this.options.explicitMs === undefined ? LISTED_MS : Infinity;
  }

  /** No host with data is deleted after a shorter silence than this. */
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
  isExpired(host: HostRecord, nowMs: number): boolean {
    const { explicitMs, historyMsOf } = this.options;
    if (nowMs - host.lastSeenMs <= this.keptMs) return false;
    const silentMs = nowMs - this.#lastWrittenMs(host);
    return (
      silentMs > this.keptMs && (explicitMs !== undefined || silentMs > historyMsOf(host.hostId) + MARGIN_MS)
    );
  }

  /**
   * Returns the short-lived hosts without samples that exceed their limit, oldest first. For ringwatch's own
   * packages: it carries no compatibility promise.
   */
  findSurplus(nowMs: number): HostRecord[] {
    const { state, shortLivedHostsMax: hostsMax = SHORT_LIVED_HOSTS_MAX } = this.options;
    const { hosts } = state;
    if (hosts.size <= hostsMax) return [];
    const empty = [...hosts.values()].filter((host) => this.isEmpty(host, nowMs));
    empty.sort((a, b) => (a.samples?.lastMs ?? 0) - (b.samples?.lastMs ?? 0));
    return empty.slice(0, Math.max(0, empty.length - hostsMax));
  }

  /** Returns true if a short-lived host has no samples left at `nowMs`. It may still have rollups. */
  isEmpty(host: HostRecord, nowMs: number): boolean {
    const { explicitMs, historyMsOf, pastRetentionsOf } = this.options;
    if (explicitMs !== undefined || !isShortLived(host)) return false;
    const { hostId, firstSeenMs, lastSeenMs, samples } = host;
    const isMachine = kindOf(host) === 'machine';
    if (nowMs - lastSeenMs <= (isMachine ? LISTED_MS : SILENT_MS_MIN)) return false;
    const silentMs =
      nowMs - (isMachine ? this.#lastWrittenMs(host) : Math.max(lastSeenMs, samples?.lastMs ?? 0));
    if (silentMs <= historyMsOf(hostId)) return false;
    // A sample keeps the retention with which it was written.
    const past = pastRetentionsOf?.(hostId) ?? [];
    return past.every(({ untilMs, retentionMs }) => untilMs <= firstSeenMs || silentMs > retentionMs);
  }

  /**
   * Results of rules do not advance `lastSeenMs` of a host that has had other data, but they must not be
   * deleted early. Only alerts about a silent machine do not count, because they could keep it forever.
   */
  #lastWrittenMs({ hostId, lastSeenMs, latestTimestamp, samples }: HostRecord): number {
    // A clock that was behind may have moved `lastSeenMs` back by years.
    const latestMs = latestTimestamp * 1_000;
    if (isFromFuture(latestMs, lastSeenMs)) return Math.max(latestMs, samples?.lastMs ?? 0);
    const active = this.options.state.series.keysOf(hostId);
    const hasOnlyAlerts = active.length > 0 && active.every((key) => key.startsWith(ALERTS_PREFIX));
    if (hasOnlyAlerts && !isPseudoHost(hostId)) return lastSeenMs;
    return Math.max(lastSeenMs, samples?.lastMs ?? 0);
  }
}

function isListedSince({ hostId, lastSeenMs, latestSchema, samples }: HostRecord, sinceMs: number): boolean {
  if (latestSchema === undefined && isPseudoHost(hostId)) return false;
  // An import of history does not list former hosts again.
  if (latestSchema === undefined && samples !== undefined && samples.lastMs < sinceMs) return false;
  return lastSeenMs >= sinceMs && samples?.isDerived !== true && !isSystemHost(hostId);
}
