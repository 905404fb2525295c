import type { Metrics } from './metrics.ts';

/**
 * Exports the hits, misses and size of a cache as `ringwatch_NAME_cache_…`.
 * @param items what the hits and misses count, as the subject of a sentence.
 * @param read returns undefined if the cache is off.
 */
export function publishCacheUsage(
  metrics: Pick<Metrics, 'counter' | 'gauge'>,
  name: string,
  items: string,
  read: () => { readonly hits: number; readonly misses: number; readonly bytes: number } | undefined,
): void {
  const [prefix, cache] = [`ringwatch_${name}_cache`, `the ${name} cache`];
  metrics.counter(`${prefix}_hits_total`, `${items} served from ${cache}`, [], () => read()?.hits ?? 0);
  metrics.counter(`${prefix}_misses_total`, `${items} not found in ${cache}`, [], () => read()?.misses ?? 0);
  metrics.gauge(`${prefix}_bytes`, `Estimated size of ${cache}`, [], () => read()?.bytes ?? 0);
}
