import { MAIN_STORAGE_KEY } from '@ringwatch/config-store';
import { Fault } from '@ringwatch/kernel';
import { StorageClusters } from '@ringwatch/metrics-store';
import { redisTargetParts } from '@ringwatch/sealing';
import type { StoreDriver } from './store-driver.ts';

/** @param url the address of the main storage cluster. */
export function redisDriver(url: string): StoreDriver {
  return {
    kind: 'redis',
    async open({ config, settings, claimant, clock, logger }) {
      const { credentialsDir, redisCodec: codec, historyWindowSeconds: windowSeconds } = config;
      const clusters = new StorageClusters({
        url,
        credentialsDir,
        codec,
        windowSeconds,
        settings,
        claimant,
        clock,
        logger,
      });
      // A document may change the address at any time, so it must not be able to prevent the start.
      if (settings.storageCluster(MAIN_STORAGE_KEY) === undefined) await requireOwnership(clusters);
      return {
        store: clusters.get(MAIN_STORAGE_KEY).store,
        clusters,
        targetParts: (scope, tier, blocks) => redisTargetParts(blocks, clusters, tier, scope),
        lifetimesOf: (tier) => clusters.get(tier).store.lifetimes,
        close: () => clusters.close(),
      };
    },
  };
}

/** An unreachable Redis does not delay the start, because no command precedes a successful claim. */
async function requireOwnership(clusters: StorageClusters): Promise<void> {
  try {
    await clusters.get(MAIN_STORAGE_KEY).store.identity();
  } catch (error) {
    if (!(error instanceof Fault) || error.reason !== 'redis_owned') return;
    await clusters.close();
    throw error;
  }
}
