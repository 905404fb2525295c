/**
 * Shares one connection per peer between relays. A connection that delivers no message while a relay waits
 * is retired: new relays get a new connection, and the running relays end by their own timeout.
 */
import type { RelayRequest, SubscribeEvent } from '@ringwatch/contracts';
import { StallDetector, type Clock } from '@ringwatch/kernel';

/** Shorter than the timeout of a relay, so that its retry already gets a new connection. */
const SILENCE_MAX_MS = 2_500;
/** An unused connection proves no progress, so it is kept only for the retries of a feed. */
const UNUSED_MAX_MS = 5_000;

export interface RelayConnection {
  relay(request: RelayRequest, signal: AbortSignal): AsyncIterable<SubscribeEvent>;
  close(): void;
}

export class RelayPool {
  readonly #connections = new Map<string, SharedConnection>();

  /** @param connect must open a TCP connection that no other client shares. */
  constructor(
    private readonly connect: (address: string) => RelayConnection,
    private readonly clock: Clock,
  ) {}

  async *relay(address: string, request: RelayRequest, signal: AbortSignal): AsyncGenerator<SubscribeEvent> {
    const remove = (): void => void this.#connections.delete(address);
    const shared =
      this.#connections.get(address) ?? new SharedConnection(this.connect(address), this.clock, remove);
    this.#connections.set(address, shared);
    yield* shared.relay(request, signal);
  }

  close(): void {
    for (const shared of this.#connections.values()) shared.retire();
  }
}

class SharedConnection {
  readonly #stall: StallDetector;
  #relays = 0;
  /** The relays whose subscriber is busy. They expect no message. */
  #pausedRelays = 0;
  #isRetired = false;
  #cancelExpiry = (): void => undefined;

  constructor(
    private readonly connection: RelayConnection,
    private readonly clock: Clock,
    private readonly onRetired: () => void,
  ) {
    this.#stall = new StallDetector(clock, SILENCE_MAX_MS, () => this.retire());
  }

  async *relay(request: RelayRequest, signal: AbortSignal): AsyncGenerator<SubscribeEvent> {
    this.#cancelExpiry();
    this.#relays++;
    this.#stall.expect();
    try {
      for await (const message of this.connection.relay(request, signal)) {
        this.#stall.progress();
        this.#pausedRelays++;
        this.#updateWait();
        try {
          yield message;
        } finally {
          this.#pausedRelays--;
          this.#updateWait();
        }
      }
    } finally {
      this.#release();
    }
  }

  /** Removes the connection from the pool. It closes after its last relay. */
  retire(): void {
    if (this.#isRetired) return;
    this.#isRetired = true;
    this.#cancelExpiry();
    this.onRetired();
    if (this.#relays === 0) this.connection.close();
  }

  #updateWait(): void {
    if (this.#relays > this.#pausedRelays) this.#stall.expect();
    else this.#stall.idle();
  }

  #release(): void {
    this.#relays--;
    this.#updateWait();
    if (this.#relays > 0) return;
    if (this.#isRetired) this.connection.close();
    else this.#cancelExpiry = this.clock.after(UNUSED_MAX_MS, () => this.retire());
  }
}
