import { expect, test } from 'vitest';
import { hostOfSeries } from './series-host.ts';

test.each([
  [{ host_name: 'a', instance: 'b:9100', host: 'c', job: 'd' }, 'a'],
  [{ host_name: '', instance: 'b:9100', host: 'c' }, 'b'],
  [{ instance: '10.0.0.1:65535' }, '10.0.0.1'],
  [{ instance: '[2001:db8::1]:9100' }, '2001:db8::1'],
  [{ instance: '2001:db8::1' }, '2001:db8::1'],
  [{ instance: 'https://example.org:8443' }, 'https://example.org:8443'],
  [{ instance: 'db:primary' }, 'db:primary'],
  [{ instance: ':9100', host: 'c' }, 'c'],
  [{ job: 'batch' }, 'job:batch'],
  [{}, 'job:'],
])('the labels %j belong to the host %s', (labels: Record<string, string | undefined>, host) => {
  expect(hostOfSeries((name) => labels[name])).toBe(host);
});

test('only a host id above 1,024 bytes is shortened', () => {
  expect(hostOfSeries(() => 'h'.repeat(1_024))).toBe('h'.repeat(1_024));
  expect(hostOfSeries(() => 'h'.repeat(1_025))).toBe(`${'h'.repeat(256)}…203ca757`);
});
