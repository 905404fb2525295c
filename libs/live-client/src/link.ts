/** One connection to one gateway, over either transport, with its liveness check. */
import { Fault, toFault, type Clock } from '@ringwatch/kernel';
import type { ClientFrame, ServerFrame } from '@ringwatch/live';
import { CLOSE_POLICY } from '@ringwatch/live/client';
import type { Transport } from './connection-state.ts';

/** An idle link is pinged at this interval. */
const PING_AFTER_MS = 1_500;
/** A link is quiet after this many intervals without a frame: 3 s. */
const QUIET_AFTER_INTERVALS = 2;
/** A link is given up after this many intervals: 10.5 s for WebSocket, 3 s for QUIC, which has a fallback. */
const GIVE_UP_AFTER_INTERVALS = { websocket: 7, webtransport: QUIET_AFTER_INTERVALS };

export interface LinkEvents {
  /** May throw for a frame that cannot be applied, which ends the link. */
  frame(link: Link, frame: ServerFrame): void;
  quiet(link: Link): void;
  /** Called at most once, and never after {@link Link.close}. Only a retryable fault should be retried. */
  lost(link: Link, fault: Fault): void;
}

export abstract class Link {
  abstract readonly transport: Transport;
  /** When the last frame arrived, in wall time. */
  heardAtMs: number;
  #heardAtMonotonicMs: number;
  /** Counted in timer calls, not in time: a suspended page must send a ping before it gives up. */
  #silentIntervals = 0;
  #welcomed = false;
  #closed = false;
  #cancelTimer: () => void;

  constructor(
    readonly gateway: string,
    protected readonly clock: Clock,
    private readonly events: LinkEvents,
  ) {
    this.heardAtMs = clock.nowMs();
    this.#heardAtMonotonicMs = clock.monotonicMs();
    this.#cancelTimer = clock.after(PING_AFTER_MS, () => this.#checkLiveness());
  }

  abstract send(frame: ClientFrame): void;

  protected abstract release(): void;

  protected get closed(): boolean {
    return this.#closed;
  }

  get isWelcomed(): boolean {
    return this.#welcomed;
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#cancelTimer();
    this.release();
  }

  /** Delivers the frames that `decode` returns. An undecodable frame ends the link, as data may be lost. */
  protected receive(decode: () => readonly ServerFrame[]): void {
    if (this.#closed) return;
    this.heardAtMs = this.clock.nowMs();
    this.#heardAtMonotonicMs = this.clock.monotonicMs();
    this.#silentIntervals = 0;
    try {
      for (const frame of decode()) {
        this.#welcomed ||= frame.type === 'welcome';
        if (!this.#closed) this.events.frame(this, frame);
      }
    } catch (error) {
      const { reason, detail } = toFault(error);
      if (reason === 'frame_unknown_type') return;
      const code = reason === 'frame_version' ? 'failed_precondition' : 'unavailable';
      this.fail(
        new Fault(code, `cannot read from gateway ${this.gateway}: ${detail}`, { reason, cause: error }),
      );
    }
  }

  /** Ends the link with a WebSocket close code, or with the HTTP status of a rejected upgrade. */
  protected end(code: number, reason: string): void {
    const isHttp = code >= 100 && code < 600;
    const cause = isHttp ? `HTTP ${code} ${reason}`.trim() : reason || `closed with code ${code}`;
    if (code === 401 || code === 403 || code === CLOSE_POLICY) {
      const detail = `gateway ${this.gateway} rejected the connection: ${cause}`;
      return this.fail(new Fault(code === 401 ? 'unauthenticated' : 'permission_denied', detail));
    }
    const what = this.#welcomed ? 'lost the connection to' : 'cannot connect to';
    this.fail(new Fault('unavailable', `${what} gateway ${this.gateway}: ${cause}`));
  }

  protected fail(fault: Fault): void {
    if (this.#closed) return;
    this.close();
    this.events.lost(this, fault);
  }

  #checkLiveness(): void {
    const idleMs = this.clock.monotonicMs() - this.#heardAtMonotonicMs;
    const isIdle = idleMs >= PING_AFTER_MS;
    const delayMs = isIdle ? PING_AFTER_MS : Math.ceil(PING_AFTER_MS - idleMs);
    this.#cancelTimer = this.clock.after(delayMs, () => this.#checkLiveness());
    if (!isIdle) return;
    // A QUIC handshake takes a ticket request and several round trips, and runs beside a working WebSocket.
    const limit = GIVE_UP_AFTER_INTERVALS[this.#welcomed ? this.transport : 'websocket'];
    if (++this.#silentIntervals >= limit)
      return this.end(0, `no response for ${(limit * PING_AFTER_MS) / 1000} s`);
    if (this.#welcomed) this.send({ type: 'ping' });
    if (this.#silentIntervals === QUIET_AFTER_INTERVALS) this.events.quiet(this);
  }
}
