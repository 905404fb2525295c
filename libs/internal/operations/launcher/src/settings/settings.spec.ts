import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { describeForgotten, writeLastStart } from '../folder/last-start.ts';
import { parseStartOptions, type StartOptions } from '../start-options.ts';
import { saveSettings } from './save-settings.ts';

function createFolder() {
  const data = mkdtempSync(join(tmpdir(), 'ringwatch-settings-'));
  const file = join(data, 'start.yml');
  const secrets = join(data, 'secrets', 'start.yml');
  const parse = (args: string[] = [], env = {}, cwd = '/home') =>
    parseStartOptions(['--data', data, ...args], env, cwd) as StartOptions;
  const save = (args: string[], env = {}) => saveSettings(data, parse([...args, '--save'], env).toSave!);
  return { data, file, secrets, parse, save };
}

const FLAGS = [
  '--listen=0.0.0.0 --advertise=m1.example --port-base=9000 --demo=2 --consul=http://c:8500',
  '--redis=redis-sentinel://u:hush@a:1,b:2#main --config-redis-url=redis://r --receivers=r.yml',
  '--prometheus-config=p.yml --scrape=node=http://a/m --scrape=http://b/"m",\\n',
  '--webhook-url=https://w/hush --alertmanager-url=http://am/?key=hush',
].flatMap((line) => line.split(' '));

test('a plain start in another directory repeats all saved flags', async () => {
  const { parse, save } = createFolder();
  const first = parse(FLAGS);
  await save(FLAGS);
  const second = parse([], {}, '/elsewhere');
  expect(second).toEqual({
    ...first,
    unsaved: undefined,
    taken: expect.any(Array),
    used: second.taken,
    variables: {},
  });
  expect(second.taken).toHaveLength(12);
  expect(first.unsaved).toHaveLength(12);
  expect(parse([...FLAGS, '--demo=3']).unsaved).toEqual(['demo']);
});

test('credentials are only among the secrets, and leave with their setting', async () => {
  const { data, file, secrets, save } = createFolder();
  const line = await save(FLAGS);
  expect(readFileSync(file, 'utf8') + line).not.toContain('hush');
  expect(readFileSync(secrets, 'utf8').match(/hush/g)).toHaveLength(3);
  expect([secrets, join(data, 'secrets')].map((path) => statSync(path).mode & 0o777)).toEqual([0o600, 0o700]);
  await save(['--unset=redis', '--unset=webhook-url', '--alertmanager-url=http://am']);
  expect(existsSync(secrets)).toBe(false);
});

test('flags and variables override the file, and last only with --save', async () => {
  const { parse, save } = createFolder();
  await save(['--redis=redis://saved', '--demo=1', '--webhook-url=http://saved']);
  const env = { RINGWATCH_REDIS_URL: 'redis://variable', RINGWATCH_WEBHOOK_URL: 'http://a, http://b' };
  expect(parse(['--demo=2'], env)).toMatchObject({ redis: 'redis://variable', demo: 2, webhooks: [] });
  expect(parse()).toMatchObject({ redis: 'redis://saved', demo: 1, webhooks: ['http://saved'] });
  await save([], env);
  expect(parse()).toMatchObject({ redis: 'redis://variable', demo: 1, webhooks: ['http://a', 'http://b'] });
});

test('a start names the unsaved settings of the last start that it lacks', async () => {
  const { parse } = createFolder();
  await writeLastStart(parse(['--webhook-url=http://w', '--demo=1'], { RINGWATCH_RETAINED_MS: '1h' }));
  expect(describeForgotten(parse(['--demo=2']))).toContain('had RINGWATCH_RETAINED_MS, --webhook-url, which');
  const variables = { RINGWATCH_WEBHOOK_URL: 'http://w', RINGWATCH_RETAINED_MS: '2h' };
  expect(describeForgotten(parse(['--demo=2'], variables))).toBeUndefined();
});

