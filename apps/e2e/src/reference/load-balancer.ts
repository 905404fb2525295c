/** A TCP load balancer on loopback, which the manual recommends between Prometheus and the brokers. */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { pipeline } from 'node:stream';

export interface LoadBalancer {
  readonly url: string;
  /** Sends new connections to these servers in turn. Until then, they are closed. */
  forwardTo(urls: readonly string[]): void;
  close(): void;
}

/** There is no health check: a connection to a dead server is closed, and the client retries. */
export async function openLoadBalancer(): Promise<LoadBalancer> {
  const ports: number[] = [];
  const sockets = new Set<Socket>();
  const server = createServer({ noDelay: true }, (socket) => {
    const port = ports.shift();
    if (port === undefined) {
      socket.destroy();
      return;
    }
    ports.push(port);
    sockets.add(socket);
    pipeline(socket, connect({ host: '127.0.0.1', port, noDelay: true }), socket, () => {
      sockets.delete(socket);
      socket.destroy();
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    forwardTo: (urls) => void ports.push(...urls.map((url) => Number(new URL(url).port))),
    close: () => {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
