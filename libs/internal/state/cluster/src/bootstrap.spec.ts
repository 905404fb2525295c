import { expect, test } from 'vitest';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { caseCount } from '../../../../../tools/services/seeds.mjs';
import type { InitialCluster } from './control-state.ts';
import { profileOf } from './fake.ts';
import { Bootstrapper, type BootstrapOptions, type Greeting } from './bootstrap.ts';

const OPTIONS = { expect: 3, partitions: 16 };

/** Simulates brokers that start in sequence and poll each other. `loss` is the fraction of lost responses. */
class Brokers {
  readonly founded = new Map<string, InitialCluster>();
  readonly #founders = new Map<string, Bootstrapper>();

  constructor(
    private readonly random: SeededRandom,
    private readonly loss: number,
  ) {}

  start(id: string, options: BootstrapOptions = OPTIONS): void {
    this.#founders.set(id, new Bootstrapper(profileOf(id), options));
  }

  ask(id: string): void {
    const founder = this.#founders.get(id);
    if (founder === undefined || this.founded.has(id)) return;
    const others = Array.from(this.#founders.keys()).filter((other) => other !== id);
    const answers = new Map(others.map((other) => [other, this.#answerOf(other)]));
    const founding = founder.heard(answers);
    if (founding !== undefined) this.founded.set(id, founding);
  }

  #answerOf(id: string): Greeting | undefined {
    if (this.random.next() < this.loss) return undefined;
    const founding = this.founded.get(id);
    return { ...(this.#founders.get(id) as Bootstrapper).greeting, ...(founding && { founding }) };
  }
}

test('three connected brokers bootstrap the same cluster, and two bootstrap none', () => {
  const brokers = new Brokers(new SeededRandom(1), 0);
  const askAll = (): void => ['c', 'a', 'b'].forEach((id) => brokers.ask(id));
  brokers.start('c');
  brokers.start('a');
  askAll();
  askAll();
  expect(brokers.founded.size).toBe(0);
  brokers.start('b');
  askAll();
  askAll();
  askAll();
  const [first, second, third] = [...brokers.founded.values()];
  expect(first).toMatchObject({ partitions: 16, members: [{ id: 'a' }, { id: 'b' }, { id: 'c' }] });
  expect([second, third]).toEqual([first, first]);
});

test.each([
  { title: 'partitions', options: { expect: 3, partitions: 8 } },
  { title: 'peers', options: { expect: 2, partitions: 16 } },
])('brokers that disagree on the number of $title do not bootstrap', ({ options }) => {
  const brokers = new Brokers(new SeededRandom(1), 0);
  const askAll = (): void => ['a', 'b', 'c'].forEach((id) => brokers.ask(id));
  brokers.start('a', options);
  brokers.start('b');
  askAll();
  askAll();
  brokers.start('c');
  for (let i = 0; i < 5; i++) askAll();
  expect(brokers.founded.size).toBe(0);
  brokers.start('a');
  for (let i = 0; i < 5; i++) askAll();
  expect(brokers.founded.size).toBe(3);
});

test('brokers form one cluster despite random start times and lost responses', () => {
  for (let seed = 1; seed <= caseCount(1_000); seed++) {
    const random = new SeededRandom(seed);
    const ids = ['a', 'b', 'c', 'd', 'e', 'f', 'g'].slice(0, 3 + Math.floor(random.next() * 5));
    const brokers = new Brokers(random, 0.4 * random.next());
    for (let step = 0; step < 3_000 && brokers.founded.size < ids.length; step++) {
      const id = ids[Math.floor(random.next() * Math.min(ids.length, 1 + step / 10))] as string;
      if (random.next() < 0.05 && !brokers.founded.has(id)) brokers.start(id);
      else brokers.ask(id);
    }
    const clusters = new Set(Array.from(brokers.founded.values(), ({ clusterId }) => clusterId)).size;
    expect({ seed, clusters, founded: brokers.founded.size }).toEqual({
      seed,
      clusters: 1,
      founded: ids.length,
    });
  }
});
