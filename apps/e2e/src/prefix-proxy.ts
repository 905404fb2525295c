/** A reverse proxy that serves a loopback gateway under a path prefix, as the manual describes. */
import { once } from 'node:events';
import { createServer, request, type IncomingMessage } from 'node:http';
import { connect, type AddressInfo, type Socket } from 'node:net';

export interface PrefixProxy {
  readonly origin: string;
  /** The URL of the page, with a trailing slash. */
  readonly url: string;
  /** The paths outside the prefix that were requested. */
  readonly strays: readonly string[];
  /** Sets the gateway's URL. */
  forwardTo(gateway: string): void;
  close(): void;
}

/** @param prefix such as `/ops/ringwatch`. The proxy strips it and rewrites the Host header. */
export async function openPrefixProxy(prefix: string): Promise<PrefixProxy> {
  const strays: string[] = [];
  const sockets = new Set<Socket>();
  let port = 0;
  const forwarded = ({ url = '', method, headers }: IncomingMessage) => {
    const path = url.slice(prefix.length);
    if (url.startsWith(`${prefix}/`)) return { path, method, headers: { ...headers, host: '127.0.0.1' } };
    strays.push(url);
    return undefined;
  };
  const server = createServer((incoming, response) => {
    const options = forwarded(incoming);
    if (options === undefined) return void response.writeHead(404).end();
    const upstream = request({ host: '127.0.0.1', port, agent: false, ...options }, (answer) => {
      answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers));
    });
    incoming.pipe(upstream).on('error', () => response.destroy());
  });
  server.on('connection', (socket) => sockets.add(socket));
  server.on('upgrade', (incoming: IncomingMessage, socket: Socket) => {
    const options = forwarded(incoming);
    if (options === undefined) return void socket.destroy();
    const lines = Object.entries(options.headers).map(([name, value]) => `${name}: ${String(value)}\r\n`);
    const upstream = connect(port, '127.0.0.1').on('error', () => socket.destroy());
    upstream.write(`GET ${options.path} HTTP/1.1\r\n${lines.join('')}\r\n`);
    socket.on('error', () => upstream.destroy()).on('close', () => upstream.destroy());
    socket.pipe(upstream).pipe(socket);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    origin,
    url: `${origin}${prefix}/`,
    strays,
    forwardTo: (gateway) => void (port = Number(new URL(gateway).port)),
    close: () => {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
