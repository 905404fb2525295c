/** `nx run cluster:simulate`: simulates many clusters with changing membership; see `simulateSeeds`. */
import { systemClock } from '@ringwatch/kernel/system';
import { simulateSeeds } from '../simulate-seeds.ts';
import { simulateCluster } from './simulate-cluster.ts';

await simulateSeeds({
  url: import.meta.url,
  simulate: (seed) => simulateCluster({ seed, clock: systemClock }),
  needed: [
    'joins',
    'leaves',
    'away',
    'lost',
    'replaced',
    'reweights',
    'rests',
    'promotions',
    'maps',
    'operations',
  ],
  neededRatio: 0.1,
});
