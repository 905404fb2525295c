/**
 * Restores the guarantees of the live protocol for frames that are delivered out of order.
 *
 * 1. A report is marked `older` if a later report of its host and subscription overtook it.
 * 2. A `position` is withheld until every earlier frame is delivered, and then follows in an empty update.
 *    Reports from beyond that position may have been delivered already.
 */
import type { ServerFrame } from '../frame.ts';
import { malformed } from './wire.ts';

type Update = Extract<ServerFrame, { type: 'update' }>;

/** A frame that was delivered before an earlier one. */
interface EarlyFrame {
  readonly last: number;
  readonly hostKeys: readonly string[];
  readonly withheld: Update | undefined;
}

export class FrameOrder {
  /** By first sequence number. */
  readonly #early = new Map<number, EarlyFrame>();
  /** The first sequence number of the latest early frame with a report, by subscription and host. */
  readonly #latest = new Map<string, number>();
  #delivered = 0;

  /** Every frame up to this sequence number has been delivered. */
  get delivered(): number {
    return this.#delivered;
  }

  /**
   * Appends to `output` the frame with sequence numbers `first` to `last`, and the positions that it
   * releases. `frame` is undefined if its type is unknown.
   */
  deliver(first: number, last: number, frame: ServerFrame | undefined, output: ServerFrame[]): void {
    const marked = frame?.type === 'update' ? this.#markOvertaken(first, frame) : frame;
    if (first > this.#delivered + 1) return this.#deliverEarly(first, last, marked, output);
    if (marked !== undefined) output.push(marked);
    this.#delivered = last;
    for (let next = this.#early.get(last + 1); next; next = this.#early.get(this.#delivered + 1)) {
      const start = this.#delivered + 1;
      this.#early.delete(start);
      for (const key of next.hostKeys) if (this.#latest.get(key) === start) this.#latest.delete(key);
      if (next.withheld !== undefined) output.push(next.withheld);
      this.#delivered = next.last;
    }
  }

  #markOvertaken(first: number, update: Update): Update {
    const reports = update.reports.map((report) => {
      if (typeof report?.host !== 'string' || typeof update.id !== 'string')
        throw malformed('an update lacks its subscription id or the host of a report');
      const overtaken =
        this.#latest.size > 0 && (this.#latest.get(hostKey(update, report.host)) ?? 0) > first;
      return overtaken ? { ...report, older: true as const } : report;
    });
    return { ...update, reports };
  }

  #deliverEarly(first: number, last: number, frame: ServerFrame | undefined, output: ServerFrame[]): void {
    if (frame?.type !== 'update') {
      this.#early.set(first, { last, hostKeys: [], withheld: undefined });
      if (frame !== undefined) output.push(frame);
      return;
    }
    const { position, ...update } = frame;
    const { type, id, serverTimeMs, reports } = update;
    const hostKeys = reports.filter(({ older }) => older !== true).map(({ host }) => hostKey(update, host));
    for (const key of hostKeys) this.#latest.set(key, first);
    const withheld = position === undefined ? undefined : { type, id, serverTimeMs, reports: [], position };
    this.#early.set(first, { last, hostKeys, withheld });
    output.push(update);
  }
}

function hostKey({ id }: Update, host: string): string {
  return `${id.length}:${id}${host}`;
}
