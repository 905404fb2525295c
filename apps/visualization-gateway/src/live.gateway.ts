import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { WebSocketGateway, type OnGatewayConnection } from '@nestjs/websockets';
import { FRAME_SIZE_MAX, type Viewer } from '@ringwatch/live';
import { FleetViews } from '@ringwatch/query-frontend';
import type { RawData, WebSocket } from 'ws';
import * as ws from 'ws';
import { Admission, LIVE_PATH } from './live-adapter.ts';
import { enterViewer } from './viewer-entry.ts';

/** A client's message normally has one fragment. */
const FRAGMENTS_MAX = 16;
/** A socket that has not answered the previous ping after this time is terminated. */
const PING_EVERY_MS = 30_000;

/** How long a peer may take to confirm a close. A peer that reads nothing would otherwise delay shutdown. */
const CLOSE_GRACE_MS = 2_000;

const TEXT_OPCODE = 1;
/** The types of `ws` omit this export. */
const { Sender } = ws as unknown as { readonly Sender: { frame(data: Buffer, options: object): Buffer[] } };

const SOCKET_OPTIONS = {
  path: LIVE_PATH,
  maxPayload: FRAME_SIZE_MAX,
  maxFragments: FRAGMENTS_MAX,
  perMessageDeflate: false,
};

/** The WebSocket endpoint `/live`. It connects each socket to the hub of its view. */
@WebSocketGateway(SOCKET_OPTIONS)
export class LiveGateway implements OnGatewayConnection<WebSocket> {
  constructor(
    private readonly views: FleetViews,
    private readonly admission: Admission,
  ) {}

  handleConnection(socket: WebSocket, request: IncomingMessage): void {
    const viewer = new SocketViewer(socket, request.socket);
    const entry = enterViewer(this.views, this.admission, request, viewer);
    if (entry === undefined) return;
    const stopPinging = keepAlive(socket);
    socket.on('message', (data: RawData, binary: boolean) => {
      if (binary) return viewer.close(1003, 'frames are text');
      entry.receive((data as Buffer).toString());
    });
    socket.once('close', () => {
      stopPinging();
      entry.leave();
    });
  }
}

const sharedFrames = new WeakMap<Buffer, Buffer>();

/** The WebSocket frame of a text that many viewers receive. It is built once, and needs one plain write. */
function sharedFrameOf(text: Buffer): Buffer {
  return sharedFrames.getOrInsertComputed(text, () =>
    Buffer.concat(Sender.frame(text, { fin: true, opcode: TEXT_OPCODE })),
  );
}

class SocketViewer implements Viewer {
  constructor(
    private readonly socket: WebSocket,
    private readonly connection: Socket,
  ) {}

  get bufferedBytes(): number {
    return this.socket.bufferedAmount;
  }

  send(data: string | Buffer): void {
    if (this.socket.readyState !== this.socket.OPEN) return;
    // Without compression `ws` queues nothing itself, so its writes and these stay in order.
    if (typeof data === 'string') this.socket.send(data);
    else this.connection.write(sharedFrameOf(data));
  }

  close(code: number, reason: string): void {
    this.socket.close(code, reason);
    setTimeout(() => this.socket.terminate(), CLOSE_GRACE_MS).unref();
  }
}

/** Terminates the socket if its peer stops answering pings. The returned function stops the pings. */
function keepAlive(socket: WebSocket): () => void {
  let answered = true;
  socket.on('pong', () => void (answered = true));
  const timer = setInterval(() => {
    if (!answered) return socket.terminate();
    answered = false;
    socket.ping();
  }, PING_EVERY_MS);
  timer.unref();
  return () => clearInterval(timer);
}
