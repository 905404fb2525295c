/**
 * A channel of grpc-js that carries its calls as streams of the framed transport, with the credentials of
 * gRPC. It needs no Nest.
 *
 * 1. If the attempt to connect fails, the channel uses gRPC. A proxy and an older broker refuse the hello,
 *    and gRPC describes any other failure. No call and no token is sent before the server's hello.
 * 2. A closed port is the exception, so that the agents of a restarting broker do not end up on gRPC.
 * 3. The channel makes one framed connection. After its loss all calls fail, and its owner opens another.
 *
 * Tested by framed-streams.spec.ts.
 */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import {
  Channel,
  status,
  type ChannelCredentials,
  type ChannelOptions,
  type experimental,
} from '@grpc/grpc-js';
import { parseHostPort, TIMER_MAX_MS, toFault, type Clock } from '@ringwatch/kernel';
import { FRAMED_CHANNEL_OPTION } from '@ringwatch/kernel/system';
import { ClientStream } from './client-stream.ts';
import { FrameKind, FrameSocket, STREAMS_HELLO } from './frame-socket.ts';

/** For a proxy that waits for more bytes. Half of a sender's acknowledgement timeout. */
export const HELLO_TIMEOUT_MS = 5_000;

/** Returns a `channelFactoryOverride` for a client of grpc-js. */
export function framedChannels(
  clock: Clock,
): (address: string, credentials: ChannelCredentials, options: ChannelOptions) => Channel {
  return (address, credentials, options) => new FramedChannel(address, credentials, options, clock);
}

class FramedChannel extends Channel {
  readonly #address: string;
  readonly #clock: Clock;
  readonly #connector: experimental.SecureConnector;
  /** Resolves to undefined if the channel uses gRPC. */
  readonly #connected: Promise<FrameSocket | undefined>;
  readonly #streams = new Map<number, ClientStream>();
  #socket: Socket | undefined;
  #lastCall = 0;
  /** Set once the framed connection is lost, or the channel is closed. */
  #lossCause: string | undefined;

  constructor(address: string, credentials: ChannelCredentials, options: ChannelOptions, clock: Clock) {
    super(address, credentials, options);
    this.#address = address;
    this.#clock = clock;
    this.#connector = credentials._createSecureConnector(
      { scheme: 'dns', path: address },
      { ...options, [FRAMED_CHANNEL_OPTION]: 1 },
    );
    this.#connected = this.#connect().catch((error: NodeJS.ErrnoException) => this.#abandon(error));
  }

  override createCall(...args: Parameters<Channel['createCall']>): experimental.CallStream {
    const [path, deadline] = args;
    this.#lastCall = (this.#lastCall + 1) >>> 0;
    const call = this.#lastCall;
    const leftMs = Number(deadline) - this.#clock.nowMs();
    const expire = (): void => stream.cancelWithStatus(status.DEADLINE_EXCEEDED, 'Deadline exceeded');
    const stopTimer = leftMs <= TIMER_MAX_MS ? this.#clock.after(Math.max(0, leftMs), expire) : undefined;
    const stream = new ClientStream({
      call,
      path,
      host: this.#address,
      onStarted: () => void this.#start(stream, path, () => super.createCall(...args)),
      onLeft: () => {
        stopTimer?.();
        this.#streams.delete(call);
      },
    });
    this.#streams.set(call, stream);
    return stream;
  }

  override close(): void {
    this.#failAll('the channel was closed');
    this.#socket?.destroy();
    this.#connector.destroy();
    super.close();
  }

  async #start(stream: ClientStream, path: string, createGrpc: () => experimental.CallStream): Promise<void> {
    try {
      const frames = await this.#connected;
      if (this.#lossCause !== undefined) return stream.cancelWithStatus(status.UNAVAILABLE, this.#lossCause);
      if (frames === undefined) return stream.moveTo(createGrpc);
      const target = { method_name: path, service_url: `https://${this.#address}` };
      stream.openOn(frames, await this.#connector.getCallCredentials().generateMetadata(target));
    } catch (error) {
      stream.cancelWithStatus(status.UNAVAILABLE, toFault(error).detail);
    }
  }

  async #connect(): Promise<FrameSocket | undefined> {
    const target = parseHostPort(this.#address);
    if (target === undefined) return undefined;
    const plain = connect(target).on('error', () => undefined);
    this.#socket = plain;
    await once(plain, 'connect');
    return this.#greet((await this.#connector.connect(plain)).socket);
  }

  #abandon({ code }: NodeJS.ErrnoException): undefined {
    this.#socket?.destroy();
    if (code !== 'ECONNREFUSED') return;
    // Callers recognise the wording of grpc-js.
    this.#failAll(
      `No connection established. Last error: connect ${code} ${this.#address}. Resolution note: `,
    );
  }

  /** Resolves to undefined if the server does not return the hello. */
  #greet(socket: Socket): Promise<FrameSocket | undefined> {
    this.#socket = socket;
    const { promise, resolve } = Promise.withResolvers<FrameSocket | undefined>();
    const stopTimer = this.#clock.after(HELLO_TIMEOUT_MS, () => socket.destroy());
    let isGreeted = false;
    const frames: FrameSocket = new FrameSocket(socket, this.#clock, {
      onFrame: (kind, call, body) => {
        // After `goAway` the streams continue, until the server ends them or the connection.
        if (kind === FrameKind.ping || kind === FrameKind.goAway) return;
        if (isGreeted) return this.#streams.get(call)?.receive(kind, body);
        if (kind !== FrameKind.hello || !body.equals(STREAMS_HELLO)) throw new Error('expected a hello');
        isGreeted = true;
        stopTimer();
        resolve(frames);
      },
      onClosed: (cause) => {
        stopTimer();
        if (isGreeted) this.#failAll(cause);
        else resolve(undefined);
      },
    });
    frames.send(FrameKind.hello, 0, STREAMS_HELLO);
    return promise;
  }

  #failAll(cause: string): void {
    this.#lossCause ??= cause;
    for (const stream of this.#streams.values()) stream.cancelWithStatus(status.UNAVAILABLE, cause);
  }
}
