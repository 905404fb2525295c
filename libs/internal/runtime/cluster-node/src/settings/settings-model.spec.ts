/** A seeded model: leaders with stale copies and delayed proposals, and a Consul that fails or is rebuilt. */
import { SettingsTable, type SettingsChange, type SettingsDocument } from '@ringwatch/cluster';
import { randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { changesOf } from './settings-changes.ts';
import { byId } from './settings-documents.ts';

type Bug = 'trusts its own copy' | 'ignores the base' | 'never lists Consul';

const SEEDS = Array.from({ length: 200 }, (_, seed) => seed);
const STEPS = 150;

/** A document's text is the step that wrote it, so a rollback is a decrease. Returns the violation. */
function simulate(seed: number, bug?: Bug): string | undefined {
  const random = new SeededRandom(seed);
  const pick = <T>(items: readonly T[]): T | undefined => items[randomBelow(random, items.length || 1)];
  const [table, consul] = [new SettingsTable(), new Map<string, SettingsDocument>()];
  // Past states of this Consul, which a lagging Redis copy may hold, and of all Consuls, which a leader may.
  let redisStates: SettingsDocument[][] = [];
  const ownStates: SettingsDocument[][] = [];
  const inFlight: SettingsChange[] = [];
  let [index, position] = [0, 0];
  const plan = (isConsulUp: boolean): void => {
    const { revision: base, isComplete, documents } = table.current;
    const copied = pick(redisStates) ?? [];
    const own = isComplete ? (pick(ownStates) ?? []) : copied;
    const listed = isConsulUp && bug !== 'never lists Consul' ? [...consul.values()] : undefined;
    const sources = { own, copied: bug === 'trusts its own copy' ? own : copied, listed };
    const [change] = changesOf(byId(documents), !isComplete, { ...sources, held: [], unreadable: [] });
    if (change !== undefined) inFlight.push({ clusterId: 'c', base, ...change });
  };
  const deliver = (at: number): string | undefined => {
    const [change] = inFlight.splice(at, 1);
    if (change === undefined) return undefined;
    const { documents, revision } = table.current;
    table.apply(++position, bug === 'ignores the base' ? { ...change, base: revision } : change);
    const after = byId(table.current.documents);
    return documents.find(({ id, text }) => !(Number(after.get(id)?.text) >= Number(text)))?.id;
  };
  for (let step = 1; step <= STEPS; step++) {
    const action = randomBelow(random, 30);
    if (action === 0) {
      consul.clear();
      [redisStates, index] = [[], 0];
    } else if (action < 10) {
      const id = `routes/${randomBelow(random, 3)}`;
      consul.set(id, { id, version: { epoch: 1, index: ++index }, text: String(step) });
      for (const states of [redisStates, ownStates]) states.push([...consul.values()]);
    } else if (action < 20) plan(action < 15);
    else {
      const lost = deliver(randomBelow(random, inFlight.length || 1));
      if (lost !== undefined) return `seed ${seed}: ${lost} was rolled back at step ${step}`;
    }
  }
  inFlight.length = 0;
  plan(true);
  deliver(0);
  const committed = byId(table.current.documents);
  const missed = [...consul.values()].find(({ id, text }) => committed.get(id)?.text !== text);
  return missed && `seed ${seed}: ${missed.id} did not take effect`;
}

test('no document is rolled back, and the current Consul takes effect', () => {
  expect(SEEDS.flatMap((seed) => simulate(seed) ?? [])).toEqual([]);
});

test.each<[Bug, string]>([
  ['trusts its own copy', 'rolled back'],
  ['ignores the base', 'rolled back'],
  ['never lists Consul', 'did not take effect'],
])('the model finds a leader that %s', (bug, violation) => {
  expect(SEEDS.some((seed) => simulate(seed, bug)?.includes(violation))).toBe(true);
});
