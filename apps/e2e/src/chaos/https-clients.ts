/**
 * HTTPS and WebSocket clients whose token and CA change while they run. Every connection is new, and trusts
 * only the current contents of the CA file.
 */
import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { WebSocket } from 'ws';
import type { RotatedRules } from './rotated-rules.ts';

const ASK_EVERY_MS = 50;
const ANSWER_WITHIN_MS = 5_000;
/** The watched host reports every second. */
const SILENCE_MS_MAX = 5_000;
/** The close code that a gateway sends for a revoked token (RFC 6455, 7.4.1). */
const POLICY_VIOLATION = 1008;

export interface Endpoint {
  readonly url: string;
  /** Path of the trusted CA certificates. */
  readonly authority: string;
}

/**
 * Returns the status and body of one request. If it fails, the status holds the error.
 * @param put JSON to send with PUT.
 */
export function askOnce(
  endpoint: Endpoint,
  token: string,
  put?: string,
): Promise<{ status: string; body: string }> {
  const options = { ...optionsOf(endpoint, token), signal: AbortSignal.timeout(ANSWER_WITHIN_MS) };
  return new Promise((resolve) => {
    const failed = ({ message }: Error): void => resolve({ status: message, body: '' });
    const method = put === undefined ? 'GET' : 'PUT';
    request(endpoint.url, { ...options, method, agent: false }, (answer) => {
      text(answer).then((body) => resolve({ status: String(answer.statusCode), body }), failed);
    })
      .setHeader('content-type', 'application/json')
      .on('error', failed)
      .end(put);
  });
}

/** Sends requests in a loop. */
export class Asking {
  answered = 0;
  readonly faults: string[] = [];
  readonly #over = new AbortController();
  readonly #done: Promise<void>;

  constructor(endpoint: Endpoint, rules: RotatedRules) {
    this.#done = this.#run(endpoint, rules);
  }

  async end(): Promise<void> {
    this.#over.abort();
    await this.#done;
  }

  async #run(endpoint: Endpoint, rules: RotatedRules): Promise<void> {
    while (!this.#over.signal.aborted) {
      const { status } = await askOnce(endpoint, rules.token);
      if (status === '200') this.answered++;
      else this.faults.push(`${new Date().toISOString()} ${endpoint.url}: ${status}`);
      await delay(ASK_EVERY_MS);
    }
  }
}

/**
 * Watches a host over a WebSocket. It records a fault if the socket closes for any reason but a revoked
 * token, or if no update arrives for several seconds, including across a reconnect.
 */
export class Watching {
  updates = 0;
  /** Number of sockets that were closed for a revoked token and reopened with the new one. */
  reopened = 0;
  readonly faults: string[] = [];
  readonly #endpoint: Endpoint;
  readonly #rules: RotatedRules;
  readonly #hostId: string;
  #socket: WebSocket;
  #heardAtMs = performance.now();
  #hasUpdate = false;
  #isOver = false;

  constructor(endpoint: Endpoint, rules: RotatedRules, hostId: string) {
    this.#endpoint = endpoint;
    this.#rules = rules;
    this.#hostId = hostId;
    this.#socket = this.#open();
  }

  /** Stops watching once the current socket has received an update. */
  async end(): Promise<void> {
    while (!this.#hasUpdate && performance.now() - this.#heardAtMs <= SILENCE_MS_MAX)
      await delay(ASK_EVERY_MS);
    this.#checkSilence();
    this.#isOver = true;
    this.#socket.terminate();
  }

  #open(): WebSocket {
    const { token } = this.#rules;
    const socket = new WebSocket(this.#endpoint.url, optionsOf(this.#endpoint, token));
    const subscribe = { v: 1, type: 'subscribe', id: 'one', hosts: { ids: [this.#hostId] } };
    this.#hasUpdate = false;
    socket.once('open', () => socket.send(JSON.stringify(subscribe)));
    socket.on('message', (data: Buffer) => this.#onFrame(data.toString()));
    socket.on('error', ({ message }) => this.#fault(message));
    socket.once('close', (code) => {
      if (this.#isOver) return;
      if (code !== POLICY_VIOLATION || !this.#rules.revoked.includes(token))
        return this.#fault(`the socket was closed with ${code}`);
      this.reopened++;
      this.#socket = this.#open();
    });
    return socket;
  }

  #onFrame(frame: string): void {
    const { type, reports = [] } = JSON.parse(frame) as { type: string; reports?: readonly unknown[] };
    if (type !== 'update' || reports.length === 0) return;
    this.#checkSilence();
    this.#heardAtMs = performance.now();
    this.#hasUpdate = true;
    this.updates++;
  }

  #checkSilence(): void {
    const silenceMs = Math.round(performance.now() - this.#heardAtMs);
    if (silenceMs > SILENCE_MS_MAX) this.#fault(`no update for ${silenceMs} ms`);
  }

  #fault(what: string): void {
    if (!this.#isOver) this.faults.push(`${new Date().toISOString()} ${this.#endpoint.url}: ${what}`);
  }
}

function optionsOf({ authority }: Endpoint, token: string) {
  return { ca: readFileSync(authority, 'utf8'), headers: { authorization: `Bearer ${token}` } };
}
