/** A seeded model test: one broker without replicas searches for a leader that keeps changing. */
import type { ClusterMember } from '@ringwatch/cluster';
import { Fault } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { afterEach, expect, test, vi } from 'vitest';
import { caseCount } from '../../../../../../tools/services/seeds.mjs';
import { LeaderFinder, Redirect } from './leader-finder.ts';
import { PartitionDirectory } from './partition-directory.ts';

const SELF = 1;
const OTHERS = [2, 3, 4, 5, 6];
const SEEDS = caseCount(40);
const STEPS = 150;

afterEach(() => void vi.restoreAllMocks());

function memberOf(nodeId: number): [string, ClusterMember] {
  const addresses = { cluster: '', raft: '', grpc: '', http: '' };
  const id = String(nodeId);
  return [id, { id, nodeId, addresses, zone: '', weight: 1, version: 7, state: 'active', sinceMs: 0 }];
}

class World {
  voters = [2, 3, 4];
  /** The voters in the sender's control state, which lags by at most one move. */
  recorded = this.voters;
  leader = 2;
  readonly health = new Map<number, 'up' | 'dead' | 'frozen'>();
  /** The leader that each follower names. It may be out of date. */
  readonly beliefs = new Map<number, number>();
  /** Frozen nodes on which a request has timed out. */
  readonly timedOut = new Set<number>();
  readonly finder: LeaderFinder;
  readonly #random: SeededRandom;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
    const members = new Map([SELF, ...OTHERS].map(memberOf));
    const state = () => ({
      members,
      placements: [{ replicas: this.recorded.map(String), term: 1 }],
      map: { epoch: 1, replicas: [this.voters.map(String)] },
    });
    const options = { state, nodeId: SELF, addressOf: () => '', localLeaderOf: () => 0, serves: () => false };
    const probe = async (node: number): Promise<void> => {
      if (this.health.get(node) === 'frozen') throw new Fault('deadline_exceeded', 'silent');
      this.timedOut.delete(node);
    };
    const directory = new PartitionDirectory(options);
    this.finder = new LeaderFinder({ ...options, directory, probe, clock: new FakeClock() });
  }

  #pick<T>(items: readonly T[]): T {
    return items[Math.floor(this.#random.next() * items.length)] as T;
  }

  /** @returns whether anything changed. */
  change(): boolean {
    const kind = this.#pick(['elect', 'move', 'health', 'belief', 'none', 'none']);
    if (kind === 'elect') this.leader = this.#pick([0, ...this.voters]);
    if (kind === 'belief') this.beliefs.set(this.#pick(OTHERS), this.#pick([0, ...OTHERS]));
    if (kind === 'health')
      this.health.set(this.#pick(OTHERS), this.#pick(['up', 'up', 'dead', 'frozen'] as const));
    if (kind === 'move') {
      const source = this.#pick(this.voters);
      const target = this.#pick(OTHERS.filter((node) => !this.voters.includes(node)));
      this.recorded = this.voters;
      this.voters = this.voters.map((node) => (node === source ? target : node));
      if (this.leader === source) this.leader = target;
    }
    return kind !== 'none';
  }

  /** Sends one request. Returns the nodes that received it, and whether it succeeded. */
  async request(): Promise<{ visited: number[]; isStored: boolean }> {
    const visited: number[] = [];
    const send = async (node: number): Promise<boolean> => {
      if (visited.includes(node)) throw new Error(`node ${node} received a request twice`);
      visited.push(node);
      return this.#respond(node);
    };
    const isStored = await this.finder.run(0, send).catch((error: unknown) => {
      if (error instanceof Fault && error.reason === 'partition_unavailable') return false;
      throw error;
    });
    return { visited, isStored };
  }

  #respond(node: number): boolean {
    const health = this.health.get(node);
    if (health === 'dead') throw new Fault('unavailable', 'refused', { reason: 'no_connection' });
    if (health === 'frozen') {
      if (this.timedOut.has(node)) throw new Error(`frozen node ${node} delayed a second request`);
      this.timedOut.add(node);
      throw new Fault('deadline_exceeded', 'silent', { reason: 'peer_silent' });
    }
    if (!this.voters.includes(node))
      throw new Fault('unavailable', 'moved', { reason: 'partition_not_hosted' });
    if (node === this.leader) return true;
    const named = this.beliefs.get(node) ?? 0;
    throw named === 0
      ? new Fault('unavailable', 'follower', { reason: 'not_leader' })
      : new Redirect('', named);
  }
}

async function simulate(seed: number): Promise<void> {
  const world = new World(seed);
  let wasStored = false;
  for (let step = 0; step < STEPS; step++) {
    const hasChanged = world.change();
    const { leader } = world;
    const isReachable = leader !== 0 && (world.health.get(leader) ?? 'up') === 'up';
    // A leader that was frozen needs one more request, which starts the probe.
    if (world.timedOut.has(leader)) await world.request();
    const { visited, isStored } = await world.request();
    if (isStored !== isReachable) throw new Error(`a reachable leader was missed, at step ${step}`);
    if (wasStored && !hasChanged && visited.length > 1)
      throw new Error(`the leader was not cached, at step ${step}`);
    wasStored = isStored;
  }
}

async function simulateAll(): Promise<void> {
  for (let seed = 1; seed <= SEEDS; seed++)
    await simulate(seed).catch((cause: Error) => Promise.reject(new Error(`seed ${seed}: ${cause.message}`)));
}

test('a request reaches any reachable leader, and visits no node twice', async () => {
  await expect(simulateAll()).resolves.toBeUndefined();
});

const { prototype } = PartitionDirectory;
const candidatesOf = Reflect.get(prototype, 'candidatesOf');

const BUGS: Readonly<Record<string, readonly [plant: () => unknown, symptom: RegExp]>> = {
  'the leader is not recorded': [() => vi.spyOn(prototype, 'recordLeader').mockReturnValue(), /not cached/],
  'only two replicas are tried': [
    () =>
      vi.spyOn(prototype, 'candidatesOf').mockImplementation(function (this: PartitionDirectory, partition) {
        return candidatesOf.call(this, partition).slice(0, 2);
      }),
    /missed/,
  ],
  'a frozen node is not skipped': [
    () =>
      vi.spyOn(LeaderFinder.prototype, 'run').mockImplementation(function (this: LeaderFinder, ...request) {
        const forgetful = new LeaderFinder(Reflect.get(this, 'options') as never);
        return run.apply(forgetful, request);
      }),
    /delayed a second request/,
  ],
};
const run = Reflect.get(LeaderFinder.prototype, 'run');

test.each(Object.entries(BUGS))(
  'the model test finds a planted bug: %s',
  { tags: ['full'] },
  async (_, [plant, symptom]) => {
    plant();
    await expect(simulateAll()).rejects.toThrow(symptom);
  },
);
