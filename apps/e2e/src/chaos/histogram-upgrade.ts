/**
 * The scenario `histogram-upgrade`: a cluster of release 0.4.0 is upgraded broker by broker. Until it is
 * finalised, every broker responds to histograms and deltas as that release does. Then it stores them.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { SampleClient } from '@ringwatch/broker-client/internal';
import { encodeSampleBatch, HostSamples } from '@ringwatch/samples';
import { ChildApp } from '@ringwatch/testing';
import { promql } from '../alerts/instant-query.ts';
import { exportPoint, writeHistogram, type Response } from '../ingest/histogram-requests.ts';
import { appMain } from '../system.ts';
import { until } from '../until.ts';
import { obtainRelease } from './network/launch.ts';
import type { Scenario } from './scenario.ts';
import { finalise, startRelease, upgradeBroker } from './upgrade.ts';

const RELEASE = { commit: 'f2b4a88d', clusterVersion: 10 };

/** Each broker writes to one host, so at least two of them forward to a leader. */
async function sendAll({ http }: ChildApp, timeMs: number): Promise<Response[]> {
  const common = { instance: 'web-1', timeMs };
  const responses = [
    await writeHistogram(http, 1, { ...common, name: 'first' }),
    await writeHistogram(http, 2, { ...common, name: 'second' }),
    await exportPoint(http, 'exponential', { ...common, name: 'exponential' }),
    await exportPoint(http, 'delta', { ...common, name: 'delta' }),
  ];
  return responses.map(withoutAdvice);
}

/** The remedy in OTLP's message is the only difference: the release cannot advise to finalise. */
function withoutAdvice(response: Response): Response {
  const text = JSON.stringify(response).replace(/("errorMessage":"unsupported [^(]*)\(.*?\)/, '$1');
  return JSON.parse(text) as Response;
}

/** A write may meet the election that a restart has caused. */
async function sendUntilAvailable(broker: ChildApp): Promise<Response[]> {
  let responses: Response[] = [];
  await until('a write', async () => {
    responses = await sendAll(broker, Date.now());
    return responses.every(({ status }) => status !== 503);
  });
  return responses;
}

async function restorePart({ grpc }: ChildApp): Promise<number> {
  const client = new SampleClient({ brokers: [grpc], key: 'restore', exported: true });
  const host = new HostSamples('web-1');
  host.add('restored{instance="web-1","~part"="sum"}', Date.now(), 1);
  try {
    return (await client.send(encodeSampleBatch([host], []), new AbortController().signal)).written;
  } finally {
    client.close();
  }
}

async function checkDrops({ http }: ChildApp): Promise<void> {
  const page = await (await fetch(`${http}/metrics`)).text();
  for (const reason of ['native_histogram', 'delta'])
    assert.match(page, new RegExp(`^ringwatch_sender_last_drop_timestamp_seconds.*"${reason}"`, 'm'));
}

async function checkStored(brokers: readonly ChildApp[], folder: string): Promise<void> {
  const args = [
    '--http-port',
    '0',
    '--data-dir',
    folder,
    ...brokers.flatMap(({ grpc }) => ['--brokers', grpc]),
  ];
  const gateway = await ChildApp.start({ main: appMain('visualization-gateway'), args });
  const valuesOf = async (query: string): Promise<unknown[]> =>
    (await promql(gateway.http, query)).map(({ value }) => value?.[1]);
  await until('the gateway', async () => (await valuesOf('first_float')).length > 0);
  for (const name of ['first', 'second', 'exponential']) {
    assert.deepEqual(await valuesOf(`histogram_fraction(0, 2, ${name})`), ['0.4'], name);
    assert.deepEqual(await valuesOf(`count_over_time(${name}[1h])`), ['1'], name);
  }
  assert.deepEqual(await valuesOf('increase(delta[1h])'), ['5']);
}

export const histogramUpgrade: Scenario = {
  rounds: 1,
  stores: ['embedded'],
  unguarded: 'its clients have no certificates',
  async run(trial, _rounds, flags) {
    const checkout = obtainRelease(trial, flags['release-dir'], RELEASE.commit);
    const main = join(checkout, 'apps', 'broker', 'bundle', 'main.js');
    const cluster = await startRelease(join(trial.folder, 'cluster'), main);
    const { brokers } = cluster;
    const released = await sendUntilAvailable(brokers[0] as ChildApp);
    assert.deepEqual(
      released.map(({ status }) => status),
      [204, 400, 200, 200],
    );
    for (let upgraded = 0; upgraded < brokers.length; upgraded++) {
      await upgradeBroker(cluster, upgraded);
      for (const broker of brokers) assert.deepEqual(await sendUntilAvailable(broker), released);
      await checkDrops(brokers[upgraded] as ChildApp);
      await assert.rejects(restorePart(brokers[upgraded] as ChildApp), /run ringwatch finalise/);
      trial.say(`${upgraded + 1} of ${brokers.length} brokers upgraded: all respond as the release does`);
    }

    await finalise(brokers[0] as ChildApp, RELEASE.clusterVersion);
    for (const broker of brokers)
      await until('the new version', () => restorePart(broker).then(Boolean, () => false));
    // The same samples through each broker are retries.
    const timeMs = Date.now();
    for (const broker of brokers) {
      const responses = await sendAll(broker, timeMs);
      const outcomes = responses.map(({ status, histograms, body }) => [
        status,
        histograms,
        body['partialSuccess'],
      ]);
      const written = [204, '1', undefined];
      const exported = [200, null, undefined];
      assert.deepEqual(outcomes, [written, written, exported, exported]);
    }
    await checkStored(brokers, join(trial.folder, 'gateway'));
    trial.say('finalised: histograms and deltas are stored once, through every broker');
  },
};
