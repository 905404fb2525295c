import {
  SchemaBook,
  type DecodedReport,
  type ServerFrame,
  type SubscribeFrame,
  type WireHost,
} from '@ringwatch/live';
import { UNSTATED_INTERVAL_MS } from '../fleet/host-status.ts';

/** Receives the data of a subscription. */
export interface SubscriptionSink {
  /** A snapshot starts and replaces all previous state. */
  reset(): void;
  /** Delivers new or changed host metadata, and reports. */
  receive(hosts: readonly WireHost[], reports: readonly SeenReport[]): void;
  /** These hosts were deleted, with all their reports. */
  forget(hostIds: readonly string[]): void;
}

/** A report with its arrival time on the page's clock, because host clocks may be wrong. */
export interface SeenReport extends DecodedReport {
  readonly seenAtMs: number;
  /** True if the report arrived out of order: the host already has a newer report. */
  readonly older: boolean;
}

/** One subscription of the page. It persists across reconnects. */
export class Subscription {
  readonly #book = new SchemaBook();
  #intervalMs = 0;
  readonly #hosts = new Set<string>();

  constructor(
    readonly frame: SubscribeFrame,
    private readonly sink: SubscriptionSink,
  ) {}

  /** The shortest interval of its hosts (a minute if a host states none), or 0 while unknown. */
  get intervalMs(): number {
    return this.#intervalMs;
  }

  /** True while no host is known. */
  get empty(): boolean {
    return this.#hosts.size === 0;
  }

  /** @returns the newest timestamp of the frame in milliseconds, if it had any report. */
  take(frame: Extract<ServerFrame, { type: 'snapshot' | 'update' }>, nowMs: number): number | undefined {
    if (frame.type === 'snapshot' && frame.first) {
      this.#book.clear();
      this.#hosts.clear();
      this.#intervalMs = 0;
      this.sink.reset();
    }
    this.#book.learn(frame.schemas);
    if (frame.forgotten !== undefined) {
      for (const host of frame.forgotten) this.#hosts.delete(host);
      this.sink.forget(frame.forgotten);
    }
    for (const { intervalMs: stated } of frame.hosts ?? []) {
      const intervalMs = stated || UNSTATED_INTERVAL_MS;
      this.#intervalMs = Math.min(this.#intervalMs || intervalMs, intervalMs);
    }
    let newestMs: number | undefined;
    const reports = frame.reports.map((wire): SeenReport => {
      const ageMs = frame.type === 'snapshot' ? Math.max(0, frame.serverTimeMs - wire.timestamp * 1000) : 0;
      newestMs = Math.max(newestMs ?? 0, wire.timestamp * 1000);
      return { ...this.#book.decode(wire), seenAtMs: nowMs - ageMs, older: wire.older === true };
    });
    for (const { host } of reports) this.#hosts.add(host);
    this.sink.receive(frame.hosts ?? [], reports);
    return newestMs;
  }
}
