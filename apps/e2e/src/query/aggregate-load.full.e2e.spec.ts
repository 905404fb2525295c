/** Aggregates over many hosts in a real broker: its query thread, its embedded store and gRPC deadlines. */
import { mkdtempSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BrokerQueries, IngestStream, reportOf } from '@ringwatch/broker-client';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { freePort } from '../../../../tools/services/index.mjs';
import { appMain } from '../system.ts';

const [HOUR, DAY] = [3_600, 86_400];
const END = Math.floor(Date.now() / 1_000 / 600) * 600;
const HOSTS = 1_100;
const folder = mkdtempSync(join(tmpdir(), 'ringwatch-aggregate-load-'));

let httpPort: number;
let queries: BrokerQueries;
let ingest: IngestStream;

beforeAll(async () => {
  httpPort = await freePort();
  const args = ['--http-port', `${httpPort}`, '--grpc-port', `${await freePort()}`, '--data-dir', folder];
  const broker = await ChildApp.start({ main: appMain('broker'), args });
  queries = new BrokerQueries({ brokers: [broker.grpc], deadlineMs: 30_000 });
  ingest = new IngestStream({ brokers: [broker.grpc], key: 'test' });
  for (let minute = 0; minute < 60; minute++) {
    const common = { timestamp: END - HOUR + minute * 60, intervalMs: 60_000 };
    const metrics = { load1: 1, n_total: minute };
    const reports = Array.from({ length: HOSTS }, (_, i) =>
      reportOf({ ...common, hostId: `h${i}`, metrics }),
    );
    expect(await ingest.send(reports)).toMatchObject({ accepted: HOSTS });
  }
});

afterAll(async () => {
  queries.close();
  ingest.close();
  await stopAll();
  await rm(folder, { recursive: true });
});

function aggregate(metric: string, seconds: number, deadlineMs = 30_000) {
  const range = { start: END - seconds, end: END };
  const request = { metric, range, stepSeconds: 0, function: '', together: 'sum', labels: {} };
  return queries.aggregateHosts(request, { deadlineMs });
}

async function activeQueries(): Promise<number> {
  const text = await (await fetch(`http://127.0.0.1:${httpPort}/metrics`)).text();
  return Number(/^ringwatch_queries_active\S* (\d+)/m.exec(text)?.[1]);
}

test.each([
  ['load1', [1, 1, 1, 1, 1, 1]],
  ['n_total', [9, 10, 10, 10, 10, 10]],
])('two weeks of %s in a young cluster equal its one hour', async (metric, perHost) => {
  for (const seconds of [HOUR, 14 * DAY]) {
    const { steps, completeness } = await aggregate(metric, seconds);
    expect([steps.map(({ value }) => value / HOSTS), completeness?.missing]).toEqual([perHost, []]);
  }
});

test('200 aggregates stop at their deadline, and other requests succeed meanwhile', async () => {
  const heavy = Promise.allSettled(Array.from({ length: 200 }, () => aggregate('n_total', DAY, 3_000)));
  await expect.poll(activeQueries, { timeout: 20_000 }).toBeGreaterThan(0);
  const report = reportOf({ hostId: 'h0', timestamp: END + 1, metrics: { load1: 2 } });
  expect(await ingest.send([report])).toMatchObject({ accepted: 1 });
  const when = { $case: 'range', value: { start: END, end: END + 60 } } as const;
  const small = { hostId: 'h0', when, metrics: [], limit: 0, steps: { seconds: 60, aggregations: [] } };
  expect((await queries.getMetrics(small)).reports).toHaveLength(1);
  await heavy;
  await expect.poll(activeQueries, { timeout: 5_000 }).toBe(0);
});
