/** The share of memory that programs can still get. Reserved or reclaimable memory is no pressure. */
import {
  alertExpr,
  availableShareExpr,
  MEASURE_BY_ID,
  type Select,
  type Source,
  type SourceMetrics,
} from '@ringwatch/host-measures';

const ZFS_ARC = {
  agent: { size: 'zfs_arc_size_bytes', min: 'zfs_arc_min_bytes' },
  exporter: { size: 'node_zfs_arc_size', min: 'node_zfs_arc_c_min' },
};

/** `Hugetlb` covers all page sizes. Older kernels and collectors have only the pool of the default size. */
function hugePageBytes(select: Select, source: Source): string {
  if (source === 'exporter') {
    const pool = `${select('node_memory_HugePages_Total')} * ${select('node_memory_Hugepagesize_bytes')}`;
    return `(${select('node_memory_Hugetlb_bytes')} or ${pool})`;
  }
  const field = (metric: string, name: string): string =>
    `max without (field) (${select(metric, `field="${name}"`)})`;
  const pool = `${field('meminfo_huge_pages', 'Total')} * ${field('meminfo_bytes', 'Hugepagesize')}`;
  return `(${field('meminfo_bytes', 'Hugetlb')} or ${pool})`;
}

/**
 * Linux counts huge pages and ZFS's cache (ARC) as used, although the former are set aside and the latter
 * shrinks to its minimum on demand. A value that exceeds the total memory belongs to the host of a container.
 */
function writeShare({ names }: SourceMetrics, select: Select, source: Source): string {
  const [total = '', available = ''] = names.map((name) => select(name));
  const { size, min } = ZFS_ARC[source];
  const reclaimable = `clamp_min((${select(size)} < ${total}) - ${select(min)}, 0)`;
  const unreserved = `(${total} - ${hugePageBytes(select, source)} > 0 or ${total})`;
  return availableShareExpr(unreserved, `(${available} + ${reclaimable} or ${available})`);
}

/** One series per machine, whose `instance` is the host id. */
export const AVAILABLE_MEMORY_SHARE: string = alertExpr(MEASURE_BY_ID.memory, writeShare);
