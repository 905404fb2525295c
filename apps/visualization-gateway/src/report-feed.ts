/**
 * Follows the reports that brokers apply, over one subscription for any number of viewers.
 *
 * 1. Viewers get no snapshot until every partition has sent its hosts once.
 * 2. A stream is stale after SILENT_MS of silence, and unavailable after UNAVAILABLE_AFTER_MS without a
 *    connection. Viewers and readiness learn both states, and the last known reports are kept.
 * 3. A reset from another log clears the table immediately. A reset from the same log replaces the
 *    partition's hosts: its reports are the latest, and the hosts that it omits have been deleted.
 * 4. Hosts that exceed the table's limit are reported as missing.
 */
import type { SubscriptionEvent } from '@ringwatch/broker-client';
import type { Clock } from '@ringwatch/kernel';
import type { HostLimit, LatestTable, LiveReport, SourceState, SourceStatus } from '@ringwatch/live';
import type { Report } from '@ringwatch/metrics';
import { brokerTrouble } from './broker-fault.ts';
import { liveReport } from './live-report.ts';

/** Brokers send an event every second. */
const SILENT_MS = 3_000;
/** Failover from a draining broker is faster than this, so viewers do not notice it. */
const UNAVAILABLE_AFTER_MS = 1_000;
const CHECK_EVERY_MS = 500;

export interface FeedListener {
  /** New reports without duplicates, in log order. */
  onReports(reports: readonly LiveReport[]): void;
  /** Hosts that were deleted, with all their earlier reports. */
  onForgotten(hostIds: readonly string[]): void;
  /** The table was reloaded, so every viewer needs a snapshot. */
  onSnapshot(): void;
  onStatus(status: SourceStatus): void;
}

export interface ReportFeedOptions {
  readonly latest: LatestTable;
  readonly clock: Clock;
}

export class ReportFeed {
  readonly #options: ReportFeedOptions;
  #listener: FeedListener | undefined;
  #primed = false;
  #logId = '';
  #httpAddress: string | undefined;
  /** The hosts of each partition whose reset is complete. */
  readonly #hosts = new Map<number, Set<string>>();
  /** The hosts of each reset that is still arriving. */
  readonly #listed = new Map<number, Set<string>>();
  #lastEventMs: number | undefined;
  /** The cause and start of the current outage; undefined while connected. */
  #down: { readonly why: string; readonly sinceMs: number } | undefined;
  #status: SourceStatus;
  #disconnects = 0;
  #cancelCheck = (): void => undefined;

  constructor(options: ReportFeedOptions) {
    this.#options = options;
    const sinceMs = options.clock.nowMs();
    this.#status = { state: 'connecting', partial: false, missing: [], sinceMs };
  }

  /** True after the first complete snapshot, when the table lists all hosts. */
  get primed(): boolean {
    return this.#primed;
  }

  /** The `host:port` of the connected broker's HTTP ingest API; undefined until the broker reports it. */
  get httpAddress(): string | undefined {
    return this.#httpAddress;
  }

  /** The number of lost connections and failed connection attempts. */
  get disconnects(): number {
    return this.#disconnects;
  }

  get status(): SourceStatus {
    return this.#status;
  }

  /** Milliseconds since the last event from a broker; Infinity before the first. */
  get ageMs(): number {
    if (this.#lastEventMs === undefined) return Infinity;
    return this.#options.clock.monotonicMs() - this.#lastEventMs;
  }

  /** Consumes events until the stream ends, which happens when its signal aborts. */
  async follow(events: AsyncIterable<SubscriptionEvent>, listener: FeedListener): Promise<void> {
    this.#listener = listener;
    this.#scheduleCheck();
    for await (const event of events) this.#handle(event);
    this.#cancelCheck();
  }

  #handle(event: SubscriptionEvent): void {
    if (event.kind === 'disconnected') {
      const why = `broker ${event.broker} does not answer: ${brokerTrouble(event.fault)}`;
      this.#disconnects++;
      this.#listed.clear(); // An interrupted reset starts over.
      this.#down = { why, sinceMs: this.#down?.sinceMs ?? this.#options.clock.monotonicMs() };
      return;
    }
    this.#down = undefined;
    this.#lastEventMs = this.#options.clock.monotonicMs();
    switch (event.kind) {
      case 'applied': {
        const hosts = this.#hosts.get(event.partition);
        for (const { hostId } of event.reports) hosts?.add(hostId);
        const fresh = this.#offer(event.reports);
        if (fresh.length > 0) this.#listener?.onReports(fresh);
        break;
      }
      case 'reset':
        this.#reset(event);
        break;
      case 'forgotten': {
        this.#deleteHosts(event.partition, event.hostIds);
        break;
      }
      case 'idle':
        break;
    }
    this.#check();
  }

