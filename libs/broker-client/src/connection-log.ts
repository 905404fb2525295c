import type { Clock, Fault, Logger } from '@ringwatch/kernel';

/** A client that starts together with its brokers waits this long for them before it logs warnings. */
export const START_GRACE_MS = 30_000;

/** Beyond this number of causes in one outage, earlier causes may be logged again. */
const CAUSES_MAX = 32;

/** Logs each cause of an outage once, and the recovery. A broker that is still starting causes no warning. */
export class ConnectionLog {
  readonly #logger: Logger;
  readonly #clock: Clock;
  readonly #loggedCauses = new Set<string>();
  #graceEndMs: number;

  constructor(logger: Logger, clock: Clock) {
    this.#logger = logger;
    this.#clock = clock;
    this.#graceEndMs = clock.monotonicMs() + START_GRACE_MS;
  }

  /** A broker has responded, so every later failure is a warning. */
  recordResponse(broker: string, recovery: string): void {
    this.#graceEndMs = -Infinity;
    if (this.#loggedCauses.size === 0) return;
    this.#loggedCauses.clear();
    this.#logger.info({ broker }, recovery);
  }

  logFailure({ code, detail }: Fault, fields: object, warning: string): void {
    const isStarting = code === 'unavailable' && this.#clock.monotonicMs() < this.#graceEndMs;
    // Addresses and times differ between the attempts that fail for one cause.
    const cause = `${isStarting} ${code} ${detail.replaceAll(/\d+/g, '')}`;
    if (this.#loggedCauses.has(cause)) {
      this.#logger.debug({ ...fields, code, detail }, 'still waiting for a broker');
      return;
    }
    if (this.#loggedCauses.size >= CAUSES_MAX) this.#loggedCauses.clear();
    this.#loggedCauses.add(cause);
    if (isStarting) this.#logger.info({ ...fields, code, detail }, 'waiting for a broker');
    else this.#logger.warn({ ...fields, code, detail }, warning);
  }
}
