import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import type { ChildApp } from '@ringwatch/testing';
import { onTestFinished } from 'vitest';

/** A TCP proxy whose connections can be cut. */
export async function proxyTo(gateway: ChildApp): Promise<{ url: string; cut: () => void }> {
  const sockets = new Set<Socket>();
  const server = createServer((client) => {
    const upstream = connect(Number(new URL(gateway.http).port), '127.0.0.1');
    for (const [from, to] of [
      [client, upstream],
      [upstream, client],
    ] as const) {
      sockets.add(from);
      from.on('error', () => undefined).on('close', () => to.destroy());
      from.pipe(to);
    }
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const cut = (): void => sockets.forEach((socket) => socket.destroy());
  onTestFinished(async () => {
    cut();
    await once(server.close(), 'close');
  });
  return { url: `https://127.0.0.1:${(server.address() as AddressInfo).port}`, cut };
}
