import { mkdirSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseStartOptions } from './start-options.ts';

const cwd = mkdtempSync(join(tmpdir(), 'ringwatch-options-'));

test('the default is three brokers, with data in the current folder', () => {
  expect(parseStartOptions([], {}, cwd)).toEqual({
    brokers: 3,
    single: false,
    demo: 0,
    alertmanagers: [],
    webhooks: [],
    data: join(cwd, '.ringwatch'),
  });
});

test.each([
  [['--redis', 'localhost:6379'], '--redis: expected redis://'],
  [['--redis', 'http://localhost:6379'], '--redis: expected redis://'],
  [['--consul', 'redis://localhost:8500'], '--consul: expected http://'],
  [['--data', ''], '--data takes a folder'],
  [['--brokers', '2'], '--brokers takes 1, 3 or 5, got "2"'],
  [['--demo', '1001'], '--demo takes 0 to 1000, got "1001"'],
  [['--port-base', '80'], '--port-base takes 1024 to 65000, got "80"'],
  [['--nonsense'], '--nonsense'],
])('%j is refused', (args, message) => {
  expect(() => parseStartOptions(args, {}, cwd)).toThrow(message);
});

test('a flag wins over its variable, and an invalid variable is named', () => {
  const env = { RINGWATCH_REDIS_URL: 'nonsense', RINGWATCH_CONSUL_URL: '' };
  expect(parseStartOptions(['--redis', 'redis://a'], env, cwd)).toMatchObject({ redis: 'redis://a' });
  expect(() => parseStartOptions([], env, cwd)).toThrow('RINGWATCH_REDIS_URL: expected redis://');
});

test('the default data folder is never inside node_modules', () => {
  const inside = join(cwd, 'node_modules', 'ringwatch');
  expect(() => parseStartOptions([], {}, inside)).toThrow('inside node_modules');
  expect(parseStartOptions(['--data', cwd], {}, inside)).toMatchObject({ data: cwd });
});

test('every broker that has data is started', () => {
  const data = join(cwd, 'five');
  for (const name of ['broker', 'broker-2', 'broker-3', 'broker-4'])
    mkdirSync(join(data, name), { recursive: true });
  expect(parseStartOptions(['--data', data], {}, cwd)).toMatchObject({ brokers: 5 });
  expect(() => parseStartOptions(['--data', data, '--brokers', '3'], {}, cwd)).toThrow('--brokers 5');
});

test('a folder keeps its single broker, unless --brokers adds more', () => {
  const data = join(cwd, 'one');
  mkdirSync(join(data, 'broker', 'raft'), { recursive: true });
  expect(parseStartOptions(['--data', data], {}, cwd)).toMatchObject({ brokers: 1 });
  expect(parseStartOptions(['--data', data, '--brokers', '3'], {}, cwd)).toMatchObject({ brokers: 3 });
});

test('receivers must be HTTP URLs, and the error does not repeat them', () => {
  const args = ['--webhook-url', 'https://example.com/a,b', '--webhook-url', 'http://127.0.0.1:1'];
  expect(parseStartOptions(args, {}, cwd)).toMatchObject({
    webhooks: ['https://example.com/a%2Cb', 'http://127.0.0.1:1'],
  });
  expect(() => parseStartOptions(['--alertmanager-url', 'user:secret@host:9093'], {}, cwd)).toThrow(
    /^--alertmanager-url takes an http:\/\/ or https:\/\/ URL$/,
  );
});

test.each([
  '--redis=redis://:hu#sh@r:6379',
  '--redis=redis://:hu/sh@r:6379',
  '--redis=redis://:hu?sh@r:6379',
  '--redis=redis://:hu%sh@r:6379',
  '--redis=redis://:hu%ffsh@r:6379',
  '--redis=redis://user:12/sh@r:6379',
  '--redis=redis://:h@u#sh@r:6379',
  '--redis=redis-sentinel://user:12#sh@a,b#main',
  '--redis=redis-cluster://:hu%sh@a,b',
  '--config-redis-url=redis://:hu#sh@r',
  '--consul=http://user:hu%sh@c:8500',
  '--consul=http://user:12#sh@c:8500',
  '--webhook-url=https://user:hu#sh@w',
  '--scrape=node=http://user:hu/sh@n:9100',
])('the error of %s names percent-encoding, and omits the password', (flag) => {
  const parse = (): unknown => parseStartOptions([flag], {}, cwd);
  expect(parse).toThrow('percent-encoding: write # as %23');
  expect(parse).not.toThrow('sh@');
});

test.each([
  'redis://:hu%23%2F%25sh@r:6379/1',
  'redis://:hu@sh@r',
  'redis://r?password-file=/run/credentials/redis@main/password',
  'redis-sentinel://:p@a,b?sentinel-password=hu@sh#main@site',
])('%s is accepted', (redis) => {
  expect(parseStartOptions(['--redis', redis], {}, cwd)).toMatchObject({ redis });
});
