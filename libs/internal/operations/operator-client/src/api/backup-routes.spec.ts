import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { BrokerApi } from './broker-api.ts';
import { BackupRoutes } from './backup-routes.ts';

test('the history is settled at every active broker, and a failure causes no error', async () => {
  const members: object[] = [];
  const settled: string[] = [];
  const listen = async (id: string, state: string, status: number) => {
    const server = createServer(({ url }, response) => {
      if (url !== '/api/v1/backup/settle') return void response.end(JSON.stringify({ members }));
      settled.push(id);
      response.writeHead(status).end();
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void server.close());
    const http = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    members.push({ id, state, addresses: { http } });
    return http;
  };
  const address = await listen('current', 'active', 204);
  await listen('older', 'active', 404);
  await listen('stopped', 'down', 204);
  await new BackupRoutes(new BrokerApi(`http://${address}`)).settleHistory();
  expect(settled.toSorted()).toEqual(['current', 'older']);
});
