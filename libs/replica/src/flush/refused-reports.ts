/**
 * Acknowledged reports that the target did not take, because it had other content for their host and time, or
 * can never store them: how many of each host, and the last ones with what is there instead.
 */
import type { Report } from '@ringwatch/metrics';
import type { StoreOutcome } from '../ports.ts';

/** One of them. */
export interface RefusedReport {
  readonly refused: Report;
  /** What the target has in its place; undefined when that cannot be read, or when there is nothing. */
  readonly kept: Report | undefined;
}

export interface HostRefusals {
  readonly count: number;
  /** The last {@link REFUSED_OF_HOST_MAX}, oldest first. */
  readonly last: readonly RefusedReport[];
}

const HOSTS_MAX = 100;
export const REFUSED_OF_HOST_MAX = 10;

export class RefusedReports {
  #count = 0;
  /** The host that was refused last comes last. */
  readonly #hosts = new Map<string, HostRefusals>();

  /** Of all hosts together. */
  get count(): number {
    return this.#count;
  }

  /** The host that was refused last. */
  get lastHost(): string | undefined {
    return [...this.#hosts.keys()].at(-1);
  }

  /** What is known of a host; of so many hosts only those that were refused last are remembered. */
  of(hostId: string): HostRefusals {
    return this.#hosts.get(hostId) ?? { count: 0, last: [] };
  }

  /** Takes those of `reports` that were not taken, by the outcome of each. @returns how many. */
  take(reports: readonly Report[], outcomes: readonly StoreOutcome[]): number {
    const before = this.#count;
    for (let i = 0; i < outcomes.length; i++) {
      const outcome = outcomes[i] as StoreOutcome;
      if (typeof outcome === 'string' && outcome !== 'refused') continue;
      const kept = typeof outcome === 'string' ? undefined : outcome.kept;
      this.#add({ refused: reports[i] as Report, kept });
    }
    return this.#count - before;
  }

  #add({ refused, kept }: RefusedReport): void {
    const { hostId } = refused;
    const report = { refused: ownCopy(refused), kept: kept && ownCopy(kept) };
    const { count, last } = this.of(hostId);
    this.#count++;
    this.#hosts.delete(hostId);
    this.#hosts.set(hostId, { count: count + 1, last: [...last, report].slice(-REFUSED_OF_HOST_MAX) });
    for (const oldest of this.#hosts.keys()) {
      if (this.#hosts.size <= HOSTS_MAX) break;
      this.#hosts.delete(oldest);
    }
  }

  forget(hostId: string): void {
    this.#hosts.delete(hostId);
  }
}

/** Its values are a part of a whole entry of the log, which would stay in memory with them. */
function ownCopy(report: Report): Report {
  return { ...report, values: Buffer.from(report.values) };
}
