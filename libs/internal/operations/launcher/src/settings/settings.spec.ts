import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { checkUnsavedReceivers, describeForgotten, writeLastStart } from '../folder/last-start.ts';
import { recoverListenFlags } from '../listen/former-listen.ts';
import { writeListenRecord } from '../listen/listen-record.ts';
import { parseStartOptions, type StartOptions } from '../start-options.ts';
import { saveSettings } from './save-settings.ts';

function createFolder() {
  const data = mkdtempSync(join(tmpdir(), 'ringwatch-settings-'));
  const file = join(data, 'start.yml');
  const secrets = join(data, 'secrets', 'start.yml');
  const parse = (args: string[] = [], env = {}, cwd = '/home') =>
    parseStartOptions(['--data', data, ...args], env, cwd) as StartOptions;
  const save = async (args: string[], env = {}) => {
    const { toSave } = parse(args, env);
    return toSave === undefined ? '' : saveSettings(data, toSave);
  };
  return { data, file, secrets, parse, save };
}

const FLAGS = [
  '--listen=0.0.0.0 --advertise=m1.example --port-base=9000 --consul=http://c:8500',
  '--redis=redis-sentinel://u:hush@a:1,b:2#main --config-redis-url=redis://r --receivers=r.yml',
  '--prometheus-config=p.yml --scrape=node=http://a/m --scrape=http://b/"m",\\n',
  '--webhook-url=https://w/hush --alertmanager-url=http://am/?key=hush',
].flatMap((line) => line.split(' '));

test('a plain start in another directory repeats all saved flags', async () => {
  const { parse, save } = createFolder();
  const first = parse(FLAGS);
  await save(FLAGS);
  const second = parse([], {}, '/elsewhere');
  expect(second).toEqual({ ...first, toSave: undefined, taken: first.named, variables: {} });
  expect(second.taken).toHaveLength(11);
});

test('--save is the default, and contradicts --no-save', () => {
  const { parse } = createFolder();
  expect(parse([...FLAGS, '--save'])).toEqual({ ...parse(FLAGS), saves: true });
  expect(() => parse(['--save', '--no-save'])).toThrow('--save contradicts --no-save');
});

test('demo hosts and one-off actions are not saved', () => {
  const { parse } = createFolder();
  const flags = ['--demo=2', '--hold-version', '--replace-redis', '--json'];
  const names = ['DEMO', 'DEMO_HISTORY_MS', 'HOLD_VERSION', 'RESTORE', 'TOKEN_FILE', 'CERTIFICATES'];
  const options = parse(flags, Object.fromEntries(names.map((name) => [`RINGWATCH_${name}`, '1'])));
  expect(options).toMatchObject({ demo: 2, holdsVersion: true, replacesRedis: true });
  expect(options.toSave).toBeUndefined();
});

test('the demo hosts of an existing file are dropped', () => {
  const { file, parse } = createFolder();
  writeFileSync(file, 'demo: "5"\nport-base: "9000"\n');
  expect(parse().demo).toBe(0);
  expect(parse(['--unset=demo']).toSave).toEqual({ 'port-base': '9000' });
});

