import { expect, test } from 'vitest';
import { hostOfSeries, ownerOfSeries } from './series-host.ts';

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
  [{ instance: 'db-1\n' }, 'db-1'],
  [{ instance: 'db-1\n:9100\r\n' }, 'db-1'],
  [{ host_name: '\n', host: '\ta\u0085\u2028b\0' }, 'ab'],
  [{ host: 'a\ud800' }, 'a\ufffd'],
  [{ job: 'batch\n' }, 'job:batch'],
])('the labels %j belong to the host %s', (labels: Record<string, string | undefined>, host) => {
  expect(hostOfSeries((name) => labels[name])).toBe(host);
});

test('only a host id above 1,024 bytes is shortened', () => {
  expect(hostOfSeries(() => 'h'.repeat(1_024))).toBe('h'.repeat(1_024));
  expect(hostOfSeries(() => 'h'.repeat(1_025))).toBe(`${'h'.repeat(256)}…203ca757`);
});

test('a shortened id still hashes the control characters of its tail', () => {
  const long = 'h'.repeat(1_025);
  expect(hostOfSeries(() => `${long}\n`)).not.toBe(hostOfSeries(() => long));
});

test('the result of a rule has a valid owner, whatever its instance is', () => {
  expect(ownerOfSeries((name) => (name === 'instance' ? 'db-1\n' : ''), true)).toBe('db-1');
});
