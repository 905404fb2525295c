import { Fault, silentLogger, sleep } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import type { RuleQuery, RuleQueryResult } from './ports.ts';
import { PEER_SKIP_MS, QueryDispatcher } from './query-dispatcher.ts';
import { SPREAD_FROM_LOAD } from './query-placement.ts';
import { testRule } from './test-rule.suite.ts';

const INTERVAL_MS = 5_000;
const RULES = 30;
/** The work of each query at which spreading starts. */
const WORK = Math.ceil((SPREAD_FROM_LOAD * INTERVAL_MS) / 1_000 / RULES);

class Brokers {
  readonly clock = new FakeClock();
  readonly term = new AbortController();
  readonly health = new Map<string, 'failing' | 'hung' | 'partial'>();
  rules = RULES;
  work = 2 * WORK;
  samples: RuleQueryResult['samples'] = [];
  durationMs = 0;
  /** The expressions that each broker ran in the last round. */
  calls: Record<string, string[]> = {};
  readonly #dispatcher = new QueryDispatcher(
    {
      query: (query, signal) => this.#query('leader', query, signal),
      peers: { available: () => ['b', 'c'], query: (...call) => this.#query(...call) },
      clock: this.clock,
      logger: silentLogger,
    },
    this.term.signal,
  );

  get used(): string[] {
    return Object.keys(this.calls).sort();
  }

  /** Evaluates all rules `rounds` times. @returns the complete results of the last round. */
  async run(rounds = 1): Promise<number> {
    if (rounds > 1) await this.run(rounds - 1);
    this.calls = {};
    const running = Array.from({ length: this.rules }, (_, i) =>
      this.#dispatcher.run(testRule(`r${i}`), {
        expression: `e${i}`,
        timeMs: 0,
        samplesMax: 1,
        templates: [],
      }),
    );
    await this.clock.advance(INTERVAL_MS);
    return (await Promise.all(running)).filter((result) => 'gaps' in result && result.gaps.length === 0)
      .length;
  }

  async #query(broker: string, { expression }: RuleQuery, signal: AbortSignal): Promise<RuleQueryResult> {
    this.calls[broker] = [...(this.calls[broker] ?? []), expression];
    const health = this.health.get(broker);
    if (health === 'failing') throw new Fault('unavailable', 'connection refused');
    if (health === 'hung') await sleep(this.clock, 3_600_000, signal);
    if (this.durationMs > 0) await sleep(this.clock, this.durationMs, signal);
    signal.throwIfAborted();
    const gaps = health === 'partial' ? ['the replica is behind'] : [];
    return { samples: this.samples, gaps, expansions: new Map(), work: this.work };
  }
}

test('a heavy load is shared, and each query stays on its broker', async () => {
  const brokers = new Brokers();
  await brokers.run(3);
  const { calls } = brokers;
  expect(Object.values(calls).flat()).toHaveLength(RULES);
  for (const own of Object.values(calls)) expect(own.length).toBeLessThanOrEqual((1.2 * RULES) / 3);
  brokers.work *= 2;
  await brokers.run(5);
  expect(brokers.calls).toEqual(calls);
});

test('spreading ends only well below the load at which it starts', async () => {
  const brokers = new Brokers();
  const used: number[] = [];
  for (const factor of [0.9, 1.1, 0.6, 0.4, 0.9]) {
    brokers.work = factor * WORK;
    await brokers.run(3);
    used.push(brokers.used.length);
  }
  expect(used).toEqual([1, 3, 3, 1, 1]);
});

test('one costly round involves no peer', async () => {
  const brokers = new Brokers();
  await brokers.run(2);
  expect(brokers.used).toEqual(['leader']);
});

test.each<[string, Partial<Brokers>]>([
  ['cheap queries', { rules: 600, work: 100_000 }],
  ['large results', { samples: Array.from({ length: 10_001 }, () => ({ labels: {}, value: 1 })) }],
])('%s stay on the leader', async (_, load) => {
  const brokers = Object.assign(new Brokers(), load);
  await brokers.run(4);
  expect(brokers.used).toEqual(['leader']);
});

test('a peer has time for a query that takes most of its interval everywhere', async () => {
  const brokers = new Brokers();
  brokers.durationMs = 0.8 * INTERVAL_MS;
  expect(await brokers.run(4)).toBe(RULES);
  expect(brokers.used).toEqual(['b', 'c', 'leader']);
});

test.each(['failing', 'hung', 'partial'] as const)(
  'a %s peer costs no evaluation, and is skipped for a minute after its second failure',
  async (health) => {
    const brokers = new Brokers();
    await brokers.run(3);
    brokers.health.set('b', health);
    for (let round = 0; round < 3; round++) expect(await brokers.run()).toBe(RULES);
    brokers.health.clear();
    await brokers.run(5);
    expect(brokers.used).toEqual(['c', 'leader']);
    await brokers.run(PEER_SKIP_MS / INTERVAL_MS);
    expect(brokers.used).toEqual(['b', 'c', 'leader']);
  },
);

test('a peer that is slow to start returns within seconds', async () => {
  const brokers = new Brokers();
  brokers.health.set('b', 'hung');
  await brokers.run(3);
  brokers.health.clear();
  await brokers.run(2);
  expect(brokers.used).toEqual(['b', 'c', 'leader']);
});

test('queries that fail everywhere return to the leader, and no peer is skipped', async () => {
  const brokers = new Brokers();
  await brokers.run(3);
  for (const id of brokers.used) brokers.health.set(id, 'failing');
  expect(await brokers.run(2)).toBe(0);
  expect(brokers.used).toEqual(['leader']);
  brokers.health.clear();
  await brokers.run(3);
  expect(brokers.used).toEqual(['b', 'c', 'leader']);
});

test('the end of the term cancels the calls, and repeats none', async () => {
  const brokers = new Brokers();
  await brokers.run(3);
  brokers.durationMs = 1_000;
  brokers.clock.after(100, () => brokers.term.abort());
  expect(await brokers.run()).toBe(0);
  expect(Object.values(brokers.calls).flat()).toHaveLength(RULES);
});
