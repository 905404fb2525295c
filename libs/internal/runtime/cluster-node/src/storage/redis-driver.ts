import { MAIN_STORAGE_KEY } from '@ringwatch/config-store';
import { StorageClusters } from '@ringwatch/metrics-store';
import { redisTargetParts } from '@ringwatch/sealing';
import type { StoreDriver } from './store-driver.ts';

/** @param url the address of the main storage cluster. */
export function redisDriver(url: string): StoreDriver {
  return {
    kind: 'redis',
    async open({ config, settings, clock, logger }) {
      const { credentialsDir, redisCodec: codec, historyWindowSeconds: windowSeconds } = config;
      const clusters = new StorageClusters({
        url,
        credentialsDir,
        codec,
        windowSeconds,
        settings,
        clock,
        logger,
      });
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
