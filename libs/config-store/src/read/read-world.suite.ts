/** A config-sync and its readers on a fake clock, with counted calls to both stores. */
import { EmbeddedConsul, type KvStore } from '@ringwatch/consul-client';
import { Fault } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { onTestFinished } from 'vitest';
import { ConfigReader, ConfigStore, MemoryCopy, QUERY_FAMILIES, type ConfigReaderOptions } from '../index.ts';

/** Records the keys of all reads in `calls`, and denies those that start with `denied`. */
export function recorded(kv: KvStore, calls: string[], denied = '\0'): KvStore {
  const record = async <T>(call: string, key: string, read: () => Promise<T>): Promise<T> => {
    calls.push(`${call} ${key}`);
    if (key.startsWith(denied)) throw new Fault('permission_denied', 'denied');
    return read();
  };
  return {
    get: (key) => record('get', key, () => kv.get(key)),
    list: (prefix, options) => record('list', prefix, () => kv.list(prefix, options)),
    put: (...args) => kv.put(...args),
    delete: (...args) => kv.delete(...args),
    transact: (...args) => kv.transact(...args),
  };
}

export async function openWorld(denied?: string) {
  const [clock, random, copy] = [new FakeClock(), new SeededRandom(1), new MemoryCopy()];
  const kv = await EmbeddedConsul.open({ clock });
  onTestFinished(() => kv.close());
  const storeCalls: string[] = [];
  const store = new ConfigStore({ kv: recorded(kv, storeCalls, denied), copy, clock, random });
  onTestFinished(() => store.close());
  await store.start();
  const putRoute = (key: string, db = 'db') => store.put('query-routes', key, { storageID: 's', db });
  if (denied === undefined) {
    await store.put('query-storages', 's', { type: 'influxdb', address: 'storage:1' });
    for (const key of ['a', 'b', 'c', 'd']) await putRoute(key);
  }
  await clock.advance(2_500);
  const startReader = async (options: Partial<ConfigReaderOptions> = {}) => {
    const calls: string[] = [];
    const sources = { kv: recorded(kv, calls), copy };
    const reader = new ConfigReader({ ...sources, families: QUERY_FAMILIES, clock, random, ...options });
    onTestFinished(() => reader.close());
    await Promise.all([reader.start(), clock.advance(2_500)]);
    return { reader, calls, dbOf: (key: string) => reader.get('query-routes', key).value?.db };
  };
  return { clock, kv, copy, store, storeCalls, putRoute, startReader };
}
