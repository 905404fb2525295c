import { randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { seedList } from '../../../../../../tools/services/seeds.mjs';

export type Choose = <T>(choices: readonly T[]) => T;

export const SEEDS = seedList('SCRAPE_SEEDS', { quick: 1, full: 8 });

export function seededChoice(seed: number): Choose {
  const random = new SeededRandom(seed);
  return (choices) => choices[randomBelow(random, choices.length)] as never;
}
