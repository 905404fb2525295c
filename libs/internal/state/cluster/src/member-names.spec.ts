import { expect, test } from 'vitest';
import { memberNameOf } from './member-names.ts';

function namesOf(...members: readonly (readonly [id: string, state: 'active' | 'down', name?: string])[]) {
  const byId = new Map(members.map(([id, state, name], nodeId) => [id, { id, state, name, nodeId }]));
  return members.map(([id]) => memberNameOf(byId, id));
}

test('a member has its process name, also while it is down', () => {
  expect(namesOf(['1', 'active', 'a'], ['2', 'down', 'b'], ['3', 'active'])).toEqual(['a', 'b', undefined]);
});

test('a replacement takes over the name', () => {
  expect(namesOf(['11111111-1', 'down', 'a'], ['22222222-2', 'active', 'a'])).toEqual(['a.11111111', 'a']);
  expect(namesOf(['a.11111111', 'down', 'a'], ['a.22222222', 'active', 'a'])).toEqual(['a.11111111', 'a']);
});

test('neither of two running namesakes has the plain name', () => {
  expect(namesOf(['1', 'active', 'a'], ['2', 'active', 'a'])).toEqual(['a.1', 'a.2']);
});
