/**
 * Logs refused reports with a rate limit: the first refusal of each reason at once, then one line per minute.
 *
 * A conflict is a report that differs from the stored one for the same host and time. Repeated conflicts mean
 * that another machine uses the same host id. A single conflict can come from a restart within one second.
 */
import type { Check, Clock, Fault, Logger } from '@ringwatch/kernel';
import type { Labels, Report } from '@ringwatch/metrics';
import { LRUCache } from 'lru-cache';

export const SUMMARY_MS = 60_000;
/** Two conflicts within this many intervals, or within SUMMARY_MS if longer, indicate a shared host id. */
const CONFLICT_WINDOW_INTERVALS = 3;
/** Maximum hosts whose conflicts are tracked. */
const HOSTS_MAX = 10_000;
const CONFLICT = 'conflict';
const NOT_PERMITTED = 'host_not_permitted';
const NEW_TOKEN_REMEDY =
  "on a joined machine, run a current join command with the agent's --host-id (RINGWATCH_HOST_ID); " +
  'otherwise, use credentials for that host';
const NEW_ID_REMEDY =
  'set a unique --host-id (RINGWATCH_HOST_ID); on a joined machine, append it to a current join command';

/** Returns the labels of the stored report with the same host and timestamp, if they are available. */
export type LabelsOfStored = (report: Report) => Promise<Labels | undefined>;

interface Conflict {
  timestamp: number;
  atMs: number;
  /** The time of the previous conflict with a different timestamp. */
  previousMs: number;
  readonly windowMs: number;
  /** The other machine's labels, once they are known. */
  other: Labels | undefined;
}

export class RefusalLog {
  /** By reason: the refusals since the last log line, and when the next line is due. */
  readonly #kinds = new Map<string, { reports: number; nextLineMs: number }>();
  readonly #conflicts = new LRUCache<string, Conflict>({ max: HOSTS_MAX });
  /** The cause and the remedy, while brokers refuse every report. */
  #blockage: string | undefined;

  constructor(
    private readonly clock: Clock,
    private readonly logger: Logger,
    private readonly labelsOfStored: LabelsOfStored = async () => undefined,
  ) {}

  /** Records reports that were refused for one reason. */
  note(fault: Fault, reports: readonly Report[]): void {
    const shared = fault.reason === CONFLICT ? reports.filter((report) => this.#isShared(report)) : [];
    const others = reports.filter((report) => !shared.includes(report));
    this.#count('shared id', shared, (report, count) => void this.#logSharedId(report, count));
    this.#count(fault.reason, others, (_, count) => {
      const { reason, code } = fault;
      const detail = describeRefusal(fault);
      this.logger.warn({ reason, code, detail, reports: count }, 'brokers refused reports');
    });
  }

  /** Records the outcome of a batch of `size` reports. */
  noteBatch(size: number, refusals: readonly { readonly fault: Fault }[]): void {
    // A conflict proves that a report is stored for that time.
    const lost = refusals.filter(({ fault }) => fault.reason !== CONFLICT);
    const last = lost.length === size ? lost.at(-1) : undefined;
    this.#blockage = last && describeRefusal(last.fault);
  }

  /** The readiness check, which is degraded if brokers refused the whole latest batch. */
  checkDelivery(): Check {
    if (this.#blockage === undefined) return { state: 'ok' };
    return { state: 'degraded', detail: `brokers refuse every report: ${this.#blockage}` };
  }

  /** The readiness check, which is degraded while another machine uses the same host id. */
  check(): Check {
    const nowMs = this.clock.monotonicMs();
    for (const hostId of this.#conflicts.rkeys()) {
      const conflict = this.#conflicts.peek(hostId) as Conflict;
      if (nowMs - conflict.previousMs >= conflict.windowMs) continue;
      const labels = conflict.other === undefined ? '' : `, labelled ${textOf(conflict.other)}`;
      return { state: 'degraded', detail: `another machine reports as ${hostId} too${labels}` };
    }
    return { state: 'ok' };
  }

  #count(kind: string, reports: readonly Report[], log: (first: Report, count: number) => void): void {
    const [first] = reports;
    if (first === undefined) return;
    const nowMs = this.clock.monotonicMs();
    const known = this.#kinds.get(kind) ?? { reports: 0, nextLineMs: Number.NEGATIVE_INFINITY };
    const count = known.reports + reports.length;
    const due = nowMs >= known.nextLineMs;
    this.#kinds.set(
      kind,
      due ? { reports: 0, nextLineMs: nowMs + SUMMARY_MS } : { ...known, reports: count },
    );
    if (due) log(first, count);
  }

  /** Records a conflict, and returns true if the host had another one recently. */
  #isShared({ hostId, timestamp, intervalMs }: Report): boolean {
    const nowMs = this.clock.monotonicMs();
    const known = this.#conflicts.get(hostId);
    if (known === undefined || nowMs - known.atMs >= known.windowMs) {
      const windowMs = Math.max(SUMMARY_MS, CONFLICT_WINDOW_INTERVALS * intervalMs);
      const conflict = { timestamp, atMs: nowMs, previousMs: Number.NEGATIVE_INFINITY, windowMs };
      this.#conflicts.set(hostId, { ...conflict, other: undefined });
      return false;
    }
    if (timestamp !== known.timestamp) known.previousMs = known.atMs;
    known.timestamp = timestamp;
    known.atMs = nowMs;
    return nowMs - known.previousMs < known.windowMs;
  }

  async #logSharedId(report: Report, reports: number): Promise<void> {
    const { hostId, labels } = report;
    const stored = await this.labelsOfStored(report).catch(() => undefined);
    const conflict = this.#conflicts.get(hostId);
    if (conflict !== undefined && stored !== undefined) conflict.other = stored;
    const other = stored ?? 'unknown';
    const fields = { hostId, reports, labels, other, remedy: NEW_ID_REMEDY };
    this.logger.warn(fields, 'another machine reports under this host id');
  }
}

function describeRefusal({ reason, detail }: Fault): string {
  return reason === NOT_PERMITTED ? `${detail}; ${NEW_TOKEN_REMEDY}` : detail;
}

function textOf(labels: Labels): string {
  return Object.entries(labels)
    .map(([name, value]) => `${name}=${value}`)
    .join(' ');
}
