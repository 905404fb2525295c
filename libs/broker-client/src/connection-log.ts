import type { Clock, Fault, Logger } from '@ringwatch/kernel';

/** A client that starts together with its brokers waits this long for them before it logs warnings. */
export const START_GRACE_MS = 30_000;

/** Logs the ends of a client's connections. A broker that is still starting causes no warning. */
export class ConnectionLog {
  readonly #logger: Logger;
  readonly #clock: Clock;
  #graceEndMs: number;

  constructor(logger: Logger, clock: Clock) {
    this.#logger = logger;
    this.#clock = clock;
    this.#graceEndMs = clock.monotonicMs() + START_GRACE_MS;
  }

  /** A broker has responded, so every later failure is a warning. */
  recordResponse(): void {
    this.#graceEndMs = -Infinity;
  }

  logFailure({ code, detail }: Fault, fields: object, warning: string): void {
    const isStarting = code === 'unavailable' && this.#clock.monotonicMs() < this.#graceEndMs;
    if (isStarting) this.#logger.info({ ...fields, code, detail }, 'waiting for a broker');
    else this.#logger.warn({ ...fields, code, detail }, warning);
  }
}
