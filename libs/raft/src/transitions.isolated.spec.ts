import { randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import type { Walk } from '../cluster/walk.ts';
import { newMessage, type Message, type MessageType } from './message.ts';
import type { Raft, StepOutcome } from './raft.ts';
import { TRANSITIONS } from './transitions.ts';

/** Every observed transition, as `role message role`. */
const seen = new Set<string>();

// Wraps the real `step` to record every transition. Spec files share a module cache, so it is reset before
// and after this file.
let startWalk: (seed: number) => Walk;
beforeAll(async () => {
  vi.resetModules();
  vi.doMock(import('./step.ts'), async (original) => {
    const { step } = await original();
    const watched = (raft: Raft, message: Message): StepOutcome => {
      const before = raft.role;
      const outcome = step(raft, message);
      seen.add(`${before} ${message.type} ${raft.role}`);
      return outcome;
    };
    return { step: watched };
  });
  const { Walk } = await import('../cluster/walk.ts');
  startWalk = (seed) => new Walk(seed);
});
afterAll(() => {
  vi.doUnmock('./step.ts');
  vi.resetModules();
});

const STEPS = 1_500;
const WALKS_MAX = 3_000;
/** Message types that are injected because they rarely occur by chance. They carry only a plausible term. */
const STRAYS: readonly MessageType[] = [
  'MsgAppResp',
  'MsgVoteResp',
  'MsgPreVoteResp',
  'MsgHeartbeatResp',
  'MsgReadIndexResp',
];
/** Only a leader sends these types, so they are injected from a leader, or with a stale term. */
const LEADER_ONLY: readonly MessageType[] = ['MsgSnap', 'MsgTimeoutNow'];
const STRAY_CHANCE = 0.02;

test('random walks make only transitions in the table, and cover the whole table', () => {
  const named = Object.entries(TRANSITIONS).flatMap(([before, row]) =>
    Object.entries(row).flatMap(([type, after]) => after.map((role) => `${before} ${type} ${role}`)),
  );
  let seed = 1;
  for (; seed <= WALKS_MAX && named.some((transition) => !seen.has(transition)); seed++) {
    const walk = startWalk(seed);
    const random = new SeededRandom(seed);
    for (let step = 0; step < STEPS; step++) {
      walk.step();
      if (random.next() < STRAY_CHANCE) stray(walk, random);
    }
  }
  expect(
    [...seen].filter((transition) => !named.includes(transition)),
    `seeds 1 to ${seed}`,
  ).toEqual([]);
  expect(named.filter((transition) => !seen.has(transition))).toEqual([]);
}, 120_000);

test('no unsolicited message makes a candidate or leader, and a leader only becomes a follower', () => {
  const rises = Object.entries(TRANSITIONS).flatMap(([before, row]) =>
    Object.entries(row)
      .filter(([, after]) => after.some((role) => role !== before && role !== 'StateFollower'))
      .map(([type]) => `${before} ${type}`),
  );
  expect(rises).toEqual([
    'StateFollower MsgHup',
    'StateFollower MsgTimeoutNow',
    'StatePreCandidate MsgPreVoteResp',
    'StateCandidate MsgHup',
    'StateCandidate MsgVoteResp',
  ]);
});

function stray({ cluster }: Walk, random: SeededRandom): void {
  const pick = <T>(items: readonly T[]): T => items[randomBelow(random, items.length)] as T;
  const { id, up, node } = pick(cluster.members);
  const from = pick(cluster.members.filter((other) => other.id !== id)).node;
  if (!up) return;
  const late = node.term > 1 && random.next() < 0.5;
  const type = pick(late || from.isLeader ? [...STRAYS, ...LEADER_ONLY] : STRAYS);
  const message = newMessage(type, from.id, id, late ? node.term - 1 : from.term);
  message.reject = true;
  // A leader sends MsgTimeoutNow only to a node that already knows its term.
  if (type === 'MsgTimeoutNow' && message.term > node.term) return;
  cluster.step(id, () => node.step(message));
}
