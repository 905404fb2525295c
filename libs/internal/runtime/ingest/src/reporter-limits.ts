/**
 * Tracks each client's usage of its limits on this broker.
 *
 * Each broker allows an equal share of 1.25 times the limit. The headroom tolerates uneven load balancing.
 *
 * Tested by reporter-limits.spec.ts.
 */
import { HostScope, type RoleLimits } from '@ringwatch/access';
import type { ClientUse } from '@ringwatch/contracts';
import { Fault, TokenBucket, type Clock } from '@ringwatch/kernel';
import { QUOTA_RETRY_MS } from '@ringwatch/partition';
import { LRUCache } from 'lru-cache';

/** A client that sends reports. */
export interface Reporter {
  /** A stable key for rate limiting and fair queueing. */
  readonly id: string;
  /** The display name. */
  readonly name: string;
  readonly scope: HostScope;
  readonly limits: RoleLimits;
  /** Set for the import of an operator, to which `limits.pastMaxMs` does not apply. */
  readonly isImporting?: boolean;
}

/** Names a client uniquely. Several tokens may have the same display name. */
export function senderNameOf({ id, name }: Reporter): string {
  return id === name ? name : `${name} (${id})`;
}

/** The size of a batch. Samples are counted only if a limit needs them. */
export interface Amounts {
  readonly reports: number;
  readonly samples: () => number;
}

export interface ReporterLimitsOptions {
  readonly clock: Clock;
  /** Returns the number of brokers that share each limit: see {@link countLive}. */
  readonly brokers: () => number;
}

interface Usage {
  /** The client with its current limits. */
  reporter: Reporter;
  readonly reports: TokenBucket | undefined;
  readonly samples: TokenBucket | undefined;
  /** Floats and histograms together. It limits only histograms, which therefore never delay floats. */
  readonly withHistograms: TokenBucket | undefined;
  readonly newHosts: Set<string>;
  readonly hourEndsMs: number;
}

const HEADROOM = 1.25;
const CLIENTS_MAX = 10_000;
const HOUR_MS = 3_600_000;

export class ReporterLimits {
  readonly #options: ReporterLimitsOptions;
  /** Usage by client id. The least recently active client is evicted first. */
  readonly #usage = new LRUCache<string, Usage>({ max: CLIENTS_MAX });

  constructor(options: ReporterLimitsOptions) {
    this.#options = options;
  }

  /**
   * Charges a batch to the client's token buckets, unless the wait would exceed `waitMaxMs`.
   * @returns the required wait in milliseconds.
   */
  take(reporter: Reporter, { reports, samples }: Amounts, waitMaxMs: number): number {
    const used = this.#usageOf(reporter);
    if (used === undefined) return 0;
    const nowMs = this.#options.clock.monotonicMs();
    const waitMs = Math.max(used.reports?.waitMs(nowMs) ?? 0, used.samples?.waitMs(nowMs) ?? 0);
    if (waitMs > waitMaxMs) return waitMs;
    used.reports?.take(reports, nowMs);
    const count = used.samples === undefined ? 0 : samples();
    used.samples?.take(count, nowMs);
    used.withHistograms?.take(count, nowMs);
    return waitMs;
  }

  /**
   * Charges histograms, as one sample each, to the rate that the client's floats leave.
   * @returns false, and charges nothing, if the client is more than `aheadMsMax` ahead of its limit.
   */
  takeHistograms(reporter: Reporter, count: number, aheadMsMax: number): boolean {
    const bucket = this.#usageOf(reporter)?.withHistograms;
    const nowMs = this.#options.clock.monotonicMs();
    if ((bucket?.waitMs(nowMs) ?? 0) > aheadMsMax) return false;
    bucket?.take(count, nowMs);
    return true;
  }

  /**
   * Charges a new host to the client's hourly quota.
   * @returns a fault if the quota is exhausted.
   */
  newHostFault(reporter: Reporter, hostId: string): Fault | undefined {
    const { newHostsPerHour } = reporter.limits;
    const used = this.#usageOf(reporter);
    if (newHostsPerHour === undefined || used === undefined || used.newHosts.has(hostId)) return undefined;
    if (used.newHosts.size < this.#shareOf(newHostsPerHour)) {
      used.newHosts.add(hostId);
      return undefined;
    }
    return new Fault(
      'resource_exhausted',
      `client exceeds its quota of ${newHostsPerHour} new hosts per hour`,
      {
        reason: 'new_hosts_quota',
        retryAfterMs: QUOTA_RETRY_MS,
      },
    );
  }

  /** Returns each client's current usage of each of its limits. */
  uses(): ClientUse[] {
    const nowMs = this.#options.clock.monotonicMs();
    return Array.from(this.#usage.values()).flatMap(
      ({ reporter, reports, withHistograms, newHosts, hourEndsMs }) => {
        const { id, name, limits } = reporter;
        const { reportsPerSecond, samplesPerSecond, newHostsPerHour } = limits;
        const use = (limit: keyof RoleLimits, used: number, max: number): ClientUse[] =>
          max > 0 ? [{ client: id, name, limit, used, max }] : [];
        return [
          ...use('reportsPerSecond', reports?.rate(nowMs) ?? 0, reportsPerSecond ?? 0),
          ...use('samplesPerSecond', withHistograms?.rate(nowMs) ?? 0, samplesPerSecond ?? 0),
          ...use('newHostsPerHour', hourEndsMs > nowMs ? newHosts.size : 0, newHostsPerHour ?? 0),
        ];
      },
    );
  }

  #usageOf(reporter: Reporter): Usage | undefined {
    const { reportsPerSecond, samplesPerSecond, newHostsPerHour } = reporter.limits;
    if (reportsPerSecond === undefined && samplesPerSecond === undefined && newHostsPerHour === undefined)
      return undefined;
    const nowMs = this.#options.clock.monotonicMs();
    const known = this.#usage.get(reporter.id);
    const reports = this.#meter(reportsPerSecond, known?.reports, nowMs);
    const samples = this.#meter(samplesPerSecond, known?.samples, nowMs);
    const isSameHour = known !== undefined && nowMs < known.hourEndsMs;
    if (isSameHour && reports === known.reports && samples === known.samples) {
      known.reporter = reporter;
      return known;
    }
    const hour = isSameHour ? known : { newHosts: new Set<string>(), hourEndsMs: nowMs + HOUR_MS };
    const withHistograms = this.#meter(samplesPerSecond, known?.withHistograms, nowMs);
    const used = {
      reporter,
      reports,
      samples,
      withHistograms,
      newHosts: hour.newHosts,
      hourEndsMs: hour.hourEndsMs,
    };
    this.#usage.set(reporter.id, used);
    return used;
  }

  #meter(limit: number | undefined, known: TokenBucket | undefined, nowMs: number): TokenBucket | undefined {
    if (limit === undefined) return undefined;
    const perSecond = this.#shareOf(limit);
    return known?.perSecond === perSecond ? known : new TokenBucket(perSecond, nowMs);
  }

  /** Returns this broker's share of a cluster-wide limit. */
  #shareOf(limit: number): number {
    return Math.ceil((HEADROOM * limit) / Math.max(1, this.#options.brokers()));
  }
}

/** Members that are not down. A replaced broker stays a member for a day, and must not hold a share. */
export function countLive(members: Iterable<{ readonly state: string }>): number {
  let count = 0;
  for (const { state } of members) if (state !== 'down') count++;
  return count;
}

/** Returns a client without a token: it may report for every host and has no limits. */
export function unrestrictedReporter(id: string): Reporter {
  return { id, name: id, scope: HostScope.ALL, limits: {} };
}
