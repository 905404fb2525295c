/** Distinguishes a dead connection from a slow response, with one cheap request on the same connection. */
import type { Clock } from '@ringwatch/kernel';
import { StallDetector } from '@ringwatch/kernel/internal/stall-detector';

const PROBE_AFTER_MS = 1_000;
/** As long as gRPC's keepalive waits for the response to a ping. */
export const PROBE_TIMEOUT_MS = 3_000;

export class SilenceProbe {
  readonly #silence: StallDetector;
  readonly #timeout: StallDetector;

  /** @param sendProbe sends the request. Its response, or any other, must call {@link reset}. */
  constructor(clock: Clock, sendProbe: () => void, onDead: () => void) {
    this.#timeout = new StallDetector(clock, PROBE_TIMEOUT_MS, onDead);
    this.#silence = new StallDetector(clock, PROBE_AFTER_MS, () => {
      this.#timeout.expect();
      sendProbe();
    });
  }

  recordRequest(): void {
    this.#silence.expect();
  }

  /** Ends the wait, and cancels the timers. */
  reset(): void {
    this.#silence.stop();
    this.#timeout.stop();
  }
}
