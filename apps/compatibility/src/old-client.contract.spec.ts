/** A gRPC client made from the recorded protobuf definitions of release 529322a, against today's broker. */
import { createHash } from 'node:crypto';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { Client, credentials, type ClientReadableStream, type MethodDefinition } from '@grpc/grpc-js';
import { loadSync } from '@grpc/proto-loader';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { startApp, type RunningApp } from './programs.ts';
import { CHECKOUT, readReleases } from './release.ts';

interface Payload {
  readonly logId: string;
  readonly index: number;
  readonly reports: readonly { readonly hostId: string }[];
  readonly complete: boolean;
}
type SubscribeEvent = Partial<Record<'reset' | 'applied' | 'idle', Payload>>;
type Method = MethodDefinition<object, object>;

const includeDirs = readReleases().flatMap(({ name, protoFolder }) =>
  name === '529322a' ? protoFolder : [],
);
const definitions = loadSync(['ringwatch/v1/ingest.proto', 'ringwatch/v1/monitor.proto'], {
  includeDirs,
  longs: Number,
  defaults: true,
});
const HOSTS = Array.from({ length: 24 }, (_, i) => `web-${i}`).toSorted();

let broker: RunningApp;
let client: Client;

function methodOf(
  service: string,
  name: string,
): [string, Method['requestSerialize'], Method['responseDeserialize']] {
  const method = (definitions[`ringwatch.v1.${service}`] as Record<string, Method>)[name] as Method;
  return [method.path, method.requestSerialize, method.responseDeserialize];
}

/** Sends one report for each host, and returns the `index` of the acknowledgement. */
async function push(hostIds: readonly string[]): Promise<number> {
  const schemas = [{ hash: createHash('sha256').update('load1').digest().subarray(0, 16), keys: ['load1'] }];
  const reports = hostIds.map((hostId) => ({
    hostId,
    timestamp: Date.now() / 1_000,
    values: Buffer.alloc(8),
  }));
  const call = client.makeBidiStreamRequest(...methodOf('IngestService', 'Push'));
  call.end({ sequence: 1, schemas, reports });
  const [ack] = (await call.toArray()) as [{ accepted: number; index: number }];
  expect(ack.accepted).toBe(hostIds.length);
  return ack.index;
}

/** Opens a subscription, and returns a function that reads its next event. */
function subscribe(request: object): () => Promise<SubscribeEvent> {
  const call: ClientReadableStream<object> = client.makeServerStreamRequest(
    ...methodOf('MonitorService', 'Subscribe'),
    request,
  );
  call.on('error', () => undefined); // Cancelling the call raises an error.
  onTestFinished(() => call.cancel());
  const events = call[Symbol.asyncIterator]();
  return async () => (await events.next().catch(withBrokerErrors)).value as SubscribeEvent;
}

/** Only the broker's log names the cause of an internal error. */
async function withBrokerErrors(error: Error): Promise<never> {
  await delay(1_000);
  const logged = broker.log.filter((line) => line.includes('"level":"error"')).join('\n');
  throw new Error(`${error.message}\n${logged.replaceAll('\\n', '\n')}`, { cause: error });
}

/** Reads up to the first complete reset, which for this client covers all hosts. */
async function readSnapshot(next: () => Promise<SubscribeEvent>): Promise<Payload & { hostIds: string[] }> {
  const hostIds: string[] = [];
  for (;;) {
    const reset = (await next()).reset as Payload;
    hostIds.push(...reset.reports.map(({ hostId }) => hostId));
    if (reset.complete) return { ...reset, hostIds: hostIds.toSorted() };
  }
}

beforeAll(async () => {
  broker = await startApp(CHECKOUT, 'broker', mkdtempSync(join(tmpdir(), 'ringwatch-old-client-')));
  client = new Client(broker.grpc as string, credentials.createInsecure());
  await push(HOSTS);
});

afterAll(async () => {
  client.close();
  await broker.stop();
});

test('one snapshot has all hosts, and indexes then rise up to the acknowledged one', async () => {
  const next = subscribe({});
  const snapshot = await readSnapshot(next);
  expect(snapshot.hostIds).toEqual(HOSTS);
  const acknowledged = await push(HOSTS);
  expect(acknowledged).toBeGreaterThan(snapshot.index);
  const live: string[] = [];
  for (let index = snapshot.index; index < acknowledged || live.length < HOSTS.length;) {
    const { reset, applied, idle } = await next();
    expect(reset).toBeUndefined();
    const reached = (applied ?? idle)?.index as number;
    expect(reached).toBeGreaterThanOrEqual(applied === undefined ? index : index + 1);
    index = reached;
    live.push(...(applied?.reports ?? []).map(({ hostId }) => hostId));
  }
  expect(live.toSorted()).toEqual(HOSTS);
});

test('a subscription that resumes gets a snapshot of all hosts', async () => {
  const { logId, index } = await readSnapshot(subscribe({}));
  expect((await readSnapshot(subscribe({ logId, fromIndex: index + 1 }))).hostIds).toEqual(HOSTS);
});
