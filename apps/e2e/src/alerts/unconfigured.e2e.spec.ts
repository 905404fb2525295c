/** A process that no configuration reaches fails `ringwatch health` and `--wait`. */
import { afterEach, beforeEach, expect, test } from 'vitest';
import { startConsul } from '../../../../tools/services/index.mjs';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { required } from '../required-server.ts';
import { runCli, WatchedBroker } from './watched-broker.ts';

const WAIT = { timeout: 120_000, interval: 500 };
const FULL = { tags: ['full', 'redis', 'consul'] };
const SET = ['config', 'set', 'brokers/settings', 'historyRetentionMs=30d', '--wait', '--timeout=1s'];
const REMEDY = /no setting or rule reaches this process.*--consul-url/;

let system: WatchedBroker;
beforeEach(() => void (system = new WatchedBroker()));
afterEach(() => system.close());

const failsWith = (text: RegExp): object => ({ code: 1, output: expect.stringMatching(text) });
const BOTH_FAIL = { health: failsWith(REMEDY), wait: failsWith(REMEDY) };

/** Runs both commands beside a config-sync with the embedded store, which the broker does not follow. */
async function tryBroker(...brokerFlags: readonly string[]): Promise<object> {
  const [sync] = await Promise.all([
    system.startApp('config-sync', '--grpc-port=0'),
    system.start(...brokerFlags),
  ]);
  const [health, wait] = await Promise.all([
    system.cli('health'),
    system.cli(...SET, `--config-sync=${sync.http}`),
  ]);
  return { health, wait };
}

test('a broker without a source fails health and --wait', async () => {
  expect(await tryBroker()).toEqual(BOTH_FAIL);
});

test('a broker on a Redis that has no copy of the configuration fails both', FULL, async () => {
  const redis = await system.startRedis();
  expect(await tryBroker(`--redis-url=${redis.url}`)).toEqual(BOTH_FAIL);
});

test('a broker on a Consul that config-sync does not use fails both', FULL, async () => {
  const consul = await required(startConsul());
  system.onClose(() => consul.stop());
  expect(await tryBroker(`--consul-url=${consul.url}`)).toEqual(BOTH_FAIL);
});

test('a broker that follows config-sync instead of its Consul fails both', FULL, async () => {
  const consul = await required(startConsul());
  system.onClose(() => consul.stop());
  const sync = await system.startApp('config-sync', '--grpc-port=0', `--consul-url=${consul.url}`);
  await system.start(`--consul-url=${sync.http}`);
  expect(await system.cli('health')).toEqual(failsWith(REMEDY));
  expect(await system.cli(...SET, `--config-sync=${sync.http}`)).toEqual(failsWith(REMEDY));
});

test('one unconfigured broker of three fails both', FULL, async () => {
  const sync = await system.startApp('config-sync', '--grpc-port=0');
  const flags = ['--partitions=2', `--consul-url=${sync.http}`];
  const cluster = await BrokerCluster.start(3, system.folder, flags);
  system.onClose(() => Promise.all(cluster.brokers.map((broker) => broker.kill())));
  const cli = (...args: string[]) => runCli(cluster.brokers[0]?.http ?? '', ...args);
  await expect.poll(() => cli(...SET), WAIT).toMatchObject({ code: 0 });

  await cluster.brokers[2]?.stop();
  cluster.flags = [];
  await cluster.restart(2);
  await expect.poll(() => cli('health'), WAIT).toEqual(failsWith(REMEDY));
  await expect.poll(() => cli(...SET), WAIT).toEqual(failsWith(REMEDY));
});

test('a gateway without a source fails both, also if the command does not name it', FULL, async () => {
  await system.configure('brokers/settings', {});
  await system.start();
  await expect.poll(() => system.cli(...SET), WAIT).toMatchObject({ code: 0 });

  const gateway = await system.startApp('visualization-gateway', `--brokers=${system.broker.grpc}`);
  expect(await system.cli('health', `--gateway=${gateway.http}`)).toEqual(failsWith(REMEDY));
  const alert = /RingwatchGatewayUnconfigured.*--consul-url/;
  await expect.poll(() => system.cli('health'), WAIT).toEqual(failsWith(alert));
  expect(await system.cli(...SET)).toEqual(failsWith(alert));
});
