import { createHash } from 'node:crypto';
import { Server, ServerCredentials, type ServerDuplexStream } from '@grpc/grpc-js';
import { expect, onTestFinished, test } from 'vitest';
import { runReadmeExamples } from '../../../tools/services/index.mjs';
import { IngestServiceService, PACKAGE, packageDefinition, type Batch, type BatchAck } from './index.ts';

/** A fake broker that records and acknowledges every batch. */
async function startBroker(): Promise<{ server: Server; address: string; received: Batch[] }> {
  const received: Batch[] = [];
  const server = new Server();
  server.addService(IngestServiceService, {
    push: (call: ServerDuplexStream<Batch, BatchAck>) => {
      call.on('data', (message: Batch) => {
        received.push(message);
        const { sequence, reports } = message;
        call.write({ sequence, accepted: reports.length, duplicates: 0, late: 0, faults: [], applied: [] });
      });
      call.on('end', () => call.end());
    },
    upload: () => undefined,
  });
  const port = await new Promise<number>((resolve, reject) => {
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, bound) =>
      error === null ? resolve(bound) : reject(error),
    );
  });
  return { server, address: `127.0.0.1:${port}`, received };
}

test('the example in the README sends one report and receives its acknowledgement', async () => {
  const { server, address, received } = await startBroker();
  onTestFinished(() => server.forceShutdown());
  const replace = { '127.0.0.1:7102': address };
  expect(await runReadmeExamples(new URL('../README.md', import.meta.url), { replace })).toBe(1);
  const values = Buffer.from('000000000000e03f', 'hex');
  expect(received).toEqual([
    {
      sequence: 1,
      schemas: [{ hash: createHash('sha256').update('load1').digest().subarray(0, 16), keys: ['load1'] }],
      reports: [
        {
          hostId: 'web-1',
          timestamp: expect.any(Number),
          intervalMs: 1_000,
          schema: 0,
          values,
          labels: {},
          late: false,
        },
      ],
    },
  ]);
});

test('the package definition uses the wire names of all services and methods', () => {
  expect(PACKAGE).toBe('ringwatch.v1');
  for (const [name, methods] of Object.entries(packageDefinition))
    for (const [method, { path }] of Object.entries(methods)) expect(path).toBe(`/${name}/${method}`);
  expect(Object.keys(packageDefinition['ringwatch.v1.MonitorService'] ?? {})).toContain('Subscribe');
});
