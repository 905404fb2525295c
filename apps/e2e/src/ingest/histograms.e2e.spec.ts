/** The statuses, headers and metrics of a broker that receives native histograms. */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { encodeWriteRequest, remoteWrite } from '../prometheus/remote-write.ts';
import { scrape } from '../scrape.ts';
import { appMain } from '../system.ts';
import { writeHistogram } from './histogram-requests.ts';

let broker: ChildApp;

function write(version: 1 | 2, count: number) {
  return writeHistogram(broker.http, version, { name: 'rpc', instance: 'web', timeMs: Date.now(), count });
}

beforeAll(async () => {
  const data = mkdtempSync(join(tmpdir(), 'ringwatch-histograms-'));
  const args = ['--http-port', '0', '--grpc-port', '0', '--data-dir', data];
  broker = await ChildApp.start({ main: appMain('broker'), args });
});

afterAll(stopAll);

test('a histogram counts as one histogram, and only version 2.0 reports its refusal', async () => {
  await expect.poll(() => write(1, 5)).toMatchObject({ status: 204, samples: '1', histograms: '1' });
  const names = [
    'samples_total',
    'histograms_accepted_total',
    'histograms_refused_total',
    'samples_unsupported_total',
  ];
  const read = () => scrape(broker.http, ...names.map((name) => `ringwatch_${name}`));
  const before = await read();
  expect(await write(2, 5)).toMatchObject({ status: 204, samples: '1', histograms: '1' });
  expect(await write(1, 6)).toMatchObject({ status: 204, samples: '1', histograms: '0' });
  const refused = await write(2, 6);
  expect(refused).toMatchObject({ status: 400, samples: '1', histograms: '0' });
  expect(refused.body).toMatchObject({ reason: 'histogram_invalid' });
  expect((await read()).map((value, i) => value - (before[i] as number))).toEqual([3, 1, 2, 2]);
  const page = await (await fetch(`${broker.http}/metrics`)).text();
  expect(page).toMatch(/^ringwatch_sender_last_drop_timestamp_seconds.*"native_histogram".* /m);
});

test('a series with the label of parts is refused', async () => {
  const labels = { __name__: 'rpc', instance: 'web', '~part': 'sum' };
  const send = () =>
    remoteWrite(broker.http, encodeWriteRequest([{ labels, timesMs: [Date.now()], values: [1] }]));
  await expect.poll(() => send().catch(String)).toMatch(/status 400.*~part is reserved/);
});
