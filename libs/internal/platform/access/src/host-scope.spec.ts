import { expect, test } from 'vitest';
import { HostScope } from './host-scope.ts';

test('only the scope of all hosts covers a system host', () => {
  const hostId = 'ringwatch-system/broker/web-1';
  expect(new HostScope(['*web-1', 'r*', 'ringwatch-system/*', hostId]).has(hostId)).toBe(false);
  expect(HostScope.ALL.has(hostId)).toBe(true);
});
