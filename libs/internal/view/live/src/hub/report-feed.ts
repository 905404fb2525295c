/**
 * Follows the reports that brokers apply, over one subscription for any number of viewers.
 *
 * 1. Viewers get no snapshot until every partition has sent its hosts once, or is unreachable. The status
 *    names the unreachable partitions.
 * 2. A stream is stale after SILENT_MS of silence, and unavailable after UNAVAILABLE_AFTER_MS without a
 *    connection. Viewers and readiness learn both states, and the last known reports are kept.
 * 3. A reset from another log clears the table immediately. A reset from the same log replaces the
 *    partition's hosts: its reports are the latest, and the hosts that it omits have been deleted.
 * 4. Hosts that exceed the table's limit are reported as missing.
 * 5. An entry that arrives in several events is applied when its last part arrives, so the position is
 *    always between entries. From the start of a reset until the table is complete, there is no position.
 * 6. A scoped feed behaves as if no other hosts existed, except that their entries advance its position.
 */
import { alignedDelayMs, type Clock, type Fault } from '@ringwatch/kernel';
import type { Report } from '@ringwatch/metrics';
import type { HostLimit, Position, SourceState, SourceStatus } from '../frame.ts';
import type { LatestTable } from '../latest-table.ts';
import type { LiveReport } from '../live-report.ts';
import type { FeedSeries } from '../samples/wire-series.ts';
import { liveReport } from './live-report.ts';
import type { LogEntry, ReplayBuffer } from './replay-buffer.ts';

interface LogEvent {
  readonly partition: number;
  readonly index: number;
}

/** An event of the subscription to the brokers; see `SubscriptionEvent` of `@ringwatch/broker-client`. */
export type FeedEvent =
  | (LogEvent & {
      readonly kind: 'reset';
      readonly partitions: number;
      readonly logId: string;
      readonly reports: readonly Report[];
      readonly complete: boolean;
      readonly httpAddress: string | undefined;
    })
  | (LogEvent & {
      readonly kind: 'applied';
      readonly reports: readonly Report[];
      readonly series?: readonly FeedSeries[];
      readonly partial?: true;
    })
  | (LogEvent & { readonly kind: 'forgotten'; readonly hostIds: readonly string[] })
  | { readonly kind: 'idle'; readonly reached?: LogEvent; readonly unreachable?: number }
  | { readonly kind: 'disconnected'; readonly broker: string; readonly fault: Fault };

/** Subscribes to the reports of all hosts until the signal aborts; see `subscribe` of the same package. */
export type SubscribeToReports = (request: {
  readonly cursors?: readonly { partition: number; logId: string; fromIndex: number }[];
  readonly onlySnapshots?: boolean;
  readonly signal: AbortSignal;
}) => AsyncIterable<FeedEvent>;

