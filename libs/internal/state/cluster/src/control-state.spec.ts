import { describe, expect, test } from 'vitest';
import { CLUSTER_VERSION } from './cluster-version.ts';
import { encodeControl, type ControlEntry } from './control-entry.ts';
import { ControlState } from './control-state.ts';
import { foundedState, profileOf } from './fake.ts';

/** Applies `entries` in order. @returns the reason why the last entry was refused. */
function apply(state: ControlState, ...entries: ControlEntry[]): string | undefined {
  let reason: string | undefined;
  for (const entry of entries)
    reason = state.apply(
      state.appliedIndex + 1,
      encodeControl(entry, 1_000 * (state.appliedIndex + 1)),
    )?.reason;
  return reason;
}

describe('members', () => {
  test('get node ids that are never reused', () => {
    const state = foundedState(['a', 'b', 'c']);
    apply(state, { kind: 'join', member: profileOf('d') }, { kind: 'forget', id: 'd' });
    apply(state, { kind: 'join', member: profileOf('d') }, { kind: 'join', member: profileOf('d') });
    expect(Array.from(state.members.values(), ({ id, nodeId }) => `${id}${nodeId}`)).toEqual([
      'a1',
      'b2',
      'c3',
      'd5',
    ]);
  });

  test('that return with new addresses keep their node id and weight', () => {
    const state = foundedState(['a', 'b', 'c']);
    const moved = { ...profileOf('a'), addresses: profileOf('elsewhere').addresses };
    apply(state, { kind: 'weight', id: 'a', weight: 2 }, { kind: 'state', id: 'a', state: 'down' });
    apply(state, { kind: 'join', member: moved });
    expect(state.members.get('a')).toMatchObject({
      ...moved,
      nodeId: 1,
      weight: 2,
      state: 'active',
      sinceMs: 3_000,
    });
  });

  test('that hold partitions cannot be removed', () => {
    const state = foundedState(['a', 'b', 'c']);
    expect(apply(state, { kind: 'forget', id: 'a' })).toBe('member_holds_partitions');
    expect(apply(state, { kind: 'forget', id: 'x' })).toBe('unknown_member');
  });
});

test('the first of two maps for one epoch wins', () => {
  const state = foundedState(['a', 'b', 'c']);
  const replicas = state.map.replicas.map(() => ['a']);
  expect(apply(state, { kind: 'map', epoch: 1, replicas })).toBeUndefined();
  expect(apply(state, { kind: 'map', epoch: 1, replicas: [] })).toBe('stale_epoch');
  expect(state.map).toEqual({ epoch: 1, replicas });
});

test('a placement from a replaced leader is refused', () => {
  const state = foundedState(['a', 'b', 'c']);
  expect(apply(state, { kind: 'moved', partition: 3, term: 5, replicas: ['a', 'b'] })).toBeUndefined();
  expect(apply(state, { kind: 'moved', partition: 3, term: 4, replicas: ['c'] })).toBe('stale_term');
  expect(state.placements[3]).toEqual({ term: 5, replicas: ['a', 'b'] });
});

test('a snapshot restores the whole state', () => {
  const state = foundedState(['a', 'b', 'c']);
  apply(state, { kind: 'join', member: profileOf('d') }, { kind: 'state', id: 'd', state: 'leaving' });
  const copy = new ControlState(
    JSON.parse(JSON.stringify(state.snapshot())) as ReturnType<typeof state.snapshot>,
  );
  expect(copy.snapshot()).toEqual(state.snapshot());
  expect(apply(copy, { kind: 'join', member: profileOf('e') })).toBeUndefined();
  expect(copy.members.get('e')?.nodeId).toBe(5);
});

test.each([
  ['not json', 'data_loss'],
  ['{"v":2,"kind":"join"}', 'unimplemented'],
  ['{"v":1,"kind":"toString"}', 'unimplemented'],
])('the entry %s is refused', (text, code) => {
  expect(() => foundedState(['a']).apply(1, Buffer.from(text))).toThrow(
    expect.objectContaining({ code }) as Error,
  );
});

test('the last remaining broker cannot leave', () => {
  const state = foundedState(['a', 'b']);
  const leave = (id: string) =>
    state.apply(state.appliedIndex + 1, encodeControl({ kind: 'state', id, state: 'leaving' }, 0));
  expect(leave('a')).toBeUndefined();
  expect(leave('b')).toMatchObject({ reason: 'last_member' });
});

test('the version rises once every member supports it, and then older releases cannot join', () => {
  const state = foundedState(['a', 'b']);
  const of = (id: string, version: number): ControlEntry => {
    return { kind: 'join', member: { ...profileOf(id), version } };
  };
  const later = CLUSTER_VERSION + 1;
  expect(state.clusterVersion).toBe(CLUSTER_VERSION);
  expect(apply(state, of('a', later), { kind: 'version', version: later })).toBe('old_release');
  expect(apply(state, of('b', later), { kind: 'version', version: later })).toBeUndefined();
  expect(apply(state, of('c', CLUSTER_VERSION))).toBe('old_release');
  expect(apply(state, { kind: 'version', version: CLUSTER_VERSION })).toBeUndefined();
  expect([state.clusterVersion, state.members.size]).toEqual([later, 2]);
});

test('at least one broker stays eligible to lead', () => {
  const state = foundedState(['a', 'b']);
  const rest = (id: string, isOn = true): ControlEntry => ({ kind: 'maintenance', id, isOn });
  expect(apply(state, rest('a'))).toBeUndefined();
  expect(apply(state, rest('b'))).toBe('last_member');
  expect(apply(state, { kind: 'join', member: profileOf('a') }, rest('b'))).toBe('last_member');
  expect(apply(state, rest('a', false), rest('b'))).toBeUndefined();
  expect(Array.from(state.members.values(), ({ inMaintenance }) => inMaintenance)).toEqual([false, true]);
});

test('a broker that the quorum needs can leave only after the down brokers', () => {
  const state = foundedState(['a', 'b', 'c']);
  const leave = (id: string): ControlEntry => ({ kind: 'state', id, state: 'leaving' });
  expect(apply(state, { kind: 'state', id: 'c', state: 'down' }, leave('b'))).toBe('majority_needed');
  expect(apply(state, leave('c'), leave('b'))).toBeUndefined();
});

test('a requested change is recorded with its requester, even if it was refused', () => {
  const state = foundedState(['a', 'b', 'c']);
  apply(state, { kind: 'moves', arePaused: true }, { kind: 'weight', id: 'a', weight: 2, by: 'ada' });
  apply(state, { kind: 'weight', id: 'x', weight: 2, by: 'bob' });
  const again = new ControlState(state.snapshot());
  expect(again.changes).toMatchObject([
    { by: 'ada', kind: 'weight', id: 'a', timeMs: 2_000 },
    { by: 'bob', refusal: 'unknown_member' },
  ]);
});
