import { execFileSync, spawnSync } from 'node:child_process';
import { hash, X509Certificate } from 'node:crypto';
import { readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { checkReceiversFile } from '@ringwatch/receivers';
import { rotateCaKey } from '@ringwatch/tls/authority';
import { parseYamlValues } from '@ringwatch/yaml-tree';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ONE_MACHINE, ROOT, Workstation } from './workstation.suite.ts';

const BACKENDS = 'redis: { url: "rediss://r:6379" }\nconsul: { url: "https://c:8501" }\n';
const CLUSTER = '{ url: "redis-cluster://a:1,b:2" }';
const BROKER_CERTIFICATE = 'machines/m1/broker/certificate.pem';
const readPage = (name: string): string => readFileSync(join(ROOT, 'docs/operations', name), 'utf8');
const parseYaml = (text: string): unknown => parseYamlValues(text, 'typed').values[0];

test('the Redis users and the Consul policies are those of the manual', async () => {
  const workstation = new Workstation();
  const readAcl = (): string[] => workstation.read('redis/acl.txt').trim().split('\n');
  await workstation.deploy(ONE_MACHINE + BACKENDS);
  const [config, broker] = readAcl();
  expect(broker).toContain(hash('sha256', workstation.read('machines/m1/broker/redis.password').trim()));
  for (const app of ['broker', 'config-sync', 'gateway']) {
    const { Rules } = JSON.parse(workstation.read(`consul/ringwatch-${app}.policy.json`)) as {
      Rules: string;
    };
    expect(Rules).toBe(new RegExp(`# (?:visualization-)?${app}\n([^\`]+)`).exec(readPage('consul.md'))?.[1]);
  }

  await workstation.deploy(`${ONE_MACHINE}redis: ${CLUSTER}\nconfig-redis: ${CLUSTER}`);
  const [copyLogin, copyRouting] = workstation.read('config-redis/acl.txt').split('\n');
  expect(copyLogin).toBe(config);
  const generated = [config, ...readAcl(), copyRouting].map((line) => line?.replace(/#\w+/, '>PASSWORD'));
  expect(generated).toEqual(readPage('redis.md').match(/^ACL SETUSER .*/gm));
});

test.each(['redis-cluster', 'redis'])(
  'a Redis Cluster has a copy only on request, at %s://',
  async (scheme) => {
    const workstation = new Workstation();
    const inventory = `${ONE_MACHINE}redis: ${CLUSTER}\n`;
    const requested = await workstation.deploy(`${inventory}config-redis: { url: "${scheme}://c:3" }`);
    expect(requested.warnings.join()).not.toContain('config-redis');
    const flags = { 'config-sync': 'redis-url', broker: 'config-redis-url', gateway: 'config-redis-url' };
    for (const [app, flag] of Object.entries(flags)) {
      expect(parseYaml(workstation.read(`machines/m1/${app}.yaml`))).toMatchObject({
        [flag]: expect.stringMatching(`^${scheme}://ringwatch-config:?@c:3.*config-redis.password$`),
      });
      const password = workstation.read(`machines/m1/${app}/config-redis.password`).trim();
      expect(workstation.read('config-redis/acl.txt')).toContain(hash('sha256', password));
    }

    const { warnings } = await workstation.deploy(inventory);
    expect(warnings.join()).toContain('no copy in Redis; add "config-redis"');
    expect(workstation.read('machines/m1/config-sync.yaml')).not.toContain('redis');
    expect(() => workstation.read('config-redis/acl.txt')).toThrow('ENOENT');
  },
);

test("the backup job can use its machine's role instead of a key file", async () => {
  const workstation = new Workstation();
  const s3 = 'destination: "s3://backups", s3-endpoint: "https://s3.example", s3-credential-source: instance';
  await workstation.deploy(`${ONE_MACHINE}backup: { machine: m1, ${s3} }`);
  const [, variables] =
    [...workstation.readAll('machines')].find(([path]) => path.endsWith('backup.env')) ?? [];
  expect(variables).toContain('\nRINGWATCH_S3_CREDENTIAL_SOURCE=instance\n');
  expect(variables).not.toContain('CREDENTIALS_FILE');
});

test('a secret reaches only the processes that need it, in files that only the owner can read', async () => {
  const workstation = new Workstation();
  workstation.write('slack.url', 'https://slack.example/secret');
  workstation.write('receivers.yml', 'receivers: [{ name: a, type: slack, url_file: slack.url }]');
  const rest = 'receivers: receivers.yml\nbackup: { machine: m2, destination: /srv/backups }\n';
  await workstation.deploy(`${ONE_MACHINE}  m2: { address: 10.0.0.2, apps: [gateway] }\n${BACKENDS}${rest}`);
  const files = [...workstation.readAll('machines')];
  const findHolders = (secret: string): string[] =>
    files.filter(([, text]) => text.includes(secret)).map(([path]) => path.split('/').slice(1, 3).join('/'));
  const holdersOf = (path: string): string[] => findHolders(workstation.read(`secrets/${path}`).trim());

  expect(holdersOf('authority/ca-key.pem')).toEqual([]);
  expect(holdersOf('tokens/operator.token')).toEqual([]);
  expect(holdersOf('certificates/operator-workstation/key.pem')).toEqual([]);
  expect(holdersOf('certificates/agent-m1/key.pem')).toEqual(['m1/agent']);
  expect(holdersOf('tokens/gateway-m2.token')).toEqual(['m2/gateway']);
  expect(holdersOf('tokens/backup-m2.token')).toEqual(['m2/backup']);
  expect(holdersOf('session-keys.json')).toEqual(['m1/gateway', 'm2/gateway']);
  expect(holdersOf('redis/ringwatch-broker.password')).toEqual(['m1/broker']);
  expect(holdersOf('redis/ringwatch-config.password')).toEqual(['m1/config-sync']);
  expect(findHolders(workstation.read('machines/m1/config-sync/consul.token'))).toEqual(['m1/config-sync']);
  expect(findHolders('slack.example')).toEqual(['m1/broker', 'm1/gateway', 'm2/gateway']);
  const isShared = (path: string): boolean => (statSync(join(workstation.out, path)).mode & 0o077) !== 0;
  expect(['.', ...workstation.readAll().keys()].filter(isShared)).toEqual([]);
});

test("the operator's text stays text in configuration files and shell variables", async () => {
  const workstation = new Workstation();
  const text = '"a": [$(b)] #c\n\\ \'d\' %n \u2028\u0085\ufffd é😀';
  const escaped = JSON.stringify(text).replace('\u2028\u0085', String.raw`\u2028\u0085`);
  await workstation.deploy(`${ONE_MACHINE}settings: { agent: { label: { a: ${escaped}, b: "null" } } }`);
  expect(parseYaml(workstation.read('machines/m1/agent.yaml'))).toMatchObject({
    label: { a: text, b: 'null' },
  });

  const script = 'source workstation.env; cat "$RINGWATCH_TOKEN_FILE"; echo "$RINGWATCH_GATEWAY"';
  const printed = execFileSync('bash', ['-c', script], { cwd: workstation.out, encoding: 'utf8' });
  expect(printed).toBe(`${workstation.read('secrets/tokens/operator.token')}https://10.0.0.1:7301\n`);
});

test('configurations follow a changed port and an IPv6 address, and a unit its data directory', async () => {
  const workstation = new Workstation();
  const settings = '{ broker: { cluster-port: 9103, grpc-port: 9102, data-dir: /mnt/broker } }';
  await workstation.deploy(
    `${ONE_MACHINE}  m2: { address: "FD00:0::2", apps: [broker], settings: ${settings} }`,
  );
  expect(parseYaml(workstation.read('machines/m1/broker.yaml'))).toMatchObject({
    peers: ['[fd00::2]:9103'],
    'consul-url': 'https://10.0.0.1:7201',
  });
  expect(workstation.read('machines/m1/agent.yaml')).toContain('["10.0.0.1:7102", "[fd00::2]:9102"]');
  const unit = workstation.read('machines/m2/systemd/ringwatch-broker.service');
  expect(unit).toContain('User=ringwatch-broker\nReadWritePaths=/mnt/broker\n');
  expect(unit).toContain('env ringwatch-broker --config /etc/ringwatch/broker.yaml');
});

test('a machine with a host name is advertised and certified by that name', async () => {
  const workstation = new Workstation();
  const named = ONE_MACHINE.replace('10.0.0.1', 'M1.example');
  await workstation.deploy(`${named}  m2: { address: m2.example, listen: 10.0.0.2, apps: [broker] }`);
  for (const app of ['broker', 'gateway', 'config-sync']) {
    const flags = parseYaml(workstation.read(`machines/m1/${app}.yaml`));
    expect(flags).toMatchObject({ listen: '::', advertise: 'm1.example' });
  }
  expect(parseYaml(workstation.read('machines/m2/broker.yaml'))).toMatchObject({
    listen: '10.0.0.2',
    advertise: 'm2.example',
    peers: ['m1.example:7103'],
    'consul-url': 'https://m1.example:7201',
  });
  const certificate = new X509Certificate(workstation.read(BROKER_CERTIFICATE));
  expect(certificate.checkHost('m1.example')).toBe('m1.example');
});

test('template files are copied in their order, and can still be called by their names', async () => {
  const workstation = new Workstation();
  workstation.write('alerts/hook.url', 'https://a.example/');
  workstation.write('alerts/shared/a.tmpl', '{{ define "title" }}{{ .Replaced }}{{ end }}');
  workstation.write('alerts/shared/b.tmpl', '{{ define "title" }}b{{ end }}{{ template "title" . }}');
  const receivers = [{ name: 'a', type: 'slack', url_file: 'hook.url', title: '{{ template "b.tmpl" . }}' }];
  workstation.write('alerts/receivers.yml', JSON.stringify({ templates: ['shared/*.tmpl'], receivers }));
  await workstation.deploy(`${ONE_MACHINE}receivers: alerts/receivers.yml`);
  rmSync(join(workstation.folder, 'alerts'), { recursive: true });
  expect(await checkReceiversFile(join(workstation.out, 'machines/m1/broker/receivers.yml'))).toEqual([]);
});

test('a receivers file is copied with the files that it names, wherever they are', async () => {
  const workstation = new Workstation();
  const absolute = workstation.write('a/hook.url', 'https://a.example/');
  workstation.write('hook.url', 'https://b.example/');
  workstation.write('alerts/my key', 'header-secret');
  const lines = [
    'receivers:',
    `  - { name: a, type: webhook, url_file: &url ${JSON.stringify(absolute)},`,
    "      body: { log_file: kept, n: -1, s: '2' } }",
    '  - { name: b, type: slack,   url_file: *url }',
    '  - name: c',
    '    url_file: >',
    '      ../hook.url',
    '    type: webhook',
    '    http_config: { http_headers: { X-Key: { files: [my key] } } }',
  ];
  workstation.write('alerts/receivers.yml', lines.join('\r\n'));
  const { warnings } = await workstation.deploy(`${ONE_MACHINE}receivers: alerts/receivers.yml`);
  for (const path of ['a', 'hook.url', 'alerts']) rmSync(join(workstation.folder, path), { recursive: true });

  await checkReceiversFile(join(workstation.out, 'machines/m1/broker/receivers.yml'));
  const copy = workstation.read('machines/m1/broker/receivers.yml');
  const contents = copy
    .match(/receiver-[\w.-]+/g)
    ?.map((name) => workstation.read(`machines/m1/broker/${name}`));
  expect(contents).toEqual([
    'https://a.example/',
    'https://a.example/',
    'https://b.example/',
    'header-secret',
  ]);
  expect(parseYaml(copy)).toHaveProperty('receivers.0.body', { log_file: 'kept', n: -1, s: '2' });
  expect(warnings).toEqual([expect.stringContaining('built_in_inhibitions')]);
});

test.each([
  ['with certificate-days is renewed after a day, and', 'certificate-days: 90', 6],
  ['of the default lifetime is renewed only', '', 4],
])('a certificate %s after each step of a CA rotation', async (_name, key, count) => {
  const workstation = new Workstation();
  vi.useFakeTimers({ toFake: ['Date'] });
  onTestFinished(() => void vi.useRealTimers());
  const deployAfter = async (hours: number): Promise<string> => {
    vi.setSystemTime(Date.now() + hours * 3_600_000);
    await workstation.deploy(ONE_MACHINE + key);
    return workstation.read(BROKER_CERTIFICATE);
  };
  const first = await deployAfter(0);
  expect(await deployAfter(23)).toBe(first);
  const seen = new Set([first, await deployAfter(2), await deployAfter(24 * 100)]);
  for (let step = 0; step < 3; step++) {
    await rotateCaKey(join(workstation.out, 'secrets/authority'));
    seen.add(await deployAfter(0));
  }
  expect(seen.size).toBe(count);
  const { publicKey } = new X509Certificate(workstation.read('secrets/authority/ca.pem'));
  expect(new X509Certificate(workstation.read(BROKER_CERTIFICATE)).verify(publicKey)).toBe(true);
});

test('a removed machine keeps its secrets, and its steps are reported until they are done', async () => {
  const workstation = new Workstation();
  await workstation.deploy(`${ONE_MACHINE}  m2: { address: 10.0.0.2, apps: [broker, gateway] }`);
  const secrets = workstation.readAll('secrets');
  expect((await workstation.deploy(ONE_MACHINE)).deleted).toEqual(['machines/m2']);
  expect(workstation.readAll('secrets')).toEqual(secrets);

  const { removals } = await workstation.deploy(ONE_MACHINE);
  expect(removals.map(({ process }) => process)).toEqual(['broker m2', 'gateway m2']);
  expect(removals[0]?.steps[0]).toContain('ringwatch leave m2');
  expect(removals[1]?.steps.join()).toContain('ringwatch access revoke gateway-m2');
  for (const { steps } of removals) execFileSync('bash', ['-c', steps.at(-1)?.replace(/^.*?: /, '') ?? '']);
  expect((await workstation.deploy(ONE_MACHINE)).removals).toEqual([]);
});

test('the root of a new disk takes a deployment, and keeps its lost+found', async () => {
  const workstation = new Workstation();
  workstation.write('deployment/lost+found/#12', 'recovered');
  await workstation.deploy(ONE_MACHINE);
  expect(workstation.read('lost+found/#12')).toBe('recovered');
});

test.each([
  ['another cluster', ONE_MACHINE.replace('prod', 'test'), undefined, 'belongs to the cluster prod'],
  ['only new brokers', ONE_MACHINE.replace('m1', 'm2'), undefined, 'a new cluster would form'],
  ['lost secrets', ONE_MACHINE, 'secrets', 'restore its folder "secrets"'],
  ['a lost CA', ONE_MACHINE, 'secrets/authority', 'no secrets/authority'],
  ['lost access rules', ONE_MACHINE, 'secrets/access.json', 'access.json is missing'],
  ['a missing tarball', ONE_MACHINE, '../ringwatch-agent-1.2.3.tgz', 'cannot find ringwatch-agent-1.2.3.tgz'],
])("a run with %s is refused, and leaves the machines' files", async (_, inventory, lost, error) => {
  const workstation = new Workstation();
  await workstation.deploy(ONE_MACHINE);
  const before = workstation.readAll('machines');
  if (lost !== undefined) rmSync(join(workstation.out, lost), { recursive: true });
  await expect(workstation.deploy(inventory)).rejects.toThrow(error);
  expect(workstation.readAll('machines')).toEqual(before);
});

test('a truncated tarball and a loopback address among remote machines are refused', async () => {
  const workstation = new Workstation();
  const mixed = `${ONE_MACHINE}  m2: { address: 127.0.0.1, apps: [agent] }`;
  await expect(workstation.deploy(mixed)).rejects.toThrow('replace the loopback address');
  for (const bytes of [0, 20]) {
    workstation.write('ringwatch-agent-1.2.3.tgz', gzipSync('a tarball').subarray(0, bytes));
    await expect(workstation.deploy(ONE_MACHINE)).rejects.toThrow('cannot read the tarball');
  }
});

test('push.sh refuses an unknown machine, and the files of an interrupted run', async () => {
  const workstation = new Workstation();
  const push = (): string =>
    spawnSync('bash', ['push.sh', 'm9'], { cwd: workstation.out, encoding: 'utf8' }).stderr;
  await workstation.deploy(ONE_MACHINE);
  expect(push()).toContain('the inventory has no machine "m9"');
  const interrupt = (): never => {
    throw new Error('interrupted');
  };
  await expect(workstation.deploy(ONE_MACHINE + BACKENDS, interrupt)).rejects.toThrow('interrupted');
  expect(push()).toContain('did not finish');
});

test('the inventory sets the lifetime of the certificates, and the result names their expiry', async () => {
  const workstation = new Workstation();
  for (const [key, days] of [
    ['', 3_650],
    ['certificate-days: 730', 730],
    ['certificate-days: 30', 30],
    ['', 3_650],
  ] as const) {
    const { certificatesExpire } = await workstation.deploy(ONE_MACHINE + key);
    const certificate = workstation.read(BROKER_CERTIFICATE);
    for (const expiry of [certificatesExpire, new X509Certificate(certificate).validTo])
      expect((Date.parse(expiry) - Date.now()) / 86_400_000).toBeCloseTo(days, 1);
    await workstation.deploy(ONE_MACHINE + key);
    expect(workstation.read(BROKER_CERTIFICATE)).toBe(certificate);
  }
});
