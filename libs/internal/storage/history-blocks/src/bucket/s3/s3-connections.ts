/**
 * The pool of connections to one S3 server. Any received or sent bytes count as the progress of a request.
 * A stall closes the idle connections, so the next request gets a new one.
 */
import { Agent, request, type ClientRequest, type IncomingMessage, type RequestOptions } from 'node:http';
import { Agent as TlsAgent } from 'node:https';
import { urlToHttpOptions } from 'node:url';
import { closeIdleSockets, StallDetector, type Clock } from '@ringwatch/kernel';
import { bucketUnavailable } from '../bucket-fault.ts';
import type { S3Response } from './s3-response.ts';

const IDLE_CONNECTION_MS = 15_000;
/** A body is written in pieces, because only a completed write shows progress. */
const WRITE_BYTES = 128 * 1024;

export interface SignedRequest {
  readonly method: string;
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer | undefined;
  readonly responseBytesMax: number;
  /** The limit of the whole exchange. */
  readonly timeoutMs: number;
  /** The request has stalled after this long without progress. */
  readonly stallMs: number;
  readonly signal: AbortSignal | undefined;
}

interface Exchange {
  readonly outgoing: ClientRequest;
  readonly response: Promise<S3Response>;
}

export class S3Connections {
  readonly #agent: Agent;
  readonly #server: RequestOptions;

  constructor(
    root: URL,
    idleSocketsMax: number,
    private readonly clock: Clock,
  ) {
    const { protocol, hostname, port } = urlToHttpOptions(root);
    const pool = { keepAlive: true, maxFreeSockets: idleSocketsMax, timeout: IDLE_CONNECTION_MS };
    this.#agent = protocol === 'https:' ? new TlsAgent(pool) : new Agent(pool);
    this.#server = { protocol, hostname, port, agent: this.#agent };
  }

  /** Sends a request, and fails if it stalls. */
  send(call: SignedRequest): Promise<S3Response> {
    const { outgoing, response } = this.#start(call, () => {
      outgoing.destroy(new Error(`no progress for ${call.stallMs} ms`));
    });
    return response;
  }

  /**
   * Sends a read, and a second copy if it stalls. The first request continues meanwhile, because the server
   * may only be slow. The first result wins.
   */
  async sendHedged(call: SignedRequest): Promise<S3Response> {
    const hedged: Exchange[] = [];
    try {
      return await new Promise((resolve, reject) => {
        const first = this.#start(call, () => {
          const second = this.#start(call, () => undefined);
          hedged.push(first, second);
          second.response.then(resolve, reject);
        });
        first.response.then(resolve, reject);
      });
    } finally {
      // A completed request has released its connection, which stays open.
      for (const { outgoing } of hedged) outgoing.destroy();
    }
  }

  /** Closes the idle connections, which the cause of a failed request has probably hit too. */
  closeIdle(): void {
    closeIdleSockets(this.#agent);
  }

  close(): void {
    this.#agent.destroy();
  }

  #start(call: SignedRequest, onStall: () => void): Exchange {
    const { method, path, headers, body, timeoutMs, signal } = call;
    const outgoing = request({ ...this.#server, method, path, headers });
    const detector = new StallDetector(this.clock, call.stallMs, () => {
      if (outgoing.destroyed) return;
      this.closeIdle();
      onStall();
    });
    const onProgress = (): void => detector.progress();
    const cancelTimeout = this.clock.after(timeoutMs, () => {
      outgoing.destroy(new Error(`timeout of ${timeoutMs} ms`));
    });
    const abort = (): void => void outgoing.destroy();
    signal?.addEventListener('abort', abort);
    detector.expect();
    const received = new Promise<S3Response>((resolve, reject) => {
      outgoing.on('response', (incoming) => {
        onProgress();
        incoming.on('data', onProgress);
        receive(incoming, call.responseBytesMax).then(resolve, reject);
      });
      outgoing.on('error', reject);
      if (body !== undefined) outgoing.setHeader('content-length', body.length);
      writeBody(outgoing, body, onProgress);
    });
    const response = received.finally(() => {
      detector.stop();
      cancelTimeout();
      signal?.removeEventListener('abort', abort);
      // The server has responded before the end of the body, and may never read the rest.
      if (!outgoing.writableEnded) outgoing.destroy();
    });
    return { outgoing, response };
  }
}

function writeBody(outgoing: ClientRequest, body: Buffer | undefined, onProgress: () => void): void {
  if (body === undefined || body.length <= WRITE_BYTES) {
    outgoing.end(body, onProgress);
    return;
  }
  outgoing.write(body.subarray(0, WRITE_BYTES), (error) => {
    if (error) return;
    onProgress();
    writeBody(outgoing, body.subarray(WRITE_BYTES), onProgress);
  });
}

function receive(incoming: IncomingMessage, bytesMax: number): Promise<S3Response> {
  const { statusCode: status = 0, headers } = incoming;
  const chunks: Buffer[] = [];
  let bytes = 0;
  return new Promise((resolve, reject) => {
    incoming.on('data', (chunk: Buffer) => {
      chunks.push(chunk);
      bytes += chunk.length;
      if (bytes <= bytesMax) return;
      reject(
        bucketUnavailable(
          `the response exceeds ${bytesMax} bytes; check that no proxy drops the Range header`,
        ),
      );
      incoming.destroy();
    });
    incoming.on('error', reject);
    incoming.on('end', () => resolve({ status, headers, body: Buffer.concat(chunks) }));
  });
}
