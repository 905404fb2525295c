/**
 * Connects WebTransport sessions to the hubs. A ticket carries the credentials and address of its HTTP
 * request, so a session passes the same admission, scope and revocation checks as a WebSocket.
 */
import type { Clock } from '@ringwatch/kernel';
import { DatagramSender } from '@ringwatch/live';
import type { FleetViews } from '@ringwatch/query-frontend';
import type { WebTransportSession } from '@ringwatch/webtransport';
import type { Admission, ViewerRequest } from '../live-adapter.ts';
import { enterViewer } from '../viewer-entry.ts';

/** How often overdue datagrams are repaired. */
const REPAIR_EVERY_MS = 100;
/** The time between a datagram and each of its copies. */
const COPY_AFTER_MS = 15;

export class QuicViewers {
  readonly #senders = new Set<DatagramSender>();
  readonly #sendersWithCopies = new Set<DatagramSender>();
  #cancelRepairs = (): void => undefined;

  constructor(
    private readonly views: FleetViews,
    private readonly admission: Admission,
    private readonly clock: Clock,
  ) {}

  /** Checks admission again, because rights and counts may have changed since the ticket was issued. */
  admit(session: WebTransportSession, request: ViewerRequest): void {
    this.admission.decide(request, (refusal) => {
      if (refusal === undefined && session.isOpen) this.#connect(session, request);
      else session.close();
    });
  }

  #connect(session: WebTransportSession, request: ViewerRequest): void {
    const sender: DatagramSender = new DatagramSender(session, () => this.#scheduleCopies(sender));
    sender.tick(this.clock.monotonicMs());
    session.accept({
      receive: (bytes) => {
        for (const frame of sender.receive(bytes)) entry?.receive(frame);
      },
      closed: () => {
        entry?.leave();
        this.#senders.delete(sender);
        if (this.#senders.size === 0) this.#cancelRepairs();
      },
    });
    if (this.#senders.size === 0) this.#scheduleRepairs();
    this.#senders.add(sender);
    const entry = enterViewer(this.views, this.admission, request, sender);
  }

  #scheduleCopies(sender: DatagramSender): void {
    if (this.#sendersWithCopies.size === 0) this.clock.after(COPY_AFTER_MS, () => this.#sendCopies());
    this.#sendersWithCopies.add(sender);
  }

  #sendCopies(): void {
    const senders = [...this.#sendersWithCopies];
    this.#sendersWithCopies.clear();
    for (const sender of senders) sender.tick(this.clock.monotonicMs());
  }

  #scheduleRepairs(): void {
    this.#cancelRepairs = this.clock.after(REPAIR_EVERY_MS, () => {
      const nowMs = this.clock.monotonicMs();
      // An earlier tick could put a copy into the same packet as its original.
      for (const sender of this.#senders) if (!this.#sendersWithCopies.has(sender)) sender.tick(nowMs);
      this.#scheduleRepairs();
    });
  }
}
