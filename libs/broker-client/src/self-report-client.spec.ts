import { promisify } from 'node:util';
import { Server, ServerCredentials, type handleUnaryCall } from '@grpc/grpc-js';
import { SelfReportServiceClient, type Batch, type BatchAck } from '@ringwatch/contracts';
import { expect, onTestFinished, test } from 'vitest';
import { SelfReportClient } from './self-report-client.ts';

const BATCH: Batch = { sequence: 1, schemas: [], reports: [] };
const ACK: BatchAck = { sequence: 1, accepted: 1, duplicates: 0, late: 0, faults: [], applied: [] };

/** Without a handler, the server lacks the service. */
async function startBroker(store?: handleUnaryCall<Batch, BatchAck>): Promise<string> {
  const server = new Server();
  onTestFinished(() => server.forceShutdown());
  if (store !== undefined) server.addService(SelfReportServiceClient.service, { store });
  const bind = promisify(server.bindAsync.bind(server));
  return `127.0.0.1:${await bind('127.0.0.1:0', ServerCredentials.createInsecure())}`;
}

function clientOf(...brokers: string[]): SelfReportClient {
  const client = new SelfReportClient(() => brokers);
  onTestFinished(() => client.close());
  return client;
}

test('fails over from a broker that lacks the service', async () => {
  const client = clientOf(await startBroker(), await startBroker((_, respond) => respond(null, ACK)));
  expect(await client.send(BATCH, new AbortController().signal)).toMatchObject({ accepted: 1 });
});

test('an abort cancels the request and tries no other broker', async () => {
  const stopping = new AbortController();
  const client = clientOf(await startBroker(() => stopping.abort()), await startBroker());
  await expect(client.send(BATCH, stopping.signal)).rejects.toMatchObject({ code: 'cancelled' });
});

test('reports an empty broker list', async () => {
  const sent = clientOf().send(BATCH, new AbortController().signal);
  await expect(sent).rejects.toMatchObject({ reason: 'no_brokers' });
});
