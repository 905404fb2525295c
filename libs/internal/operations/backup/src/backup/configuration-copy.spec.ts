import { Failure, type BrokerApi } from '@ringwatch/operator-client';
import { expect, test } from 'vitest';
import { readConfiguration, restoreConfiguration, type ConfigDocument } from './configuration-copy.ts';

const route = { family: 'routes', key: 'web', value: { hosts: 'web-*', storageCluster: 'main' } };
const cluster = { family: 'storage-clusters', key: 'main', value: { addresses: ['10.0.0.1:6379'] } };

/** A config-sync that has `stored`, refuses the family `access`, and records its writes. */
function configSyncWith(stored: readonly ConfigDocument[], fault: string | null = null) {
  const written: string[] = [];
  const request = async (method: string, path: string, content?: { value: unknown }): Promise<unknown> => {
    if (path === 'apply') {
      const { changes } = (content?.value ?? {}) as { changes: ConfigDocument[] };
      written.push(`${changes.length} ${changes[0]?.family}`);
      return { applied: changes };
    }
    if (method === 'PUT') return written.push(path);
    if (path === 'status') return { authority: { fault } };
    if (path === 'config/access') throw new Failure('forbidden');
    return { documents: stored.filter(({ family }) => path === `config/${family}`), unreadable: [] };
  };
  return { written, api: { request } as unknown as BrokerApi };
}

test('a backup names a refused family and an unavailable source of truth', async () => {
  const gaps: string[] = [];
  const { api } = configSyncWith([route], 'Consul is down');
  expect(await readConfiguration(api, (gap) => gaps.push(gap))).toEqual([route]);
  expect(gaps).toEqual([
    'the configuration family access: forbidden',
    'recent changes of the configuration: Consul is down',
  ]);
});

test('a storage cluster is restored before its routes', async () => {
  const { api, written } = configSyncWith([]);
  await restoreConfiguration(api, [route, cluster], true);
  expect(written).toEqual(['config/storage-clusters/main', 'config/routes/web']);
});

test("brokers on Redis are not pointed at the original's Redis", async () => {
  const empty = configSyncWith([]);
  await expect(restoreConfiguration(empty.api, [route, cluster], false)).rejects.toThrow('--same-redis');
  expect(empty.written).toEqual([]);
  const prepared = configSyncWith([{ ...cluster, value: { addresses: ['10.9.9.9:6379'] } }]);
  const result = await restoreConfiguration(prepared.api, [route, cluster], false);
  expect(result).toEqual({ restored: ['routes/web'], kept: ['storage-clusters/main'] });
  expect(prepared.written).toEqual(['config/routes/web']);
});

test('the query families are restored in batches, storages first', async () => {
  const routes = Array.from({ length: 2_500 }, (_, i) => ({
    family: 'query-routes',
    key: `t${i}`,
    value: {},
  }));
  const { api, written } = configSyncWith(routes.slice(0, 1));
  const storage = { family: 'query-storages', key: '1', value: {} };
  const { restored } = await restoreConfiguration(api, [...routes, storage], false);
  expect(restored).toHaveLength(2_501);
  expect(written).toEqual(['1 query-storages', '1000 query-routes', '1000 query-routes', '499 query-routes']);
});
