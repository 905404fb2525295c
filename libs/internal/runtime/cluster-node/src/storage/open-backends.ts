/** Selects the drivers by the flags and by the state of the data directory. */
import { toFault, type Fault } from '@ringwatch/kernel';
import { storeFolderIn, type StoreRecord } from '../store-switch/store-record.ts';
import { embeddedDriver } from './embedded-driver.ts';
import { redisDriver } from './redis-driver.ts';
import type { StoreBackend, StoreContext } from './store-driver.ts';

interface Backends {
  /** The store that serves reads at the start. */
  readonly first: StoreBackend;
  /** The store to which the broker may switch. */
  readonly next?: StoreBackend;
  /** See `SwitchedStores.embeddedFault`. */
  readonly embeddedFault?: Fault;
}

export async function openBackends(
  context: StoreContext,
  record: StoreRecord,
  cluster: { readonly isNewLog: boolean; readonly hasEmbeddedPeer: boolean },
): Promise<Backends> {
  const { dataDir, redisUrl } = context.config;
  const storeFolder = storeFolderIn(dataDir);
  const startsEmbedded = await record.startsEmbedded({
    ...cluster,
    storeFolder,
    hasRedis: redisUrl !== undefined,
  });
  if (redisUrl === undefined) return { first: await embeddedDriver(storeFolder).open(context) };
  const redis = await redisDriver(redisUrl).open(context);
  if (!startsEmbedded) return { first: redis };
  try {
    return { first: await embeddedDriver(storeFolder).open(context), next: redis };
  } catch (error) {
    if (record.phase === undefined) return { first: redis, embeddedFault: toFault(error) };
    await redis.close();
    throw error;
  }
}
