/** Types for the part of npm `consul` 2.0.1 that this package uses. Its own types omit these options. */
import type { EventEmitter } from 'node:events';
import { Agent, type ClientRequest } from 'node:http';
import { Agent as TlsAgent, type AgentOptions } from 'node:https';
import type { Writable } from 'node:stream';
import { closeIdleSockets, Fault, stripBrackets } from '@ringwatch/kernel';
import Consul from 'consul';
import type { ConsulOptions, ConsulTls } from './consul-options.ts';
import { checkConsulUrl } from './consul-url.ts';

export type ConsulHeaders = Readonly<Record<string, string | undefined>>;
export type ConsulAnswer = readonly [response: { readonly headers: ConsulHeaders }, body: unknown];

type Calls<Name extends string> = Readonly<Record<Name, (options: object) => Promise<ConsulAnswer>>>;

export interface NpmConsul {
  readonly kv: Calls<'get' | 'keys' | 'set' | 'del'>;
  readonly session: Calls<'create' | 'renew' | 'destroy'>;
  readonly agent: Calls<'members' | 'self' | 'join' | 'forceLeave' | 'reload' | 'maintenance'> & {
    readonly service: Calls<'list' | 'deregister' | 'maintenance'>;
    readonly check: Calls<'list' | 'deregister'>;
  };
  readonly catalog: { readonly node: Calls<'list'>; readonly service: Calls<'list'> };
  readonly health: Calls<'service' | 'checks' | 'state'>;
  readonly event: Calls<'fire' | 'list'>;
  readonly transaction: {
    readonly create: (operations: readonly object[], options: object) => Promise<ConsulAnswer>;
  };
  /** The base class's request method, for endpoints that the package lacks or whose fields it drops. */
  _request(options: object, ...steps: Respond[]): Promise<ConsulAnswer>;
  destroy(): void;
}

/** Options of every request: context, timeout, token and blocking-query parameters. */
export interface CommonOptions {
  readonly ctx: EventEmitter;
  readonly timeout: number;
  readonly token?: string;
  readonly index?: number | string;
  readonly wait?: string;
}

/** Sends a request. It must include `common` in the request options. */
export type Send = (client: NpmConsul, common: CommonOptions) => Promise<ConsulAnswer>;

/** The private options of a client. */
interface Internals {
  readonly _opts: { readonly agent: Agent; readonly baseUrl: { hostname: string } };
}

interface Exchange {
  readonly res?: { readonly statusCode: number; readonly headers: ConsulHeaders; readonly body?: unknown };
  readonly err?: Error;
}

/** Completes a request with `next(false, error)` or `next(false, undefined, answer)`. */
type Respond = (exchange: Exchange, next: (stop: false, error?: Error, answer?: unknown) => void) => void;

export interface PathRequest {
  /** Default `GET`. */
  readonly method?: 'GET' | 'PUT';
  /** Path relative to `/v1`, with percent-encoded segments. */
  readonly path: string;
  /** Undefined parameters are omitted. */
  readonly query?: Readonly<Record<string, string | number | readonly string[] | undefined>>;
  /** Sent as JSON. */
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
  /** Receives the response body as a stream. */
  readonly pipe?: Writable;
}

/**
 * Builds a request that the package has no public call for:
 *
 * - Missing endpoints: `agent/leave`, `agent/monitor`, `agent/service/{id}`, `agent/check/update`, `config`.
 * - Service registration, where it lacks `replace-existing-checks`.
 * - Check registration, where one option is both the probe's timeout and the request's.
 * - Reads from the agent's cache, where it lacks `cached` and Cache-Control.
 */
export function byPath({ method = 'GET', query = {}, body, headers, ...request }: PathRequest): Send {
  return (client, { token, index, wait, ...common }) => {
    const asked = Object.entries({ ...query, index, wait }).filter(([, value]) => value !== undefined);
    const options = {
      ...request,
      ...common,
      method,
      query: Object.fromEntries(asked),
      headers: { ...headers, ...(token !== undefined && { 'x-consul-token': token }) },
      ...(body !== undefined && { body, type: 'json' }),
    };
    return client._request(options, ({ err, res }, next) => {
      if (err === undefined && res !== undefined) next(false, undefined, [res, res.body]);
      else next(false, err);
    });
  };
}

/** Treats a 404 with an index as an empty result, for calls that the package rejects in that case. */
export function emptyIfMissing(send: Send): Send {
  return (client, common) =>
    send(client, common).catch((error: unknown) => {
      const { response } = error as { readonly response?: Exchange['res'] };
      if (response?.statusCode !== 404 || response.headers['x-consul-index'] === undefined) throw error;
      return [response, undefined] as const;
    });
}

/** @throws {Fault} `invalid_argument` for an invalid `url`. */
export function openConsul(url: string, maxSockets: number, tls: ConsulOptions['tls']): NpmConsul {
  checkConsulUrl(url);
  const sockets = { keepAlive: true, maxSockets };
  const agent = url.startsWith('https:')
    ? tlsAgent({ ...sockets, minVersion: 'TLSv1.3' }, tls)
    : new Agent(sockets);
  const client = new Consul({ baseUrl: `${url}/v1`, agent } as object) as unknown as NpmConsul;
  // The package keeps the brackets of an IPv6 address, which Node would then resolve as a name.
  const { baseUrl } = (client as unknown as Internals)._opts;
  baseUrl.hostname = stripBrackets(baseUrl.hostname);
  const request = client._request.bind(client);
  client._request = (options, ...steps) => request(options, ...steps.map(catching));
  return client;
}

export function closeIdleConnections(client: NpmConsul): void {
  closeIdleSockets((client as unknown as Internals)._opts.agent);
}

/** The package decodes a response inside a socket event, where an exception would crash the process. */
function catching(respond: Respond): Respond {
  return (exchange, next) => {
    try {
      respond(exchange, next);
    } catch (cause) {
      const detail = `cannot decode the response of Consul: ${String(cause)}`;
      next(false, new Fault('unavailable', detail, { cause, reason: 'consul_unexpected_answer' }));
    }
  };
}

/**
 * Node pools connections and TLS sessions by certificate, so those of a replaced certificate are not reused.
 */
function tlsAgent(sockets: AgentOptions, tls: ConsulOptions['tls']): TlsAgent {
  if (typeof tls !== 'function') return new TlsAgent({ ...sockets, ...withTrustAnchors(tls) });
  // Every request passes through this method, which Node's types omit.
  const agent = new TlsAgent(sockets) as TlsAgent & {
    addRequest(request: ClientRequest, options: object): void;
  };
  const add = agent.addRequest.bind(agent);
  agent.addRequest = (request, options) => add(request, { ...options, ...withTrustAnchors(tls()) });
  return agent;
}

/** As in Go, every certificate of `ca` is a trust anchor, and not only a self-signed one. */
function withTrustAnchors(tls: ConsulTls = {}): AgentOptions {
  return { ...tls, allowPartialTrustChain: tls.ca !== undefined };
}
