import { toFault } from '@ringwatch/kernel';
import type { ClientFrame, ServerFrame } from '@ringwatch/live';
import { DatagramReceiver } from '@ringwatch/live/client';
import { Link, type LinkEvents } from './link.ts';
import type { Settings } from './options.ts';
import type { OpenSession, SessionTarget } from './ports.ts';

/** How often the receiver checks whether an acknowledgement is due. */
const TICK_MS = 250;

/** A link over WebTransport. It requests a one-use ticket, and then opens the session. */
export class QuicLink extends Link {
  readonly transport = 'webtransport';
  readonly #abort = new AbortController();
  #session: ReturnType<OpenSession> | undefined;
  #receiver: DatagramReceiver | undefined;
  #cancelTick = (): void => undefined;

  constructor(gateway: string, settings: Settings, openSession: OpenSession, events: LinkEvents) {
    super(gateway, settings.clock, events);
    requestTicket(gateway, settings, this.#abort.signal)
      .then((target) => this.#open(target, openSession))
      .catch((error: unknown) => this.end(0, toFault(error).detail));
  }

  send(frame: ClientFrame): void {
    if (!this.closed) this.#receiver?.send(frame);
  }

  protected release(): void {
    this.#abort.abort();
    this.#cancelTick();
    this.#session?.close();
  }

  #open(target: SessionTarget, openSession: OpenSession): void {
    if (this.closed) return;
    const consume = (decode: () => ServerFrame[]): void => {
      this.receive(decode);
      if (receiver.closed !== undefined) this.end(receiver.closed.code, receiver.closed.reason);
    };
    const session = openSession(target, {
      stream: (bytes) => consume(() => receiver.receiveStream(bytes, this.clock.monotonicMs())),
      datagram: (bytes) => {
        if (this.closed) return;
        const frames = receiver.receiveDatagram(bytes, this.clock.monotonicMs());
        // A datagram that waits for a stalled stream is no progress.
        if (frames.length > 0 || receiver.closed !== undefined) consume(() => frames);
      },
      closed: (reason) => this.end(0, reason),
    });
    const receiver = new DatagramReceiver((bytes) => session.send(bytes));
    this.#session = session;
    this.#receiver = receiver;
    this.#tick();
  }

  #tick(): void {
    this.#cancelTick = this.clock.after(TICK_MS, () => {
      this.#tick();
      this.#receiver?.tick(this.clock.monotonicMs());
    });
  }
}

async function requestTicket(
  gateway: string,
  settings: Settings,
  signal: AbortSignal,
): Promise<SessionTarget> {
  const { token } = settings.credentials;
  const response = await settings.fetch(`${gateway}/api/v1/live/tickets`, {
    method: 'POST',
    headers: token === undefined ? {} : { authorization: `Bearer ${token}` },
    signal,
  });
  if (!response.ok) throw new Error(`the ticket request failed with HTTP ${response.status}`);
  const { url, certificateHashes, ticket } = (await response.json()) as SessionTarget & { ticket: string };
  const withTicket = new URL(url);
  withTicket.searchParams.set('ticket', ticket);
  return { url: withTicket.href, certificateHashes };
}
