/** A client on a fake clock, whose connections a test drives frame by frame. */
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import {
  DatagramSender,
  encodeFrame,
  parseClientFrame,
  type ClientFrame,
  type Position,
  type ServerFrame,
  type SourceStatus,
  type SubscribeFrame,
} from '@ringwatch/live';
import {
  LiveClient,
  type Filters,
  type LiveClientOptions,
  type LiveEvent,
  type SubscriptionHandle,
} from './index.ts';

export const LIVE = { state: 'live', partial: false, missing: [], sinceMs: 0 } as const;
export const ALL_FEATURES = ['resume', 'everyMs', 'webtransport'];

export const at = (index: number): Position => ({ logId: 'log', indexes: [index] });

/** The gateway's end of a connection. Reports are written as `host@timestamp`. */
export class Peer {
  readonly received: ClientFrame[] = [];
  closed = false;
  answersPings = true;

  constructor(
    readonly url: string,
    readonly sendText: (text: string) => void,
    readonly close: (code: number, reason: string) => void,
  ) {}

  get requests(): SubscribeFrame[] {
    return this.received.filter((frame) => frame.type === 'subscribe');
  }

  /** The id of the last `subscribe` frame. */
  get id(): string {
    return this.requests.at(-1)?.id ?? '';
  }

  receive(text: string): void {
    const frame = parseClientFrame(text);
    this.received.push(frame);
    if (frame.type === 'ping' && this.answersPings)
      queueMicrotask(() => this.send({ type: 'pong', serverTimeMs: 0 }));
  }

  send(frame: ServerFrame): void {
    this.sendText(encodeFrame(frame));
  }

  welcome(features: readonly string[] = [], status: SourceStatus = LIVE): this {
    this.send({ type: 'welcome', serverTimeMs: 0, intervalMs: 1_000, backends: {}, status, features });
    return this;
  }

  resumed(): this {
    this.send({ type: 'resumed', id: this.id });
    return this;
  }

  snapshot(reports: readonly string[], more: object = {}): this {
    this.send({ type: 'snapshot', first: true, complete: true, hosts: [], ...this.#body(reports), ...more });
    return this;
  }

  update(reports: readonly string[], more: object = {}): this {
    this.send({ type: 'update', ...this.#body(reports), ...more });
    return this;
  }

  #body(names: readonly string[]) {
    const reports = names.map((name) => {
      const [host = '', timestamp] = name.split('@');
      return { host, timestamp: Number(timestamp), schema: 0, values: [1] };
    });
    return { id: this.id, serverTimeMs: 0, schemas: [{ id: 0, keys: ['load1'] }], reports };
  }
}

/** Describes an event in one line. */
export function describeEvent(event: LiveEvent): string {
  if (event.type === 'reset') return `reset ${event.reason}`;
  if (event.type === 'gap') return `gap ${event.skipped} ${event.reason}`;
  if (event.type === 'deleted') return `deleted ${event.hosts.join(' ')}`;
  const reports = event.reports.map(
    ({ host, timestamp, older, repeated }) =>
      `${host}@${timestamp}${older ? ':older' : ''}${repeated ? ':repeated' : ''}`,
  );
  return [event.type, ...reports].join(' ');
}

export class Rig {
  readonly clock = new FakeClock();
  readonly sockets: Peer[] = [];
  readonly sessions: Peer[] = [];
  readonly events: string[] = [];
  readonly client: LiveClient;
  /** Makes QUIC sessions deliver only datagrams. */
  isStreamStalled = false;

  constructor(options: Partial<LiveClientOptions> = {}) {
    const ticket = { url: 'https://a:4433/live', certificateHashes: [], ticket: 't' };
    this.client = new LiveClient({
      gateways: ['a:1'],
      transport: 'websocket',
      clock: this.clock,
      random: new SeededRandom(1),
      fetch: () => Promise.resolve(Response.json(ticket)),
      openSocket: (url, events) => {
        const peer = new Peer(
          url,
          (text) => events.message(text),
          (code, reason) => events.closed(code, reason),
        );
        this.sockets.push(peer);
        return { send: (text) => peer.receive(text), close: () => void (peer.closed = true) };
      },
      openSession: ({ url }, events) => {
        const sender = new DatagramSender({
          stream: (bytes) => {
            if (!this.isStreamStalled) events.stream(bytes);
          },
          datagram: (bytes) => events.datagram(bytes),
          close: () => events.closed('closed'),
        });
        const peer = new Peer(
          url,
          (text) => sender.send(text),
          (code, reason) => sender.close(code, reason),
        );
        this.sessions.push(peer);
        return {
          send: (bytes) => sender.receive(bytes).forEach((text) => peer.receive(text)),
          close: () => void (peer.closed = true),
        };
      },
      ...options,
    });
  }

  get socket(): Peer {
    return this.sockets.at(-1) as Peer;
  }

  get session(): Peer {
    return this.sessions.at(-1) as Peer;
  }

  /** Subscribes, and records the events and errors in {@link events}. */
  listen(filters: Filters = {}, everyMs = 0): SubscriptionHandle {
    return this.client.listen(
      filters,
      {
        event: (event) => this.events.push(describeEvent(event)),
        error: ({ code }) => this.events.push(`error ${code}`),
      },
      { everyMs },
    );
  }

  /** Cuts the WebSocket, and returns its replacement. */
  async reconnect(): Promise<Peer> {
    this.socket.close(1006, '');
    await this.clock.advance((this.client.state.retryAtMs ?? 0) - this.clock.nowMs() + 1);
    return this.socket;
  }
}
