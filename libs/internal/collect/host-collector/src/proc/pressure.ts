/** Parses a file of `/proc/pressure`: the time for which some or all runnable tasks waited for a resource. */
import type { Samples } from './samples.ts';

export const PRESSURE_RESOURCES = ['cpu', 'memory', 'io'] as const;

export function addPressure(resource: string, text: string, samples: Samples): void {
  for (const [, kind = '', microseconds] of text.matchAll(/^(some|full) .*total=(\d+)$/gm)) {
    // The kernel defines no `full` CPU pressure for the whole machine, and prints zero.
    if (resource === 'cpu' && kind === 'full') continue;
    samples.add('pressure_stall_seconds_total', Number(microseconds) / 1e6, { resource, kind });
  }
}
