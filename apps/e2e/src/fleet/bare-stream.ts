/**
 * The `Push` stream of a simulated agent, directly on HTTP/2. `IngestStream` costs its sender more CPU than a
 * report costs the broker, so one machine cannot run thousands of them. This stream has the same timeouts,
 * backoff, probes and requests for the leaders. It serves one broker, and has one batch in flight.
 */
import { connect, type ClientHttp2Session, type ClientHttp2Stream } from 'node:http2';
import { setTimeout as delay } from 'node:timers/promises';
import type { ConnectionOptions } from 'node:tls';
import { SilenceProbe } from '@ringwatch/broker-client/internal';
import { IngestServiceService, RoutingServiceService, type BatchAck } from '@ringwatch/contracts';
import { backoffMs } from '@ringwatch/kernel';
import { systemClock, systemRandom } from '@ringwatch/kernel/system';
import { encodeBlock, type Report } from '@ringwatch/metrics';

const ACK_TIMEOUT_MS = 10_000;
const PROBED_BYTES_MAX = 32 * 1024;
const BACKOFF = { baseMs: 100, maxMs: 5_000 };
const LEADERS_EVERY_MS = 30_000;
/** A gRPC message begins with a compression flag and its length. */
const PREFIX_BYTES = 5;
const { push } = IngestServiceService;

export class BareStream {
  readonly #broker: string;
  readonly #tls: ConnectionOptions;
  #connection: Connection | undefined;
  #isClosed = false;

  constructor(broker: string, tls: ConnectionOptions) {
    this.#broker = broker;
    this.#tls = tls;
  }

  /** Resolves when all reports are stored. @throws if a refusal is final. */
  async send(reports: readonly Report[]): Promise<void> {
    for (let attempt = 0; !this.#isClosed; attempt++) {
      if (this.#connection?.isEnded) this.#connection = undefined;
      this.#connection ??= new Connection(this.#broker, this.#tls);
      const ack = await this.#connection.exchange(reports);
      if (ack?.faults.length === 0) return;
      const final = ack?.faults.find(
        ({ code, retryAfterMs }) => code !== 'unavailable' && retryAfterMs === 0,
      );
      if (final !== undefined) throw new Error(`the broker refused a report: ${final.detail}`);
      const hintMs = ack?.faults[0]?.retryAfterMs ?? 0;
      await delay(Math.max(hintMs, backoffMs(systemRandom, attempt, BACKOFF.baseMs, BACKOFF.maxMs)));
    }
    throw new Error('the stream is closed');
  }

  close(): void {
    this.#isClosed = true;
    this.#connection?.end();
  }
}

class Connection {
  isEnded = false;
  readonly #session: ClientHttp2Session;
  readonly #stream: ClientHttp2Stream;
  readonly #leadersTimer = setInterval(() => this.#requestLeaders(), LEADERS_EVERY_MS);
  readonly #probe = new SilenceProbe(
    systemClock,
    () => this.#sendProbe(),
    () => this.end(),
  );
  #pendingBytes = 0;
  #received: Buffer = Buffer.alloc(0);
  #sequence = 0;
  #hasSchema = false;
  #settle: ((ack?: BatchAck) => void) | undefined;

  constructor(broker: string, tls: ConnectionOptions) {
    this.#session = connect(`https://${broker}`, tls);
    this.#session.on('error', () => this.end());
    this.#stream = this.#call(push.path);
    this.#stream.on('data', (bytes: Buffer) => this.#receive(bytes));
    this.#stream.on('end', () => this.end());
    this.#stream.on('close', () => this.end());
  }

  /** All reports of a connection have one schema. @returns undefined if the connection ends first. */
  async exchange(reports: readonly Report[]): Promise<BatchAck | undefined> {
    const block = encodeBlock(reports, () => this.#hasSchema);
    this.#sequence++;
    const batch = { sequence: this.#sequence, schemas: [], reports: [], block, sharesCommit: true };
    this.#stream.write(frame(push.requestSerialize(batch)));
    const timeout = setTimeout(() => this.end(), ACK_TIMEOUT_MS);
    this.#pendingBytes = block.length;
    this.#probe.recordRequest();
    const ack = await new Promise<BatchAck | undefined>((resolve) => {
      this.#settle = resolve;
    });
    clearTimeout(timeout);
    this.#probe.recordResponse();
    this.#hasSchema ||= ack?.faults.length === 0;
    return ack;
  }

  end(): void {
    this.isEnded = true;
    clearInterval(this.#leadersTimer);
    this.#session.destroy();
    this.#settle?.();
  }

  #receive(bytes: Buffer): void {
    const received = this.#received.length === 0 ? bytes : Buffer.concat([this.#received, bytes]);
    const end = received.length < PREFIX_BYTES ? Infinity : PREFIX_BYTES + received.readUInt32BE(1);
    const isWhole = received.length >= end;
    this.#received = isWhole ? received.subarray(end) : received;
    if (isWhole) this.#settle?.(push.responseDeserialize(received.subarray(PREFIX_BYTES, end)));
  }

  #sendProbe(): void {
    if (this.#pendingBytes > PROBED_BYTES_MAX) this.#probe.reset();
    else this.#requestLeaders()?.on('response', () => this.#probe.reset());
  }

  #requestLeaders(): ClientHttp2Stream | undefined {
    if (this.#session.closed || this.#session.destroyed) return undefined;
    const call = this.#call(RoutingServiceService.getLeaders.path);
    call.end(frame(Buffer.alloc(0)));
    return call.resume();
  }

  #call(path: string): ClientHttp2Stream {
    const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers' };
    return this.#session.request(headers).on('error', () => this.end());
  }
}

function frame(message: Buffer): Buffer {
  const framed = Buffer.allocUnsafe(PREFIX_BYTES + message.length);
  framed.writeUInt8(0);
  framed.writeUInt32BE(message.length, 1);
  message.copy(framed, PREFIX_BYTES);
  return framed;
}
