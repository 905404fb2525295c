/** For the tests of ringwatch's own packages. This entry point carries no compatibility promise. */
export { FakeTarget } from './fake-target.ts';
export { adaptTarget } from './legacy/adapt-target.ts';
export { partsOf } from './legacy/replica.ts';
export { MemoryLog } from './log/memory-log.ts';
