/** A loopback TCP proxy for tests. It loses bytes without closing connections, as a faulty network does. */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';

export type Direction = 'to-server' | 'to-client';

const BOTH_DIRECTIONS: readonly Direction[] = ['to-server', 'to-client'];

/** One proxied connection. A direction that has lost bytes stays dead, because TCP delivers in order. */
export class ProxiedConnection {
  readonly #sockets: readonly Socket[];
  readonly #deadDirections = new Set<Direction>();
  readonly #isLost: (chunk: Buffer) => boolean;

  constructor(client: Socket, server: Socket, isLost: (chunk: Buffer) => boolean) {
    this.#sockets = [client, server];
    this.#isLost = isLost;
    this.#forward(client, server, 'to-server');
    this.#forward(server, client, 'to-client');
  }

  /** Drops all later bytes in a direction, or in both. A close is not forwarded either. */
  drop(direction?: Direction): void {
    const directions = direction === undefined ? BOTH_DIRECTIONS : [direction];
    for (const dead of directions) this.#deadDirections.add(dead);
  }

  destroy(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  #forward(from: Socket, to: Socket, direction: Direction): void {
    from.setNoDelay(true);
    from.on('data', (chunk: Buffer) => {
      if (this.#isLost(chunk)) this.drop(direction);
      if (!this.#deadDirections.has(direction)) to.write(chunk);
    });
    from.on('error', () => from.destroy());
    from.on('close', () => {
      if (!this.#deadDirections.has(direction)) to.end();
    });
  }
}

export class DroppingProxy {
  /** Every accepted connection, oldest first. The length shows how often clients have connected. */
  readonly connections: ProxiedConnection[] = [];
  readonly port: number;
  readonly address: string;
  readonly #server: Server;
  #chunkBytesMax = Infinity;

  private constructor(server: Server, targetPort: number) {
    this.#server = server;
    this.port = (server.address() as AddressInfo).port;
    this.address = `127.0.0.1:${this.port}`;
    const isLost = (chunk: Buffer): boolean => chunk.length > this.#chunkBytesMax;
    server.on('connection', (client) => {
      this.connections.push(new ProxiedConnection(client, connect(targetPort, '127.0.0.1'), isLost));
    });
  }

  /** Opens a proxy on a free loopback port, in front of the loopback port `targetPort`. */
  static async open(targetPort: number): Promise<DroppingProxy> {
    const server = createServer();
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    return new DroppingProxy(server, targetPort);
  }

  /** Silences the existing connections, as a firewall restart does. New connections work. */
  dropExisting(direction?: Direction): void {
    for (const connection of this.connections) connection.drop(direction);
  }

  /** Silences existing and new connections, as a vanished host does. */
  dropAll(): void {
    this.dropExisting();
    this.#chunkBytesMax = 0;
  }

  /** Silences a direction at its first write of more than `bytes`, as a path MTU black hole does. */
  dropLargerThan(bytes: number): void {
    this.#chunkBytesMax = bytes;
  }

  /** Lets new connections work again. */
  heal(): void {
    this.#chunkBytesMax = Infinity;
  }

  close(): void {
    this.#server.close();
    for (const connection of this.connections) connection.destroy();
  }
}
