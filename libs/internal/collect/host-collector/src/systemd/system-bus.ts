/**
 * A client of the D-Bus system bus, on which any user may read the state of systemd. It connects at the first
 * call and after a failure. The idle connection does not keep the process alive.
 */
import { connect, type Socket } from 'node:net';
import { Fault, type Clock } from '@ringwatch/kernel';
import {
  decodeReply,
  encodeCall,
  HEADER_BYTES,
  measureMessage,
  type BusValue,
  type MethodCall,
  type Reply,
} from './dbus-wire.ts';

export const CALL_TIMEOUT_MS = 5_000;
/** The bus takes the user from the socket's credentials, which also works in a user namespace. */
const AUTHENTICATION = '\0AUTH EXTERNAL\r\nDATA\r\nBEGIN\r\n';
const AUTHENTICATED = /^DATA ?\r\nOK \w+\r\n/;
const AUTHENTICATION_BYTES_MAX = 512;
const HELLO: MethodCall = {
  destination: 'org.freedesktop.DBus',
  path: '/org/freedesktop/DBus',
  interface: 'org.freedesktop.DBus',
  member: 'Hello',
};
const SERIAL_MAX = 2 ** 32 - 1;

export type BusObject = Pick<MethodCall, 'destination' | 'path' | 'interface'>;

export interface Bus {
  /**
   * Returns the first value of the reply.
   * @throws {Fault} `failed_precondition` for an error reply, and `unavailable` if there is no reply.
   */
  call(call: MethodCall): Promise<BusValue | undefined>;
}

export function readProperty(bus: Bus, object: BusObject, name: string): Promise<BusValue | undefined> {
  const args = [object.interface, name];
  return bus.call({ ...object, interface: 'org.freedesktop.DBus.Properties', member: 'Get', args });
}

export class SystemBus implements Bus {
  readonly #path: string;
  readonly #clock: Clock;
  #connection: Connection | undefined;

  constructor(path: string, clock: Clock) {
    this.#path = path;
    this.#clock = clock;
  }

  async call(call: MethodCall): Promise<BusValue | undefined> {
    if (this.#connection === undefined || this.#connection.isClosed)
      this.#connection = new Connection(this.#path);
    const connection = this.#connection;
    const cancelTimeout = this.#clock.after(CALL_TIMEOUT_MS, () =>
      connection.close(`no reply from ${call.destination} within ${CALL_TIMEOUT_MS / 1_000} s`),
    );
    const { error, body } = await connection.send(call).finally(cancelTimeout);
    if (error === undefined) return body[0];
    throw new Fault('failed_precondition', `${call.destination} replied with ${error}: ${String(body[0])}`);
  }
}

interface PendingCall {
  readonly resolve: (reply: Reply) => void;
  readonly reject: (fault: Fault) => void;
}

class Connection {
  readonly #path: string;
  readonly #socket: Socket;
  readonly #pending = new Map<number, PendingCall>();
  #serial = 1;
  #isAuthenticated = false;
  #received: Buffer = Buffer.alloc(0);

  constructor(path: string) {
    this.#path = path;
    this.#socket = connect({ path }).unref();
    this.#socket.on('data', (chunk: Buffer) => this.#receive(chunk));
    this.#socket.on('error', (error: NodeJS.ErrnoException) => this.close(error.code ?? error.message));
    this.#socket.on('close', () => this.close('the bus closed the connection'));
    this.#socket.write(AUTHENTICATION);
    this.#socket.write(encodeCall(HELLO, this.#serial));
  }

  get isClosed(): boolean {
    return this.#socket.destroyed;
  }

  send(call: MethodCall): Promise<Reply> {
    this.#serial = (this.#serial % SERIAL_MAX) + 1;
    this.#socket.write(encodeCall(call, this.#serial));
    return new Promise((resolve, reject) => this.#pending.set(this.#serial, { resolve, reject }));
  }

  /** Fails the calls in flight. */
  close(reason: string): void {
    this.#socket.destroy();
    const fault = new Fault('unavailable', `cannot use the D-Bus socket ${this.#path}: ${reason}`);
    for (const { reject } of this.#pending.values()) reject(fault);
    this.#pending.clear();
  }

  #receive(chunk: Buffer): void {
    this.#received = Buffer.concat([this.#received, chunk]);
    try {
      if (!this.#isAuthenticated) this.#readAuthentication();
      if (this.#isAuthenticated) this.#readMessages();
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      this.close(error.detail);
    }
  }

  #readAuthentication(): void {
    const text = this.#received.toString('latin1', 0, AUTHENTICATION_BYTES_MAX);
    const [lines] = AUTHENTICATED.exec(text) ?? [];
    if (lines !== undefined) {
      this.#isAuthenticated = true;
      this.#received = this.#received.subarray(lines.length);
    } else if (/^(REJECTED|ERROR)/m.test(text) || text.length === AUTHENTICATION_BYTES_MAX) {
      throw new Fault('unauthenticated', "the bus rejected the agent's user; use one that the machine knows");
    }
  }

  #readMessages(): void {
    while (this.#received.length >= HEADER_BYTES) {
      const size = measureMessage(this.#received);
      if (this.#received.length < size) return;
      const reply = decodeReply(this.#received.subarray(0, size));
      this.#received = this.#received.subarray(size);
      if (reply === undefined) continue;
      this.#pending.get(reply.serial)?.resolve(reply);
      this.#pending.delete(reply.serial);
    }
  }
}
