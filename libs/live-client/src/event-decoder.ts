/**
 * Turns the frames of one subscription into events, across connections.
 *
 * 1. A `reports` event never repeats a report. A snapshot may, and marks the report `repeated`.
 * 2. Every snapshot but the first is preceded by a `reset` event, also if the gateway cannot resume.
 * 3. `position` is set only while a resume from it would cause neither a gap nor a duplicate.
 */
import type { Position, ServerFrame, WireHost, WireReport } from '@ringwatch/live';
import { SchemaBook } from '@ringwatch/live/client';
import { DeliveredReports, REMEMBERED_REPORTS } from './delivered-reports.ts';
import type { LiveEvent, ReceivedReport } from './live-event.ts';

export type SubscriptionFrame = Extract<
  ServerFrame,
  { type: 'snapshot' | 'update' | 'resumed' | 'reset' | 'samples' }
>;
type Frame<Type> = Extract<ServerFrame, { type: Type }>;

/** The time of a frame's arrival. */
export interface Arrival {
  readonly wallMs: number;
  readonly monotonicMs: number;
}

/** The state of a subscription that depends on its content. */
export interface Decoder<Event> {
  readonly content: 'reports' | 'samples';
  readonly position: Position | undefined;
  readonly intervalMs: number;
  readonly empty: boolean;
  decode(frame: SubscriptionFrame, at: Arrival, isRateLimited: boolean): Event[];
  /** Returns the events that report a temporary refusal of the subscription. */
  noteDelay?(causes: readonly string[]): Event[];
}

interface KnownHost {
  latest?: ReceivedReport;
  /** The epoch that delivered `latest`. */
  epoch: number;
  clockWentBackFrom?: number | undefined;
}

/** The assumed interval of a host that states none. */
const UNSTATED_INTERVAL_MS = 60_000;

export class EventDecoder implements Decoder<LiveEvent> {
  readonly content = 'reports';
  position: Position | undefined;
  /** The shortest reporting interval of the hosts, or 0 while it is unknown. */
  intervalMs = 0;
  readonly #book = new SchemaBook();
  #delivered = new DeliveredReports();
  #hosts = new Map<string, KnownHost>();
  /** The hosts that the current snapshot has not listed yet. */
  #unlisted = new Set<string>();
  #reportsSincePosition = 0;
  /** The reason to announce before the next snapshot. Undefined until the first snapshot. */
  #resetReason: string | undefined;

  get empty(): boolean {
    return this.#hosts.size === 0;
  }

  /** Discards the state that belongs to the previous filters. */
  changeFilters(): void {
    this.position = undefined;
    this.#delivered = new DeliveredReports();
    this.#hosts = new Map();
    this.#resetReason &&= 'filters_changed';
  }

  /** @throws {Fault} `data_loss` if a report has an unknown schema. */
  decode(frame: SubscriptionFrame, at: Arrival, isRateLimited: boolean): LiveEvent[] {
    switch (frame.type) {
      case 'resumed':
        this.#startEpoch();
        return [];
      case 'reset':
        // The position stays valid until the snapshot begins. Another gateway may be able to resume from it.
        this.#resetReason &&= frame.reason;
        return [];
      case 'samples':
        return [];
      case 'snapshot':
        return this.#decodeSnapshot(frame, at);
      case 'update':
        return this.#decodeUpdate(frame, at, isRateLimited);
    }
  }

