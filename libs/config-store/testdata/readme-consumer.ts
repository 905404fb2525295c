import { openConfigReader, parseStorageAddress } from '@ringwatch/config-store';
import { ConsulDiscovery, type ServiceGroup } from '@ringwatch/consul-client';

const [consul, redisUrl] = [{ url: 'http://127.0.0.1:8500' }, 'redis://127.0.0.1:6379'];
const families = ['query-storages', 'query-routes'] as const;
const config = await openConfigReader({ consul, redisUrl, families, folder: 'data/router' });
const discovery = new ConsulDiscovery(consul);
const groups = new Map<string, Promise<ServiceGroup | void>>(); // One health watch per storage.

export async function resolve(tableId: string) {
  const route = config.get('query-routes', tableId).value;
  const storage = route && config.get('query-storages', route.storageID).value;
  if (!route || !storage) return undefined;
  const [name, tags] = [`storage-${route.storageID}`, ['query-storages']];
  const retry = () => void groups.delete(name);
  if (!groups.has(name)) groups.set(name, discovery.follow(name, { tags }).catch(retry));
  const group = await groups.get(name);
  const found = group?.instances.map(({ address, port }) => ({ host: address, port }))[0];
  return { route, ...(found ?? parseStorageAddress(storage.address)), healthy: !!found && !group?.isStale };
}
