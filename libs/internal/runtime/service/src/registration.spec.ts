import { expect, test } from 'vitest';
import { healthOf, reachableAddress, Readiness } from './index.ts';

test('ready maps to passing, degraded to warning, and not ready to critical', () => {
  const readiness = new Readiness();
  readiness.set('log', 'ok');
  expect(healthOf(readiness)).toEqual({ status: 'passing', output: '' });
  readiness.set('redis', 'degraded', 'away');
  expect(healthOf(readiness)).toEqual({ status: 'warning', output: 'redis degraded' });
  readiness.startDraining();
  expect(healthOf(readiness).status).toBe('critical');
});

test('a wildcard listen address is replaced by a reachable address', () => {
  expect(reachableAddress('10.0.0.1')).toBe('10.0.0.1');
  expect(['0.0.0.0', '']).not.toContain(reachableAddress('0.0.0.0'));
});
