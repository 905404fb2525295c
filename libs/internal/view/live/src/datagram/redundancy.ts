/**
 * Chooses the datagrams that are sent again before any loss is known. A repair takes a round trip from the
 * next datagram's arrival, which on a quiet feed is a second later. Clients drop duplicates.
 *
 * 1. A datagram has up to two copies, one per flush, so that they travel in different packets.
 * 2. Copies have a byte budget, which is small until the client reports a loss.
 * 3. Copies would worsen congestion, so they are suspended when datagrams queue.
 */
import { TokenBucket } from '@ringwatch/kernel';

export const COPY_BYTES_PER_SECOND = 4 * 1024;
/** The additional budget during LOSSY_FOR_MS after a loss. */
export const LOSSY_COPY_BYTES_PER_SECOND = 32 * 1024;
const LOSSY_FOR_MS = 60_000;
/** The link is congested if all acknowledgements during CONGESTED_AFTER_MS trail the sender by this much. */
const CONGESTED_LAG_MS = 750;
const CONGESTED_AFTER_MS = 900;
const SUSPENDED_FOR_MS = 600_000;

export class Redundancy {
  readonly #budget = new TokenBucket(COPY_BYTES_PER_SECOND, 0);
  readonly #lossyBudget = new TokenBucket(LOSSY_COPY_BYTES_PER_SECOND, 0);
  #firstCopies: Uint8Array[] = [];
  #secondCopies: Uint8Array[] = [];
  #lossyUntilMs = -Infinity;
  #laggingSinceMs = Infinity;
  #suspendedUntilMs = -Infinity;

  get hasCopies(): boolean {
    return this.#firstCopies.length + this.#secondCopies.length > 0;
  }

  /** Queues the copies of a datagram that was just sent. */
  add(datagram: Uint8Array, nowMs: number): void {
    if (this.#tryCharge(datagram, nowMs)) this.#firstCopies.push(datagram);
  }

  /** Returns the copies to send now. */
  flush(nowMs: number): Uint8Array[] {
    const due = [...this.#firstCopies, ...this.#secondCopies];
    this.#secondCopies = this.#firstCopies.filter((datagram) => this.#tryCharge(datagram, nowMs));
    this.#firstCopies = [];
    return due;
  }

  recordLoss(nowMs: number): void {
    this.#lossyUntilMs = nowMs + LOSSY_FOR_MS;
  }

  /** @param lagMs the age of the first frame that an acknowledgement does not cover, or 0. */
  recordLag(lagMs: number, nowMs: number): void {
    this.#laggingSinceMs = lagMs >= CONGESTED_LAG_MS ? Math.min(this.#laggingSinceMs, nowMs) : Infinity;
    if (nowMs - this.#laggingSinceMs >= CONGESTED_AFTER_MS) this.#suspendedUntilMs = nowMs + SUSPENDED_FOR_MS;
  }

  #tryCharge({ length }: Uint8Array, nowMs: number): boolean {
    if (nowMs < this.#suspendedUntilMs) return false;
    if (this.#budget.tryTake(length, nowMs)) return true;
    return nowMs < this.#lossyUntilMs && this.#lossyBudget.tryTake(length, nowMs);
  }
}
