/** `nx run raft-node:simulate`: many runs of a Raft cluster; see `simulateSeeds`. */
import { systemClock } from '@ringwatch/kernel/system';
import { simulateSeeds } from '../simulate-seeds.ts';
import { simulateRaft, type SimulationCounters } from './simulate-raft.ts';

await simulateSeeds({
  url: import.meta.url,
  simulate: (seed) => simulateRaft({ seed, clock: systemClock }),
  needed: [
    'elections',
    'truncations',
    'snapshotInstalls',
    'configurationChanges',
    'tornWrites',
    'oneWayCuts',
    'kills',
    'killsAfterFailedSync',
    'evictions',
    'fullDisks',
    'sharedLogs',
    'leftDown',
  ] satisfies (keyof SimulationCounters)[],
});
