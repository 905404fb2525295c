/**
 * A UDP relay on loopback that simulates a poor network between QUIC clients and a server. A TCP proxy could
 * not do this, because TCP hides packet loss.
 */
import { createSocket, type RemoteInfo, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { SeededRandom } from '@ringwatch/kernel/fake';

const LOOPBACK = '127.0.0.1';

/** The conditions of the link. Each applies to both directions. */
export interface LinkConditions {
  /** The probability that a packet is dropped, from 0 to 1. At 1, UDP is blocked. */
  readonly loss: number;
  /** The one-way delay. */
  readonly delayMs: number;
}

export class UdpRelay {
  conditions: LinkConditions = { loss: 0, delayMs: 0 };
  /** The number of packets that the server has sent to the current ports of the clients. */
  packetsFromServer = 0;
  readonly #front = createSocket('udp4');
  /** The socket that represents each client to the server, by the client's port. */
  readonly #upstreams = new Map<number, Socket>();
  readonly #delayed = new Set<NodeJS.Timeout>();
  readonly #serverPort: number;
  readonly #random: SeededRandom;

  private constructor(serverPort: number, seed: number) {
    this.#serverPort = serverPort;
    this.#random = new SeededRandom(seed);
    this.#front.on('message', (packet, client) => {
      this.#transmit(() => this.#upstreamOf(client).send(packet, this.#serverPort, LOOPBACK));
    });
  }

  /** Listens on a free port, and relays to a loopback port. `seed` determines which packets are lost. */
  static async open(serverPort: number, seed = 1): Promise<UdpRelay> {
    const relay = new UdpRelay(serverPort, seed);
    await once(relay.#front.bind(0, LOOPBACK), 'listening');
    relay.#front.on('error', ignoreSendError);
    return relay;
  }

  get port(): number {
    return this.#front.address().port;
  }

  /** Gives every client a new source port, like a NAT rebinding. Packets to the old port are lost. */
  changeClientPorts(): void {
    for (const socket of this.#upstreams.values()) socket.close();
    this.#upstreams.clear();
    this.packetsFromServer = 0;
  }

  async close(): Promise<void> {
    for (const timer of this.#delayed) clearTimeout(timer);
    this.changeClientPorts();
    await once(this.#front.close(), 'close');
  }

  #upstreamOf({ port }: RemoteInfo): Socket {
    const known = this.#upstreams.get(port);
    if (known !== undefined) return known;
    const socket = createSocket('udp4').on('error', ignoreSendError).bind(0, LOOPBACK);
    socket.on('message', (packet) => {
      this.packetsFromServer++;
      this.#transmit(() => this.#front.send(packet, port, LOOPBACK));
    });
    this.#upstreams.set(port, socket);
    return socket;
  }

  #transmit(send: () => void): void {
    const { loss, delayMs } = this.conditions;
    if (this.#random.next() < loss) return;
    if (delayMs === 0) return send();
    const timer = setTimeout(() => {
      this.#delayed.delete(timer);
      send();
    }, delayMs);
    this.#delayed.add(timer);
  }
}

/** A failed send is a lost packet, which QUIC tolerates. */
function ignoreSendError(): void {}
