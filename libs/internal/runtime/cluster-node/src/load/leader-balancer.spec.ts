/** The production balancer and control state, under seeded loads, restarts, elections and lost proposals. */
import { dutiesOf, encodeControl, type ControlEntry, type ControlState } from '@ringwatch/cluster';
import { foundedState } from '@ringwatch/cluster/fake';
import { silentLogger } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { systemClock } from '@ringwatch/kernel/system';
import { expect, test } from 'vitest';
import { seedList } from '../../../../../../tools/services/seeds.mjs';
import { BALANCE_POLICY, LeaderBalancer, type BalancePolicy } from './leader-balancer.ts';

const SEEDS = seedList('BALANCE_SEEDS', { quick: 2, full: 48 });
const RATE = 100_000;
const MINUTES = 240;

class World {
  readonly state: ControlState;
  readonly ids: readonly string[];
  readonly random: SeededRandom;
  readonly group = { isLeader: true };
  readonly violations: string[] = [];
  changes = 0;
  minute = 0;
  /** The member that reports no counters. */
  old: string | undefined;
  readonly #balancer: LeaderBalancer;
  /** By member and partition. */
  readonly #counters: Map<string, number[]>;

  constructor(seed: number, policy: Partial<BalancePolicy> = {}, weights?: readonly number[]) {
    this.random = new SeededRandom(seed);
    this.ids = Array.from({ length: weights?.length ?? 3 + (seed % 3) }, (_, i) => `${seed}-${i}`);
    this.state = foundedState(this.ids, this.ids.length === 3 ? 16 : 64);
    for (const [i, weight] of weights?.entries() ?? [])
      this.apply({ kind: 'weight', id: this.ids[i]!, weight });
    for (const duty of dutiesOf(this.state, [], Infinity)) this.apply(duty);
    this.#counters = new Map(this.ids.map((id) => [id, []]));
    const control = { state: this.state, group: this.group, propose: this.#propose };
    const loads = { read: async () => ({ brokers: this.ids.map((id) => this.#loadOf(id)) }) };
    const clock = { ...systemClock, monotonicMs: () => this.minute * 60_000 };
    this.#balancer = new LeaderBalancer(
      { control, loads, clock, logger: silentLogger },
      { ...BALANCE_POLICY, ...policy },
    );
  }

  apply(entry: ControlEntry): void {
    expect(this.state.apply(this.state.appliedIndex + 1, encodeControl(entry, 0))).toBeUndefined();
  }

  /** Rates under which the first member leads `factor` times as much as any other. */
  skewed(factor: number, rate = RATE): number[] {
    const leaders = this.state.map.replicas.map(([id]) => id);
    return leaders.map(
      (id) => ((id === this.ids[0] ? factor : 1) * rate) / leaders.filter((one) => one === id).length,
    );
  }

  /** The fraction of the load that each member leads. */
  shares(rates: readonly number[]): number[] {
    const sumOf = (some: readonly number[]): number => some.reduce((sum, rate) => sum + rate, 0);
    const { replicas } = this.state.map;
    return this.ids.map((id) => sumOf(rates.filter((_, i) => replicas[i]?.[0] === id)) / sumOf(rates));
  }

  async run(ratesNow: () => readonly number[], noise = 0.1): Promise<void> {
    for (; this.minute < MINUTES; this.minute++) {
      const bytes = ratesNow().map((rate) => 60 * rate * (1 + noise * (2 * this.random.next() - 1)));
      for (const [id, counters] of this.#counters) {
        const hasRestarted = this.random.next() < 0.005;
        this.#counters.set(
          id,
          bytes.map((added, i) => added + (hasRestarted ? 0 : (counters[i] ?? 0))),
        );
      }
      this.group.isLeader = this.random.next() > 0.02;
      await this.#balancer.pass();
    }
  }

  readonly #propose = async (entry: ControlEntry): Promise<void> => {
    if (this.random.next() < 0.1) return;
    const sets = (): string => this.state.map.replicas.map((ids) => ids.toSorted().join()).join(' ');
    const before = sets();
    this.apply(entry);
    this.changes++;
    if (!this.group.isLeader) this.violations.push('a follower proposed');
    if (sets() !== before) this.violations.push('a replica moved');
    if (dutiesOf(this.state, [], Infinity).some(({ kind }) => kind === 'map'))
      this.violations.push('the next map undoes the change');
  };

  #loadOf(id: string) {
    const sizes = { hosts: 0, logBytes: 0, snapshotBytes: 0, historyBytes: 0 };
    const counters = this.#counters.get(id) ?? [];
    return {
      id,
      replicas: counters.map((bytes, partition) => ({
        ...sizes,
        partition,
        appliedBytes: id === this.old ? undefined : bytes,
      })),
    };
  }
}

/** Each returns whether its claim holds. */
const CLAIMS = {
  'a lasting skew is removed with one change': async (world) => {
    // 48 % of the load at one of three members.
    const rates = world.skewed(1.85);
    await world.run(() => rates);
    return world.changes === 1 && Math.max(...world.shares(rates)) * world.ids.length < 1.15;
  },
  'noise around a slight skew changes nothing': async (world) => {
    const rates = world.skewed(1.12);
    await world.run(() => rates, 0.3);
    return world.changes === 0;
  },
  'bursts change nothing': async (world) => {
    await world.run(() => world.skewed(world.minute % 10 < 4 ? 10 : 1));
    return world.changes === 0;
  },
  'an idle cluster changes nothing': async (world) => {
    await world.run(() => world.skewed(3, 100));
    return world.changes === 0;
  },
  'one dominant partition changes nothing': async (world) => {
    const rates = world.skewed(2).with(0, 50 * RATE);
    await world.run(() => rates);
    return world.changes === 0;
  },
  'a load that follows one member causes at most two changes per hour': async (world) => {
    await world.run(() => world.skewed(3));
    return world.changes > 1 && world.changes <= MINUTES / 30;
  },
} satisfies Record<string, (world: World) => Promise<boolean>>;

type Claim = keyof typeof CLAIMS;

async function failingSeeds(claim: Claim, policy?: Partial<BalancePolicy>): Promise<number[]> {
  const failing: number[] = [];
  for (const seed of SEEDS) {
    const world = new World(seed, policy);
    const holds = await CLAIMS[claim](world);
    expect(world.violations, `seed ${seed}`).toEqual([]);
    if (!holds) failing.push(seed);
  }
  return failing;
}

test.each(Object.keys(CLAIMS) as Claim[])('%s', { timeout: 60_000 }, async (claim) => {
  expect(await failingSeeds(claim)).toEqual([]);
});

test.each<[Partial<BalancePolicy>, Claim]>([
  [{ targetRatio: 1.35 }, 'a lasting skew is removed with one change'],
  [{ startRatio: 1, gainMin: 0 }, 'noise around a slight skew changes nothing'],
  [{ samples: 1 }, 'bursts change nothing'],
  [{ loadMin: 0 }, 'an idle cluster changes nothing'],
  [{ gainMin: 0 }, 'one dominant partition changes nothing'],
  [{ coolDownPasses: 0 }, 'a load that follows one member causes at most two changes per hour'],
])('the simulation finds the planted bug %j', { tags: ['full'], timeout: 60_000 }, async (bug, claim) => {
  expect(await failingSeeds(claim, bug)).not.toEqual([]);
});

test('a member leads a share of the load that matches its weight', async () => {
  const world = new World(1, {}, [2, 1, 1]);
  const rates = world.skewed(1);
  await world.run(() => rates);
  expect(world.violations).toEqual([]);
  expect(world.shares(rates)[0]).toBeCloseTo(0.5, 1);
});

test.each<[string, (world: World, id: string) => void]>([
  ['moves are paused', (world) => world.apply({ kind: 'moves', arePaused: true })],
  ['a member is down', (world, id) => world.apply({ kind: 'state', id, state: 'down' })],
  ['a member is in maintenance', (world, id) => world.apply({ kind: 'maintenance', id, isOn: true })],
  ['a member runs an older release', (world, old) => Object.assign(world, { old })],
])('leaders stay while %s', async (_, prepare) => {
  const world = new World(3);
  prepare(world, world.ids[1]!);
  await world.run(() => world.skewed(3));
  expect(world.changes).toBe(0);
});
