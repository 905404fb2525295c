/** Calls the gateway. Node completes the TLS handshake, and verifies the CA, before it sends a request. */
import type { RequestOptions } from 'node:https';
import { Fault, FAULT_CODES, sleep, type Clock } from '@ringwatch/kernel';
import { sendRequest, type ReceivedResponse } from '@ringwatch/kernel/system';
import { JOIN_PATHS, type EnrolRequest, type HostGrant } from '../join-protocol.ts';
import { adviseOnRoute, findProxy, openServerTunnel, type ProxyVariables } from './join-route.ts';

const TIMEOUT_MS = 15_000;
/** Covers a restart of the server, and a fleet that joins at once. */
const RETRIES = { max: 20, delayMs: 1_500 };
const CERTIFICATE_ERROR = /CERT|SIGNATURE|ISSUER/;

export class JoinClient {
  constructor(
    private readonly url: URL,
    private readonly authority: string,
    private readonly proxyVariables: ProxyVariables,
    private readonly clock: Clock,
  ) {}

  /** Idempotent. @throws {Fault} the server's refusal, or `unavailable`. */
  enrol(joinToken: string, body: EnrolRequest): Promise<HostGrant> {
    return this.#callWithRetries('POST', joinToken, JSON.stringify(body));
  }

  /** Returns undefined if the server no longer accepts the host's token. */
  async resume(hostToken: string): Promise<HostGrant | undefined> {
    try {
      return await this.#callWithRetries('GET', hostToken);
    } catch (error) {
      if (error instanceof Fault && error.code === 'unauthenticated') return undefined;
      throw error;
    }
  }

  async #callWithRetries(method: string, token: string, body?: string): Promise<HostGrant> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#call(method, token, body);
      } catch (error) {
        const { code, retryAfterMs } = error as Fault;
        const isTransient = code === 'unavailable' || retryAfterMs !== undefined;
        if (!isTransient || attempt === RETRIES.max) throw error;
        await sleep(this.clock, RETRIES.delayMs);
      }
    }
  }

  async #call(method: string, token: string, body?: string): Promise<HostGrant> {
    const headers = { authorization: `Bearer ${token}`, ...(body && { 'content-type': 'application/json' }) };
    const options = { method, headers, ca: this.authority, rejectUnauthorized: true, agent: false };
    const response = await this.#send(options, body).catch((error: unknown) => {
      throw this.#connectionFault(error as NodeJS.ErrnoException);
    });
    const content = parseContent(response);
    if (response.status === 200 && isGrant(content)) return content;
    const code = FAULT_CODES.find((known) => known === content['code']) ?? 'unavailable';
    const { detail = `the server responded with HTTP ${response.status}`, reason = code } = content;
    const retry = response.headers['retry-after'] === undefined ? {} : { retryAfterMs: RETRIES.delayMs };
    throw new Fault(code, String(detail), { reason: String(reason), ...retry });
  }

  async #send(options: RequestOptions, body: string | undefined): Promise<ReceivedResponse> {
    const proxy = findProxy(this.url, this.proxyVariables);
    const tunnel = proxy && { socket: await openServerTunnel(proxy, this.url) };
    const url = new URL(JOIN_PATHS.host, this.url);
    return sendRequest(url, { ...options, ...tunnel, body, timeoutMs: TIMEOUT_MS });
  }

  #connectionFault({ code = '', message }: NodeJS.ErrnoException): Fault {
    const { host } = this.url;
    if (!CERTIFICATE_ERROR.test(code)) {
      const advice = adviseOnRoute(this.url, this.proxyVariables);
      return new Fault('unavailable', `cannot reach ${host}: ${message}; ${advice}`);
    }
    const proxy = findProxy(this.url, this.proxyVariables);
    const inspection =
      proxy === undefined ? '' : `exempt it from TLS inspection in the proxy ${proxy.host}, or `;
    const remedy = /EXPIRED|NOT_YET/.test(code)
      ? "check this machine's clock"
      : `${inspection}get a new command from the server, and keep the address in it`;
    const problem = `the certificate of ${host} is not valid under the given CA (${code})`;
    const detail = `${problem}, so no token was sent; ${remedy}`;
    return new Fault('failed_precondition', detail, { reason: 'join_server_untrusted' });
  }
}

/** The response of a proxy may not be JSON. */
function parseContent({ bytes }: ReceivedResponse): Record<string, unknown> {
  try {
    return (JSON.parse(bytes.toString()) ?? {}) as Record<string, unknown>;
  } catch {
    return {};
  }
}

function isGrant(content: Record<string, unknown>): content is Record<string, unknown> & HostGrant {
  const { hostId, brokers } = content;
  return (
    typeof hostId === 'string' && Array.isArray(brokers) && brokers.every((one) => typeof one === 'string')
  );
}
