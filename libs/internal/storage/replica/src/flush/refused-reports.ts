/**
 * Tracks acknowledged reports that the target rejected, because it has different content for the same host
 * and timestamp or can never store them. Keeps a count per host, and the latest examples with the stored
 * content.
 */
import type { Report } from '@ringwatch/metrics';
import type { StoreOutcome } from '../ports.ts';

/** A rejected report. */
export interface RefusedReport {
  readonly refused: Report;
  /** The report that the target has instead. Undefined if there is none or it is unreadable. */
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
  /** Ordered by the time of the host's latest rejection. */
  readonly #hosts = new Map<string, HostRefusals>();

  /** The total across all hosts. */
  get count(): number {
    return this.#count;
  }

  /** The host of the most recent rejection. */
  get lastHost(): string | undefined {
    return [...this.#hosts.keys()].at(-1);
  }

  /** Returns a host's rejections. Only the `HOSTS_MAX` most recently rejected hosts are tracked. */
  of(hostId: string): HostRefusals {
    return this.#hosts.get(hostId) ?? { count: 0, last: [] };
  }

  /** Records the reports whose outcome is a rejection or a conflict. @returns their number. */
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

/** Copies the values, which would otherwise keep their whole log entry in memory. */
function ownCopy(report: Report): Report {
  return { ...report, values: Buffer.from(report.values) };
}
