/**
 * Load-balancing strategies. Each builds a function that runs for every request, allocates nothing, and does
 * not depend on time or health.
 *
 * Their distributions are tested by picker.spec.ts.
 */
import { randomBelow, type Random } from '@ringwatch/kernel';
import { HashRing } from '@ringwatch/hash-ring';

export const STRATEGIES = [
  'round-robin',
  'random',
  /** Round robin in proportion to the weights, evenly interleaved. */
  'weighted-round-robin',
  'weighted-random',
  /** The instance with the fewest in-flight calls. */
  'least-outstanding',
  /** Consistent hashing: a key maps to the same instance while that instance exists. */
  'ring',
] as const;
export type Strategy = (typeof STRATEGIES)[number];

export interface Candidate {
  readonly id: string;
  /** A candidate with weight 0 is picked only when there is no other. */
  readonly weight: number;
  /** Number of in-flight calls. */
  readonly outstanding: number;
}

/** Returns the index of the picked candidate. */
export type Pick = (key: string) => number;

/** @param candidates must not be empty. */
export function pickerOf(strategy: Strategy, candidates: readonly Candidate[], random: Random): Pick {
  const count = candidates.length;
  const isWeighted = candidates.some(({ weight }) => weight > 0);
  switch (strategy) {
    case 'random':
      return () => randomBelow(random, count);
    case 'weighted-round-robin':
      return isWeighted ? smoothWeighted(candidates) : roundRobin(count, random);
    case 'weighted-random':
      return isWeighted ? byWeight(candidates, random) : () => randomBelow(random, count);
    case 'least-outstanding':
      return leastOutstanding(candidates, random);
    case 'ring':
      return byKey(candidates);
    case 'round-robin':
      return roundRobin(count, random);
  }
}

/** Starts at a random index; otherwise every list update would send the next call to the first instance. */
function roundRobin(count: number, random: Random): Pick {
  let last = randomBelow(random, count);
  return () => (last = last + 1 < count ? last + 1 : 0);
}

/**
 * Smooth weighted round robin, as in nginx: each candidate gains its weight in credit, and the one with the
 * most credit is picked and loses the total weight.
 */
function smoothWeighted(candidates: readonly Candidate[]): Pick {
  const weights = Float64Array.from(candidates, ({ weight }) => weight);
  const credits = new Float64Array(weights.length);
  const total = weights.reduce((sum, weight) => sum + weight, 0);
  return () => {
    let best = 0;
    for (let i = 0; i < weights.length; i++) {
      credits[i] = (credits[i] as number) + (weights[i] as number);
      if ((credits[i] as number) > (credits[best] as number)) best = i;
    }
    credits[best] = (credits[best] as number) - total;
    return best;
  };
}

function byWeight(candidates: readonly Candidate[], random: Random): Pick {
  let sum = 0;
  const ends = Float64Array.from(candidates, ({ weight }) => (sum += weight));
  return () => {
    const point = random.next() * sum;
    let [low, high] = [0, ends.length - 1];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((ends[middle] as number) > point) high = middle;
      else low = middle + 1;
    }
    return low;
  };
}

function leastOutstanding(candidates: readonly Candidate[], random: Random): Pick {
  const next = roundRobin(candidates.length, random);
  return () => {
    // Ties rotate; otherwise an idle service would always use the same instance.
    const first = next('');
    let best = first;
    for (let i = first + 1; i < first + candidates.length; i++) {
      const at = i < candidates.length ? i : i - candidates.length;
      if ((candidates[at] as Candidate).outstanding < (candidates[best] as Candidate).outstanding) best = at;
    }
    return best;
  };
}

function byKey(candidates: readonly Candidate[]): Pick {
  const places = new Map(candidates.map(({ id }, place) => [id, place]));
  const ring = HashRing.of(candidates.map(({ id }) => ({ id })));
  return (key) => places.get(ring.ownerOf(key).id) as number;
}
