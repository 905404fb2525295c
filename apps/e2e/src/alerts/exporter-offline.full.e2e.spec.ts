/** `HostOffline` reads its own `ALERTS`, so this spec runs it with the real evaluator and write path. */
import { afterAll, expect, test } from 'vitest';
import { request } from '../json-request.ts';
import { launch, stopLaunchers } from '../launcher.ts';
import { encodeWriteRequest, remoteWrite } from '../prometheus/remote-write.ts';
import { listRules, type ApiRule } from './alert-history.ts';

const WAIT = { timeout: 180_000, interval: 1_000 };
const LOOKBACK_MS = 300_000;

afterAll(stopLaunchers);

test('the alert of a silent machine outlasts its series, until it returns or is deleted', async () => {
  const system = await launch('--brokers', '1', '--demo', '0');
  const scrape = (host: string, timeMs: number): Promise<void> => {
    const series = ['up', 'node_load1'].map((name) => ({
      labels: { __name__: name, job: 'node', instance: `${host}:9100` },
      timesMs: [timeMs],
      values: [1],
    }));
    return remoteWrite(system.broker, encodeWriteRequest(series));
  };
  const rule = async (): Promise<ApiRule | undefined> =>
    (await listRules(`${system.url}prometheus`)).find(({ name }) => name === 'HostOffline');
  const alerts = async (): Promise<string[] | undefined> =>
    (await rule())?.alerts.map(({ labels, state }) => `${labels['instance']} ${state}`).sort();

  const lastMs = Date.now() - 220_000;
  for (const host of ['deleted', 'returned', 'silent']) await scrape(host, lastMs);
  await expect
    .poll(async () => Date.parse((await rule())?.lastEvaluation ?? ''), WAIT)
    .toBeGreaterThan(lastMs + LOOKBACK_MS);
  expect(await alerts()).toEqual(['deleted firing', 'returned firing', 'silent firing']);

  await scrape('returned', Date.now());
  await request(`${system.url}api/v1/host?id=deleted`, 'DELETE');
  await expect.poll(alerts, WAIT).toEqual(['silent firing']);
}, 400_000);
