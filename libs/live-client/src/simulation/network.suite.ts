/** The network between one client and the gateways. It implements the client's I/O ports. */
import { DatagramSender, type LiveHub, type Viewer } from '@ringwatch/live';
import type { LiveClientOptions } from '../options.ts';
import type { OpenSession, OpenSocket } from '../ports.ts';
import type { Gateway } from './gateway.suite.ts';
import type { World } from './world.suite.ts';

const SENDER_TICK_MS = 200;

/** A reliable, ordered channel in one direction. A lost packet delays everything behind it. */
class Pipe {
  readonly #queue: { readonly dueMs: number; readonly deliver: () => void }[] = [];

  constructor(
    private readonly network: Network,
    private readonly isBlocked: () => boolean,
  ) {}

  push(deliver: () => void): void {
    const { world, loss } = this.network;
    const delayMs = this.network.latencyMs() + (world.chance(loss) ? 200 : 0);
    const length = this.#queue.push({ dueMs: world.monotonicMs() + delayMs, deliver });
    if (length === 1) world.after(delayMs, () => this.#pump());
  }

  #pump(): void {
    const { world } = this.network;
    while (!this.isBlocked() && (this.#queue[0]?.dueMs ?? Infinity) <= world.monotonicMs()) {
      this.#queue[0]?.deliver();
      this.#queue.shift();
    }
    if (this.#queue.length > 0) world.after(0, () => this.#pump());
  }
}

interface Connection {
  readonly gateway: Gateway | undefined;
  readonly hub: LiveHub | undefined;
  /** Each sends a message, which is lost if the connection ends first. */
  up(deliver: () => void): void;
  down(deliver: () => void): void;
  /** Ends the connection. Unless it is `silent`, the client is notified. */
  cut(silent: boolean): void;
}

export class Network {
  loss = 0;
  udpBlocked = false;
  /** Added to the unsent bytes of every viewer. It stands for the backlog of a slow reader. */
  backlogBytes = 0;
  readonly #connections = new Set<Connection>();

  /** @param gateways the running gateway at each address. */
  constructor(
    readonly world: World,
    private readonly gateways: ReadonlyMap<string, Gateway>,
    private readonly scope: keyof Gateway['hubs'],
  ) {}

  get ports(): Pick<LiveClientOptions, 'openSocket' | 'openSession' | 'fetch'> {
    return { openSocket: this.#openSocket, openSession: this.#openSession, fetch: this.#fetchTicket };
  }

  latencyMs(): number {
    return 20 + this.world.below(100);
  }

  /** Cuts the connections to `gateway`, or all connections. */
  cut(silent: boolean, gateway?: Gateway): void {
    for (const connection of this.#connections)
      if (gateway === undefined || connection.gateway === gateway) connection.cut(silent);
  }

  readonly #fetchTicket: NonNullable<LiveClientOptions['fetch']> = async (address) => {
    await new Promise<void>((resolve) => void this.world.after(2 * this.latencyMs(), resolve));
    const { hostname } = new URL(address);
    if (this.gateways.get(hostname)?.running !== true) throw new TypeError('fetch failed');
    const expiresAtMs = this.world.nowMs() + 10_000;
    const ticket = { url: `https://${hostname}/live`, certificateHashes: [], ticket: 'ticket', expiresAtMs };
    return { ok: true, status: 200, json: () => Promise.resolve(ticket) };
  };

  readonly #openSocket: OpenSocket = (url, events) => {
    const viewer = this.#viewer({
      bufferedBytes: 0,
      send: (data) => connection.down(() => events.message(String(data))),
      close: (code, reason) =>
        connection.down(() => {
          connection.cut(true);
          events.closed(code, reason);
        }),
    });
    const connection = this.#connect(url, viewer, false, () => events.closed(1006, ''));
    return {
      send: (text) => connection.up(() => connection.hub?.receive(viewer, text)),
      close: () => connection.cut(true),
    };
  };

  readonly #openSession: OpenSession = ({ url }, events) => {
    const { world } = this;
    const sender = new DatagramSender({
      stream: (bytes) => {
        const at = world.below(bytes.length);
        for (const chunk of [bytes.subarray(0, at), bytes.subarray(at)])
          connection.down(() => events.stream(chunk));
      },
      datagram: (bytes) => {
        if (this.udpBlocked || world.chance(this.loss)) return world.count('lost datagram');
        for (let copies = world.chance(0.02) ? 2 : 1; copies > 0; copies--) {
          const delayMs = this.latencyMs() + (world.chance(0.05) ? world.below(2_000) : 0);
          world.after(delayMs, () => this.#connections.has(connection) && events.datagram(bytes));
        }
      },
      close: () => connection.down(() => connection.cut(false)),
    });
    const viewer = this.#viewer(sender);
    const connection = this.#connect(url, viewer, true, () => events.closed('the session was closed'));
    const tick = (): void => {
      sender.tick(world.monotonicMs());
      if (this.#connections.has(connection)) world.after(SENDER_TICK_MS, tick);
    };
    tick();
    return {
      send: (bytes) =>
        connection.up(() => {
          for (const text of sender.receive(bytes)) connection.hub?.receive(viewer, text);
        }),
      close: () => connection.cut(true),
    };
  };

  #viewer(socket: Viewer): Viewer {
    const backlogBytes = (): number => this.backlogBytes;
    return {
      get bufferedBytes() {
        return socket.bufferedBytes + backlogBytes();
      },
      send: (data) => socket.send(data),
      close: (code, reason) => socket.close(code, reason),
    };
  }

  #connect(url: string, viewer: Viewer, overUdp: boolean, onCut: () => void): Connection {
    const gateway = this.gateways.get(new URL(url).hostname);
    const hub = gateway?.hubs[this.scope];
    const direction = (): Connection['up'] => {
      const pipe = new Pipe(this, () => overUdp && this.udpBlocked);
      return (deliver) => pipe.push(() => this.#connections.has(connection) && deliver());
    };
    const cut = (silent: boolean): void => {
      if (!this.#connections.delete(connection)) return;
      this.world.after(0, () => hub?.leave(viewer));
      if (!silent) this.world.after(this.latencyMs(), onCut);
    };
    const connection: Connection = { gateway, hub, up: direction(), down: direction(), cut };
    this.#connections.add(connection);
    connection.up(() => (gateway?.running === true ? hub?.enter(viewer) : cut(false)));
    return connection;
  }
}
