/** Sends one HTTP or HTTPS request with the CLI's credentials. */
import { sendRequest, systemClock } from '@ringwatch/kernel/system';
import { Certificates, clientOptions, ROLES } from '@ringwatch/tls';

/** The CLI's credentials. */
export interface Credentials {
  /** The folder of an operator certificate, for gRPC and for verifying HTTPS. */
  readonly certificates?: string | undefined;
  /** The token for HTTP requests. */
  readonly token?: string | undefined;
}

/** A request body. `URLSearchParams` are sent as a form, bytes as they are, and any other value as JSON. */
export interface Content {
  readonly headers: Readonly<Record<string, string>>;
  readonly value: unknown;
}

export interface HttpResponse {
  readonly status: number;
  readonly text: string;
  readonly bytes: Buffer;
}

export function certificatesIn({ certificates: folder }: Credentials): Certificates | undefined {
  return folder === undefined
    ? undefined
    : Certificates.open(folder, { clock: systemClock, readsOnce: true });
}

export function trustFor(url: URL, credentials: Credentials): ReturnType<typeof clientOptions> | undefined {
  const certificates = url.protocol === 'https:' ? certificatesIn(credentials) : undefined;
  return certificates && clientOptions(certificates, { roles: ROLES });
}

export async function send(
  url: URL,
  target: { readonly method: string; readonly path?: string; readonly signal?: AbortSignal | undefined },
  timeoutMs: number,
  credentials: Credentials,
  content?: Content,
): Promise<HttpResponse> {
  const { token } = credentials;
  const trust = trustFor(url, credentials);
  const { type, payload } = encodeBody(content?.value);
  const headers = {
    ...(token !== undefined && { authorization: `Bearer ${token}` }),
    ...content?.headers,
    ...(content?.value !== undefined && { 'content-type': type }),
  };
  const { status, bytes } = await sendRequest(url, {
    ...trust,
    ...target,
    headers,
    timeoutMs,
    body: payload,
  });
  return checkScheme(toResponse(status, bytes));
}

/** A request with the wrong scheme has reached no route, so it fails like a connection. */
function checkScheme(response: HttpResponse): HttpResponse {
  if (response.status !== 503) return response;
  const { reason } = (tryParseJson(response.text) ?? {}) as { readonly reason?: string };
  if (reason === 'tls_required') throw new Error('the server uses TLS; use https://');
  return response;
}

/** A binary body is never decoded. */
function toResponse(status: number, bytes: Buffer): HttpResponse {
  return {
    status,
    bytes,
    get text() {
      return new TextDecoder().decode(bytes);
    },
  };
}

function encodeBody(value: unknown): { type: string; payload: string | Uint8Array | undefined } {
  if (value instanceof Uint8Array) return { type: 'application/octet-stream', payload: value };
  if (value instanceof URLSearchParams)
    return { type: 'application/x-www-form-urlencoded', payload: value.toString() };
  return { type: 'application/json', payload: JSON.stringify(value) };
}

export function tryParseJson(body: string): unknown {
  try {
    return JSON.parse(body);
  } catch {
    return undefined;
  }
}
