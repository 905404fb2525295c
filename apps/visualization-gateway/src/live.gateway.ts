import type { IncomingMessage } from 'node:http';
import { WebSocketGateway, type OnGatewayConnection } from '@nestjs/websockets';
import { Fault, toFault } from '@ringwatch/kernel';
import { CLOSE_GOING_AWAY, CLOSE_POLICY, CLOSE_TRY_AGAIN, FRAME_SIZE_MAX } from '@ringwatch/live';
import { RIGHTS_CHANGED } from '@ringwatch/service';
import type { RawData, WebSocket } from 'ws';
import { FleetViews } from './fleet-views.ts';
import { Admission, LIVE_PATH } from './live-adapter.ts';
import type { LiveHub, Viewer } from '@ringwatch/live/internal';

/** A client's message normally has one fragment. */
const FRAGMENTS_MAX = 16;
/** A socket that has not answered the previous ping after this time is terminated. */
const PING_EVERY_MS = 30_000;

/** How long a peer may take to confirm a close. A peer that reads nothing would otherwise delay shutdown. */
const CLOSE_GRACE_MS = 2_000;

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
    const viewer = new SocketViewer(socket);
    const hub = this.#hubFor(request);
    if (hub instanceof Fault) return viewer.close(CLOSE_TRY_AGAIN, hub.reason);
    const countOut = this.admission.enter(request, ({ reason }) => {
      // The client may reconnect immediately, and then gets the view for its new rights.
      if (reason === RIGHTS_CHANGED) viewer.close(CLOSE_GOING_AWAY, 'rights have changed');
      else viewer.close(CLOSE_POLICY, 'access was withdrawn');
    });
    const stopPinging = keepAlive(socket);
    socket.on('message', (data: RawData, binary: boolean) => {
      if (binary) return viewer.close(1003, 'frames are text');
      hub.receive(viewer, (data as Buffer).toString());
    });
    socket.once('close', () => {
      stopPinging();
      countOut();
      hub.leave(viewer);
    });
    hub.enter(viewer, this.admission.guardOf(request));
  }

  #hubFor({ headers }: IncomingMessage): LiveHub | Fault {
    try {
      return this.views.of(headers).hub;
    } catch (error) {
      return toFault(error);
    }
  }
}

class SocketViewer implements Viewer {
  constructor(private readonly socket: WebSocket) {}

  get bufferedBytes(): number {
    return this.socket.bufferedAmount;
  }

  send(data: string | Buffer): void {
    if (this.socket.readyState === this.socket.OPEN) this.socket.send(data, { binary: false });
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
