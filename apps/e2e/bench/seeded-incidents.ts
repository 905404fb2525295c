/** Generates noisy series of mixed kinds and scales, and incidents in them. */
import { randomBelow, type Random } from '@ringwatch/kernel';

export const INTERVAL_SECONDS = 15;
/** One hour. */
export const BASELINE_SAMPLES = 240;
/** 15 minutes. */
export const RANGE_SAMPLES = 60;
export const INCIDENTS = ['step', 'ramp', 'spike', 'stall'] as const;
export type Incident = (typeof INCIDENTS)[number];

export interface Signal {
  readonly isCounter: boolean;
  /** A gauge's values, or a counter's increase in each interval. */
  readonly values: readonly number[];
}

interface Family {
  readonly isCounter: boolean;
  /** True if its series change at most samples, so that they can stall. */
  readonly isActive: boolean;
  /** Returns the generator of one series, which is called for each sample in order. */
  create(random: Random): (sample: number) => number;
}

const SAMPLES = BASELINE_SAMPLES + RANGE_SAMPLES;

const FAMILIES: readonly Family[] = [
  { isCounter: false, isActive: true, create: utilisation },
  { isCounter: false, isActive: true, create: wave },
  { isCounter: false, isActive: true, create: randomWalk },
  { isCounter: false, isActive: true, create: sawtooth },
  { isCounter: false, isActive: true, create: heavyTail },
  { isCounter: false, isActive: false, create: () => () => 1 },
  { isCounter: true, isActive: true, create: requests },
  { isCounter: true, isActive: true, create: heavyTail },
  { isCounter: true, isActive: false, create: periodicJob },
  { isCounter: true, isActive: false, create: rareErrors },
];

export function createBackground(random: Random): Signal {
  return createSignal(random, FAMILIES);
}

/**
 * A step or ramp reaches 4 to 20 standard deviations of its series, and a spike 8 to 40 for 30 to 90 s.
 * A lasting incident begins up to 90 s before the range, or within its first nine minutes.
 */
export function createIncident(random: Random, incident: Incident): Signal {
  const families = FAMILIES.filter(({ isActive }) => isActive || incident !== 'stall');
  const { isCounter, values } = createSignal(random, families);
  // A constant has no deviation, so 2 % of its value, or one event, stands in.
  const isConstant = values.every((value) => value === values[0]);
  const unit = isConstant ? 0.02 * mean(values) || 1 : deviation(values);
  const size = unit * logUniform(random, 4, 20) * (incident === 'spike' ? 2 : 1);
  const falls = size < Math.min(...values) && random.next() < 0.5;
  const shift = falls ? -size : size;
  const onset =
    BASELINE_SAMPLES + (incident === 'spike' ? randomBelow(random, 54) : randomBelow(random, 42) - 6);
  const spikeEnd = onset + 2 + randomBelow(random, 5);
  const disturb = (value: number, sample: number): number => {
    switch (incident) {
      case 'step':
        return value + shift;
      case 'ramp':
        return value + (shift * (sample + 1 - onset)) / (SAMPLES - onset);
      case 'spike':
        return sample < spikeEnd ? value + shift : value;
      case 'stall':
        return isCounter ? 0 : (values[onset] as number);
    }
  };
  return {
    isCounter,
    values: values.map((value, sample) => (sample < onset ? value : disturb(value, sample))),
  };
}

/** Returns the samples that an exporter would expose. One counter in twenty is reset once. */
export function toSamples(random: Random, { isCounter, values }: Signal): readonly number[] {
  if (!isCounter) return values;
  const resetAt = randomBelow(random, 20 * SAMPLES);
  let total = 10_000 * mean(values);
  return values.map((increase, sample) => {
    total = sample === resetAt ? increase : total + increase;
    return Math.floor(total);
  });
}

export function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}

export function deviation(values: readonly number[]): number {
  const centre = mean(values);
  return Math.sqrt(mean(values.map((value) => (value - centre) ** 2)));
}

function createSignal(random: Random, families: readonly Family[]): Signal {
  const family = families[randomBelow(random, families.length)] as Family;
  const { isCounter } = family;
  const scale = family.create === rareErrors ? 1 : logUniform(random, isCounter ? 10 : 1e-3, 1e9);
  const next = family.create(random);
  return { isCounter, values: Array.from({ length: SAMPLES }, (_, sample) => scale * next(sample)) };
}

/** Noise of 1 to 20 % that is correlated in time. */
function utilisation(random: Random): () => number {
  const memory = 0.95 * random.next();
  const spread = logUniform(random, 0.01, 0.2);
  let state = normal(random);
  return () => {
    state = memory * state + Math.sqrt(1 - memory ** 2) * normal(random);
    return Math.max(0, 1 + spread * state);
  };
}

/** A cycle of 5 minutes to a day. A long cycle looks like a trend. */
function wave(random: Random): (sample: number) => number {
  const period = logUniform(random, 20, 5_760);
  const phase = random.next();
  return (sample) => 1 + 0.4 * Math.sin(2 * Math.PI * (phase + sample / period)) + 0.02 * normal(random);
}

function requests(random: Random): (sample: number) => number {
  const demand = wave(random);
  const noise = utilisation(random);
  return (sample) => demand(sample) * noise();
}

function randomWalk(random: Random): () => number {
  const stride = logUniform(random, 0.0005, 0.01);
  let state = 1;
  return () => {
    state += stride * normal(random);
    return state;
  };
}

/** A heap between garbage collections. */
function sawtooth(random: Random): (sample: number) => number {
  const period = logUniform(random, 4, 120);
  const phase = random.next();
  return (sample) => 1 + ((phase + sample / period) % 1) + 0.02 * normal(random);
}

/** Log-normal latencies or bursts of traffic. */
function heavyTail(random: Random): () => number {
  const sigma = 0.2 + 0.8 * random.next();
  return () => Math.exp(sigma * normal(random));
}

/** A burst every 5 to 60 minutes. */
function periodicJob(random: Random): (sample: number) => number {
  const period = Math.round(logUniform(random, 20, 240));
  const phase = randomBelow(random, period);
  return (sample) => ((sample + phase) % period < 3 ? 0.5 + random.next() : 0);
}

function rareErrors(random: Random): () => number {
  const chance = logUniform(random, 0.001, 0.1);
  return () => (random.next() < chance ? 1 + randomBelow(random, 3) : 0);
}

function normal(random: Random): number {
  return Math.sqrt(-2 * Math.log(1 - random.next())) * Math.cos(2 * Math.PI * random.next());
}

function logUniform(random: Random, min: number, max: number): number {
  return min * (max / min) ** random.next();
}
