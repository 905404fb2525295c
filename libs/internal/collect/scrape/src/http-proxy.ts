/** Chooses the proxy of a request as Go does, and opens tunnels through it. */
import { request as requestHttp, type IncomingMessage } from 'node:http';
import { request as requestHttps } from 'node:https';
import { BlockList, isIP, type Socket } from 'node:net';
import { unescape } from 'node:querystring';
import { connect as connectTls } from 'node:tls';
import { stripBrackets, type HostPort } from '@ringwatch/kernel';

/** Plain data. */
export interface ProxyChoice {
  /** The proxies' URLs, by the scheme of the target. An empty one is a direct connection. */
  readonly http: string;
  readonly https: string;
  /** Addresses, CIDR ranges and domains that are reached directly, separated by commas. */
  readonly noProxy: string;
}

const DEFAULT_PORTS: Readonly<Record<string, string>> = { 'http:': '80', 'https:': '443' };
const LOOPBACK = 'localhost,127.0.0.0/8,::1';

/** Only a `proxy_url` without exceptions also serves the loopback addresses. */
export function proxyAt(url: string, noProxy: string): ProxyChoice {
  return { http: url, https: url, noProxy: noProxy && `${LOOPBACK},${noProxy}` };
}

export function proxyOfEnvironment(env: NodeJS.ProcessEnv): ProxyChoice {
  const read = (name: string): string => env[name] || env[name.toLowerCase()] || '';
  return { http: read('HTTP_PROXY'), https: read('HTTPS_PROXY'), noProxy: `${LOOPBACK},${read('NO_PROXY')}` };
}

/** @returns undefined for a direct connection. @throws if the proxy's URL is invalid. */
export function selectProxy(target: URL, { http, https, noProxy }: ProxyChoice): URL | undefined {
  const url = target.protocol === 'https:' ? https : http;
  if (url === '' || noProxy.split(',').some((entry) => isExcepted(target, entry.trim().toLowerCase())))
    return undefined;
  const proxy = parseProxyUrl(url);
  if (proxy !== undefined) return proxy;
  throw new Error('the proxy in HTTP_PROXY or HTTPS_PROXY must be an http:// or https:// URL');
}

/** The default scheme is `http`. @returns undefined for an invalid URL or another scheme. */
export function parseProxyUrl(text: string): URL | undefined {
  const absolute = text.includes('://') ? text : `http://${text}`;
  return /^https?:\/\//i.test(absolute) && URL.canParse(absolute) ? new URL(absolute) : undefined;
}

export function addressOf(url: URL): HostPort {
  return { host: hostOf(url), port: Number(portOf(url)) };
}

/** The header for the credentials in a proxy's URL. */
export function proxyLoginOf({ username, password }: URL): Record<string, string> {
  if (username === '') return {};
  const login = Buffer.from(`${unescape(username)}:${unescape(password)}`);
  return { 'proxy-authorization': `Basic ${login.toString('base64')}` };
}

/**
 * @param connection an open TCP connection to the proxy. Default: a new one.
 * @throws if the proxy is unreachable or refuses the tunnel.
 */
export function openTunnel(
  proxy: URL,
  target: URL,
  headers: Readonly<Record<string, string>>,
  signal: AbortSignal,
  connection?: Socket,
): Promise<Socket> {
  const address = `${target.hostname}:${portOf(target)}`;
  const send = proxy.protocol === 'https:' ? requestHttps : requestHttp;
  return new Promise((resolve, reject) => {
    const request = send(proxy.origin, {
      method: 'CONNECT',
      path: address,
      headers: { ...proxyLoginOf(proxy), ...headers, host: address },
      servername: serverNameOf(proxy),
      ...(connection ? { createConnection: () => secureConnection(connection, proxy) } : { agent: false }),
      signal,
    });
    request.on('error', reject);
    request.on('connect', ({ statusCode }: IncomingMessage, socket: Socket) => {
      if (statusCode === 200) return resolve(socket);
      socket.destroy();
      const remedy = statusCode === 407 ? '; check the credentials in its URL' : '';
      const message = `the proxy ${proxy.host} refused a tunnel with HTTP status ${statusCode}${remedy}`;
      reject(Object.assign(new Error(message), { syscall: 'connect' }));
    });
    request.end();
  });
}

function secureConnection(socket: Socket, proxy: URL): Socket {
  if (proxy.protocol !== 'https:') return socket;
  return connectTls({ socket, host: hostOf(proxy), servername: serverNameOf(proxy) });
}

/** Node would take the name from the header `Host`, which names the target. An address has no name. */
export function serverNameOf(proxy: URL): string {
  return isIP(hostOf(proxy)) === 0 ? proxy.hostname : '';
}

function isExcepted(target: URL, entry: string): boolean {
  if (entry === '*') return true;
  const [, bracketed, plain, port] = /^(?:\[(.*)\]|([^:]*)):(\d+)$/.exec(entry) ?? [];
  const pattern = bracketed ?? plain ?? entry;
  if (pattern === '' || (port !== undefined && port !== portOf(target))) return false;
  const host = hostOf(target);
  if (isIP(host) !== 0) return containsAddress(pattern, host);
  const domain = pattern.replace(/^\*\./, '.');
  return domain.startsWith('.') ? host.endsWith(domain) : host === domain || host.endsWith(`.${domain}`);
}

function containsAddress(range: string, address: string): boolean {
  const [network = '', bits] = range.split('/');
  if (isIP(network) !== isIP(address)) return false;
  const family = isIP(address) === 6 ? 'ipv6' : 'ipv4';
  const bitsMax = family === 'ipv6' ? 128 : 32;
  const prefix = Number(bits ?? bitsMax);
  if (!Number.isInteger(prefix) || prefix < 0 || prefix > bitsMax) return false;
  const list = new BlockList();
  list.addSubnet(network, prefix, family);
  return list.check(address, family);
}

function hostOf({ hostname }: URL): string {
  return stripBrackets(hostname);
}

function portOf({ port, protocol }: URL): string {
  return port || (DEFAULT_PORTS[protocol] as string);
}
