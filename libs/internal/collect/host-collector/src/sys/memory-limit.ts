/**
 * The memory limit of a guest, such as a container, whose `/proc/meminfo` describes its host. A guest mounts
 * its own cgroup as the root of the hierarchy. The true root has no limit.
 */
import { existsSync } from 'node:fs';
import type { SlowSource } from '../extra/extra-source.ts';
import type { HostPaths } from '../host-paths.ts';
import { Samples } from '../proc/samples.ts';
import { readText } from '../read-text.ts';

/** The files of cgroup v2 and v1, and the fields of `memory.stat` that the kernel can reclaim. */
const LAYOUTS = [
  {
    folder: 'fs/cgroup',
    limit: 'memory.max',
    usage: 'memory.current',
    cache: /^(?:inactive_file|active_file|slab_reclaimable) (\d+)$/gm,
  },
  {
    folder: 'fs/cgroup/memory',
    limit: 'memory.limit_in_bytes',
    usage: 'memory.usage_in_bytes',
    cache: /^total_(?:inactive_file|active_file) (\d+)$/gm,
  },
];
/** cgroup v1 expresses "no limit" as a number close to 2^63. */
const LIMIT_BYTES_MAX = 2 ** 62;

export function memoryLimitSource({ sys }: HostPaths): SlowSource {
  return {
    periodMs: 10_000,
    async read() {
      const samples = new Samples();
      const layout = LAYOUTS.find(({ folder, limit }) => existsSync(`${sys}/${folder}/${limit}`));
      if (layout === undefined) return samples;
      const readFile = (name: string): string => readText(`${sys}/${layout.folder}/${name}`);
      const limitBytes = Number.parseInt(readFile(layout.limit), 10);
      if (Number.isNaN(limitBytes) || limitBytes > LIMIT_BYTES_MAX) return samples;
      let cacheBytes = 0;
      for (const [, bytes] of readFile('memory.stat').matchAll(layout.cache)) cacheBytes += Number(bytes);
      const usageBytes = Number.parseInt(readFile(layout.usage), 10);
      samples.add('memory_limit_bytes', limitBytes);
      samples.add('memory_limit_used_bytes', Math.max(0, usageBytes - cacheBytes));
      return samples;
    },
  };
}
