/** One shared gRPC channel per peer, for unary calls and reads. Forwarded reports have their own channels. */
import { connectivityState, type ChannelCredentials } from '@grpc/grpc-js';
import { CHANNEL_OPTIONS } from '@ringwatch/broker-client';
import { PeerServiceClient } from '@ringwatch/contracts';
import { Fault, type Clock } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';

/** Far above the size of a cluster. Brokers that return at new addresses leave unused channels behind. */
const CHANNELS_MAX = 256;
/** grpc-js has no connect timeout, and does not resolve a name again while an attempt hangs. */
const CONNECT_MS_MAX = 10_000;

export class PeerChannels {
  /** By address, least recently used first. */
  readonly #clients = new Map<string, PeerServiceClient>();
  readonly #connectingSinceMs = new WeakMap<PeerServiceClient, number>();
  #isClosed = false;

  constructor(
    private readonly credentials: ChannelCredentials,
    private readonly clock: Clock = systemClock,
  ) {}

  /**
   * Returns the client for a gRPC `host:port`. The caller must neither close it nor keep it between calls.
   * @throws {Fault} `unavailable` after {@link close}.
   */
  clientOf(address: string): PeerServiceClient {
    if (this.#isClosed) throw new Fault('unavailable', 'this broker is stopping');
    this.#closeIfStuck(address);
    const client =
      this.#clients.get(address) ?? new PeerServiceClient(address, this.credentials, CHANNEL_OPTIONS);
    this.#clients.delete(address);
    this.#clients.set(address, client);
    for (const [oldest, unused] of this.#clients) {
      if (this.#clients.size <= CHANNELS_MAX) break;
      unused.close();
      this.#clients.delete(oldest);
    }
    return client;
  }

  close(): void {
    this.#isClosed = true;
    for (const client of this.#clients.values()) client.close();
    this.#clients.clear();
  }

  #closeIfStuck(address: string): void {
    const client = this.#clients.get(address);
    if (client === undefined) return;
    const state = client.getChannel().getConnectivityState(false);
    if (state === connectivityState.READY || state === connectivityState.IDLE) {
      this.#connectingSinceMs.delete(client);
      return;
    }
    const nowMs = this.clock.monotonicMs();
    const sinceMs = this.#connectingSinceMs.get(client) ?? nowMs;
    this.#connectingSinceMs.set(client, sinceMs);
    if (nowMs - sinceMs < CONNECT_MS_MAX) return;
    client.close();
    this.#clients.delete(address);
  }
}
