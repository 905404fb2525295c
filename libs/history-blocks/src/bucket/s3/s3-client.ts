/** Sends signed requests to one S3 bucket over persistent connections. It follows no redirect. */
import { createHash } from 'node:crypto';
import { Agent, request, type IncomingMessage, type RequestOptions } from 'node:http';
import { Agent as TlsAgent } from 'node:https';
import { urlToHttpOptions } from 'node:url';
import { backoffMs, Fault, Semaphore, sleep, type Clock } from '@ringwatch/kernel';
import { systemRandom } from '@ringwatch/kernel/system';
import type { ByteRange } from '../../format/part.ts';
import type { S3Address } from '../bucket-address.ts';
import { bucketUnavailable } from '../bucket-fault.ts';
import { connectionFault, isTransient, type S3Response } from './s3-response.ts';
import { S3Signer } from './s3-signer.ts';

const REQUESTS_MAX = 256;
const ATTEMPTS_MAX = 3;
/** A query waits for a read, whereas a failed write repeats a whole upload. */
const BACKOFF_MS = { read: 50, write: 500, max: 2_000 };
/** An attempt has this long, plus the time for its bytes at the slowest supported rate. */
const TIMEOUT_MS = 15_000;
const SLOWEST_BYTES_PER_MS = 128;
const IDLE_CONNECTION_MS = 15_000;
/** The limit of a listing or an error. */
const DOCUMENT_BYTES_MAX = 8 * 1024 * 1024;

export interface S3Request {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  /** Empty for the bucket itself. */
  readonly key: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly body?: Buffer;
  readonly range?: ByteRange;
  /** Replaces {@link TIMEOUT_MS}. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal | undefined;
}

export class S3Client {
  readonly #signer: S3Signer;
  readonly #agent: Agent;
  readonly #server: RequestOptions;
  readonly #requests = new Semaphore(REQUESTS_MAX);
  #isClosed = false;

  constructor(
    address: S3Address,
    private readonly clock: Clock,
  ) {
    this.#signer = new S3Signer(address, clock);
    const { protocol, hostname, port } = urlToHttpOptions(this.#signer.root);
    const pool = { keepAlive: true, maxFreeSockets: REQUESTS_MAX, timeout: IDLE_CONNECTION_MS };
    this.#agent = protocol === 'https:' ? new TlsAgent(pool) : new Agent(pool);
    this.#server = { protocol, hostname, port, agent: this.#agent };
  }

  /** Returns the last response, with any status. @throws {Fault} `unavailable`, or the signal's reason. */
  async send(call: S3Request): Promise<S3Response> {
    const { method, signal } = call;
    for (let attempt = 1; ; attempt++) {
      const isLast = attempt === ATTEMPTS_MAX;
      try {
        const response = await this.#requests.run(() => this.#attempt(call), signal);
        // The keys may have been rotated since they were read, or the clocks may differ.
        if (response.status === 403 && attempt === 1) {
          this.#signer.adoptTime(response.headers.date);
          this.#signer.reload();
          continue;
        }
        if (isLast || !isTransient(response)) return response;
      } catch (error) {
        signal?.throwIfAborted();
        if (error instanceof Fault) throw error;
        if (isLast) throw connectionFault(this.#signer.root.host, error);
      }
      const baseMs = method === 'GET' ? BACKOFF_MS.read : BACKOFF_MS.write;
      await sleep(this.clock, backoffMs(systemRandom, attempt - 1, baseMs, BACKOFF_MS.max), signal);
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#agent.destroy();
  }

  async #attempt(call: S3Request): Promise<S3Response> {
    const { method, key, query, body, range, timeoutMs = TIMEOUT_MS, signal } = call;
    const path = this.#signer.pathOf(key, query);
    const headers = await this.#signer.sign(method, path, headersOf(call));
    signal?.throwIfAborted();
    if (this.#isClosed) throw bucketUnavailable('its client is closed; retry the operation');
    const outgoing = request({ ...this.#server, method, path, headers });
    const limitMs = timeoutMs + Math.floor((body?.length ?? range?.size ?? 0) / SLOWEST_BYTES_PER_MS);
    const cancel = this.clock.after(limitMs, () => outgoing.destroy(new Error(`timeout of ${limitMs} ms`)));
    const abort = (): void => void outgoing.destroy();
    signal?.addEventListener('abort', abort);
    try {
      return await new Promise((resolve, reject) => {
        const bytesMax = Math.max(range?.size ?? 0, DOCUMENT_BYTES_MAX);
        outgoing.on('response', (incoming) => void receive(incoming, bytesMax).then(resolve, reject));
        outgoing.on('error', reject);
        outgoing.end(body);
      });
    } finally {
      cancel();
      signal?.removeEventListener('abort', abort);
    }
  }
}

/** The signature covers the digest, against which the server verifies the body. */
function headersOf({ body, range }: S3Request): Record<string, string> {
  if (range !== undefined) return { range: `bytes=${range.offset}-${range.offset + range.size - 1}` };
  return body === undefined ? {} : { 'content-md5': createHash('md5').update(body).digest('base64') };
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
