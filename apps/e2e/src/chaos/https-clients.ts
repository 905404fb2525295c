/**
 * Clients of HTTPS and of a WebSocket whose token and authority change while they work. Each connection is
 * a new one, and trusts only what the file of the authority has at that moment.
 */
import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { WebSocket } from 'ws';
import type { RotatedRules } from './rotated-rules.ts';

const ASK_EVERY_MS = 50;
const ANSWER_WITHIN_MS = 5_000;
/** The host that is watched reports each second. */
const SILENCE_MS_MAX = 5_000;
/** How a gateway closes the socket of a revoked token (RFC 6455, 7.4.1). */
const POLICY_VIOLATION = 1008;

export interface Endpoint {
  readonly url: string;
  /** The file with the authorities to trust. */
  readonly authority: string;
}

/** The status and body of one answer; without one, the status says why. @param put JSON to write there. */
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

/** Asks over and over. */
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
 * Watches a host over a WebSocket. It is a fault when the socket ends for another reason than that its token
 * was revoked, and when no update comes for some seconds, on one socket or from one to the next.
 */
export class Watching {
  updates = 0;
  /** Sockets that were closed for a revoked token, and opened again with the new one. */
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

  /** Ends it, once the socket that is open has had an update, too. */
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
