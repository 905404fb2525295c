/** Nodes with the default timeouts rest between sparse writes, pauses, freezes and leadership transfers. */
import { randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { confStateOf } from '@ringwatch/raft';
import { RaftGroup } from '@ringwatch/raft-node';
import { afterEach, expect, test, vi } from 'vitest';
import { seedList } from '../../../../../tools/services/seeds.mjs';
import { encodeCommand } from './key-value-machine.ts';
import { RaftInvariants } from './raft-invariants.ts';
import { SimulatedNetwork } from './simulated-network.ts';
import { SimulatedNode } from './simulated-node.ts';
import { VirtualTime } from './virtual-time.ts';

const IDS = [1, 2, 3];
const GROUPS = [1, 2];
const ROUNDS = 20;
/** The election timeout less the longest gap between heartbeats, on clocks that differ by a tenth. */
const HARMLESS_PAUSE_MS = 550;
/** The election timeout and a tick, on a slow clock. */
const CAMPAIGN_MS_MAX = 1_120;
/** Four of each leader and two of each follower, on fast clocks. Without rests there are 60. */
const TIMERS_PER_SECOND_MAX = 11;

function simulateRest(seed: number): void {
  const time = new VirtualTime();
  const random = new SeededRandom(seed);
  const conditions = { lossRatio: 0, doubledRatio: 0, delayMeanMs: 0.5 + random.next(), reorders: false };
  const network = new SimulatedNetwork(time, random, conditions, () => undefined);
  const invariants = new Map(GROUPS.map((id) => [id, new RaftInvariants()]));
  let timers = 0;
  const count = (event: string): void => void (timers += event === 'timer' ? 1 : 0);
  const hooks = { count, onCrash: () => undefined, syncMs: () => 1, applyMs: () => 0 };
  const world = { time, random, network, invariants, limits: {}, ...hooks };
  const nodes = IDS.map((id) => new SimulatedNode(id, world, confStateOf(IDS)));
  const pass = (ms: number, check = (): void => undefined): void => {
    const endMs = time.nowMs + ms;
    while (time.step(endMs)) check();
  };
  const leaderOf = (id: number): SimulatedNode => nodes.find((node) => node.group(id)?.isLeader)!;
  const checkLed = (): void => {
    const isLed = nodes.every((node) => GROUPS.every((id) => node.group(id)?.lead !== 0));
    if (!isLed) throw new Error(`seed ${seed}: a node suspects a running leader`);
  };

  const write = (id: number): void => {
    const data = encodeCommand({ kind: 'put', key: 'k', value: 'v' });
    const resolve = vi.fn<() => void>();
    leaderOf(id)
      .group(id)
      ?.proposeTo({ data, resolve, reject: () => undefined });
    pass(50, checkLed);
    expect(resolve, `seed ${seed}: a write waits for a rest`).toHaveBeenCalled();
  };
  const pause = (id: number): void => {
    const paused = [leaderOf(id), ...nodes.filter(() => random.next() < 0.3)];
    for (const node of paused) node.pause();
    pass(HARMLESS_PAUSE_MS, checkLed);
    for (const node of paused) node.resume();
  };
  const transfer = (id: number): void => {
    leaderOf(id)
      .group(id)
      ?.transferLeadership(1 + randomBelow(random, IDS.length));
    pass(50);
    pass(randomBelow(random, 500), checkLed);
    pause(id);
  };
  const freeze = (id: number): void => {
    const leader = leaderOf(id);
    const waiting = new Set(nodes.filter((node) => node !== leader));
    leader.pause();
    pass(CAMPAIGN_MS_MAX, () => {
      for (const node of waiting) if (node.group(id)?.lead !== leader.id) waiting.delete(node);
    });
    expect(waiting.size, `seed ${seed}: a node still follows a frozen leader`).toBe(0);
    leader.resume();
    pass(5_000);
  };

  for (const node of nodes) time.after(1_000 * random.next(), () => node.start());
  pass(8_000);
  const events = [write, pause, transfer, freeze];
  for (let round = 0; round < ROUNDS; round++) {
    events[randomBelow(random, events.length)]?.(1 + randomBelow(random, GROUPS.length));
    pass(1_000 + 1_000 * random.next(), checkLed);
  }
  timers = 0;
  pass(10_000, checkLed);
  expect(timers / 10, `seed ${seed}: the nodes do not rest`).toBeLessThanOrEqual(TIMERS_PER_SECOND_MAX);
}

const SEEDS = seedList('REST_SEEDS', { quick: 10, full: 200 });

function listViolations(): string {
  const violations: string[] = [];
  for (const seed of SEEDS) {
    try {
      simulateRest(seed);
    } catch (error) {
      violations.push(String(error));
    }
  }
  return violations.join('\n');
}

afterEach(() => void vi.restoreAllMocks());

test.each(SEEDS)('a rest neither causes nor delays an election, seed %i', (seed) =>
  expect(() => simulateRest(seed)).not.toThrow(),
);

test.each([
  { role: 'leader', leaderTicks: 18, violation: 'suspects a running leader' },
  { role: 'follower', leaderTicks: 5, violation: 'still follows a frozen leader' },
])('planted bug: a $role rests without its limit', ({ leaderTicks, violation }) => {
  vi.spyOn(RaftGroup.prototype, 'restTicksMax', 'get').mockImplementation(function (this: RaftGroup) {
    return this.isLeader ? leaderTicks : 18;
  });
  expect(listViolations()).toContain(violation);
});

test('planted bug: a rest counts as one tick', () => {
  const { tick } = Object.getOwnPropertyDescriptors(RaftGroup.prototype);
  vi.spyOn(RaftGroup.prototype, 'tick').mockImplementation(function (this: RaftGroup, count) {
    return tick.value!.call(this, this.isLeader ? count : 1);
  });
  expect(listViolations()).toContain('still follows a frozen leader');
});
