/**
 * What clients with limits have used of them at this broker.
 *
 * A client has 1.25 times its limit over all brokers, in equal parts: it need not use them evenly.
 *
 * Tested by reporter-limits.spec.ts.
 */
import { HostScope, Meter, type RoleLimits } from '@ringwatch/access';
import type { ClientUse } from '@ringwatch/contracts';
import { Fault, type Clock } from '@ringwatch/kernel';
import { QUOTA_RETRY_MS } from '@ringwatch/partition';

/** Who reports, as far as it matters here. */
export interface Reporter {
  /** The same for all that it sends. */
  readonly id: string;
  /** For people. */
  readonly name: string;
  readonly scope: HostScope;
  readonly limits: RoleLimits;
}

/** What there is of a batch. */
export interface Amounts {
  readonly reports: number;
  readonly samples: () => number;
}

export interface ReporterLimitsOptions {
  readonly clock: Clock;
  /** The brokers that share each limit: see {@link countLive}. */
  readonly brokers: () => number;
}

interface Used {
  /** With the limits of now. */
  reporter: Reporter;
  readonly reports: Meter | undefined;
  readonly samples: Meter | undefined;
  readonly newHosts: Set<string>;
  readonly hourEndsMs: number;
}

const SPARE = 1.25;
const CLIENTS_MAX = 10_000;
const HOUR_MS = 3_600_000;

export class ReporterLimits {
  readonly #options: ReporterLimitsOptions;
  /** By the client's id, the oldest first. */
  readonly #used = new Map<string, Used>();

  constructor(options: ReporterLimitsOptions) {
    this.#options = options;
  }

  /**
   * Takes what a client wants to send, if that is there within `waitMaxMs`.
   * @returns after how many milliseconds it is.
   */
  take(reporter: Reporter, { reports, samples }: Amounts, waitMaxMs: number): number {
    const used = this.#usedBy(reporter);
    if (used === undefined) return 0;
    const nowMs = this.#options.clock.monotonicMs();
    const waitMs = Math.max(used.reports?.waitMs(nowMs) ?? 0, used.samples?.waitMs(nowMs) ?? 0);
    if (waitMs > waitMaxMs) return waitMs;
    used.reports?.take(reports, nowMs);
    used.samples?.take(samples(), nowMs);
    return waitMs;
  }

  /** Why a client may not begin a host now; undefined when it may, which is counted. */
  newHostFault(reporter: Reporter, hostId: string): Fault | undefined {
    const { newHostsPerHour } = reporter.limits;
    const used = this.#usedBy(reporter);
    if (newHostsPerHour === undefined || used === undefined || used.newHosts.has(hostId)) return undefined;
    if (used.newHosts.size < this.#partOf(newHostsPerHour)) {
      used.newHosts.add(hostId);
      return undefined;
    }
    return new Fault('resource_exhausted', `this client may begin ${newHostsPerHour} hosts an hour`, {
      reason: 'new_hosts_quota',
      retryAfterMs: QUOTA_RETRY_MS,
    });
  }

  /** What clients use of their limits now. */
  uses(): ClientUse[] {
    const nowMs = this.#options.clock.monotonicMs();
    return Array.from(this.#used.values()).flatMap(({ reporter, reports, samples, newHosts, hourEndsMs }) => {
      const { id, name, limits } = reporter;
      const { reportsPerSecond, samplesPerSecond, newHostsPerHour } = limits;
      const use = (limit: keyof RoleLimits, used: number, max: number): ClientUse[] =>
        max > 0 ? [{ client: id, name, limit, used, max }] : [];
      return [
        ...use('reportsPerSecond', reports?.rate(nowMs) ?? 0, reportsPerSecond ?? 0),
        ...use('samplesPerSecond', samples?.rate(nowMs) ?? 0, samplesPerSecond ?? 0),
        ...use('newHostsPerHour', hourEndsMs > nowMs ? newHosts.size : 0, newHostsPerHour ?? 0),
      ];
    });
  }

  #usedBy(reporter: Reporter): Used | undefined {
    const { reportsPerSecond, samplesPerSecond, newHostsPerHour } = reporter.limits;
    if (reportsPerSecond === undefined && samplesPerSecond === undefined && newHostsPerHour === undefined)
      return undefined;
    const nowMs = this.#options.clock.monotonicMs();
    const known = this.#used.get(reporter.id);
    const reports = this.#meter(reportsPerSecond, known?.reports, nowMs);
    const samples = this.#meter(samplesPerSecond, known?.samples, nowMs);
    const isSameHour = known !== undefined && nowMs < known.hourEndsMs;
    if (isSameHour && reports === known.reports && samples === known.samples) {
      known.reporter = reporter;
      return known;
    }
    const hour = isSameHour ? known : { newHosts: new Set<string>(), hourEndsMs: nowMs + HOUR_MS };
    const used = { reporter, reports, samples, newHosts: hour.newHosts, hourEndsMs: hour.hourEndsMs };
    this.#used.set(reporter.id, used);
    const [oldest] = this.#used.keys();
    if (this.#used.size > CLIENTS_MAX && oldest !== undefined) this.#used.delete(oldest);
    return used;
  }

  #meter(limit: number | undefined, known: Meter | undefined, nowMs: number): Meter | undefined {
    if (limit === undefined) return undefined;
    const perSecond = this.#partOf(limit);
    return known?.perSecond === perSecond ? known : new Meter(perSecond, nowMs);
  }

  /** Of a limit over all brokers, what this one allows. */
  #partOf(limit: number): number {
    return Math.ceil((SPARE * limit) / Math.max(1, this.#options.brokers()));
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