  #reset(event: Extract<SubscriptionEvent, { kind: 'reset' }>): void {
    const { partition, partitions, logId, reports, complete, httpAddress } = event;
    const { latest } = this.#options;
    this.#httpAddress = httpAddress;
    if (this.#logId !== logId) {
      if (this.#logId !== '') latest.clear();
      this.#hosts.clear();
      this.#listed.clear();
    }
    this.#logId = logId;
    const listed = this.#listed.get(partition) ?? new Set<string>();
    this.#listed.set(partition, listed);
    for (const report of reports) {
      listed.add(report.hostId);
      latest.restore(liveReport(report));
    }
    if (!complete) return;
    this.#listed.delete(partition);
    this.#deleteHosts(
      partition,
      [...(this.#hosts.get(partition) ?? [])].filter((hostId) => !listed.has(hostId)),
    );
    this.#hosts.set(partition, listed);
    if (this.#hosts.size === partitions && this.#listed.size === 0) this.#complete();
  }

  /** Waiting viewers get the feed's status first, and then the snapshot. */
  #complete(): void {
    this.#primed = true;
    this.#check();
    this.#listener?.onSnapshot();
  }

  #deleteHosts(partition: number, hostIds: readonly string[]): void {
    const hosts = this.#hosts.get(partition);
    for (const hostId of hostIds) hosts?.delete(hostId);
    const known = hostIds.filter((hostId) => this.#options.latest.remove(hostId));
    if (known.length > 0) this.#listener?.onForgotten(known);
  }

  #offer(reports: readonly Report[]): LiveReport[] {
    const nowSeconds = this.#options.clock.nowMs() / 1000;
    return reports.flatMap((report) => this.#options.latest.offer(liveReport(report), nowSeconds) ?? []);
  }

  #scheduleCheck(): void {
    this.#cancelCheck = this.#options.clock.after(CHECK_EVERY_MS, () => {
      this.#check();
      this.#scheduleCheck();
    });
  }

  #check(): void {
    const down = this.#down;
    if (down !== undefined) {
      const downMs = this.#options.clock.monotonicMs() - down.sinceMs;
      if (downMs >= UNAVAILABLE_AFTER_MS) this.#setState('unavailable', [down.why]);
      return;
    }
    if (this.#lastEventMs === undefined) return;
    if (this.ageMs > SILENT_MS)
      this.#setState('stale', [`the brokers have sent no event for ${SILENT_MS / 1_000} s`]);
    else if (this.#primed) this.#setState('live', []);
  }

  #setState(state: SourceState, problems: readonly string[]): void {
    const { limit } = this.#options.latest;
    const { state: stateBefore, limited: limitBefore } = this.#status;
    if (state === stateBefore && limit?.total === limitBefore?.total) return;
    const { clock } = this.#options;
    const sinceMs = state === stateBefore ? this.#status.sinceMs : clock.nowMs();
    const missing = limit === undefined ? problems : [...problems, limitText(limit)];
    this.#status = {
      state,
      partial: missing.length > 0,
      missing,
      sinceMs,
      ...(limit !== undefined && { limited: limit }),
    };
    this.#listener?.onStatus(this.#status);
  }
}

function limitText({ hosts, total }: HostLimit): string {
  return `${total - hosts} of ${total} hosts: the gateway keeps the ${hosts} that reported last`;
}
