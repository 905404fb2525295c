/** For ringwatch's own packages. This entry point carries no compatibility promise. */
export { TOMBSTONE_BASE } from './group/tombstone.ts';
export { SimulatedCrash, SimulatedLogDisk, type SimulatedLogDiskOptions } from './wal/simulated-log-disk.ts';
export { NO_SYNCS } from './wal/sync-timer.ts';
