import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { promisify } from 'node:util';
import { Server, ServerCredentials } from '@grpc/grpc-js';
import { BrokerQueries, type MetricsStreamEvent } from '@ringwatch/broker-client';
import {
  MonitorServiceService,
  type MonitorServiceServer,
  type StreamMetricsEvent,
} from '@ringwatch/contracts';
import { Fault, toFault } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { reportOf, toWire } from '@ringwatch/metrics';
import { faultToGrpc } from '@ringwatch/service';
import { expect, onTestFinished, test } from 'vitest';
import { BoundedStreams } from './bounded-streams.ts';

const COUNT = 200;
const METRICS = Object.fromEntries(Array.from({ length: 5_000 }, (_, i) => [`m${i}`, i]));
const REPORT = reportOf({ hostId: 'a', timestamp: 1, metrics: METRICS });
const GAP = { what: 'history', from: 1, to: 2, why: 'the store is down' };
const ALL = Array.from({ length: COUNT }, (_, i) => i + 1);
const WAIT = { timeout: 20_000 };

/** A server that streams COUNT reports. Only a stream from the start has a gap. */
async function startServer(stallMs: number, stopping = new AbortController().signal) {
  const streams = new BoundedStreams({
    name: 'streams',
    streamsMax: 1,
    stallMs,
    clock: systemClock,
    stopping,
  });
  const state = { address: '', produced: 0, open: 0, closedCalls: 0 };
  async function* events(after: number): AsyncGenerator<StreamMetricsEvent> {
    const completeness = { partial: after === 0, missing: after === 0 ? [GAP] : [], stalenessMs: 0 };
    state.open++;
    try {
      for (const timestamp of ALL.slice(after)) {
        state.produced++;
        yield { ...toWire([{ ...REPORT, timestamp }]), completeness, end: false };
      }
      yield { schemas: [], reports: [], completeness, end: true };
    } finally {
      state.open--;
    }
  }
  const streamMetrics: MonitorServiceServer['streamMetrics'] = (call) => {
    call.once('cancelled', () => state.closedCalls++);
    streams
      .serve(call, 'client', () => events(call.request.after?.timestamp ?? 0))
      .subscribe({
        complete: () => call.end(),
        error: (error) => call.emit('error', faultToGrpc(toFault(error))),
      });
  };
  const server = new Server();
  server.addService({ streamMetrics: MonitorServiceService.streamMetrics }, { streamMetrics });
  const port = await promisify(server.bindAsync.bind(server))(
    '127.0.0.1:0',
    ServerCredentials.createInsecure(),
  );
  onTestFinished(() => server.forceShutdown());
  return Object.assign(state, { address: `127.0.0.1:${port}` });
}

function clientOf(...servers: readonly { readonly address: string }[]): BrokerQueries {
  const queries = new BrokerQueries({ brokers: servers.map(({ address }) => address) });
  onTestFinished(() => queries.close());
  return queries;
}

/** Expects the reports after the first, each once, and the gap of the first call. */
async function expectRest(stream: AsyncIterable<MetricsStreamEvent>): Promise<void> {
  const events: MetricsStreamEvent[] = [];
  for await (const event of stream) events.push(event);
  const reports = events.flatMap((event) => (event.kind === 'reports' ? event.reports : []));
  expect(reports.map(({ timestamp }) => timestamp)).toEqual(ALL.slice(1));
  expect(events.at(-1)).toMatchObject({ kind: 'end', completeness: { partial: true, missing: [GAP] } });
}

test('a client that stops reading holds a few messages, is closed, and can resume', async () => {
  const server = await startServer(500);
  const stream = clientOf(server).streamMetrics({});
  await stream.next();
  await expect.poll(() => [server.open, server.closedCalls], WAIT).toEqual([0, 1]);
  expect(server.produced).toBeLessThan(25);
  await expectRest(stream);
});

test('a stream moves to another broker when its broker stops', async () => {
  const stops = [new AbortController(), new AbortController()];
  const servers = await Promise.all(stops.map(({ signal }) => startServer(60_000, signal)));
  const stream = clientOf(...servers).streamMetrics({});
  await stream.next();
  stops[servers.findIndex(({ open }) => open === 1)]?.abort();
  await expectRest(stream);
  expect(servers.map(({ produced }) => produced > 0)).toEqual([true, true]);
});

test('a stream moves to another broker when its broker is silent', async () => {
  const silent = createServer((socket) => socket.resume()).listen(0, '127.0.0.1');
  onTestFinished(() => void silent.close());
  await once(silent, 'listening');
  const brokers = [
    `127.0.0.1:${(silent.address() as AddressInfo).port}`,
    (await startServer(60_000)).address,
  ];
  const queries = new BrokerQueries({ brokers, random: { next: () => 0 } });
  onTestFinished(() => queries.close());
  const connected = once(silent, 'connection');
  expect((await queries.streamMetrics({}).next()).value).toMatchObject({ reports: [{ timestamp: 1 }] });
  await connected;
}, 30_000);

test('streams are limited, and a client that leaves or cancels frees its slot', async () => {
  const server = await startServer(60_000);
  const queries = clientOf(server);
  const first = queries.streamMetrics({});
  await first.next();
  await expect(queries.streamMetrics({}).next()).rejects.toMatchObject({ reason: 'too_many_streams' });
  await first.return(undefined);
  await expect.poll(() => server.open, WAIT).toBe(0);
  const cancel = new AbortController();
  const second = queries.streamMetrics({}, { signal: cancel.signal });
  await second.next();
  cancel.abort();
  await expect.poll(() => server.open, WAIT).toBe(0);
  await expect(second.next()).rejects.toSatisfy(
    (error) => error instanceof Fault && error.code === 'cancelled',
  );
});
