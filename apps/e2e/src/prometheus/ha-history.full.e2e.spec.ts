/** One counter of an HA pair stays one rising series through failovers and the import of its history. */
// @module-tag prometheus
import type { Cluster } from '@ringwatch/contracts';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { request } from '../json-request.ts';
import { launch, stopLaunchers } from '../launcher.ts';
import { ringwatch } from '../query/guarded-system.ts';
import { send } from './api-client.ts';
import { resultOf } from './compare-responses.ts';
import { startHistorySource } from './history-source.ts';
import { encodeWriteRequest, remoteWrite } from './remote-write.ts';

const WAIT = { timeout: 120_000, interval: 1_000 };
const START_MS = Date.now();
const OLD_HOUR_MS = Math.floor(START_MS / 3_600_000 - 20 * 24) * 3_600_000;
const AHEAD_MS = { a: 0, b: 2_100 };

afterAll(stopLaunchers);

/** A counter that rises by 1,000 per second, as a replica scrapes it every second. */
function encodeScrapes(replica: 'a' | 'b', labels: object, fromMs: number, toMs = Date.now()) {
  const values = Array.from({ length: (toMs - fromMs) / 1_000 }, (_, i) => fromMs + i * 1_000);
  const timesMs = values.map((timeMs) => timeMs + AHEAD_MS[replica]);
  return encodeWriteRequest([
    { labels: { __name__: 'h_bucket', instance: 'db-1\n', ...labels }, timesMs, values },
  ]);
}

test('neither a backlog, a manual failover nor an import interleaves the replicas', async () => {
  const system = await launch();
  const cli = (...words: string[]) => ringwatch('-b', system.broker, ...words);
  const settings = JSON.stringify({ haPairs: { clusterLabel: 'ha_pair', replicaLabel: '__replica__' } });
  await cli('config', 'put', 'brokers/settings', '--value', settings, '--wait');
  const { members } = (await request(`${system.broker}/api/v1/cluster`)) as Cluster;
  const urls = members.map(({ addresses }) => `http://${addresses['http']}`);
  const query = async (text: string) => {
    const response = await send(`${system.url}prometheus`, { path: 'query', params: { query: text } });
    return resultOf(response).map(({ value }) => Number(value?.[1]));
  };
  /** Each replica sends its backlog to every broker, until the newest sample is that of the last one. */
  const sendUntilAccepted = (...replicas: ('a' | 'b')[]) =>
    vi.waitFor(async () => {
      for (const url of urls)
        for (const replica of replicas)
          await remoteWrite(
            url,
            encodeScrapes(replica, { le: '1.0', ha_pair: 'eu', __replica__: replica }, START_MS - 120_000),
          );
      const [aheadMs] = await query('timestamp(h_bucket) * 1000 - h_bucket');
      expect(aheadMs).toBeCloseTo(AHEAD_MS[replicas.at(-1) ?? 'a']);
    }, WAIT);
  await sendUntilAccepted('a');
  await sendUntilAccepted('b');
  for (const url of urls) await ringwatch('-b', url, 'ha-pairs', 'failover', 'eu', 'a');
  await sendUntilAccepted('b', 'a');

  // The source has changed its spelling within an hour that becomes a rollup.
  const source = await startHistorySource({ ha_pair: 'eu', __replica__: 'b' });
  onTestFinished(() => source.stop());
  await remoteWrite(source.url, encodeScrapes('b', { le: '1.0' }, OLD_HOUR_MS, OLD_HOUR_MS + 100_000));
  await remoteWrite(
    source.url,
    encodeScrapes('b', { le: '1' }, OLD_HOUR_MS + 100_000, OLD_HOUR_MS + 200_000),
  );
  await remoteWrite(source.url, encodeScrapes('b', { le: '1' }, START_MS - 1_800_000));
  await cli(
    'import',
    'prometheus',
    source.url,
    '--since=21d',
    '--keep-label=ha_pair',
    '--keep-label=__replica__',
  );

  expect(await query('resets(h_bucket[1h])')).toEqual([0]);
  expect(await query('round(rate(h_bucket[20m]), 100)')).toEqual([1_000]);
  expect(await query(`count_over_time(h_bucket[100s] @ ${START_MS / 1_000})`)).toEqual([100]);
  expect(await query('count_over_time(h_bucket{le="1.0"}[2d] offset 19d)')).toEqual([200]);
}, 400_000);
