/**
 * Tracks whether the peer receives the bytes of one outbound lane. The peer confirms them with receipts on
 * the same connection, so no other connection can hide a dead one.
 *
 * Time is counted in the transport's checks. A check follows a poll of the network, so a process that was
 * paused first reads the receipts that arrived meanwhile.
 */

/** Interval of keep-alives, receipts and liveness checks. */
export const CHECK_MS = 500;
/** A connection without a receipt for this long is replaced. TCP can retransmit three times meanwhile. */
export const RECEIPT_TIMEOUT_MS = 3_000;
/** More than a jumbo frame, so a path that delivers this many bytes at once delivers full-size packets. */
export const PATH_PROBE_BYTES = 9_216;

export class LaneProgress {
  /** The time since the lane last proved progress, on any connection. */
  silentMs = 0;
  /** The time since the current connection's last receipt, or since it was established. */
  #sinceReceiptMs = 0;
  #hasReceipts = false;

  /** @param proofBytes the bytes that a connection must deliver before its receipts count as progress. */
  constructor(private readonly proofBytes: number) {}

  /** Whether the current connection has received a receipt. */
  get hasReceipts(): boolean {
    return this.#hasReceipts;
  }

  /** Whether the current connection must be replaced. */
  get isStalled(): boolean {
    return this.#sinceReceiptMs >= RECEIPT_TIMEOUT_MS;
  }

  resetConnection(): void {
    this.#sinceReceiptMs = 0;
    this.#hasReceipts = false;
  }

  recordReceipt(receivedBytes: number): void {
    this.#sinceReceiptMs = 0;
    this.#hasReceipts = true;
    if (receivedBytes >= this.proofBytes) this.silentMs = 0;
  }

  recordCheck(isConnected: boolean): void {
    this.silentMs += CHECK_MS;
    if (isConnected) this.#sinceReceiptMs += CHECK_MS;
  }
}
