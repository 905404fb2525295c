/** HTTP requests to the source. `fetch` does not send credentials after a redirect to another origin. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { unescape } from 'node:querystring';
import { Fault } from '@ringwatch/kernel';
import { PROTOBUF_TYPE } from '@ringwatch/remote-read';

const JSON_BYTES_MAX = 64 * 1024 * 1024;
const TIMEOUT_MS = 120_000;
const URL_REMEDY = "pass the URL of Prometheus' web interface, such as http://localhost:9090";
/** VictoriaMetrics adds this header to its responses, and returns status 400 for a path that it lacks. */
const VICTORIA_METRICS_HEADER = 'x-server-hostname';
const VICTORIA_METRICS_PROBLEM =
  'the server appears to be VictoriaMetrics, which has no remote read and is not a supported source; ' +
  'keep it for queries of the past, and send new samples with vmagent';

export class SourceClient {
  /** Without credentials. */
  readonly url: string;
  readonly #headers: Record<string, string> = {};

  /** @throws {Fault} `invalid_argument`. */
  constructor(address: string, token: string | undefined) {
    if (isPath(address)) {
      const problem = `cannot import ${JSON.stringify(address)}: an import needs a running Prometheus`;
      throw new Fault(
        'invalid_argument',
        `${problem}; start one with --storage.tsdb.path, and ${URL_REMEDY}`,
      );
    }
    const url = URL.parse(address.includes('://') ? address : `http://${address}`);
    if (url === null || !/^https?:$/.test(url.protocol))
      throw new Fault(
        'invalid_argument',
        `the source is not an HTTP URL; ${URL_REMEDY}, and percent-encode a password`,
      );
    if (token !== undefined && !/^[!-~]+$/.test(token))
      throw new Fault('invalid_argument', 'the token of the source must be one word of ASCII characters');
    // A URL that was copied from a browser or from `remote_read` has one of these endings.
    this.url = url.origin + url.pathname.replace(/(\/(graph|query|targets|api\/v1(\/read)?))?\/?$/, '');
    const login = unescape(`${url.username}:${url.password}`);
    if (login !== ':') this.#headers['authorization'] = `Basic ${Buffer.from(login).toString('base64')}`;
    if (token !== undefined) this.#headers['authorization'] = `Bearer ${token}`;
  }

  /** Returns the `data` of a response of the HTTP API. @throws {Fault} */
  async get<T>(path: string): Promise<T> {
    const response = this.#request(path, 'application/json', { signal: AbortSignal.timeout(TIMEOUT_MS) });
    const body = await this.#collect(path, response, JSON_BYTES_MAX);
    const data = dataOf(body.toString());
    if (data === undefined)
      throw this.#fault('failed_precondition', path, `the response has no data; ${URL_REMEDY}`);
    return data as T;
  }

  /**
   * Yields the body of a streamed remote read. `fetch` ends a response that is silent for five minutes.
   * @throws {Fault} `unimplemented` if the server responds with plain samples.
   */
  read(body: Uint8Array): AsyncIterable<Uint8Array> {
    return this.#postRead(body, 'application/x-streamed-protobuf');
  }

  /** Returns the body of a sampled remote read. @throws {Fault} `out_of_range` beyond the limit. */
  readSamples(body: Uint8Array, bytesMax: number): Promise<Buffer> {
    return this.#collect('read', this.#postRead(body, PROTOBUF_TYPE), bytesMax);
  }

  async #collect(path: string, body: AsyncIterable<Uint8Array>, bytesMax: number): Promise<Buffer> {
    const pieces: Uint8Array[] = [];
    let size = 0;
    for await (const piece of body) {
      size += piece.length;
      if (size > bytesMax) throw this.#fault('out_of_range', path, `the response exceeds ${bytesMax} bytes`);
      pieces.push(piece);
    }
    return Buffer.concat(pieces);
  }

  #postRead(body: Uint8Array, responseType: string): AsyncIterable<Uint8Array> {
    const headers = {
      ...this.#headers,
      'content-type': PROTOBUF_TYPE,
      'content-encoding': 'snappy',
      'x-prometheus-remote-read-version': '0.1.0',
    };
    // A blob can be sent again after a redirect.
    return this.#request('read', responseType, {
      method: 'POST',
      headers,
      body: new Blob([body.slice()]),
    });
  }

  async *#request(path: string, type: string, init: RequestInit): AsyncGenerator<Uint8Array> {
    try {
      const response = await fetch(`${this.url}/api/v1/${path}`, { headers: this.#headers, ...init });
      if (!response.ok || response.headers.get('content-type')?.startsWith(type) !== true) {
        await response.body?.cancel();
        throw this.#responseFault(path, response);
      }
      yield* response.body ?? [];
    } catch (error) {
      if (error instanceof Fault) throw error;
      const { message, code } = ((error as Error).cause ?? error) as NodeJS.ErrnoException;
      const remedy = /CERT|UNABLE_TO_VERIFY/.test(code ?? '')
        ? '; install its CA on this machine, or name it in NODE_EXTRA_CA_CERTS'
        : '; check that Prometheus runs';
      throw this.#fault('unavailable', path, `${message || code}${remedy}`);
    }
  }

  #responseFault(path: string, { status, headers }: Response): Fault {
    if (status >= 500 || status === 429) return this.#fault('unavailable', path, `status ${status}`);
    if (status === 401 || status === 403)
      return this.#fault(
        'permission_denied',
        path,
        `status ${status}; put a valid user:password@ into the URL, or pass --source-token-file`,
      );
    if (status === 400 && headers.has(VICTORIA_METRICS_HEADER))
      return this.#fault('failed_precondition', path, VICTORIA_METRICS_PROBLEM);
    if (status === 200 && headers.get('content-type')?.startsWith(PROTOBUF_TYPE))
      return this.#fault('unimplemented', path, 'the server does not stream chunks');
    const remedy = path === 'read' ? 'the source must support remote read' : URL_REMEDY;
    return this.#fault(
      'failed_precondition',
      path,
      `status ${status} with ${headers.get('content-type') ?? 'no content type'}; ${remedy}`,
    );
  }

  #fault(code: Fault['code'], path: string, problem: string): Fault {
    return new Fault(code, `cannot read ${this.url}/api/v1/${path}: ${problem}`);
  }
}

function dataOf(text: string): unknown {
  try {
    return (JSON.parse(text) as { readonly data?: unknown }).data;
  } catch {
    return undefined;
  }
}

/** A name such as `data` is also a valid host, so it is a path only if it holds the WAL of a Prometheus. */
function isPath(address: string): boolean {
  return /^\s*(\/(?!\/)|[\\.~]|[a-z]:[\\/]|file:\/)/i.test(address) || existsSync(join(address, 'wal'));
}
