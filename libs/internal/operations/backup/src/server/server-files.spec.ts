import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { readDataFolder } from './read-server.ts';
import { decodeServer, encodeServer, SERVER_BYTES_MAX, type Server } from './server-part.ts';
import { writeServer } from './write-server.ts';

let root: string;
beforeEach(() => void (root = mkdtempSync(join(tmpdir(), 'server-files-'))));
afterEach(() => rmSync(root, { recursive: true }));

const read = (path: string): string => readFileSync(join(root, path), 'utf8');

function save(files: Readonly<Record<string, string | Buffer>>): void {
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), content);
  }
}

async function backUp(isListening = false): Promise<Server> {
  save({ 'old/broker/cluster.json': '' });
  const copy = await readDataFolder(join(root, 'old'), isListening);
  expect(copy.gaps).toEqual([]);
  return decodeServer(encodeServer(copy).map((line) => JSON.parse(line)));
}

test('a backup has the settings, the secrets and the named files, and nothing else', async () => {
  const wanted = {
    'old/start.yml': `prometheus-config: "${root}/etc/prometheus.yml"\n`,
    'old/secrets/authority/ca.key': 'key',
    'old/targets.yml': '- {targets: [a], labels: {url_file: unnamed}}\n- {checks: [], ca_file: ca.pem}\n',
    'old/ca.pem': '',
    'old/listen.json': '{}',
    'old/receivers.yml': 'templates: [t/*.tmpl]\nreceivers: [{url_file: a.url, body: {x_file: unnamed}}]\n',
    'old/a.url': 'https://chat.example/secret',
    'old/t/a.tmpl': '',
    'etc/prometheus.yml':
      'global: {query_log_file: unnamed}\nscrape_config_files: [jobs/*]\nrule_files: [absent]',
    'etc/jobs/a.yml': 'scrape_configs: [{file_sd_configs: [{files: [../sd.json]}]}]',
    'etc/sd.json': '[]',
  };
  const unwanted = [
    'running.json',
    'broker/cluster.json',
    'broker.log',
    'secrets/access.json.lock',
    'unnamed',
  ];
  save({ ...wanted, 'etc/unnamed': '', ...Object.fromEntries(unwanted.map((name) => [`old/${name}`, ''])) });
  const { files } = await backUp();
  expect(files.map(({ path }) => relative(root, path)).toSorted()).toEqual(Object.keys(wanted).toSorted());
});

test('the layout has --listen only if the system listens and its settings lack the flag', async () => {
  const listen = { address: '0.0.0.0', publicHost: 'monitor' };
  save({
    'old/listen.json': JSON.stringify(listen),
    'old/broker/a': '',
    'old/broker.log': '',
    'old/single': '',
  });
  expect((await backUp(true)).layout).toEqual({
    data: join(root, 'old'),
    brokers: 1,
    isSingle: true,
    listen,
  });
  expect((await backUp(false)).layout.listen).toBeUndefined();
  save({ 'old/last-start.json': '{"unsaved": []}' });
  expect((await backUp(true)).layout.listen).toBeUndefined();
});

test.each([
  [['listen'], []],
  [['listen', 'redis', 'receivers'], [expect.stringContaining('unsaved settings: redis, receivers;')]],
])('the unsaved settings %j give a warning unless the layout has them', async (unsaved, warnings) => {
  save({ 'old/last-start.json': JSON.stringify({ unsaved }) });
  expect((await readDataFolder(join(root, 'old'), true)).warnings).toEqual(warnings);
});

test.each([
  ['UTF-8', (text: string) => Buffer.from(text)],
  ['UTF-16 and CRLF', (text: string) => Buffer.from(`\uFEFF${text.replaceAll('\n', '\r\n')}`, 'utf16le')],
])('a restore into another folder changes only the paths that would break: %s', async (_, encode) => {
  const receivers = (inside: string, lost: string): string =>
    `# Ours\nreceivers:\n- url_file: a.url\n- url_file: &a ${inside}\n- url_file: *a\n` +
    `- url_file: ${lost}\n- url_file: ${root}/etc/kept.url\n`;
  const files = { 'old/a.url': 'a', 'etc/lost.url': 'lost', 'etc/kept.url': 'before' };
  save({
    ...files,
    'old/receivers.yml': encode(receivers(`${root}/old/a.url`, `>-\n    ${root}/etc/lost.url`)),
  });
  const server = await backUp();
  rmSync(join(root, 'etc/lost.url'));
  save({ 'etc/kept.url': 'after' });
  const { notes } = await writeServer(server, join(root, 'new'));
  const copy = `${root}/new/external${root}/etc/lost.url`;
  expect(read('new/receivers.yml').replaceAll('\r', '')).toBe(receivers(`"${root}/new/a.url"`, `"${copy}"`));
  expect(readFileSync(copy, 'utf8')).toBe('lost');
  expect(statSync(copy).mode & 0o777).toBe(0o600);
  expect(read('etc/kept.url')).toBe('after');
  expect(existsSync(join(root, 'etc/lost.url'))).toBe(false);
  expect(notes).toEqual([expect.stringContaining(`restored as ${copy}`), expect.stringContaining('exists')]);
});

