import { EventEmitter } from 'node:events';
import type { ServerDuplexStream } from '@grpc/grpc-js';
import type { Batch, BatchAck } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { settle } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { servePushStream } from './push-stream.ts';

/** A fake gRPC server call whose reader can be slow. */
class FakeCall extends EventEmitter {
  cancelled = false;
  paused = false;
  ended = false;
  slow = false;
  readonly acks: BatchAck[] = [];
  pause(): void {
    this.paused = true;
  }
  resume(): void {
    this.paused = false;
  }
  write(ack: BatchAck): boolean {
    this.acks.push(ack);
    return !this.slow;
  }
  end(): void {
    this.ended = true;
  }
}

/** Takes one event-loop tick per batch. A batch with sequence 0 is malformed. */
const ingest = {
  storeBatch: async ({ sequence }: Batch): Promise<BatchAck> => {
    if (sequence === 0) throw new Fault('invalid_argument', '', { reason: 'block_malformed' });
    await new Promise((resolve) => setImmediate(resolve));
    return { sequence, accepted: 1, duplicates: 0, late: 0, faults: [], applied: [] };
  },
};

const batchOf = (sequence: number): Batch => ({ sequence, schemas: [], reports: [] });

function serve(call: FakeCall, draining = new AbortController()): Promise<void> {
  const stream = call as unknown as ServerDuplexStream<Batch, BatchAck>;
  return servePushStream(stream, (batch) => ingest.storeBatch(batch), draining.signal);
}

test('acknowledges batches in arrival order, then ends the stream', async () => {
  const call = new FakeCall();
  const served = serve(call);
  for (let i = 1; i <= 5; i++) call.emit('data', batchOf(i));
  call.emit('end');
  await served;
  expect(call.acks.map(({ sequence }) => sequence)).toEqual([1, 2, 3, 4, 5]);
  expect(call.ended).toBe(true);
});

test('applies backpressure to a sender that does not read its acknowledgements', async () => {
  const call = new FakeCall();
  call.slow = true;
  const served = serve(call);
  for (let i = 1; i <= 64; i++) call.emit('data', batchOf(i));
  await settle();
  expect([call.paused, call.acks.length]).toEqual([true, 1]);
  call.slow = false;
  call.emit('drain');
  await settle();
  expect([call.paused, call.acks.length]).toEqual([false, 64]);
  call.emit('end');
  await served;
});

test('acknowledges batches received before a drain, then fails with draining', async () => {
  const call = new FakeCall();
  const draining = new AbortController();
  const refusal = serve(call, draining).catch((error: unknown) => error);
  call.emit('data', batchOf(1));
  draining.abort();
  expect(await refusal).toMatchObject({ code: 'unavailable', reason: 'draining' });
  expect(call.acks).toHaveLength(1);
});

test('ends with the fault of a malformed batch, after earlier batches are acknowledged', async () => {
  const call = new FakeCall();
  const refusal = serve(call).catch((error: unknown) => error);
  call.emit('data', batchOf(1));
  call.emit('data', batchOf(0));
  expect(await refusal).toMatchObject({ reason: 'block_malformed' });
  expect(call.acks.map(({ sequence }) => sequence)).toEqual([1]);
});
