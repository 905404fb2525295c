/** Finds the Redis server with the newest data. The other servers replace their data with its data. */
import { existsSync, readFileSync } from 'node:fs';
import { REDIS_CONFIG_FILE } from './redis-plan.ts';
import { REDIS_NAMES, SENTINEL_NAMES, servicesPath, type ServicesState } from './services-state.ts';

/** Redis 7 has a folder, and Redis 6.2 a file. */
const APPEND_ONLY_PATHS = ['appendonlydir', 'appendonly.aof'];

interface SentinelView {
  readonly epoch: number;
  readonly primary: string;
}

/** @throws if the primary has lost its files, and would empty a replica that still has data. */
export function findLastPrimary(data: string, state: ServicesState | undefined): string {
  const views = SENTINEL_NAMES.flatMap((name) => readSentinelView(data, name, state) ?? []);
  const [newest] = views.toSorted((a, b) => b.epoch - a.epoch);
  const primary = newest?.primary ?? state?.primary ?? 'redis';
  const hasData = (name: string): boolean =>
    APPEND_ONLY_PATHS.some((path) => existsSync(servicesPath(data, name, path)));
  const survivor = REDIS_NAMES.find(hasData);
  if (survivor === undefined || hasData(primary)) return primary;
  throw new Error(
    `cannot start Redis: the primary's folder ${servicesPath(data, primary)} has no data. ` +
      `Replace it with a copy of ${servicesPath(data, survivor)}, or delete the replicas' folders too.`,
  );
}

/** A Sentinel syncs the new address and a higher epoch to its file before it announces a failover. */
function readSentinelView(data: string, name: string, state?: ServicesState): SentinelView | undefined {
  const path = servicesPath(data, name, REDIS_CONFIG_FILE);
  if (!existsSync(path)) return undefined;
  const text = readFileSync(path, 'utf8');
  const [, port = ''] = /^sentinel monitor \S+ \S+ (\d+)/m.exec(text) ?? [];
  const [, epoch = '0'] = /^sentinel config-epoch \S+ (\d+)/m.exec(text) ?? [];
  const primary = state?.namesByPort?.[port];
  return primary === undefined ? undefined : { epoch: Number(epoch), primary };
}
