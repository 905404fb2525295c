/** A minimal HTTP server for the embedded Consul, for tests and for running it as its own process. */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { handleConsulRequest } from './consul-http.ts';
import type { EmbeddedConsul } from './embedded-consul.ts';

/**
 * Serves `consul` on the loopback interface, by default on a free port.
 * @throws if the port is in use.
 */
export async function serveConsul(
  consul: EmbeddedConsul,
  port = 0,
): Promise<{ readonly url: string; close(): Promise<void> }> {
  const server = createServer((request, response) => void answer(consul, request, response));
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(port, '127.0.0.1', resolve);
  });
  const { port: at } = server.address() as AddressInfo;
  return {
    url: `http://127.0.0.1:${at}`,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

async function answer(
  consul: EmbeddedConsul,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const gone = new AbortController();
  response.on('close', () => gone.abort());
  // Split the raw URL, because a URL parser would remove `..` from a key.
  const [path = '/', query = ''] = (request.url ?? '').split('?', 2);
  const chunks = await request.toArray().catch(() => undefined);
  if (chunks === undefined) return; // The client disconnected.
  const { status, headers, body } = await handleConsulRequest(consul, {
    method: request.method ?? 'GET',
    path,
    query: new URLSearchParams(query),
    body: Buffer.concat(chunks),
    signal: gone.signal,
  });
  response.writeHead(status, headers).end(body);
}
