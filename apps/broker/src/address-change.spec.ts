/** Both sets of channel options, against a server whose DNS name moves to another loopback address. */
import { promises as dns } from 'node:dns';
import { promisify } from 'node:util';
import { ChannelCredentials, Server, ServerCredentials, type handleUnaryCall } from '@grpc/grpc-js';
import { CHANNEL_OPTIONS } from '@ringwatch/broker-client';
import {
  PACKAGE,
  packageDefinition,
  SelfReportServiceClient,
  type Batch,
  type BatchAck,
} from '@ringwatch/contracts';
import { UnaryClients } from '@ringwatch/service/nest';
import { expect, onTestFinished, test, vi } from 'vitest';

const BATCH: Batch = { sequence: 1, schemas: [], reports: [] };
const ACK: BatchAck = { sequence: 1, accepted: 1, duplicates: 0, late: 0, faults: [], applied: [] };
const { signal } = new AbortController();

async function startServer(address: string): Promise<{ readonly server: Server; readonly port: number }> {
  const server = new Server();
  onTestFinished(() => server.forceShutdown());
  const store: handleUnaryCall<Batch, BatchAck> = (_, respond) => respond(null, ACK);
  server.addService(SelfReportServiceClient.service, { store });
  const port = await promisify(server.bindAsync.bind(server))(address, ServerCredentials.createInsecure());
  return { server, port };
}

const CLIENTS: Readonly<Record<string, (address: string) => () => Promise<unknown>>> = {
  'a broker client': (address) => {
    const client = new SelfReportServiceClient(address, ChannelCredentials.createInsecure(), CHANNEL_OPTIONS);
    onTestFinished(() => client.close());
    return () => promisify<Batch, BatchAck>(client.store.bind(client))(BATCH);
  },
  'a unary Nest client': (address) => {
    const method = { package: PACKAGE, packageDefinition, service: 'SelfReportService', method: 'Store' };
    const clients = new UnaryClients({ ...method, credentials: ChannelCredentials.createInsecure() });
    onTestFinished(() => clients.close());
    return () => clients.call(address, BATCH, signal);
  },
};

test.each(Object.entries(CLIENTS))(
  '%s follows a name to its new address',
  async (_title, connect) => {
    let address = '127.0.0.2';
    const lookup = vi
      .spyOn(dns, 'lookup')
      .mockImplementation((async () => [{ address, family: 4 }]) as never);
    onTestFinished(() => lookup.mockRestore());
    const { server, port } = await startServer(`${address}:0`);
    const call = connect(`broker.test:${port}`);
    await call();
    server.forceShutdown();
    await expect(call()).rejects.toThrow();
    address = '127.0.0.3';
    await startServer(`${address}:${port}`);
    // With the default of grpc-js, the name would be resolved again after 30 s.
    await expect
      .poll(() => call().catch(() => undefined), { timeout: 20_000 })
      .toMatchObject({ accepted: 1 });
  },
  40_000,
);
