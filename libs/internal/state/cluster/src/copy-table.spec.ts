import { emptyMap, nextMap } from '@ringwatch/hash-ring';
import { expect, test } from 'vitest';
import { encodeControl, type ControlEntry, type CopyState } from './control-entry.ts';
import { ControlState, type ControlSnapshot } from './control-state.ts';
import { dutiesOf } from './duties.ts';
import { foundedState, profileOf } from './fake.ts';

const TWO_DAYS_MS = 2 * 86_400_000;

/** Returns a cluster of a, b, c and d with one partition on a, b and c, and functions that change it. */
function clusterAt(version = 7) {
  const members = ['a', 'b', 'c', 'd'].map((id) => ({ ...profileOf(id), version }));
  const state = ControlState.founded({ clusterId: 'c', partitions: 1, members, replicas: [['a', 'b', 'c']] });
  const faultOf = (entry: ControlEntry) => state.apply(state.appliedIndex + 1, encodeControl(entry, 0));
  const apply = (entry: ControlEntry): string | undefined => faultOf(entry)?.reason;
  return {
    state,
    faultOf,
    apply,
    assign: (...ids: string[]) => apply({ kind: 'map', epoch: state.map.epoch + 1, replicas: [ids] }),
    report: (id: string, copy: CopyState, afterIndex = state.appliedIndex) =>
      apply({ kind: 'copy', id, partitions: [0], state: copy, afterIndex }),
    group: (replicas: string[], learners: string[] = []) =>
      apply({ kind: 'moved', partition: 0, term: 1, replicas, learners }),
    release: (id: string) => apply({ kind: 'release', id, partitions: [0] }),
  };
}

test('a release waits until the replacement is a complete voter and the source has left the group', () => {
  const { state, assign, report, group, release } = clusterAt();
  const steps = [
    () => group(['a', 'b', 'c']),
    () => assign('b', 'c', 'd'),
    () => report('d', 'copying'),
    () => group(['b', 'c', 'd']),
    () => group(['b', 'c'], ['d']) ?? report('d', 'complete'),
    () => group(['b', 'c', 'd'], ['a']),
  ];
  for (const step of steps) expect([step(), release('a')]).toEqual([undefined, 'copy_needed']);
  group(['b', 'c', 'd']);
  expect(release('a')).toBeUndefined();
  expect([...state.copiesOf(0).keys()]).toEqual(['b', 'c', 'd']);
  expect(group(['b', 'c', 'd'], ['a'])).toBe('no_copy');
});

test('an unassigned or delayed report has no effect', () => {
  const { state, assign, report } = clusterAt();
  expect(report('d', 'copying')).toBe('not_assigned');
  const before = state.appliedIndex;
  assign('b', 'c', 'd');
  expect(report('d', 'complete', before)).toBe('stale_report');
  expect([report('b', 'copying'), state.copies?.of(0).get('b')]).toEqual([undefined, 'complete']);
});

test('a finalised cluster keeps a learner until all voters have verified their copies', () => {
  const { state, apply, report, group, release } = clusterAt(6);
  expect([state.copiesOf(0).size, state.snapshot().copies, release('d')]).toEqual([
    4,
    undefined,
    'old_cluster_version',
  ]);
  for (const id of state.members.keys()) apply({ kind: 'join', member: profileOf(id) });
  apply({ kind: 'version', version: 7 });
  group(['a', 'b', 'c']);
  for (const id of ['a', 'b', 'c'])
    expect([release('d'), report(id, 'complete')]).toEqual(['copy_needed', undefined]);
  expect(release('d')).toBeUndefined();
});

test('the holder of the last complete copy is removed only by force', () => {
  const { state, faultOf, apply, assign, report, group } = clusterAt();
  assign('b', 'c', 'd');
  for (const id of ['b', 'c', 'd']) report(id, 'unverified');
  group(['b', 'c', 'd']);
  apply({ kind: 'state', id: 'a', state: 'down' });
  expect(report('b', 'complete')).toBe('source_down');
  expect(faultOf({ kind: 'state', id: 'a', state: 'leaving' })?.detail).toContain(
    'last complete copy of partitions 0',
  );
  expect(apply({ kind: 'forget', id: 'a' })).toBe('last_complete_copy');
  expect(dutiesOf(state, ['a'], TWO_DAYS_MS)).toEqual([]);
  expect(apply({ kind: 'state', id: 'a', state: 'leaving', force: true })).toBeUndefined();
  for (const kind of ['release', 'forget']) {
    const [duty] = dutiesOf(state, [], TWO_DAYS_MS) as [ControlEntry];
    expect([duty.kind, apply(duty)]).toEqual([kind, undefined]);
  }
});

test('with three brokers every member is assigned every partition, even at weight 0', () => {
  const state = foundedState(['a', 'b'], 2);
  state.apply(1, encodeControl({ kind: 'join', member: { ...profileOf('c'), weight: 0 } }, 0));
  expect([0, 1].map((partition) => state.copies?.isAssigned(partition, 'c'))).toEqual([true, true]);
});

test('a snapshot keeps the copies and the fence', () => {
  const { state, assign, report } = clusterAt();
  assign('b', 'c', 'd');
  report('d', 'copying');
  const restored = new ControlState(JSON.parse(JSON.stringify(state.snapshot())) as ControlSnapshot);
  expect(restored.copiesOf(0).get('d')).toBe('copying');
  const late: ControlEntry = { kind: 'copy', id: 'd', partitions: [0], state: 'complete', afterIndex: 0 };
  expect(restored.apply(9, encodeControl(late, 0))?.reason).toBe('stale_report');
});

test('50 brokers hold 256 partitions in distinct zones, and the 51st is refused', () => {
  const members = Array.from({ length: 50 }, (_, i) => profileOf(`b${i}`, `zone-${i % 5}`));
  const { replicas } = nextMap(emptyMap(256), members).map;
  const state = ControlState.founded({ clusterId: 'c', partitions: 256, members, replicas });
  const zonesOf = (partition: number): number =>
    new Set(Array.from(state.copiesOf(partition).keys(), (id) => state.members.get(id)?.zone)).size;
  expect(new Set([...replicas.keys()].map(zonesOf))).toEqual(new Set([3]));
  const join = (id: string) => state.apply(1, encodeControl({ kind: 'join', member: profileOf(id) }, 0));
  expect(join('b50')?.detail).toContain('limit of 50 brokers');
  expect(join('b49')).toBeUndefined();
});
