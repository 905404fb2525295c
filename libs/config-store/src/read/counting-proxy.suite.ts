/** An HTTP proxy to Consul that counts the KV requests and the bytes of their responses. */
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';

export interface CountingProxy {
  readonly url: string;
  readonly kv: { requests: number; bytes: number };
  close(): Promise<void>;
}

export async function startCountingProxy(target: string): Promise<CountingProxy> {
  const kv = { requests: 0, bytes: 0 };
  const server = createServer((incoming, outgoing) => {
    const { method, headers, url = '/' } = incoming;
    const isKv = /^\/v1\/(kv|txn)/.test(url);
    if (isKv) kv.requests += 1;
    const forwarded = request(`${target}${url}`, { method, headers, agent: false }, (response) => {
      outgoing.writeHead(response.statusCode ?? 502, response.headers);
      response.on('data', (chunk: Buffer) => (kv.bytes += isKv ? chunk.length : 0));
      response.on('error', () => outgoing.destroy()).pipe(outgoing);
    });
    forwarded.on('error', () => outgoing.destroy());
    outgoing.on('close', () => forwarded.destroy());
    incoming.on('error', () => forwarded.destroy()).pipe(forwarded);
  });
  await new Promise<void>((resolve, reject) => server.once('error', reject).listen(0, '127.0.0.1', resolve));
  const close = (): Promise<void> =>
    new Promise((resolve) => {
      server.close(() => resolve());
      server.closeAllConnections();
    });
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, kv, close };
}
