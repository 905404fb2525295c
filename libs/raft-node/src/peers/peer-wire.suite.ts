/**
 * A TCP proxy in front of a node's port, with which a test can pause or reset the connections between two
 * nodes.
 */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';

/** Offset of the lane in a hello, just after the frame header. */
const LANE_AT = 6;
export const WIRE_LANES = ['control', 'append', 'snapshot'] as const;
export type WireLane = (typeof WIRE_LANES)[number];

interface ProxiedConnection {
  readonly near: Socket;
  readonly far: Socket;
  lane: WireLane | undefined;
}

export class PeerWire {
  readonly #server: Server;
  readonly #target: () => string;
  readonly #open = new Set<ProxiedConnection>();
  /** Total number of connections accepted. */
  connections = 0;
  #isHeld: (lane: WireLane) => boolean = () => false;

  /** @param target returns the `host:port` to forward to. It is called for each connection. */
  static async start(target: () => string): Promise<PeerWire> {
    const wire = new PeerWire(target);
    wire.#server.listen(0, '127.0.0.1');
    await once(wire.#server, 'listening');
    return wire;
  }

  private constructor(target: () => string) {
    this.#target = target;
    this.#server = createServer({ noDelay: true }, (near) => this.#connect(near));
  }

  get address(): string {
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** The lanes that currently have a connection through this proxy. */
  get lanes(): WireLane[] {
    return Array.from(this.#open, ({ lane }) => lane).filter((lane) => lane !== undefined);
  }

  /** Stops reading from the connections of these lanes. */
  hold(...lanes: readonly WireLane[]): void {
    this.#isHeld = (lane) => lanes.includes(lane);
    for (const { near, lane } of this.#open) if (lane !== undefined && lanes.includes(lane)) near.pause();
  }

  release(): void {
    this.#isHeld = () => false;
    for (const { near } of this.#open) near.resume();
  }

  /** Resets the connections of these lanes, as the operating system does for a killed process. */
  reset(...lanes: readonly WireLane[]): void {
    for (const { near, far, lane } of this.#open) {
      if (lane === undefined || !lanes.includes(lane)) continue;
      near.resetAndDestroy();
      far.resetAndDestroy();
    }
  }

  async close(): Promise<void> {
    for (const { near, far } of this.#open) {
      near.destroy();
      far.destroy();
    }
    await new Promise((resolve) => this.#server.close(resolve));
  }

  #connect(near: Socket): void {
    const [host, port] = this.#target().split(':');
    const far = connect({ host: host as string, port: Number(port), noDelay: true });
    const connection: ProxiedConnection = { near, far, lane: undefined };
    this.#open.add(connection);
    this.connections++;
    near.on('data', (bytes: Buffer) => {
      connection.lane ??= WIRE_LANES[bytes[LANE_AT] ?? WIRE_LANES.length];
      if (connection.lane !== undefined && this.#isHeld(connection.lane)) near.pause();
      if (!far.write(bytes)) near.pause();
    });
    far.on('drain', () => {
      if (connection.lane === undefined || !this.#isHeld(connection.lane)) near.resume();
    });
    far.on('data', (bytes) => near.write(bytes));
    for (const [one, other] of [
      [near, far],
      [far, near],
    ] as const) {
      one.on('end', () => other.end());
      // Avoid a reset here: Node.js can leave a socket open if a reset arrives during its shutdown.
      one.on('error', () => other.destroy());
      one.on('close', () => {
        this.#open.delete(connection);
        other.destroy();
      });
    }
  }
}
