/** For ringwatch's own packages. This entry point carries no compatibility promise. */
export type { SeriesRange } from './concurrent-writers.ts';
export { OtlpReceiver } from './receiver.ts';
