/**
 * Parses `/proc/meminfo` (proc_meminfo(5)) into memory and swap sizes in bytes.
 *
 * Kernels before 3.14 omit `MemAvailable`, and some containers report more than the total. Available memory
 * is then estimated from free and reclaimable memory, and `memory_available_estimated` is set.
 *
 * A value above the total, such as the 18446744073709551612 kB of an underflowed counter, is omitted. Free
 * swap above the swap total, which some containers report, is clamped to the total.
 */
import { fieldsOf, type Samples } from './samples.ts';

const NAMES: Readonly<Record<string, string>> = {
  'MemTotal:': 'memory_total_bytes',
  'MemFree:': 'memory_free_bytes',
  'Cached:': 'memory_cached_bytes',
  'Buffers:': 'memory_buffers_bytes',
  'SwapTotal:': 'swap_total_bytes',
  'SwapFree:': 'swap_free_bytes',
};

export function addMeminfo(text: string, samples: Samples): void {
  const bytes = new Map<string, number>();
  for (const [label = '', amount, unit] of fieldsOf(text))
    if (unit === 'kB' && !bytes.has(label)) bytes.set(label, Number(amount) * 1_024);
  const total = bytes.get('MemTotal:') ?? Number.NaN;
  const swap = bytes.get('SwapTotal:') ?? Number.NaN;
  for (const label of ['MemFree:', 'Cached:', 'Buffers:', 'SReclaimable:', 'Shmem:'])
    if ((bytes.get(label) ?? 0) > total) bytes.delete(label);
  if ((bytes.get('SwapFree:') ?? 0) > swap) bytes.set('SwapFree:', swap);
  for (const [label, name] of Object.entries(NAMES)) samples.add(name, bytes.get(label) ?? Number.NaN);
  const available = bytes.get('MemAvailable:') ?? Number.NaN;
  if (available >= 0 && !(available > total)) {
    samples.add('memory_available_bytes', available);
    return;
  }
  const estimate = estimateOf(bytes);
  if (!(estimate >= 0 && total >= 0)) return;
  samples.add('memory_available_bytes', Math.min(estimate, total));
  samples.add('memory_available_estimated', 1);
}

/** Returns free plus reclaimable memory. Shared memory counts as cached, but cannot be reclaimed. */
function estimateOf(bytes: ReadonlyMap<string, number>): number {
  const of = (label: string): number => bytes.get(label) ?? 0;
  const cached = Math.max(0, of('Cached:') + of('SReclaimable:') - of('Shmem:'));
  return (bytes.get('MemFree:') ?? Number.NaN) + of('Buffers:') + cached;
}