  #startEpoch(): void {
    this.#book.clear();
    this.#delivered.startEpoch();
  }

  #decodeSnapshot(frame: Frame<'snapshot'>, at: Arrival): LiveEvent[] {
    const { first, limited, hosts } = frame;
    const events: LiveEvent[] = [];
    if (first) this.#startEpoch();
    const decoded = this.#decodeReports(frame, at);
    if (first) {
      if (this.#resetReason !== undefined) events.push({ type: 'reset', reason: this.#resetReason });
      this.#resetReason = 'no_position';
      this.#unlisted = new Set(this.#hosts.keys());
      this.intervalMs = 0;
    }
    const deleted = this.#applyHosts(frame);
    const reports = decoded.map((report) => this.#admitFromSnapshot(report, at));
    const last = frame.complete || limited !== undefined;
    if (last) for (const host of this.#unlisted) this.#hosts.delete(host);
    if (last) this.#unlisted.clear();
    this.position = frame.position;
    this.#reportsSincePosition = 0;
    return [...events, ...deleted, { type: 'snapshot', first, last, limited, hosts, reports }];
  }

  #decodeUpdate(frame: Frame<'update'>, at: Arrival, isRateLimited: boolean): LiveEvent[] {
    const { hosts = [], skipped = 0, position } = frame;
    const decoded = this.#decodeReports(frame, at);
    const events = this.#applyHosts(frame);
    if (skipped > 0)
      events.push({ type: 'gap', skipped, reason: isRateLimited ? 'every_ms' : 'slow_reader' });
    const reports = decoded.flatMap((report) => this.#admitFromUpdate(report, at) ?? []);
    if (reports.length + hosts.length > 0) events.push({ type: 'reports', hosts, reports });
    this.#reportsSincePosition = position === undefined ? this.#reportsSincePosition + reports.length : 0;
    this.position = this.#reportsSincePosition > REMEMBERED_REPORTS ? undefined : (position ?? this.position);
    return events;
  }

  /** Runs before any report is recorded, so that an undecodable frame counts as not delivered. */
  #decodeReports(frame: Frame<'snapshot' | 'update'>, { wallMs }: Arrival): ReceivedReport[] {
    this.#book.learn(frame.schemas);
    return frame.reports.map((wire: WireReport) => {
      const ageMs = frame.type === 'snapshot' ? Math.max(0, frame.serverTimeMs - wire.timestamp * 1000) : 0;
      const { host, timestamp, keys, values } = this.#book.decode(wire);
      const older = wire.older === true;
      return { host, timestamp, keys, values, seenAtMs: wallMs - ageMs, older, repeated: false };
    });
  }

  #applyHosts({ forgotten = [], hosts = [] }: Frame<'snapshot' | 'update'>): LiveEvent[] {
    for (const host of forgotten) {
      this.#hosts.delete(host);
      this.#delivered.deleteHost(host);
    }
    for (const host of hosts) this.#applyMetadata(host);
    return forgotten.length > 0 ? [{ type: 'deleted', hosts: forgotten }] : [];
  }

  #applyMetadata({ host, intervalMs, clockWentBackFrom }: WireHost): void {
    this.intervalMs = Math.min(this.intervalMs || Infinity, intervalMs || UNSTATED_INTERVAL_MS);
    const known = this.#known(host);
    // After a clock went back, timestamps no longer order the host's reports across epochs.
    if (clockWentBackFrom !== undefined && clockWentBackFrom !== known.clockWentBackFrom)
      known.epoch = this.#delivered.epoch;
    known.clockWentBackFrom = clockWentBackFrom;
  }

  #admitFromSnapshot(report: ReceivedReport, at: Arrival): ReceivedReport {
    const known = this.#known(report.host);
    const isNew = this.#delivered.add(report.host, report.timestamp, at.monotonicMs);
    // A lagging gateway's snapshot must not take a host back: the newer report is not delivered again.
    if (known.latest !== undefined && (!isNew || known.latest.timestamp === report.timestamp))
      return { ...known.latest, repeated: true };
    this.#setLatest(known, report);
    return isNew ? report : { ...report, repeated: true };
  }

  #admitFromUpdate(report: ReceivedReport, at: Arrival): ReceivedReport | undefined {
    if (!this.#delivered.add(report.host, report.timestamp, at.monotonicMs)) return undefined;
    if (report.older) return report;
    const known = this.#known(report.host);
    // A replay fills in a lost datagram, and the gateway does not know that a later one was delivered.
    if (known.epoch < this.#delivered.epoch && report.timestamp < (known.latest?.timestamp ?? -Infinity))
      return { ...report, older: true };
    this.#setLatest(known, report);
    return report;
  }

  #setLatest(known: KnownHost, report: ReceivedReport): void {
    known.latest = report;
    known.epoch = this.#delivered.epoch;
  }

  #known(host: string): KnownHost {
    this.#unlisted.delete(host);
    let known = this.#hosts.get(host);
    if (known === undefined) this.#hosts.set(host, (known = { epoch: this.#delivered.epoch }));
    return known;
  }
}