/** The interval of a broker's heartbeats. */
const IDLE_MS = 1_000;
/** Brokers send an event every second. */
const SILENT_MS = 3_000;
/** Failover from a draining broker is faster than this, so viewers do not notice it. */
export const UNAVAILABLE_AFTER_MS = 1_000;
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
  /** Default: all hosts. */
  readonly inScope?: ((hostId: string) => boolean) | undefined;
  /** Records the entries for resuming subscriptions. */
  readonly replay?: ReplayBuffer | undefined;
  /** Describes a connection failure for viewers. Default: the fault's detail. */
  readonly describeFault?: ((fault: Fault) => string) | undefined;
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
  /** The earlier parts of each partition's incomplete entry. */
  readonly #parts = new Map<number, readonly Report[]>();
  /** The last applied index of each partition; undefined until its reset is complete. */
  #indexes: (number | undefined)[] = [];
  #position: Position | undefined;
  /** The partitions that have had no reset since {@link expectReload}. */
  readonly #outdated = new Set<number>();
  /** The partitions without a reachable replica, as the connected broker reports them. */
  readonly #unreachable = new Set<number>();
  #lastEventMs: number | undefined;
  /** The cause and start of the current outage; undefined while connected. */
  #down: { readonly why: string; readonly sinceMs: number } | undefined;
  #status: SourceStatus;
  #liveProblems = '';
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

  /** The position of the table (invariant 5). It is the same object until it changes. */
  get position(): Position | undefined {
    if (this.#position !== undefined || !this.#isLoaded) return this.#position;
    return (this.#position = { logId: this.#logId, indexes: [...this.#indexes] as number[] });
  }

  /** The last applied index of each partition; undefined until its reset is complete. */
  get indexes(): readonly (number | undefined)[] {
    return this.#indexes;
  }

  /** True if every reachable partition has had a complete reset since {@link expectReload}. */
  get isReloaded(): boolean {
    return this.#primed && this.#outdated.isSubsetOf(this.#unreachable);
  }

  get #isLoaded(): boolean {
    return this.#indexes.length > 0 && !this.#indexes.includes(undefined);
  }

  get #hasAllReachable(): boolean {
    const isSettled = (index: number | undefined, partition: number): boolean =>
      index !== undefined || this.#unreachable.has(partition);
    return this.#indexes.length > 0 && this.#indexes.every(isSettled);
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
  async follow(events: AsyncIterable<FeedEvent>, listener: FeedListener): Promise<void> {
    this.#listener = listener;
    this.#scheduleCheck();
    for await (const event of events) this.#handle(event);
    this.#cancelCheck();
  }

  /** Announces that the next events come from a new subscription, which starts with resets. */
  expectReload(): void {
    this.#dropConnectionState();
    for (const partition of this.#indexes.keys()) this.#outdated.add(partition);
  }

  /** An interrupted reset or entry starts over. */
  #dropConnectionState(): void {
    this.#listed.clear();
    this.#parts.clear();
    this.#unreachable.clear();
  }

  #handle(event: FeedEvent): void {
    const { clock, describeFault, inScope } = this.#options;
    if (event.kind === 'disconnected') {
      const trouble = describeFault?.(event.fault) ?? event.fault.detail;
      const why = `broker ${event.broker} does not answer: ${trouble}`;
      this.#disconnects++;
      this.#dropConnectionState();
      this.#down = { why, sinceMs: this.#down?.sinceMs ?? clock.monotonicMs() };
      return;
    }
    this.#down = undefined;
    const own = inScope === undefined ? event : narrow(event, inScope);
    // Other hosts' events count only as often as heartbeats, so that `ageMs` does not reveal their rate.
    if (inScope === undefined || !isEmpty(own) || this.ageMs >= IDLE_MS)
      this.#lastEventMs = clock.monotonicMs();
    if (own.kind === 'applied') this.#apply(own);
    else if (own.kind === 'reset') this.#reset(own);
    else if (own.kind === 'forgotten') {
      this.#deleteHosts(own.partition, own.hostIds);
      this.#advance({ partition: own.partition, index: own.index, reports: [], deleted: own.hostIds });
    } else if (own.kind === 'idle' && own.reached)
      this.#advance({ ...own.reached, reports: [], deleted: [] });
    this.#trackReachability(event);
    this.#check();
  }

  #trackReachability(event: Exclude<FeedEvent, { kind: 'disconnected' }>): void {
    if (event.kind === 'idle' && event.unreachable !== undefined) this.#unreachable.add(event.unreachable);
    else this.#unreachable.delete((event.kind === 'idle' ? event.reached : event)?.partition ?? -1);
    if (!this.#primed && this.#hasAllReachable) this.#complete();
  }

  #apply({ partition, index, reports: part, partial }: Extract<FeedEvent, { kind: 'applied' }>): void {
    const reports = this.#parts.get(partition)?.concat(part) ?? part;
    if (partial === true) return void this.#parts.set(partition, reports);
    this.#parts.delete(partition);
    const hosts = this.#hosts.get(partition);
    for (const { hostId } of reports) hosts?.add(hostId);
    const fresh = this.#offer(reports);
    if (fresh.length > 0) this.#listener?.onReports(fresh);
    this.#advance({ partition, index, reports: fresh, deleted: [] });
  }

  #advance(entry: LogEntry): void {
    const index = this.#indexes[entry.partition];
    if (index === undefined) return;
    if (entry.index > index) this.#setIndex(entry.partition, entry.index);
    this.#options.replay?.append(entry, index);
  }

  #setIndex(partition: number, index: number | undefined): void {
    this.#indexes[partition] = index;
    this.#position = undefined;
  }

  #reset(event: Extract<FeedEvent, { kind: 'reset' }>): void {
    const { partition, partitions, logId, index, reports, complete, httpAddress } = event;
    const { latest, replay } = this.#options;
    this.#httpAddress = httpAddress;
    if (this.#logId !== logId || this.#indexes.length !== partitions) {
      if (this.#logId !== '') latest.clear();
      this.#hosts.clear();
      this.#outdated.clear();
      this.#listed.clear();
      this.#indexes = Array.from({ length: partitions }, () => undefined);
      replay?.open(logId, partitions);
    }
    this.#logId = logId;
    this.#parts.delete(partition);
    this.#unreachable.delete(partition);
    this.#setIndex(partition, undefined);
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
    this.#outdated.delete(partition);
    this.#setIndex(partition, index);
    replay?.reset(partition, index);
    if (this.#hasAllReachable) this.#complete();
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
    this.#cancelCheck = this.#options.clock.after(alignedDelayMs(this.#options.clock, CHECK_EVERY_MS), () => {
      this.#options.replay?.trim();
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
    else if (this.#primed) {
      const problems = unreachableTexts(this.#unreachable).map((text) => `${text} that is up to date`);
      this.#setState('live', problems);
    }
  }

  #setState(state: SourceState, problems: readonly string[]): void {
    const { limit } = this.#options.latest;
    const { state: stateBefore, limited: limitBefore } = this.#status;
    const isSameGap = state !== 'live' || problems.join() === this.#liveProblems;
    if (state === stateBefore && limit?.total === limitBefore?.total && isSameGap) return;
    this.#liveProblems = problems.join();
    const { clock } = this.#options;
    const sinceMs = state === stateBefore ? this.#status.sinceMs : clock.nowMs();
    const missing = limit === undefined ? problems : [...problems, limitText(limit)];
    this.#status = {
      state,
      partial: missing.length > 0,
      missing,
      sinceMs,
      ...(state === 'live' && problems.length > 0 && { unreachablePartitions: this.#unreachable.size }),
      ...(limit !== undefined && { limited: limit }),
    };
    this.#listener?.onStatus(this.#status);
  }
}

/** Removes the hosts outside the scope from an event. */
function narrow(event: FeedEvent, inScope: (hostId: string) => boolean): FeedEvent {
  if (event.kind === 'forgotten') return { ...event, hostIds: event.hostIds.filter((id) => inScope(id)) };
  if (event.kind !== 'applied' && event.kind !== 'reset') return event;
  return { ...event, reports: event.reports.filter(({ hostId }) => inScope(hostId)) };
}

function isEmpty(event: FeedEvent): boolean {
  if (event.kind === 'forgotten') return event.hostIds.length === 0;
  return event.kind === 'applied' ? event.reports.length === 0 : event.kind === 'idle';
}

export function unreachableTexts(partitions: ReadonlySet<number>): string[] {
  if (partitions.size === 0) return [];
  const numbers = [...partitions].sort((a, b) => a - b).join(', ');
  const subject = partitions.size === 1 ? `partition ${numbers} has` : `partitions ${numbers} have`;
  return [`${subject} no reachable replica`];
}

function limitText({ hosts, total }: HostLimit): string {
  return `${total - hosts} of ${total} hosts: the gateway keeps the ${hosts} that reported last`;
}
