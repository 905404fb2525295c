/**
 * Calls config-sync on behalf of a viewer whose rights the gateway has already checked.
 *
 * 1. A caller's own `Authorization` header is passed on. config-sync cannot open session cookies, so a
 *    signed-in viewer is served with the token of `--config-sync-token-file`.
 * 2. A gateway without access rules never uses that token, because all its viewers are anonymous.
 * 3. A gateway with a certificate uses a discovered address only over HTTPS.
 * 4. Each request has its own connection. Requests are rare, and a firewall may forget an idle connection.
 */
import { readFile } from 'node:fs/promises';
import type { IncomingHttpHeaders } from 'node:http';
import type { ConfigSyncFinder } from '@ringwatch/config-store/internal';
import { Fault, FAULT_CODES } from '@ringwatch/kernel';
import { z } from 'zod';
import type { GatewayConfig } from '../config.ts';

const TIMEOUT_MS = 15_000;
/** Each request may hold the listing of a whole family in memory. */
const IN_FLIGHT_MAX = 16;

const problem = z.object({ code: z.enum(FAULT_CODES), reason: z.string(), detail: z.string() });

type Config = Pick<GatewayConfig, 'configSyncUrl' | 'configSyncTokenFile' | 'access' | 'certificates'>;

export interface Caller {
  readonly headers: IncomingHttpHeaders;
  readonly signal: AbortSignal;
}

export interface DocumentWrite {
  /** Undefined deletes the document. */
  readonly value: object | undefined;
  /** The version to replace, or null if the document must not exist. */
  readonly ifVersion: string | null;
  /** The error if the document has another version. */
  readonly conflict: Fault;
}

export class ConfigSyncApi {
  #inFlight = 0;

  constructor(
    private readonly config: Config,
    private readonly finder: Pick<ConfigSyncFinder, 'find'>,
  ) {}

  /**
   * @param path the part after `/api/v1/`, already escaped.
   * @throws {Fault} `failed_precondition` without an address or usable credentials, `not_found`,
   *   `resource_exhausted`, or `unavailable`.
   */
  get<S extends z.ZodType>(path: string, schema: S, caller: Caller): Promise<z.output<S>> {
    return this.#request(path, schema, caller);
  }

  /** Writes a document. @throws {Fault} as {@link get}, the write's conflict, or a validation fault. */
  write<S extends z.ZodType>(
    path: string,
    write: DocumentWrite,
    schema: S,
    caller: Caller,
  ): Promise<z.output<S>> {
    return this.#request(path, schema, caller, write);
  }

  async #request<S extends z.ZodType>(
    path: string,
    schema: S,
    caller: Caller,
    write?: DocumentWrite,
  ): Promise<z.output<S>> {
    if (this.#inFlight >= IN_FLIGHT_MAX) {
      const detail = `${IN_FLIGHT_MAX} configuration requests are in flight, which is the limit; retry`;
      throw new Fault('resource_exhausted', detail, { reason: 'too_many_queries', retryAfterMs: 1_000 });
    }
    this.#inFlight++;
    try {
      const response = await this.#fetch(path, caller, write);
      const body: unknown = await response.json().catch(() => undefined);
      if (!response.ok && write !== undefined) throw faultOfWrite(response.status, body, write);
      if (!response.ok) throw faultOfStatus(response.status);
      const { data } = schema.safeParse(body);
      if (data === undefined) throw unavailable('config-sync sent an incomplete or unexpected response');
      return data;
    } finally {
      this.#inFlight--;
    }
  }

  async #fetch(path: string, caller: Caller, write?: DocumentWrite): Promise<Response> {
    const url = `${(await this.#url()).replace(/\/+$/, '')}/api/v1/${path}`;
    const authorization = caller.headers.authorization ?? (await this.#ownAuthorization());
    const headers = { connection: 'close', ...(authorization !== undefined && { authorization }) };
    const signal = AbortSignal.any([caller.signal, AbortSignal.timeout(TIMEOUT_MS)]);
    const request = write === undefined ? { headers } : encodeWrite(write, headers);
    return fetch(url, { ...request, signal, redirect: 'error' }).catch((cause: unknown) => {
      throw unavailable('config-sync is not responding', cause);
    });
  }

  async #url(): Promise<string> {
    const { configSyncUrl, certificates } = this.config;
    if (configSyncUrl !== undefined) return configSyncUrl;
    const instances = await this.finder.find().catch(() => []);
    const found = instances.find(({ url }) => certificates === undefined || url.startsWith('https:'));
    if (found !== undefined) return found.url;
    const detail = 'the gateway cannot find config-sync in Consul; start the gateway with --config-sync-url';
    throw new Fault('failed_precondition', detail, { reason: 'config_sync_unknown' });
  }

  async #ownAuthorization(): Promise<string | undefined> {
    const { access, configSyncTokenFile } = this.config;
    if (access === undefined || configSyncTokenFile === undefined) return undefined;
    const token = await readFile(configSyncTokenFile, 'utf8').catch((cause: unknown) => {
      const detail = 'the gateway cannot read its --config-sync-token-file';
      throw new Fault('failed_precondition', detail, { reason: 'config_sync_refused', cause });
    });
    return `Bearer ${token.trim()}`;
  }
}

function encodeWrite({ value, ifVersion }: DocumentWrite, common: Record<string, string>): RequestInit {
  const condition = ifVersion === null ? { 'if-none-match': '*' } : { 'if-match': `"${ifVersion}"` };
  const headers = { ...common, ...condition };
  if (value === undefined) return { method: 'DELETE', headers };
  return {
    method: 'PUT',
    headers: { ...headers, 'content-type': 'application/json' },
    body: JSON.stringify(value),
  };
}

/** A 401 is not passed on, because the dashboard would take it for the end of the viewer's session. */
function faultOfStatus(status: number): Fault {
  if (status === 401 || status === 403) {
    const remedy = 'for signed-in viewers, give the gateway a --config-sync-token-file with "configure"';
    const detail = `config-sync refused the credentials; ${remedy}`;
    return new Fault('failed_precondition', detail, { reason: 'config_sync_refused' });
  }
  if (status !== 404) return unavailable(`config-sync responded with HTTP ${status}`);
  return new Fault('not_found', 'config-sync has no such document');
}

function faultOfWrite(status: number, body: unknown, { conflict }: DocumentWrite): Fault {
  const { data } = problem.safeParse(body);
  if (data === undefined || status === 401 || status === 403) return faultOfStatus(status);
  // The document of a deletion is missing if another request has deleted it.
  if (data.reason === 'version_mismatch' || data.code === 'not_found') return conflict;
  return new Fault(data.code, data.detail, { reason: data.reason });
}

function unavailable(detail: string, cause?: unknown): Fault {
  return new Fault('unavailable', detail, { reason: 'config_sync_unavailable', cause });
}
