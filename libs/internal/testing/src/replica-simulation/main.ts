/** `nx run replica:simulate`: many runs of a partition with three replicas; see `simulateSeeds`. */
import { simulateSeeds } from '../simulate-seeds.ts';
import type { ReplicaCounters } from './replica-counters.ts';
import { simulateReplica } from './simulate-replica.ts';

await simulateSeeds({
  url: import.meta.url,
  simulate: (seed) => simulateReplica({ seed }),
  needed: [
    'outages',
    'identityChanges',
    'snapshotInstalls',
    'trimsBySize',
    'leaderChanges',
    'lateReports',
    'duplicates',
    'conflicts',
    'deletions',
    'seriesDeletions',
    'refilledReports',
    'deletedSamples',
    'clockLeaps',
    'unreadableLogs',
    'routeChanges',
    'roundedReports',
    'carriedReports',
    'samples',
    'outdatedGroups',
    'carriedSamples',
    'freedSeries',
    'completeSampleScans',
  ] satisfies (keyof ReplicaCounters)[],
  neededRatio: 0.1,
});
