/**
 * `nx run cluster:simulate`: simulates many clusters with changing membership; see `simulateSeeds`.
 * `nx run cluster:simulate-large` sets `CLUSTER_SCENARIO=large`, for 50 brokers and 256 partitions.
 */
import { env } from 'node:process';
import { systemClock } from '@ringwatch/kernel/system';
import { simulateSeeds } from '../simulate-seeds.ts';
import { LARGE_SCENARIO } from './scenario.ts';
import { simulateCluster } from './simulate-cluster.ts';

const scenario = env['CLUSTER_SCENARIO'] === 'large' ? LARGE_SCENARIO : undefined;
const MOVES = ['joins', 'promotions', 'maps', 'drops', 'moveCrashes', 'writes', 'completeReads'];
const OTHERS = ['leaves', 'away', 'lost', 'replaced', 'reweights', 'rests', 'finalised', 'returns'];

await simulateSeeds({
  url: import.meta.url,
  simulate: (seed) => simulateCluster({ seed, clock: systemClock, scenario }),
  needed: scenario === undefined ? [...MOVES, ...OTHERS, 'partialReads', 'operations'] : MOVES,
  neededRatio: 0.1,
});
