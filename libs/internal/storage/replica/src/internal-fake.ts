/** For the tests of ringwatch's own packages. This entry point carries no compatibility promise. */
export { PartitionBench } from './fake-partition.ts';
export { DISCARDED_SAMPLES, FakeTarget, makeLocal } from './fake-target.ts';
export { MemoryLog } from './log/memory-log.ts';
