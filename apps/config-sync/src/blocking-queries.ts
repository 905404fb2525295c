/**
 * Limits the number of concurrent blocking queries. Each holds a connection for minutes, so the limit is well
 * below the listener's connection limit, and waiting clients cannot starve other requests.
 */
import { Fault } from '@ringwatch/kernel';

/** The overall limit: half of a listener's connections. */
export const BLOCKING_MAX = 256;
/** The limit per address, except for local peers and trusted proxies. Our Consul client opens at most 64. */
export const BLOCKING_PER_ADDRESS_MAX = 64;

const RETRY_AFTER_MS = 1_000;

/** Counts the blocking queries in progress. */
export class BlockingQueries {
  readonly #byAddress = new Map<string, number>();
  #size = 0;

  /**
   * Registers a query, and returns the function that unregisters it.
   * @param address the client's address, or undefined if it is exempt from the per-address limit
   * @throws {Fault} `resource_exhausted`, reason `kv_busy`.
   */
  enter(address: string | undefined): () => void {
    const own = address === undefined ? 0 : (this.#byAddress.get(address) ?? 0);
    if (this.#size >= BLOCKING_MAX || own >= BLOCKING_PER_ADDRESS_MAX) {
      const options = { reason: 'kv_busy', retryAfterMs: RETRY_AFTER_MS };
      const limits = `${BLOCKING_MAX} in total, ${BLOCKING_PER_ADDRESS_MAX} per address`;
      throw new Fault('resource_exhausted', `too many blocking queries (${limits}); retry in 1 s`, options);
    }
    this.#size++;
    if (address !== undefined) this.#byAddress.set(address, own + 1);
    return () => {
      this.#size--;
      if (address === undefined) return;
      const left = (this.#byAddress.get(address) ?? 1) - 1;
      if (left > 0) this.#byAddress.set(address, left);
      else this.#byAddress.delete(address);
    };
  }
}
