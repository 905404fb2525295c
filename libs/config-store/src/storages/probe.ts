/**
 * Checks whether a storage responds. The kernel accepts connections for a frozen process, so the probe sends
 * a request where it knows the protocol. It never sends credentials: a demand to log in is a response.
 */
import { connect, isIP, type Socket } from 'node:net';
import { connect as connectTls, TLSSocket } from 'node:tls';
import type { Health } from '@ringwatch/consul-client';
import { formatHostPort } from '@ringwatch/kernel';

export interface Endpoint {
  /** `http`, `https`, `redis` or `rediss`. Any other scheme is probed with a TCP connection only. */
  readonly scheme: string;
  readonly host: string;
  readonly port: number;
  /** The path of an HTTP probe. */
  readonly path: string;
}

export type Probe = (endpoint: Endpoint, signal: AbortSignal) => Promise<Health>;

const TIMEOUT_MS = 3_000;
/** Only the first line of a response is read, and at most this many characters. */
const LINE_CHARS_MAX = 256;

const healthOf = (isPassing: boolean, output: string): Health => ({
  status: isPassing ? 'passing' : 'critical',
  output,
});

/** Never rejects. The output is constant for a constant state, because Consul stores each change of it. */
export const probeEndpoint: Probe = (endpoint, signal) =>
  new Promise((resolve) => {
    const { scheme, host, port } = endpoint;
    const isTls = scheme === 'https' || scheme === 'rediss';
    const socket: Socket = isTls
      ? connectTls({ host, port, ...(isIP(host) === 0 && { servername: host }) })
      : connect({ host, port });
    const finish = (health: Health): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', expire);
      socket.destroy();
      resolve(health);
    };
    const expire = (): void => finish(healthOf(false, `no response within ${TIMEOUT_MS} ms`));
    const timer = setTimeout(expire, TIMEOUT_MS);
    signal.addEventListener('abort', expire);
    const request = requestOf(endpoint);
    let received = '';
    socket.on(isTls ? 'secureConnect' : 'connect', () => {
      if (request === undefined) finish(healthOf(true, 'accepts TCP connections'));
      else socket.write(request);
    });
    socket.on('data', (data: Buffer) => {
      received += data.toString('latin1', 0, LINE_CHARS_MAX);
      if (received.includes('\n') || received.length >= LINE_CHARS_MAX) finish(judge(scheme, received));
    });
    socket.on('error', ({ code = 'error' }: NodeJS.ErrnoException) => {
      // A server with a private CA, or one that requires a client certificate, has responded.
      const isUntrusted = socket instanceof TLSSocket && Boolean(socket.authorizationError);
      const hasResponded = isUntrusted || /^ERR_SSL_.*ALERT/.test(code);
      finish(healthOf(hasResponded, `${hasResponded ? 'responds to TLS' : 'connection failed'}: ${code}`));
    });
    socket.on('close', () => finish(healthOf(false, 'connection closed without a response')));
  });

function requestOf({ scheme, host, port, path }: Endpoint): string | undefined {
  if (/^rediss?$/.test(scheme)) return '*1\r\n$4\r\nPING\r\n';
  if (!/^https?$/.test(scheme)) return undefined;
  const authority = formatHostPort(host, port);
  return `GET ${path} HTTP/1.1\r\nHost: ${authority}\r\nUser-Agent: ringwatch\r\nConnection: close\r\n\r\n`;
}

function judge(scheme: string, response: string): Health {
  const status = /^HTTP\/\d\.\d (\d{3})/.exec(response)?.[1];
  if (scheme.startsWith('http') && status !== undefined)
    return healthOf(Number(status) < 500, `HTTP ${status}`);
  const reply = /^[+-]([A-Z]{2,16})\b/.exec(response)?.[1];
  if (scheme.startsWith('redis') && reply !== undefined)
    return healthOf(['PONG', 'NOAUTH', 'NOPERM'].includes(reply), `PING: ${reply}`);
  return healthOf(false, `the response is not ${scheme}`);
}
