/** V8 tuning for a process's idle memory and garbage collection. */
import { executionAsyncResource } from 'node:async_hooks';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { trimAllocator } from './trim-allocator.ts';

/** Above this a full collection takes too long to be worth it. */
const COLLECTED_HEAP_BYTES_MAX = 128 * 1024 * 1024;
/** Objects that keep their hidden classes alive. */
const retained = new Set<object>();

/**
 * Releases the memory that only startup needed: garbage from loading modules, and the enlarged young
 * generation. V8 does this only in an idle process, and one report per second prevents it. It frees 10 to 20
 * MB of 120 MB and takes 50 to 100 ms before the first request.
 */
export function releaseStartMemory(): void {
  if (process.memoryUsage().heapUsed <= COLLECTED_HEAP_BYTES_MAX) releaseMemory();
}

/** Collects and compacts the heap of this thread, which pauses meanwhile. */
export function releaseMemory(): void {
  setFlagsFromString('--expose-gc');
  // `gc` is occasionally missing despite the flag, which must not prevent startup.
  const collect = runInNewContext('globalThis.gc') as ((options: object) => void) | undefined;
  setFlagsFromString('--no-expose-gc');
  collect?.({ type: 'major', execution: 'sync', flavor: 'last-resort' });
  trimAllocator();
}

/**
 * Tunes V8 for memory: no optimizing compilers, and small heap growth steps. This saves about 10 MB of 80 MB
 * in a mostly idle process.
 */
export function preferMemory(): void {
  for (const flag of ['--optimize-for-size', '--no-opt', '--no-maglev']) {
    setFlagsFromString(flag);
  }
}

/** Reverses {@link preferMemory}. */
export function enableCompilers(): void {
  for (const flag of ['--no-optimize-for-size', '--opt', '--maglev']) setFlagsFromString(flag);
}

/**
 * Tunes V8 for throughput.
 *
 * - The heap may double before a full collection, which takes half of the CPU time for 50 to 100 ms. By
 *   default V8 starts one per retained megabyte: every other second at 5,000 reports per second.
 * - Buffers count towards the heap limit. Otherwise every 64 MB of new buffers starts a collection, more than
 *   once a second under full load.
 * - Pretenuring is off. Otherwise V8 sees that a summary's reports are long-lived and allocates every query's
 *   reports in the old generation too, which makes long reads 50% slower.
 * - A function must run ten times longer before TurboFan compiles it. Maglev's code serves periodic tasks
 *   and rules well, and compiling them again costs about as much as running them.
 */
export function preferSpeed(): void {
  retainTickClass();
  setFlagsFromString('--heap-growing-percent=100');
  setFlagsFromString('--no-allocation-site-pretenuring');
  setFlagsFromString('--external-memory-accounted-in-global-limit');
  setFlagsFromString('--invocation-count-for-turbofan=30000');
}

/**
 * Retains one of the objects that `process.nextTick` creates. A full collection otherwise frees their hidden
 * class, after which V8 builds each of them in its runtime, seven times slower. Streams create several per
 * message.
 */
function retainTickClass(): void {
  process.nextTick(() => retained.add(executionAsyncResource()));
}
