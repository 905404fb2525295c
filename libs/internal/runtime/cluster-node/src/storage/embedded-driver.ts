import { mkdir } from 'node:fs/promises';
import { Semaphore } from '@ringwatch/kernel';
import { adoptMarks, EmbeddedLifetimes, EmbeddedStore, WRITES_MAX } from '@ringwatch/metrics-store';
import { measureDiskShare, SealedStore } from '@ringwatch/sealing';
import type { StoreDriver } from './store-driver.ts';

export function embeddedDriver(folder: string): StoreDriver {
  return {
    kind: 'embedded',
    async open(context) {
      const { config, settings, before, clock, logger, workerUrls, onBroken, onCorrupt } = context;
      await mkdir(folder, { recursive: true });
      const store = await EmbeddedStore.open({
        folder,
        clock,
        logger,
        onBroken,
        windowSeconds: config.historyWindowSeconds,
        bytesMax: config.storeBytesMax,
        workerUrl: workerUrls.pack,
      });
      if (before !== undefined) adoptMarks(store, before, context.clusterId);
      const measureDisk = () => {
        const brokers = context.countBrokersOnDisk();
        return measureDiskShare(folder, brokers, context.logLimit.ownBytes(brokers));
      };
      const sealed = await SealedStore.open({
        store,
        partitionCount: context.partitions,
        guards: context.guards,
        workerUrl: workerUrls.block,
        retentionMs: (hostId) => settings.historyRetentionMsOf(hostId),
        onCorrupt,
        measureDisk: config.storeBytesMax === undefined ? measureDisk : undefined,
      });
      const slots = new Semaphore(WRITES_MAX);
      return {
        store,
        sealed,
        targetParts: (scope) => sealed.targetParts(slots, scope),
        lifetimesOf: () => new EmbeddedLifetimes(store.parts.tables),
        close: async () => {
          await sealed.stop();
          await store.close();
        },
      };
    },
  };
}
