import { expect, test } from 'vitest';
import { healthOf, reachableAddress, Readiness, registrationOf } from './index.ts';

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

test('processes with one host name and port have a registration for each address', () => {
  const consul = { url: 'http://127.0.0.1:8500', token: undefined, tokenFile: undefined, tls: undefined };
  const registerAt = (advertise: string): string | undefined =>
    registrationOf('gateway', consul, { listen: '::', advertise, httpPort: 7301 }, new Readiness())?.service
      .fallbackId;
  expect(registerAt('10.0.0.1')).not.toBe(registerAt('10.0.0.2'));
  expect(registerAt('10.0.0.1')).toBe(registerAt('10.0.0.1'));
});
