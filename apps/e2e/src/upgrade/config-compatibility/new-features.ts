/** Uses each configuration feature that release 3ab8ab0 does not know. */
import type { ChildApp } from '@ringwatch/testing';
import { askRedis, type Server } from '../../../../../tools/services/index.mjs';
import { request } from '../../json-request.ts';
import { until } from '../../until.ts';

export const BKMONITOR_ROOT = 'bkmonitorv3';

/** Writes every kind of new key, and waits for those that config-sync derives from the documents. */
export async function useNewFeatures(sync: ChildApp, consulUrl: string, redis: Server): Promise<void> {
  const api = `${sync.http}/api/v1`;
  const route = { storageID: '1', db: 'system', measurement: 'cpu', vm_rt: 'cpu', clusterName: 'default' };
  const storage = { type: 'influxdb', address: sync.http, credentials: 'influx' };
  await request(`${api}/config/query-storages/1?reason=trial`, 'PUT', storage);
  const keys = Array.from({ length: 40 }, (_, index) => `system.table_${index}`);
  const changes = keys.map((key) => ({ family: 'query-routes', key, version: '0-0', value: route }));
  await request(`${api}/apply`, 'POST', { changes, reason: 'trial' });
  await request(`${api}/config/query-routes/${keys[0]}`, 'DELETE');
  for (const key of ['kept', 'deleted'])
    await request(`${api}/config/dashboards/${key}`, 'PUT', { title: key, rows: [{ panels: [] }] });
  await request(`${api}/config/dashboards/deleted`, 'DELETE');
  const flag = `${api}/config/feature-flags/trial`;
  for (const enabled of [true, false]) await request(`${flag}?reason=trial`, 'PUT', { enabled });
  const { versions } = (await request(`${flag}/history`)) as { versions: { version: string }[] };
  await request(`${flag}/rollback`, 'POST', { version: versions[1]?.version, reason: 'trial' });
  await request(`${api}/mode`, 'PUT', { mode: 'redis-first', force: true });
  await until('a healthy storage service', async () => {
    return ((await request(`${consulUrl}/v1/health/service/storage-1?passing`)) as unknown[]).length > 0;
  });
  await until('bk-monitor keys', async () => {
    const isInRedis = (await askRedis(redis.port, 'keys', '*query_vm_router')).includes('query_vm_router');
    const kvKeys = (await request(`${consulUrl}/v1/kv/?keys`)) as string[];
    return isInRedis && kvKeys.some((key) => key.startsWith(BKMONITOR_ROOT));
  });
}