test('a start that changes nothing leaves an edited file as it is', async () => {
  const { data, file, save } = createFolder();
  const text = '# mine\nsingle: true\nreceivers: r.yml\nport-base: 9000\n';
  writeFileSync(file, text);
  await save([]);
  await save(['--port-base=9000', `--receivers=${join(data, 'r.yml')}`]);
  expect(readFileSync(file, 'utf8')).toBe(text);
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

test('flags, variables and --unset change the file, except with --no-save', async () => {
  const { parse, save } = createFolder();
  await save([
    '--redis=redis://saved',
    '--port-base=9000',
    '--webhook-url=http://saved',
    '--consul=http://c',
  ]);
  const before = parse();
  const flags = ['--port-base=9100', '--unset=consul'];
  const env = { RINGWATCH_REDIS_URL: 'redis://variable', RINGWATCH_WEBHOOK_URL: 'http://a, http://b' };
  const webhooks = ['http://a', 'http://b'];
  const changed = { redis: 'redis://variable', portBase: 9_100, webhooks, consul: undefined };
  expect(parse([...flags, '--no-save'], env)).toMatchObject(changed);
  await save([...flags, '--no-save'], env);
  expect(parse()).toEqual(before);
  await save(flags, env);
  expect(parse()).toMatchObject(changed);
});

test('the first start after an upgrade names the unsaved settings that it lacks', async () => {
  const { data, parse } = createFolder();
  const record = { format: 1, unsaved: ['RINGWATCH_RETAINED_MS', 'demo'], forgotten: ['webhook-url'] };
  writeFileSync(join(data, 'last-start.json'), JSON.stringify(record));
  expect(describeForgotten(parse())).toContain('had RINGWATCH_RETAINED_MS, --webhook-url, which');
  expect(describeForgotten(parse(['--unset=webhook-url'], { RINGWATCH_RETAINED_MS: '2h' }))).toBeUndefined();
  await writeLastStart(parse());
  expect(describeForgotten(parse())).toBeUndefined();
});

test('the first start after an upgrade keeps --listen, and needs the unsaved receivers', async () => {
  const { data, parse } = createFolder();
  const record = { format: 1, unsaved: ['listen', 'advertise', 'webhook-url'] };
  writeFileSync(join(data, 'last-start.json'), JSON.stringify(record));
  await writeListenRecord(data, { address: '0.0.0.0', publicHost: 'm1.example', ports: {} });
  expect(recoverListenFlags(parse())).toEqual(['--listen', '0.0.0.0', '--advertise', 'm1.example']);
  expect(recoverListenFlags(parse(['--unset=listen']))).toEqual([]);
  expect(() => checkUnsavedReceivers(parse())).toThrow('or with --unset webhook-url');
  expect(() => checkUnsavedReceivers(parse(['--unset=webhook-url']))).not.toThrow();
  expect(() => checkUnsavedReceivers(parse(['--webhook-url=http://w']))).not.toThrow();
});

test('a variable that names a file is saved with an absolute path', () => {
  const { parse } = createFolder();
  const { toSave } = parse([], { RINGWATCH_ACCESS: 'a.json', RINGWATCH_SESSION_KEYS: 'keys' });
  expect(toSave).toEqual({ RINGWATCH_ACCESS: '/home/a.json', RINGWATCH_SESSION_KEYS: '/home/keys' });
  expect(parse([], { RINGWATCH_ACCESS: 'config' }).toSave).toEqual({ RINGWATCH_ACCESS: 'config' });
});

test.each([
  ['True', true],
  ['yes', true],
  ['ON', true],
  ['FALSE', false],
  ['no', false],
])('single: %s is %s', (text, single) => {
  const { file, parse } = createFolder();
  writeFileSync(file, `single: ${text}\n`);
  expect(parse().single).toBe(single);
});

test("a variable's switch is read in any case, and its quoted text keeps its case", () => {
  const { file, parse } = createFolder();
  writeFileSync(file, 'RINGWATCH_HEARTBEAT: True\nRINGWATCH_ZONE: "True"\nRINGWATCH_ALIASES: on\n');
  const expected = { RINGWATCH_HEARTBEAT: 'true', RINGWATCH_ZONE: 'True', RINGWATCH_ALIASES: 'on' };
  expect(parse().variables).toEqual(expected);
});

test('--unset listen also omits advertise', async () => {
  const { parse, save } = createFolder();
  await save(['--listen=0.0.0.0', '--advertise=m1.example']);
  expect(parse(['--unset=listen']).listen).toBeUndefined();
  expect(() => parse(['--unset=lisen'])).toThrow('--unset takes one of port-base, listen,');
});

test('the layout is not saved, and a flag overrides a written layout', async () => {
  const { file, parse, save } = createFolder();
  await save(['--single']);
  expect(existsSync(file)).toBe(false);
  writeFileSync(file, 'single: true\n');
  expect(parse()).toMatchObject({ single: true, brokers: 1 });
  expect(parse(['--brokers=3'])).toMatchObject({ single: false, brokers: 3 });
  expect(await save(['--brokers=3'])).toBe(`saved in ${file}: no settings`);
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
  writeFileSync(file, encode('# mine\nport-base: 9000\nscrape: http://a/m\nreceivers: r.yml\nconsul:\n'));
  expect(parse()).toMatchObject({ portBase: 9_000, scrape: ['http://a/m'], receivers: join(data, 'r.yml') });
});

test.each([
  ['demo: 1\nlisen: a', 'start.yml:2: unknown setting "lisen"; expected port-base,'],
  ['demo: 1\ndemo: 2', 'start.yml:2: the file has the key "demo" twice'],
  ['demo: 1\n---\nlisten: a', 'start.yml:3: the file has a second document'],
  ['single: maybe', 'start.yml:1: single must be true or false'],
  ['redis: [a, b]', 'start.yml:1: redis must be text'],
  ['--listen 10.0.0.5', 'start.yml:1: the file must be a mapping'],
  ['port-base: low', /--port-base takes .* got "low"\nsettings from .*start.yml: port-base; --unset/],
  ['#'.repeat(2 ** 20 + 1), 'exceeds the limit of 1048576 bytes'],
])('an invalid file %# is refused', (text, message) => {
  const { file, parse } = createFolder();
  writeFileSync(file, text);
  expect(() => parse()).toThrow(message);
});
