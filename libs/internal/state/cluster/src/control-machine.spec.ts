import type { Fault } from '@ringwatch/kernel';
import { expect, test } from 'vitest';
import { encodeControl, type ControlEntry } from './control-entry.ts';
import { ControlMachine } from './control-machine.ts';
import type { InitialCluster } from './control-state.ts';
import { profileOf } from './fake.ts';

const founding: InitialCluster = {
  clusterId: 'ours',
  partitions: 1,
  members: [profileOf('a')],
  replicas: [['a']],
};

function newMachine(): { machine: ControlMachine; faults: Fault[] } {
  const faults: Fault[] = [];
  const machine = new ControlMachine(
    founding,
    () => undefined,
    (fault) => void faults.push(fault),
  );
  return { machine, faults };
}

/** @returns whether the machine continues to apply entries. */
function apply(machine: ControlMachine, index: number, entry: ControlEntry | Buffer): boolean {
  const data = Buffer.isBuffer(entry) ? entry : encodeControl(entry, 0);
  let isDone = false;
  machine.apply([{ index, data }], () => (isDone = true));
  return isDone;
}

test('a proposer learns why its entry was refused', () => {
  const { machine } = newMachine();
  expect(apply(machine, 2, { kind: 'forget', id: 'x' })).toBe(true);
  expect(apply(machine, 3, { kind: 'join', member: profileOf('b') })).toBe(true);
  expect(machine.refusalOf(2)).toMatchObject({ code: 'not_found', reason: 'unknown_member' });
  expect(machine.refusalOf(3)).toBeUndefined();
});

test('all refusals of a large batch are readable until the next batch, which trims them to the limit', () => {
  const { machine } = newMachine();
  const data = encodeControl({ kind: 'forget', id: 'x' }, 0);
  const entries = Array.from({ length: 1_500 }, (_, i) => ({ index: i + 2, data }));
  const kept = (): number => entries.filter(({ index }) => machine.refusalOf(index) !== undefined).length;
  machine.apply(entries, () => undefined);
  expect(kept()).toBe(1_500);
  apply(machine, 1_502, { kind: 'join', member: profileOf('b') });
  expect(kept()).toBe(1_000);
  expect(machine.refusalOf(1_501)).toBeDefined();
});

test('a snapshot brings another machine to the same state', () => {
  const { machine } = newMachine();
  apply(machine, 2, { kind: 'join', member: profileOf('b') });
  const other = newMachine().machine;
  machine.snapshot((source) => other.restore(2, source, () => undefined));
  expect(other.state.snapshot()).toEqual(machine.state.snapshot());
});

test('an entry of a later release stops the group on this node', () => {
  const { machine, faults } = newMachine();
  expect(apply(machine, 2, Buffer.from('{"v":2}'))).toBe(false);
  expect(faults).toMatchObject([{ code: 'unimplemented' }]);
  machine.restore(3, { next: () => undefined, close: () => undefined }, () => undefined);
  expect(faults[1]).toMatchObject({ code: 'data_loss' });
});
