import type { ClientFrame } from '@ringwatch/live';
import { encodeFrame, parseServerFrame } from '@ringwatch/live/client';
import { Link, type LinkEvents } from './link.ts';
import type { Settings } from './options.ts';
import type { OpenSocket } from './ports.ts';

/** A link over a WebSocket. */
export class SocketLink extends Link {
  readonly transport = 'websocket';
  readonly #socket: ReturnType<OpenSocket>;

  constructor(gateway: string, settings: Settings, events: LinkEvents) {
    super(gateway, settings.clock, events);
    this.#socket = settings.openSocket(
      `${gateway.replace(/^http/, 'ws')}/live`,
      {
        message: (text) => this.receive(() => [parseServerFrame(text)]),
        closed: (code, reason) => this.end(code, reason),
      },
      settings.credentials,
    );
  }

  send(frame: ClientFrame): void {
    if (!this.closed) this.#socket.send(encodeFrame(frame));
  }

  protected release(): void {
    this.#socket.close();
  }
}
