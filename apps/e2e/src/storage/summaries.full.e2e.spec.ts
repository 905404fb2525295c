/** The hourly rollups and fleet-wide summaries that a broker builds in its embedded store. */
import { mkdtempSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BrokerQueries, IngestStream, reportOf, toPlain, type PlainReport } from '@ringwatch/broker-client';
import { reportsOfResponse } from '@ringwatch/metrics';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { freePort } from '../../../../tools/services/index.mjs';
import { appMain } from '../system.ts';

const HOUR = 3_600;
const START = Math.floor(Date.now() / 1_000 / HOUR - 3) * HOUR;
const HOSTS = 5;
const folder = mkdtempSync(join(tmpdir(), 'ringwatch-summaries-'));

/** One report per minute and host, for two hours. */
const sent = Array.from({ length: HOSTS }, (_, host) =>
  Array.from({ length: 120 }, (_minute, i): PlainReport => {
    const metrics = { load1: host + (i % 60) / 100, n_total: host * 1_000 + i };
    return { hostId: `web-${host}`, timestamp: START + i * 60, intervalMs: 60_000, metrics };
  }),
);

let broker: ChildApp;
let queries: BrokerQueries;
let ingest: IngestStream;

beforeAll(async () => {
  const ports = ['--http-port', `${await freePort()}`, '--grpc-port', `${await freePort()}`];
  const args = [...ports, '--data-dir', folder, '--partitions', '2', '--history-window-seconds', '10'];
  broker = await ChildApp.start({ main: appMain('broker'), args });
  queries = new BrokerQueries({ brokers: [broker.grpc], deadlineMs: 10_000 });
  ingest = new IngestStream({ brokers: [broker.grpc], key: 'test' });
  expect(await ingest.send(sent.flat().map(reportOf))).toMatchObject({ accepted: 120 * HOSTS, refusals: [] });
});

afterAll(async () => {
  queries.close();
  ingest.close();
  await stopAll();
  await rm(folder, { recursive: true });
});

async function hoursOf(hostId: string): Promise<readonly unknown[]> {
  const when = { $case: 'range', value: { start: START, end: START + 2 * HOUR } } as const;
  const steps = { seconds: HOUR, aggregations: [{ metric: 'n_total', function: 'increase' }] };
  const reply = await queries.getMetrics({ hostId, when, metrics: [], limit: 0, steps });
  expect(reply.completeness?.missing).toEqual([]);
  return [reply.tier, ...reportsOfResponse(reply).map((step) => toPlain(step).metrics)];
}

async function aggregateOf(metric: string, together: string): Promise<readonly (readonly number[])[]> {
  const range = { start: START, end: START + 2 * HOUR };
  const common = { stepSeconds: HOUR, function: '', labels: {} };
  const { steps, completeness } = await queries.aggregateHosts({ ...common, metric, range, together });
  expect(completeness?.missing).toEqual([]);
  return steps.map(({ timestamp, value, series }) => [
    (timestamp - START) / HOUR,
    Number(value.toFixed(9)),
    series,
  ]);
}

test('query results are the same before and after summaries exist', async () => {
  const [, ...before] = await hoursOf('web-3');
  expect(before).toEqual([
    { load1: 3.295, n_total: 59 },
    { load1: 3.295, n_total: 60 },
  ]);
  const fleet = [await aggregateOf('load1', 'max'), await aggregateOf('n_total', 'sum')];
  expect(fleet).toEqual([
    [
      [0, 4.295, HOSTS],
      [1, 4.295, HOSTS],
    ],
    [
      [0, 59 * HOSTS, HOSTS],
      [1, 60 * HOSTS, HOSTS],
    ],
  ]);
  await expect
    .poll(() => hoursOf('web-3'), { timeout: 100_000, interval: 500 })
    .toEqual(['hours', ...before]);
  expect([await aggregateOf('load1', 'max'), await aggregateOf('n_total', 'sum')]).toEqual(fleet);
});

test('a late report updates the summaries', async () => {
  const late = { hostId: 'web-3', timestamp: START + 30, intervalMs: 60_000, metrics: { load1: 303.295 } };
  await ingest.send([reportOf(late)]);
  await expect
    .poll(async () => (await hoursOf('web-3'))[1], { timeout: 50_000, interval: 500 })
    .toMatchObject({ load1: expect.closeTo((3.295 * 60 + 303.295) / 61, 9) });
});