test('a lost receivers file returns with its relative secrets, and the settings name it', async () => {
  const receivers = 'receivers: [{url_file: a.url}]';
  save({ 'old/start.yml': `receivers: ${root}/etc/r.yml\n`, 'etc/r.yml': receivers, 'etc/a.url': 'a' });
  const server = await backUp();
  rmSync(join(root, 'etc'), { recursive: true });
  await writeServer(server, join(root, 'new'));
  expect(read('new/start.yml')).toBe(`receivers: "${root}/new/external${root}/etc/r.yml"\n`);
  expect(read(`new/external${root}/etc/r.yml`)).toBe(receivers);
  expect(read(`new/external${root}/etc/a.url`)).toBe('a');
});

test('the token file and the credentials that saved variables name return', async () => {
  const settings = `RINGWATCH_CONSUL_TOKEN_FILE: (secret)\nRINGWATCH_CREDENTIALS_DIR: "${root}/etc/logins"\n`;
  const secrets = `RINGWATCH_CONSUL_TOKEN_FILE: "${root}/etc/token"\n`;
  save({
    'old/start.yml': settings,
    'old/secrets/start.yml': secrets,
    'etc/token': 'a',
    'etc/logins/main': 'b',
  });
  const server = await backUp();
  rmSync(join(root, 'etc'), { recursive: true });
  await writeServer(server, join(root, 'new'));
  const external = `new/external${root}/etc`;
  expect(read('new/start.yml')).toBe(settings.replace('/etc/logins', `/${external}/logins`));
  expect(read('new/secrets/start.yml')).toBe(secrets.replace('/etc/token', `/${external}/token`));
  expect(read(`${external}/token`)).toBe('a');
  expect(read(`${external}/logins/main`)).toBe('b');
});

test('a path that cannot be changed gets a warning', async () => {
  save({
    'old/receivers.yml': `url_file: "${root}/old/\\x61"\ntemplates: [  '${root}/old/*',b]`,
    'old/a': '',
  });
  const { notes } = await writeServer(await backUp(), join(root, 'new'));
  expect(notes).toEqual([
    `warning: cannot change a path in ${root}/new/receivers.yml; set it to ${root}/new/a`,
  ]);
  expect(read('new/receivers.yml')).toContain(`templates: [  "${root}/new/*",b]`);
});

test('a restore refuses a used folder and a path with a parent segment', async () => {
  save({ 'old/targets.yml': 'a' });
  const server = await backUp();
  await expect(writeServer(server, join(root, 'old'))).rejects.toThrow('it is not empty');
  const escaping = { path: `${root}/old/../escaped`, content: '' };
  expect(() => decodeServer([server.layout, escaping])).toThrow('"files.0.path" is invalid');
});

test('a failed restore leaves the folder fresh', async () => {
  const files = ['a', 'a/b'].map((name) => ({ path: `/old/${name}`, content: Buffer.of() }));
  const layout = { data: '/old', brokers: 1, isSingle: false };
  await expect(writeServer({ layout, files }, root)).rejects.toThrow('cannot restore the server');
  expect(await writeServer({ layout, files: files.slice(0, 1) }, root)).toEqual({ files: 1, notes: [] });
});

test('a file beyond the limit is a gap, and a file that names itself is read once', async () => {
  save({ 'old/receivers.yml': 'scrape_config_files: [receivers.yml]\na: &a [*a]', 'old/targets.yml': '' });
  truncateSync(join(root, 'old/targets.yml'), SERVER_BYTES_MAX);
  const { files, gaps } = await readDataFolder(join(root, 'old'), false);
  expect(files).toHaveLength(1);
  expect(gaps).toEqual([expect.stringMatching(/targets.yml: .*exceed the limit/)]);
});