test('every start names a forgotten webhook, until it is unset', async () => {
  const { parse } = createFolder();
  await writeLastStart(parse(['--webhook-url=http://w', '--demo=1']));
  await writeLastStart(parse());
  await writeLastStart(parse());
  expect(describeForgotten(parse())).toContain('had --webhook-url, which');
  await writeLastStart(parse(['--unset=webhook-url']));
  expect(describeForgotten(parse())).toBeUndefined();
});

test('--unset listen also omits advertise', async () => {
  const { parse, save } = createFolder();
  await save(['--listen=0.0.0.0', '--advertise=m1.example']);
  expect(parse(['--unset=listen']).listen).toBeUndefined();
  expect(() => parse(['--unset=lisen'])).toThrow('--unset takes one of port-base, listen,');
});

test('the layout is not saved, and a flag overrides a written layout', async () => {
  const { file, parse, save } = createFolder();
  expect(await save(['--single', '--json'])).toBe(`saved in ${file}: no settings`);
  writeFileSync(file, 'single: true\n');
  expect(parse()).toMatchObject({ single: true, brokers: 1 });
  expect(parse(['--brokers=3'])).toMatchObject({ single: false, brokers: 3 });
});

test('the variables of the processes are saved, with their texts among the secrets', async () => {
  const { file, parse, save } = createFolder();
  const variables = {
    RINGWATCH_CONSUL_TOKEN: '12345',
    RINGWATCH_OTHER: 'hush',
    RINGWATCH_RETAINED_MS: '20m',
  };
  await save([], {
    ...variables,
    RINGWATCH_CONSUL_CA_FILE: 'ca.pem',
    RINGWATCH_BROKER: 'http://b',
    HOME: '/',
  });
  expect(parse().variables).toEqual({ ...variables, RINGWATCH_CONSUL_CA_FILE: '/home/ca.pem' });
  expect(readFileSync(file, 'utf8')).toContain('RINGWATCH_RETAINED_MS: "20m"');
  expect(readFileSync(file, 'utf8')).not.toMatch(/hush|12345/);
  const overridden = parse(['--unset=RINGWATCH_OTHER'], { RINGWATCH_RETAINED_MS: '1h' });
  expect(overridden.taken).toEqual(['RINGWATCH_CONSUL_TOKEN', 'RINGWATCH_CONSUL_CA_FILE']);
});

test('a lost secret stops the start until its flag is given', async () => {
  const { secrets, parse, save } = createFolder();
  await save(['--redis=redis://:hush@r']);
  rmSync(secrets);
  expect(() => parse()).toThrow(`${secrets} lacks its secret value. Restore that file, or give --redis`);
  expect(parse(['--redis=redis://r']).redis).toBe('redis://r');
});

test.each([
  ['UTF-8', (text: string) => text],
  ['a byte order mark and CRLF', (text: string) => `\uFEFF${text.replaceAll('\n', '\r\n')}`],
  ['UTF-16', (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le')],
])('an edited file in %s is read', (_, encode) => {
  const { data, file, parse } = createFolder();
  writeFileSync(file, encode('# mine\ndemo: 5\nscrape: http://a/m\nreceivers: r.yml\nconsul:\n'));
  expect(parse()).toMatchObject({ demo: 5, scrape: ['http://a/m'], receivers: join(data, 'r.yml') });
});

test.each([
  ['demo: 1\nlisen: a', 'start.yml:2: unknown setting "lisen"; expected port-base,'],
  ['demo: 1\ndemo: 2', 'start.yml:2: the file has the key "demo" twice'],
  ['demo: 1\n---\nlisten: a', 'start.yml:3: the file has a second document'],
  ['single: maybe', 'start.yml:1: single must be true or false'],
  ['redis: [a, b]', 'start.yml:1: redis must be text'],
  ['--listen 10.0.0.5', 'start.yml:1: the file must be a mapping'],
  ['demo: many', /--demo takes 0 to 1000, got "many"\nsettings from .*start.yml: demo; --unset/],
  ['#'.repeat(2 ** 20 + 1), 'exceeds the limit of 1048576 bytes'],
])('an invalid file %# is refused', (text, message) => {
  const { file, parse } = createFolder();
  writeFileSync(file, text);
  expect(() => parse()).toThrow(message);
});
