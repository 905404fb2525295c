/**
 * Sizes the heaps of a server by its load. V8 doubles a young generation whenever enough objects have
 * survived, so any steady load takes it to 128 MiB, and it returns memory only in an idle process.
 */
import { PerformanceObserver } from 'node:perf_hooks';
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { alignedDelayMs, type Clock } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { trimAllocator } from './trim-allocator.ts';

const SAMPLE_MS = 1_000;
const TRIM_EVERY_MS = 10_000;
/** The load, in cores, from which a process is busy. */
const BUSY_LOAD = 0.5;
/** The consecutive samples after which a process is busy. A periodic task or a page load is shorter. */
const BUSY_SAMPLES = 2;
/**
 * The load and the consecutive samples after which the young generation may reach V8's limit. The requests
 * of a large fleet are in flight together, and would outlive a small generation. A flush is shorter.
 */
const SUSTAINED = { load: 0.25, samples: 30 };
/** Until then it stops growing at this size. It may double once more before the next sample. */
const YOUNG_BYTES = 16 * 1024 * 1024;
/**
 * The collections in each of some consecutive samples after which a quiet process enlarges its young
 * generation. A request that waits for a commit would otherwise survive into the old generation.
 */
const CRAMPED = { collections: 3, samples: 5 };
/** The mode that begins this many samples after the process was last busy. */
const AFTER_BUSY: Readonly<Record<number, HeapMode>> = { 10: 'quiet', 120: 'shrinking', 150: 'quiet' };

/**
 * V8 reads these flags at each collection, in all threads. A busy heap may double before a full collection,
 * which takes half of the CPU time for 50 to 100 ms. The collections that shrink a heap also discard
 * optimized code, so that mode is brief.
 */
const FLAGS = {
  growing: '--no-optimize-for-size --semi-space-growth-factor=2 --heap-growing-percent=100',
  busy: '--no-optimize-for-size --semi-space-growth-factor=1 --heap-growing-percent=100',
  quiet: '--no-optimize-for-size --semi-space-growth-factor=1 --heap-growing-percent=40',
  cramped: '--no-optimize-for-size --semi-space-growth-factor=2 --heap-growing-percent=40',
  shrinking: '--optimize-for-size',
};

export type HeapMode = keyof typeof FLAGS;

/**
 * @param youngBytes 0 suits a process whose garbage is mostly buffers, which only frequent minor collections
 *   free cheaply.
 * @returns a function that stops it.
 */
export function governHeaps(youngBytes = YOUNG_BYTES): () => void {
  // Waking helper threads for a minor collection costs more CPU than they save.
  setFlagsFromString('--no-parallel-scavenge');
  let collections = 0;
  const observer = new PerformanceObserver((list) => (collections += list.getEntries().length));
  observer.observe({ type: 'gc' });
  const meters: HeapMeters = {
    readLoad: loadMeter(),
    countCollections: () => collections,
    isYoungSmall: () => readYoungBytes() < youngBytes,
  };
  const stop = followLoad(systemClock, meters, (mode) => setFlagsFromString(FLAGS[mode]));
  let stopTrims = systemClock.after(TRIM_EVERY_MS, function trim() {
    trimAllocator();
    stopTrims = systemClock.after(alignedDelayMs(systemClock, TRIM_EVERY_MS), trim);
  });
  return () => {
    observer.disconnect();
    stopTrims();
    stop();
  };
}

interface HeapMeters {
  /** Returns the cores used since its previous call. */
  readonly readLoad: () => number;
  /** Returns the total number of collections in the main thread. */
  readonly countCollections: () => number;
  readonly isYoungSmall: () => boolean;
}

export function followLoad(
  clock: Clock,
  { readLoad, countCollections, isYoungSmall }: HeapMeters,
  enter: (mode: HeapMode) => void,
): () => void {
  let mode: HeapMode = 'quiet';
  let streak = 0;
  let sustainedStreak = 0;
  let crampedStreak = 0;
  let collections = 0;
  let sinceBusy = Infinity;
  const isSustained = (): boolean => sustainedStreak >= SUSTAINED.samples;
  const busyMode = (): HeapMode => (isSustained() || isYoungSmall() ? 'growing' : 'busy');
  const nextMode = (): HeapMode => {
    if (sinceBusy === 0) return busyMode();
    const next = AFTER_BUSY[sinceBusy] ?? mode;
    if (next === 'growing') return busyMode();
    if (next !== 'quiet' && next !== 'cramped') return next;
    return crampedStreak >= CRAMPED.samples && isYoungSmall() ? 'cramped' : 'quiet';
  };
  const sample = (): void => {
    const load = readLoad();
    streak = load >= BUSY_LOAD ? streak + 1 : 0;
    sustainedStreak = load >= SUSTAINED.load ? sustainedStreak + 1 : 0;
    sinceBusy = streak >= BUSY_SAMPLES || isSustained() ? 0 : sinceBusy + 1;
    crampedStreak = countCollections() - collections >= CRAMPED.collections ? crampedStreak + 1 : 0;
    collections = countCollections();
    const next = nextMode();
    if (next !== mode) enter(next);
    mode = next;
    stop = clock.after(alignedDelayMs(clock, SAMPLE_MS), sample);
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

function readYoungBytes(): number {
  return getHeapSpaceStatistics().find(({ space_name: name }) => name === 'new_space')?.space_size ?? 0;
}
