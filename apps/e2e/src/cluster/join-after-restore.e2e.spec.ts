import { IngestStream, reportOf } from '@ringwatch/broker-client';
import { stopAll, type ChildApp } from '@ringwatch/testing';
import { afterEach, expect, test } from 'vitest';
import { HOUR, hourlySteps, OLD_HOUR, storeOldRollup } from '../storage/rollup-fixture.ts';
import { BrokerCluster } from './broker-cluster.ts';
import { settled } from './cluster-state.ts';

afterEach(stopAll);

test('a broker that joins just after a restore has the rollups, which are not in the log', async () => {
  const cluster = await BrokerCluster.start(2, undefined, ['--partitions=2', '--hold-down-ms=1000']);
  const [first] = cluster.brokers as [ChildApp];
  const ingest = new IngestStream({ brokers: [first.grpc], key: 'test' });
  const timestamp = Math.floor(Date.now() / 1_000);
  await ingest.send([reportOf({ hostId: 'web-1', timestamp, metrics: { load1: 1 } })]);
  ingest.close();
  await storeOldRollup(first, 'web-1');
  const joined = await cluster.join();
  const readSteps = async () => (await hourlySteps(joined, 'web-1', OLD_HOUR, OLD_HOUR + HOUR)).steps;
  expect(await readSteps()).toMatchObject([{ metrics: { load1: 7 } }]);
  await settled(joined, 3);
  expect(await readSteps()).toMatchObject([{ metrics: { load1: 7 } }]);
});
