import { expect, test } from 'vitest';
import { redactUrl, targetOfAddress, targetOfUrl } from './target.ts';

const DEFAULTS = { hostId: 'web-1', intervalMs: 15_000, timeoutMs: 10_000 };

test.each([
  ['http://db-1:9100', 'http://db-1:9100/metrics', 'up{instance="db-1:9100",job="scrape"}'],
  ['http://db-1:9100/', 'http://db-1:9100/', 'up{instance="db-1:9100",job="scrape"}'],
  ['node=https://db-1/m?a=b', 'https://db-1/m?a=b', 'up{instance="db-1:443",job="node"}'],
  [
    'http://u:p@[fd00::1]:1?a=b',
    'http://u:p@[fd00::1]:1/metrics?a=b',
    'up{instance="[fd00::1]:1",job="scrape"}',
  ],
])('%s is a target', (text, url, id) => {
  expect(targetOfUrl(text, DEFAULTS)).toMatchObject({ url, id });
});

test.each([
  'localhost',
  'LOCALHOST.',
  'app.localhost',
  'localhost.localdomain',
  'ip6-localhost',
  '127.0.0.1',
  '127.1.2.3',
  '0.0.0.0',
  '[::1]',
  '[0:0:0:0:0:0:0:1]',
  '[::]',
  '[::ffff:127.0.0.1]',
])("a target on %s belongs to the agent's host", (host) => {
  const own = { hostId: 'web-1', labels: { instance: 'web-1:9100' } };
  expect(targetOfUrl(`http://${host}:9100`, DEFAULTS)).toMatchObject(own);
  expect(targetOfAddress(`${host}:9100`, {}, DEFAULTS)).toMatchObject(own);
  expect(targetOfAddress('db-1:1', { instance: `${host}:9100` }, DEFAULTS)).toMatchObject(own);
});

test('a host id with a colon is kept in host_name, and explicit labels choose another host', () => {
  expect(targetOfAddress(':9100', {}, { ...DEFAULTS, hostId: 'eu:web-1' })).toMatchObject({
    url: 'http://localhost:9100/metrics',
    hostId: 'eu:web-1',
    labels: { instance: 'eu:web-1:9100', host_name: 'eu:web-1' },
  });
  expect(targetOfAddress('localhost:9115', { instance: 'db-1' }, DEFAULTS).hostId).toBe('db-1');
  expect(targetOfAddress('localhost:9115', { host_name: 'db-2' }, DEFAULTS).hostId).toBe('db-2');
  expect(targetOfAddress('localhost.example.org:1', {}, DEFAULTS).hostId).toBe('localhost.example.org');
});

test('labels that start with two underscores configure the request, and are not stored', () => {
  const labels = {
    __scheme__: 'https',
    __metrics_path__: '/probe',
    __param_target: 'a b',
    __scrape_interval__: '1m30s',
    __scrape_timeout__: '2m',
    __meta_x: 'y',
    rack: 'r7',
  };
  expect(targetOfAddress('db-1:9115', labels, DEFAULTS)).toMatchObject({
    url: 'https://db-1:9115/probe?target=a+b',
    id: 'up{instance="db-1:9115",job="scrape",rack="r7"}',
    intervalMs: 90_000,
    timeoutMs: 90_000,
  });
});

test.each([
  ['http://db-1:9100', {}, 'expected host:port'],
  ['db-1:9100/metrics', {}, '__metrics_path__'],
  ['db-1:99999', {}, 'expected host:port'],
  ['', {}, 'expected host:port'],
  ['db-1:1', { __scheme__: 'ftp' }, 'use http or https'],
  ['db-1:1', { __scrape_interval__: '15' }, 'such as 30s'],
  ['db-1:1', { '': 'x' }, 'label name is empty'],
])('the address %j with %j is refused', (address, labels, message) => {
  expect(() => targetOfAddress(address, labels, DEFAULTS)).toThrow(message);
});

test('messages contain no credentials and no query', () => {
  expect(redactUrl('https://user:secret@db-1/m?token=secret')).toBe('https://db-1/m');
  expect(() => targetOfUrl('ftp://user:sec/ret@db-1', DEFAULTS)).toThrow(
    'target "ftp://db-1": expected a URL',
  );
});

test('a line break stays in the label, and not in the host id', () => {
  const target = targetOfAddress(
    'db-1:1',
    { instance: 'db-1\n' },
    { hostId: 'a', intervalMs: 100, timeoutMs: 100 },
  );
  expect(target).toMatchObject({ hostId: 'db-1', labels: { instance: 'db-1\n' } });
});
