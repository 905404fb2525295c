/** Accepts QUIC connections in the child, limits the unauthorized connections, and routes pipe messages. */
import {
  CHILD_EXIT,
  encodeMessage,
  MESSAGE,
  textOf,
  type ChildStatus,
  type ListenRequest,
  type PipeMessage,
} from '../pipe-protocol.ts';
import { runtime, type QuicEndpoint, type QuicIncoming, type QuicListener } from './deno-api.ts';
import { RelayedSession } from './relayed-session.ts';

/** Limits on connections that have not presented a valid ticket yet. */
const PENDING_MAX = 256;
const PENDING_PER_ADDRESS_MAX = 64;
const STATUS_EVERY_MS = 1_000;
/** V8 does not see the native memory of closed connections, so collection is forced after this many. */
const COLLECT_EVERY_CONNECTIONS = 500;
/** The child exits above this resident size plus the allowance for its peak number of authorized sessions. */
const MEMORY_BASE_BYTES = 512 * 1024 * 1024;
const MEMORY_PER_SESSION_BYTES = 512 * 1024;

const LISTEN_OPTIONS = {
  alpnProtocols: ['h3'],
  // Clients send an acknowledgement every second.
  maxIdleTimeout: 15_000,
  // The default controller treats random loss as congestion, and delays datagrams by seconds.
  congestionControl: 'low-latency',
  // The CONNECT request and the session's stream.
  maxConcurrentBidirectionalStreams: 2,
  // HTTP/3's control stream, two QPACK streams and a reserved stream type that clients may send.
  maxConcurrentUnidirectionalStreams: 4,
};

export class Relay {
  readonly #write: (message: Uint8Array) => Promise<void>;
  readonly #sessions = new Map<number, RelayedSession>();
  /** The address of each unauthorized session; undefined during its handshake. */
  readonly #pending = new Map<number, string | undefined>();
  #endpoint: QuicEndpoint | undefined;
  #listener: QuicListener | undefined;
  #lastId = 0;
  #peakSessions = 0;
  #dropped = 0;

  constructor(write: (message: Uint8Array) => Promise<void>) {
    this.#write = write;
  }

  receive(message: PipeMessage): void {
    const session = this.#sessions.get(message.session);
    switch (message.type) {
      case MESSAGE.listen:
        return this.#listen(JSON.parse(textOf(message)) as ListenRequest);
      case MESSAGE.accept:
        this.#pending.delete(message.session);
        this.#peakSessions = Math.max(this.#peakSessions, this.#sessions.size - this.#pending.size);
        return session?.accept();
      case MESSAGE.stream:
        return session?.writeStream(message.payload);
      case MESSAGE.datagram:
        return session?.sendDatagram(message.payload);
      case MESSAGE.close:
        return session?.close();
    }
  }

  #listen({ hostname, port, cert, key }: ListenRequest): void {
    const isFirst = this.#endpoint === undefined;
    const endpoint = (this.#endpoint ??= bind(hostname, port));
    this.#listener?.stop();
    this.#listener = endpoint.listen({ ...LISTEN_OPTIONS, cert, key });
    void this.#acceptFrom(this.#listener);
    if (!isFirst) return;
    this.#reportStatus(endpoint);
    setInterval(() => this.#reportStatus(endpoint), STATUS_EVERY_MS);
  }

  async #acceptFrom(listener: QuicListener): Promise<void> {
    try {
      for (;;) void this.#serve(await listener.incoming());
    } catch (error) {
      if (listener !== this.#listener) return; // A new certificate replaced this listener.
      console.error(`cannot accept connections: ${String(error)}`);
      runtime.Deno.exit(1);
    }
  }

  async #serve(incoming: QuicIncoming): Promise<void> {
    if (this.#pending.size >= PENDING_MAX) {
      this.#dropped++;
      return incoming.refuse();
    }
    const id = (this.#lastId = (this.#lastId % 0xffff_ffff) + 1);
    const session = new RelayedSession((type, payload) => this.#write(encodeMessage(type, id, payload)));
    this.#sessions.set(id, session);
    this.#pending.set(id, undefined);
    await session.run(incoming, (address) => {
      this.#pending.set(id, address);
      return [...this.#pending.values()].filter((each) => each === address).length <= PENDING_PER_ADDRESS_MAX;
    });
    this.#sessions.delete(id);
    this.#pending.delete(id);
    if (session.isAnnounced) void this.#write(encodeMessage(MESSAGE.close, id));
    else this.#dropped++;
    if (id % COLLECT_EVERY_CONNECTIONS === 0) runtime.gc();
  }

  #reportStatus({ addr }: QuicEndpoint): void {
    const residentBytes = runtime.Deno.memoryUsage().rss;
    if (residentBytes > MEMORY_BASE_BYTES + this.#peakSessions * MEMORY_PER_SESSION_BYTES)
      runtime.Deno.exit(CHILD_EXIT.memoryLimit);
    const status: ChildStatus = { port: addr.port, residentBytes, dropped: this.#dropped };
    this.#dropped = 0;
    void this.#write(encodeMessage(MESSAGE.status, 0, JSON.stringify(status)));
  }
}

function bind(hostname: string, port: number): QuicEndpoint {
  try {
    return new runtime.Deno.QuicEndpoint({ hostname, port });
  } catch (error) {
    console.error(`cannot listen on UDP port ${port} of ${hostname}: ${(error as Error).message}`);
    return runtime.Deno.exit((error as Error).name === 'AddrInUse' ? CHILD_EXIT.portTaken : 1);
  }
}
