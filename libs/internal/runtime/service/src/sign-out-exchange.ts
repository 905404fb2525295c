/**
 * Replicates the list of signed-out sessions through the brokers, which every deployment has. A process
 * compares digests with each peer by long polling, and transfers the list only if they differ. Brokers keep
 * the list in memory, and the other processes refill a broker that has restarted.
 *
 * Tested by sign-out-exchange.spec.ts.
 */
import type { SignOut, SignOuts } from '@ringwatch/access';
import { alignedDelayMs, sleep, type Clock } from '@ringwatch/kernel';

/** The request and the response of `SignOutService.Exchange`. */
export interface SignOutMessage {
  readonly digest: string;
  readonly signOuts: SignOut[];
  /** In a request: how long the peer may withhold its response while the digests are equal. */
  readonly waitMs: number;
}

export interface SignOutExchangeOptions {
  readonly list: SignOuts;
  readonly clock: Clock;
  /** Returns the current gRPC addresses of the peers. */
  readonly peers: () => readonly string[];
  readonly call: (peer: string, request: SignOutMessage, signal: AbortSignal) => Promise<unknown>;
  /** Called after each exchange, with its error if it failed. */
  readonly onExchanged?: (peer: string, error?: unknown) => void;
  readonly signal: AbortSignal;
}

const INTERVAL_MS = 1_000;
const WAIT_MS_MAX = 20_000;
/** How long {@link SignOutExchange.flush} waits for a peer that does not respond. */
const FLUSH_WAIT_MS = 2_000;
/** Processes that know more peers all choose the same ones. */
const PEERS_MAX = 16;

/** Serves a peer's request. The signal ends its wait. */
export async function respondToExchange(
  request: SignOutMessage,
  { list, clock, signal }: Pick<SignOutExchangeOptions, 'list' | 'clock' | 'signal'>,
): Promise<SignOutMessage> {
  list.merge(request.signOuts, clock.nowMs());
  const endMs = clock.monotonicMs() + Math.min(request.waitMs, WAIT_MS_MAX);
  while (request.digest === list.digest && clock.monotonicMs() < endMs && !signal.aborted)
    await sleep(clock, alignedDelayMs(clock, INTERVAL_MS), signal);
  return { digest: list.digest, signOuts: request.digest === list.digest ? [] : list.entries, waitMs: 0 };
}

export class SignOutExchange {
  readonly #options: SignOutExchangeOptions;
  /** The peer and the digest of each request in flight. A changed list does not wait for a long poll. */
  readonly #inFlight = new Set<string>();

  constructor(options: SignOutExchangeOptions) {
    this.#options = options;
  }

  /** Exchanges with every peer until the signal aborts. A slow peer does not delay the others. */
  async run(): Promise<void> {
    const { list, clock, signal } = this.#options;
    while (!signal.aborted) {
      await sleep(clock, alignedDelayMs(clock, INTERVAL_MS), signal);
      for (const peer of this.#peers()) {
        const request = `${peer} ${list.digest}`;
        if (this.#inFlight.has(request)) continue;
        this.#inFlight.add(request);
        void this.#exchange(peer, WAIT_MS_MAX).then(() => this.#inFlight.delete(request));
      }
    }
  }

  /** Exchanges with every peer now. Never rejects: {@link run} retries a failed exchange. */
  flush(): Promise<void> {
    return new Promise((resolve) => {
      const cancel = this.#options.clock.after(FLUSH_WAIT_MS, resolve);
      void Promise.all(this.#peers().map((peer) => this.#exchange(peer, 0))).then(() => resolve(cancel()));
    });
  }

  #peers(): readonly string[] {
    const { peers, signal } = this.#options;
    return signal.aborted ? [] : peers().toSorted().slice(0, PEERS_MAX);
  }

  async #exchange(peer: string, waitMs: number): Promise<void> {
    const { list, clock, call, signal, onExchanged } = this.#options;
    try {
      const request = { digest: list.digest, signOuts: [], waitMs };
      const response = (await call(peer, request, signal)) as SignOutMessage;
      list.merge(response.signOuts, clock.nowMs());
      if (list.digest !== response.digest)
        await call(peer, { digest: list.digest, signOuts: list.entries, waitMs: 0 }, signal);
      onExchanged?.(peer);
    } catch (error) {
      if (!signal.aborted) onExchanged?.(peer, error);
    }
  }
}
