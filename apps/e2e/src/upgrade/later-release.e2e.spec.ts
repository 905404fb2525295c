import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CLUSTER_VERSION } from '@ringwatch/cluster';
import { stopAll } from '@ringwatch/testing';
import { afterAll, expect, test } from 'vitest';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { clusterAt } from '../cluster/cluster-state.ts';

afterAll(stopAll);

test('a broker refuses a data directory of a later cluster version, and does not damage it', async () => {
  const cluster = await BrokerCluster.start(1, undefined, ['--partitions', '1']);
  await cluster.brokers[0]?.kill();
  const path = join(cluster.folderOf(0), 'cluster.json');
  const original = readFileSync(path, 'utf8');
  const later = JSON.parse(original);
  later.founding.members[0].version = CLUSTER_VERSION + 1;
  writeFileSync(path, JSON.stringify(later));
  await expect(cluster.restart(0)).rejects.toThrow(`raised it to cluster version ${CLUSTER_VERSION + 1}`);

  writeFileSync(path, original);
  expect(await clusterAt(await cluster.restart(0))).toMatchObject({ version: CLUSTER_VERSION });
});
