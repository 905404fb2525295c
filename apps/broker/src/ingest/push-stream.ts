/**
 * Serves a stream of batches from an agent or another broker. Each batch is acknowledged, in arrival order.
 *
 * 1. At most {@link IN_FLIGHT_MAX} batches and about {@link IN_FLIGHT_BYTES} are in flight. Beyond that the
 *    stream is paused, and HTTP/2 flow control applies backpressure.
 * 2. When the broker drains, received batches are still acknowledged, and the stream ends with `unavailable`.
 * 3. A malformed batch ends the stream with its fault, after earlier batches are acknowledged.
 */
import { once } from 'node:events';
import type { ServerDuplexStream } from '@grpc/grpc-js';
import { bytesOf } from '@ringwatch/ingest';
import { Fault } from '@ringwatch/kernel';
import type { Batch, BatchAck } from '@ringwatch/contracts';

const IN_FLIGHT_MAX = 64;
const IN_FLIGHT_BYTES = 8 * 1024 * 1024;

/** Serves an agent's stream, as {@link serveInOrder} does. */
export function servePushStream(
  call: ServerDuplexStream<Batch, BatchAck>,
  store: (batch: Batch) => Promise<BatchAck>,
  draining: AbortSignal,
): Promise<void> {
  return serveInOrder(call, { answer: store, bytesOf }, draining);
}

export interface Answers<Request, Answer> {
  readonly answer: (request: Request) => Promise<Answer>;
  readonly bytesOf: (request: Request) => number;
}

/**
 * Serves the stream until either side ends it.
 * @throws {Fault} `unavailable` / `draining` when `draining` aborts, or the fault that `answer` throws.
 */
export async function serveInOrder<Request, Answer>(
  call: ServerDuplexStream<Request, Answer>,
  { answer, bytesOf: sizeOf }: Answers<Request, Answer>,
  draining: AbortSignal,
): Promise<void> {
  let inFlight = 0;
  let inFlightBytes = 0;
  const isFull = (): boolean => inFlight >= IN_FLIGHT_MAX || inFlightBytes >= IN_FLIGHT_BYTES;
  let acks = Promise.resolve();
  const over = new AbortController();
  const end = (): void => over.abort();
  call.once('end', end).once('cancelled', end).once('error', end);
  const acknowledge = async (ack: Promise<Answer>, bytes: number): Promise<void> => {
    const message = await ack;
    if (!call.cancelled && !call.write(message)) await drained(call);
    inFlight--;
    inFlightBytes -= bytes;
    if (!isFull()) call.resume();
  };
  call.on('data', (request: Request) => {
    const bytes = sizeOf(request);
    inFlight++;
    inFlightBytes += bytes;
    if (isFull()) call.pause();
    const ack = answer(request);
    // The rejection is handled later, in order: earlier batches may still be waiting for the log.
    ack.catch(() => undefined);
    acks = acks.then(() => acknowledge(ack, bytes));
    acks.catch(end);
  });
  const signal = AbortSignal.any([draining, over.signal]);
  if (!signal.aborted) await once(signal, 'abort');
  await acks;
  if (draining.aborted)
    throw new Fault('unavailable', 'this broker is stopping', { reason: 'draining', retryAfterMs: 100 });
  call.end();
}

/** Resolves when the stream is writable again or is cancelled. */
function drained<Request, Answer>(call: ServerDuplexStream<Request, Answer>): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      call.off('drain', done).off('cancelled', done);
      resolve();
    };
    call.on('drain', done).on('cancelled', done);
  });
}
