/** One shared gRPC channel per peer, for unary calls and reads. Forwarded reports have their own channels. */
import type { ChannelCredentials, ClientOptions } from '@grpc/grpc-js';
import { CHANNEL_OPTIONS } from '@ringwatch/broker-client';
import { PeerServiceClient } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';

/** Far above the size of a cluster. Brokers that return at new addresses leave unused channels behind. */
const CHANNELS_MAX = 256;

export class PeerChannels {
  /** By address, least recently used first. */
  readonly #clients = new Map<string, PeerServiceClient>();
  #isClosed = false;

  constructor(
    private readonly credentials: ChannelCredentials,
    private readonly options: ClientOptions = {},
  ) {}

  /**
   * Returns the client for a gRPC `host:port`. The caller must neither close it nor keep it between calls.
   * @throws {Fault} `unavailable` after {@link close}.
   */
  clientOf(address: string): PeerServiceClient {
    if (this.#isClosed) throw new Fault('unavailable', 'this broker is stopping');
    const client =
      this.#clients.get(address) ??
      new PeerServiceClient(address, this.credentials, { ...CHANNEL_OPTIONS, ...this.options });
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
}
