import { expect, test } from 'vitest';
import { encodeControl } from './control-entry.ts';
import { ControlState } from './control-state.ts';

test('an election survives a snapshot, and a takeover must name its last renewal', () => {
  const claim = (replica: string, afterIndex: number) =>
    encodeControl({ kind: 'elect', pair: 'p', replica, afterIndex }, 0);
  const first = ControlState.founded({ clusterId: 'c', partitions: 1, members: [], replicas: [[]] });
  first.apply(1, claim('a', 0));
  first.apply(2, claim('a', 0));
  expect(first.snapshot().elections).toEqual([{ pair: 'p', replica: 'a', index: 2 }]);
  const restored = new ControlState(first.snapshot());
  expect(restored.apply(3, claim('b', 1))?.reason).toBe('other_replica');
  expect(restored.apply(4, claim('b', 2))).toBeUndefined();
  expect(restored.elections.get('p')?.replica).toBe('b');
});
