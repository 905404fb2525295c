/**
 * Sizes the heaps of a server by its load. V8 doubles a young generation whenever enough objects have
 * survived, so any steady load takes it to 128 MiB, and it returns memory only in an idle process.
 */
import { setFlagsFromString } from 'node:v8';
import type { Clock } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';

const SAMPLE_MS = 1_000;
/** The load, in cores, from which a process is busy. */
const BUSY_LOAD = 0.5;
/** The consecutive samples that change the mode. A periodic task or a page load is shorter. */
const SAMPLES_UNTIL = { busy: 2, quiet: 10 };

/**
 * V8 reads these flags at each collection, in all threads. A busy heap may double before a full collection,
 * which takes half of the CPU time for 50 to 100 ms.
 */
const FLAGS = {
  busy: '--no-optimize-for-size --semi-space-growth-factor=2 --heap-growing-percent=100',
  quiet: '--optimize-for-size --semi-space-growth-factor=1 --heap-growing-percent=40',
};

export type HeapMode = keyof typeof FLAGS;

/** @returns a function that stops it. */
export function governHeaps(): () => void {
  return followLoad(systemClock, loadMeter(), (mode) => setFlagsFromString(FLAGS[mode]));
}

/** @param readLoad returns the cores used since its previous call. */
export function followLoad(
  clock: Clock,
  readLoad: () => number,
  enter: (mode: HeapMode) => void,
): () => void {
  let mode: HeapMode = 'quiet';
  let streak = 0;
  const sample = (): void => {
    const wanted = readLoad() >= BUSY_LOAD ? 'busy' : 'quiet';
    streak = wanted === mode ? 0 : streak + 1;
    if (streak === SAMPLES_UNTIL[wanted]) {
      mode = wanted;
      streak = 0;
      enter(mode);
    }
    stop = clock.after(SAMPLE_MS, sample);
  };
  let stop = clock.after(SAMPLE_MS, sample);
  enter(mode);
  return () => stop();
}

/** The event loop's utilization also counts, because a throttled process is busy with little CPU time. */
function loadMeter(): () => number {
  let cpu = process.cpuUsage();
  let loop = performance.eventLoopUtilization();
  return () => {
    const { user, system } = process.cpuUsage(cpu);
    const { active, idle } = performance.eventLoopUtilization(loop);
    cpu = process.cpuUsage();
    loop = performance.eventLoopUtilization();
    return Math.max((user + system) / 1_000, active) / (active + idle);
  };
}
