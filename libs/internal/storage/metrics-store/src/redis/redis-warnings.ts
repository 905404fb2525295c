/** Describes the storage clusters that may lose history, will soon refuse it, or cannot keep blocks. */
import type { ClusterServers } from '../policy/storage-clusters.ts';
import type { MemoryForecast } from './memory-trend.ts';
import { canSeal, checkFitness, SEALING_FULLNESS_MAX } from './redis-fitness.ts';

const UNSEALED = '. Until then, history is not sealed into blocks, so long ranges are slow to query';

export function listRedisWarnings(
  probes: readonly ClusterServers[],
  forecasts: readonly MemoryForecast[],
): string[] {
  return probes.flatMap(({ cluster, servers = [] }) => {
    const isSealing = canSeal(servers);
    const findings = isSealing ? [] : checkFitness(servers).filter(({ check }) => check !== 'capacity');
    const forecast = forecasts.find((one) => one.cluster === cluster);
    const details = [...findings.map(({ detail }) => detail), ...describeMemory(forecast)];
    if (details.length === 0) return [];
    return `Redis of storage cluster "${cluster}": ${details.join('; ')}${isSealing ? '' : UNSEALED}`;
  });
}

function describeMemory({ used = 0, daysLeft }: Partial<MemoryForecast> = {}): string[] {
  if (used < SEALING_FULLNESS_MAX && daysLeft === undefined) return [];
  const end = daysLeft ? `, and will be full in about ${Math.ceil(daysLeft)} day(s)` : '';
  const remedy = 'raise maxmemory, add memory, or shorten the retention and run ringwatch retention apply';
  return [`a primary uses ${Math.round(100 * used)}% of its memory${end}; ${remedy}`];
}
