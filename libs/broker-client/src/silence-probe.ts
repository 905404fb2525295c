/**
 * Distinguishes a dead connection from a slow response, with one cheap request on the same connection.
 *
 * The wait before a probe grows with the recent latency. A probe costs a broker more than a report, and a new
 * connection far more, so a fleet that probed a busy broker would keep it overloaded.
 */
import { StallDetector, type Clock } from '@ringwatch/kernel';

const PROBE_AFTER_MS = 1_000;
/** As long as gRPC's keepalive waits for the response to a ping. */
export const PROBE_TIMEOUT_MS = 3_000;
/** A silence is normal up to this multiple of the recent latency. */
const LATENCY_FACTOR = 4;
/** The part of the recent latency that remains after each faster response. */
const LATENCY_DECAY = 0.9;

export class SilenceProbe {
  readonly #clock: Clock;
  readonly #silence: StallDetector;
  readonly #timeout: StallDetector;
  /** The monotonic time of the first request since the last response. */
  #requestedMs: number | undefined;
  /** Undefined before the first response. */
  #latencyMs: number | undefined;

  /** @param sendProbe sends the request. Its response must call {@link reset}. */
  constructor(clock: Clock, sendProbe: () => void, onDead: () => void, timeoutMs = PROBE_TIMEOUT_MS) {
    this.#clock = clock;
    this.#timeout = new StallDetector(clock, timeoutMs, onDead);
    this.#silence = new StallDetector(clock, PROBE_AFTER_MS, () => {
      if (this.#silentMs < LATENCY_FACTOR * (this.#latencyMs ?? 0)) return this.#silence.expect();
      this.#timeout.expect();
      sendProbe();
    });
  }

  /** A new connection is not probed, because a handshake with an overloaded broker is slow. */
  recordRequest(): void {
    this.#requestedMs ??= this.#clock.monotonicMs();
    if (this.#latencyMs !== undefined) this.#silence.expect();
  }

  recordResponse(): void {
    this.#latencyMs = Math.max(this.#silentMs, LATENCY_DECAY * (this.#latencyMs ?? 0));
    this.#requestedMs = undefined;
    this.reset();
  }

  /** Ends the wait, and cancels the timers. */
  reset(): void {
    this.#silence.stop();
    this.#timeout.stop();
  }

  get #silentMs(): number {
    return this.#requestedMs === undefined ? 0 : this.#clock.monotonicMs() - this.#requestedMs;
  }
}
