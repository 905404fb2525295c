/** What V8 can be told of memory: of how much a process at rest takes, and of when it is collected. */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** Above this a full collection takes too long to be worth it. */
const COLLECTED_HEAP_BYTES_MAX = 128 * 1024 * 1024;

/**
 * Gives back what only starting needed: a young generation that grew while modules were loaded, and what they
 * left. V8 does so by itself, but only in a process that is idle, not in one with a report a second. 10 to 20
 * MB of 120, for 50 to 100 ms before anything is served.
 */
export function releaseStartMemory(): void {
  if (process.memoryUsage().heapUsed > COLLECTED_HEAP_BYTES_MAX) return;
  setFlagsFromString('--expose-gc');
  // Now and then it is missing all the same: it is no reason not to start.
  const collect = runInNewContext('globalThis.gc') as ((options: object) => void) | undefined;
  setFlagsFromString('--no-expose-gc');
  collect?.({ type: 'major', execution: 'sync', flavor: 'last-resort' });
}

/**
 * Prefers memory to speed from here on: no optimizing compilers, small heap steps. For a process that does
 * little: about 10 MB of 80.
 */
export function preferMemory(): void {
  for (const flag of ['--optimize-for-size', '--no-opt', '--no-maglev', '--no-sparkplug']) {
    setFlagsFromString(flag);
  }
}

/**
 * Prefers speed to memory from here on: the heap may double before it is collected as a whole, which takes
 * half of the time for 50 to 100 ms. Left alone V8 begins that for each megabyte that stays, in a broker with
 * 5,000 reports a second every other second. Buffers count as a part of the heap: else each 64 MB of new
 * ones begin a collection, under full load more than one a second.
 *
 * Every object begins young. Left alone V8 sees that the reports of a summary live long, and from then on
 * makes those of each query old as well: a long read then takes half as long again.
 */
export function preferSpeed(): void {
  setFlagsFromString('--heap-growing-percent=100');
  setFlagsFromString('--no-allocation-site-pretenuring');
  // An older V8 would print that it does not know this one.
  if (Number.parseInt(process.versions.node, 10) >= 24)
    setFlagsFromString('--external-memory-accounted-in-global-limit');
}
