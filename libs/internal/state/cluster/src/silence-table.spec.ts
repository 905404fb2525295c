import { expect, test } from 'vitest';
import { ControlState } from './control-state.ts';

const SILENCE =
  '{"id":"s1","matchers":"job=\\"node\\"","hosts":["*"],"startsAtMs":10,"endsAtMs":90,' +
  '"author":"ops","comment":"repair"}';
/** Entries as cluster version 8 stores them. They must stay readable. */
const ENTRIES = [
  `{"v":1,"timeMs":10,"kind":"silence","silence":${SILENCE},"atMs":10}`,
  '{"v":1,"timeMs":50,"kind":"unsilence","id":"s1","atMs":50}',
];

test('stored entries and snapshots restore their silences', () => {
  const state = ControlState.founded({ clusterId: 'test', partitions: 1, members: [], replicas: [[]] });
  expect(state.snapshot()).not.toHaveProperty('silences');
  for (const [i, entry] of ENTRIES.entries()) state.apply(i + 1, Buffer.from(entry));
  expect(JSON.stringify(state.snapshot().silences)).toBe(`[${SILENCE.replace('90', '50')}]`);
  expect(new ControlState(state.snapshot()).silences).toEqual(state.silences);
});
