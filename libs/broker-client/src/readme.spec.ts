import { Server, ServerCredentials, type ServerDuplexStream, type ServerWritableStream } from '@grpc/grpc-js';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import {
  HostStatus,
  IngestServiceService,
  MonitorServiceService,
  type Batch,
  type BatchAck,
  type BatchQueryEvent,
  type Host,
  type ListHostsReply,
  type QueryEvent,
  type QueryRequest,
  type StreamMetricsEvent,
} from '@ringwatch/contracts';
import { Block } from '@ringwatch/metrics';
import { runReadmeExamples } from '../../../tools/services/index.mjs';

const HOST: Host = {
  hostId: 'web-1',
  status: HostStatus.ONLINE,
  firstSeenMs: 1,
  lastSeenMs: 2,
  intervalMs: 0,
  labels: { rack: 'r7' },
  latestTimestamp: 1,
};
const server = new Server();
const brokers: string[] = [];

beforeAll(async () => {
  const none = (): void => undefined;
  const push = (call: ServerDuplexStream<Batch, BatchAck>): void => {
    call.on('end', () => call.end());
    call.on('data', ({ sequence, block }: Batch) => {
      const accepted = new Block(block as Buffer).count;
      call.write({ sequence, accepted, duplicates: 0, late: 0, applied: [], faults: [] });
    });
  };
  const listHosts = (_call: unknown, answer: (error: null, reply: ListHostsReply) => void): void =>
    answer(null, { hosts: [HOST], nextAfter: '', total: 1, completeness: undefined });
  server.addService(IngestServiceService, { upload: none, push });
  server.addService(MonitorServiceService, {
    getMetrics: none,
    aggregateHosts: none,
    getLatest: none,
    deleteHost: none,
    subscribe: none,
    listHosts,
    batchQuery: (call: ServerWritableStream<unknown, BatchQueryEvent>) => {
      const end = { warnings: [], infos: [], completeness: undefined };
      const fault = { index: 1, code: 'invalid_argument', reason: '', detail: '', retryAfterMs: 0 };
      call.write({ index: 0, result: { $case: 'promql', value: { data: Buffer.from('{}'), end } } });
      call.write({ index: 1, result: { $case: 'fault', value: fault } });
      call.end();
    },
    streamMetrics: (call: ServerWritableStream<unknown, StreamMetricsEvent>) => {
      call.write({ schemas: [], reports: [], completeness: undefined, end: true });
      call.end();
    },
    query: (call: ServerWritableStream<QueryRequest, QueryEvent>) => {
      const data = Buffer.from('{"resultType":"vector","result":[]}');
      call.write({ data, end: { warnings: [], infos: [], completeness: undefined } });
      call.end();
    },
  });
  await new Promise<void>((resolve, reject) => {
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, port) => {
      brokers.push(`127.0.0.1:${port}`);
      return error === null ? resolve() : reject(error);
    });
  });
});
afterAll(() => server.forceShutdown());

test('the first example in the README sends a report, lists its host and runs queries', async () => {
  const log = vi.spyOn(console, 'log').mockReturnValue();
  const options = { only: [0], replace: { '127.0.0.1:7102': brokers[0] as string } };
  expect(await runReadmeExamples(new URL('../README.md', import.meta.url), options)).toBe(5);
  expect(log.mock.calls).toEqual([
    ['web-1', 'online'],
    ['partial:', false],
  ]);
});
