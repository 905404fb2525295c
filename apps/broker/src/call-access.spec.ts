import { expect, test } from 'vitest';
import { enforcesHostLimit, rolesOf, ROUTE_RIGHTS } from './call-access.ts';

test.each(['MonitorService/Added', 'IngestService/Added', 'AddedService/Push'])(
  'nobody may call the undeclared method %s',
  (method) => {
    const path = `/ringwatch.v1.${method}`;
    expect(rolesOf(path)).toEqual([]);
    expect(enforcesHostLimit(path)).toBe(false);
  },
);

test('no wildcard admits a token or an agent', () => {
  const wildcards = Object.entries(ROUTE_RIGHTS).filter(([route]) => route.endsWith('*'));
  expect(wildcards).not.toEqual([]);
  for (const [route, right] of wildcards) {
    expect(right).toBe('member');
    expect(rolesOf(route.replace('CALL ', '').replace('*', 'Added'))).not.toContain('agent');
  }
});
