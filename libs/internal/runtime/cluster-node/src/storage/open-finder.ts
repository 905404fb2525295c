/** Connects the search for stored hosts to the broker's stores and its data directory. */
import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { replaceFile } from '@ringwatch/kernel/system';
import type { MetricsStore } from '@ringwatch/metrics-store';
import { MAIN_CLUSTER, packedTierOf } from '@ringwatch/partition';
import { HostFinder, type HostFinderOptions } from '../hosting/host-finder.ts';
import type { OpenedStores } from './open-stores.ts';
import type { StorageOptions } from './storage-options.ts';

/** This empty file exists from the bootstrap of a cluster until its stores have been searched. */
const SEARCH_FILE = 'host-search';

interface FinderParts extends Pick<HostFinderOptions, 'partitions' | 'writes' | 'restartedAtMs'> {
  readonly stores: Pick<OpenedStores, 'current' | 'clusters' | 'blocks' | 'shared'>;
  /** A migration adds the hosts itself, with their reports in order. */
  readonly isMigrating: () => boolean;
}

/** Call it before any step that may refuse the first start. */
export async function recordNewLog({ config, membership }: StorageOptions): Promise<void> {
  const isMigrated = membership.founding.members.some(({ isMigrating }) => isMigrating === true);
  if (membership.hasBootstrapped && !isMigrated) await replaceFile(join(config.dataDir, SEARCH_FILE), '');
}

export function openFinder(parts: FinderParts, { config, clock, logger }: StorageOptions): HostFinder {
  const { partitions, isMigrating } = parts;
  const { current, clusters, blocks, shared } = parts.stores;
  const listStores = (): readonly MetricsStore[] => {
    const { store } = current();
    if (clusters === undefined || store.kind === 'embedded') return [store];
    const routed = [...partitions.local.values()].flatMap(({ replica }) => replica.state.routes.tiers);
    const tiers = new Set([MAIN_CLUSTER, packedTierOf(MAIN_CLUSTER), ...routed]);
    return Array.from(tiers, (tier) => clusters.get(tier).store);
  };
  const path = join(config.dataDir, SEARCH_FILE);
  return new HostFinder({
    ...parts,
    stores: () => (isMigrating() ? [] : listStores()),
    blocks,
    takeOver: (partition) => shared.takeOver(partition),
    isNewCluster: existsSync(path),
    onSearched: () => rm(path, { force: true }),
    clock,
    logger,
  });
}
