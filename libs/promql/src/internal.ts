/** For ringwatch's own packages. This entry point carries no compatibility promise. */
export { derivedOf, markReused } from './reused-labels.ts';
export { programSizeOf } from './matcher.ts';
