/** Test support for the suites that run on both the embedded and a real Consul. */
import type { KvOperation, KvStore } from '@ringwatch/consul-client';
import { ConfigWriter, SourceOfTruth } from '../index.ts';

/** Returns an empty store. */
export type OpenKv = () => Promise<KvStore>;

export const STORAGE = { type: 'influxdb', address: 'http://10.0.0.5:8086' };
export const routeTo = (storageID: string, db = 'system'): { storageID: string; db: string } => ({
  storageID,
  db,
});

export interface ObservedWriter {
  readonly writer: ConfigWriter;
  readonly authority: SourceOfTruth;
  /** The listed prefixes. */
  readonly lists: string[];
  readonly transactions: (readonly KvOperation[])[];
  /** Runs `work` just before the next transaction is sent. */
  readonly beforeTransaction: (work: () => Promise<unknown>) => void;
}

export function observedWriter(kv: KvStore): ObservedWriter {
  const lists: string[] = [];
  const transactions: (readonly KvOperation[])[] = [];
  const pending: (() => Promise<unknown>)[] = [];
  const authority = new SourceOfTruth({
    get: (key) => kv.get(key),
    put: (key, value, options) => kv.put(key, value, options),
    delete: (key, options) => kv.delete(key, options),
    list: (prefix, options) => {
      lists.push(prefix);
      return kv.list(prefix, options);
    },
    transact: async (operations) => {
      await pending.shift()?.();
      transactions.push(operations);
      return kv.transact(operations);
    },
  });
  const beforeTransaction = (work: () => Promise<unknown>): void => void pending.push(work);
  return { writer: new ConfigWriter({ authority }), authority, lists, transactions, beforeTransaction };
}
