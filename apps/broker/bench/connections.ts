/** The benchmark's client connections: a ringwatch Push stream, or remote write requests. */
import { once } from 'node:events';
import { Agent, request, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { ChannelCredentials, Client } from '@grpc/grpc-js';
import { IngestServiceService, type BatchAck } from '@ringwatch/contracts';
import type { Connection } from './offer-load.ts';

interface Pending {
  readonly resolve: (ack: BatchAck) => void;
  readonly reject: (error: Error) => void;
}

/** Transient faults: a leader change or a timeout. */
const TRANSIENT_CODES: ReadonlySet<string> = new Set(['unavailable', 'deadline_exceeded', 'aborted']);
const RETRY_MS_MIN = 10;

/**
 * Opens one `Push` stream to `host:port`. Retryable rejections are resent after the broker's retry delay, and
 * count once they are accepted. Any other rejection is an error.
 */
export function connectPush(address: string): Connection {
  const { path, responseDeserialize } = IngestServiceService.push;
  const client = new Client(address, ChannelCredentials.createInsecure());
  const stream = client.makeBidiStreamRequest(path, (bytes: Buffer) => bytes, responseDeserialize);
  const pending: Pending[] = []; // Acknowledgements come in the order of the batches.
  const refusals = new Map<string, number>();
  stream.on('data', (ack: BatchAck) => pending.shift()?.resolve(ack));
  stream.on('error', (error) => {
    for (const { reject } of pending.splice(0)) reject(error);
  });
  const sendOnce = (bytes: Buffer): Promise<BatchAck> =>
    new Promise((resolve, reject) => {
      pending.push({ resolve, reject });
      stream.write(bytes);
    });
  return {
    send: async ({ bytes }) => {
      for (;;) {
        const { faults } = await sendOnce(bytes);
        if (faults.length === 0) return;
        const final = faults.find(
          ({ code, retryAfterMs }) => retryAfterMs === 0 && !TRANSIENT_CODES.has(code),
        );
        if (final !== undefined) throw new Error(`a report was refused: ${JSON.stringify(final)}`);
        for (const { reason } of faults) refusals.set(reason, (refusals.get(reason) ?? 0) + 1);
        await delay(Math.max(RETRY_MS_MIN, ...faults.map(({ retryAfterMs }) => retryAfterMs)));
      }
    },
    close: () => {
      for (const [reason, count] of refusals)
        console.error(`ingest: ${count} reports refused once: ${reason}`);
      stream.end();
      client.close();
    },
  };
}

/** Sends each request over the connection of its `broker`, or else round-robin. */
export function balanced(connections: readonly Connection[]): Connection {
  let turn = 0;
  return {
    send: (request) =>
      (connections[request.broker ?? turn++ % connections.length] as Connection).send(request),
    close: () => {
      for (const connection of connections) connection.close();
    },
  };
}

/** Sends requests to a server's `/api/v1/write` over keep-alive connections. */
export function connectRemoteWrite(url: string): Connection {
  const agent = new Agent({ keepAlive: true });
  const headers = {
    'content-type': 'application/x-protobuf',
    'content-encoding': 'snappy',
    'x-prometheus-remote-write-version': '0.1.0',
  };
  return {
    send: async ({ bytes }) => {
      const call = request(`${url}/api/v1/write`, { method: 'POST', agent, headers });
      call.end(bytes); // Sets content-length.
      const [answer] = (await once(call, 'response')) as [IncomingMessage];
      const body = await text(answer);
      if (answer.statusCode !== 204) throw new Error(`${url} answered ${answer.statusCode}: ${body}`);
    },
    close: () => agent.destroy(),
  };
}
