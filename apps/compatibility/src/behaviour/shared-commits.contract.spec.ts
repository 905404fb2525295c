/** A client of release 0.3.0 that waits for each acknowledgement must not wait for the commit of a fleet. */
import { createHash } from 'node:crypto';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client, credentials, type MethodDefinition } from '@grpc/grpc-js';
import { loadSync } from '@grpc/proto-loader';
import { expect, onTestFinished, test } from 'vitest';
import { startApp, waitUntilReady } from '../programs.ts';
import { PROTO_FOLDER } from '../protobuf.ts';
import { CHECKOUT, readReleases } from '../release.ts';

type Method = MethodDefinition<object, object>;

const FLEET_SIZE = 100;
const SCHEMAS = [{ hash: createHash('sha256').update('load1').digest().subarray(0, 16), keys: ['load1'] }];

function loadPush(protoFolder: string): Method {
  const definitions = loadSync('ringwatch/v1/ingest.proto', { includeDirs: [protoFolder], longs: Number });
  return (definitions['ringwatch.v1.IngestService'] as Record<string, Method>)['Push'] as Method;
}

test('the batch of an earlier client is committed before the batches of a fleet that wait', async () => {
  const currentPush = loadPush(join(CHECKOUT, PROTO_FOLDER));
  const earlierPush = loadPush(readReleases().find(({ name }) => name === '0.3.0')!.protoFolder);
  const broker = await startApp(CHECKOUT, 'broker', mkdtempSync(join(tmpdir(), 'ringwatch-shared-commits-')));
  onTestFinished(() => broker.stop());
  await waitUntilReady('broker', broker.http);
  const client = new Client(broker.grpc as string, credentials.createInsecure());
  onTestFinished(() => client.close());
  let timestamp = Date.now() / 1_000 - 60;

  /** Sends a report on a new stream. All reports have one host, so their log indexes give their order. */
  async function send({ path, requestSerialize, responseDeserialize }: Method): Promise<number> {
    timestamp += 0.001;
    const reports = [{ hostId: 'web-1', timestamp, values: Buffer.alloc(8) }];
    const call = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
    // The definitions of release 0.3.0 lack `sharesCommit`, so they do not send it.
    call.end({ sequence: 1, schemas: SCHEMAS, reports, sharesCommit: true });
    const [ack] = await call.toArray();
    expect(ack.accepted).toBe(1);
    return ack.applied[0].index;
  }

  // A tick may fall between the fleet and the client. A client that waits too can never be first.
  async function isCommittedFirst(): Promise<boolean> {
    const fleet = Array.from({ length: FLEET_SIZE }, () => send(currentPush));
    const index = await send(earlierPush);
    return index < Math.max(...(await Promise.all(fleet)));
  }
  await expect.poll(isCommittedFirst).toBe(true);
});
