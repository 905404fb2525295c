import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { acquireFileLock } from '@ringwatch/kernel/system';
import { expect, onTestFinished, test } from 'vitest';
import { parseStartOptions } from '../start-options.ts';
import { CONSUL_PORTS, planConsul } from './consul-plan.ts';
import { findLastPrimary } from './last-primary.ts';
import { ServiceProcess } from './service-process.ts';
import { findServicePrograms } from './service-programs.ts';
import { lockServices } from './services-lock.ts';
import { recordExternalServers } from './services-option.ts';

const STATE = { format: 1, mode: 'sentinel', primary: 'redis' } as const;
const REMEMBERED = { 'services/state.json': JSON.stringify(STATE) };
const EMBEDDED = { 'broker/raft': '', 'broker/store': '', 'config-sync/kv': '' };

function createFolder(files: Readonly<Record<string, string>> = {}): string {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch services-'));
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, file)), { recursive: true });
    writeFileSync(join(folder, file), text, { mode: 0o755 });
  }
  return folder;
}

const parse = (data: string, ...args: string[]): unknown =>
  parseStartOptions(['--data', data, ...args], {}, '/');

test.each([
  [['--with-services'], {}, 'standalone'],
  [['--with-services', '--single'], EMBEDDED, 'standalone'],
  [['--with-services=sentinel'], {}, 'sentinel'],
  [['--with-services', 'sentinel'], {}, 'sentinel'],
  [[], REMEMBERED, 'sentinel'],
  [['--with-services'], REMEMBERED, 'standalone'],
])('%j on the folder %j selects %s', (args, files, services) => {
  expect(parse(createFolder(files), ...args)).toMatchObject({ services });
});

test.each([
  [['--with-services=cluster'], {}, 'takes standalone or sentinel, got "cluster"'],
  [['--with-services', '--redis=redis://a'], {}, '--redis (RINGWATCH_REDIS_URL) is set'],
  [['--consul=http://a'], REMEMBERED, '--consul (RINGWATCH_CONSUL_URL) would hide'],
  [['--with-services'], { 'broker/raft': '' }, 'last ran with --redis or --consul'],
  [[], { 'services/state.json': 'null' }, 'state.json: expected JSON'],
  [[], { 'services/state.json': JSON.stringify({ ...STATE, primary: '..' }) }, 'state.json: expected JSON'],
])('%j on the folder %j is refused', (args, files, message) => {
  expect(() => parse(createFolder(files), ...args)).toThrow(message);
});

test('an embedded folder that has moved to an external server refuses the flag', () => {
  const data = createFolder(EMBEDDED);
  recordExternalServers(data, { redis: 'redis://a', consul: undefined });
  expect(() => parse(data, '--with-services')).toThrow('last ran with --redis or --consul');
});

test('the Sentinel with the highest epoch names the primary, unless its file is outdated', () => {
  const view = (port: number, epoch: number): string =>
    `sentinel monitor ringwatch 127.0.0.1 ${port} 2\nsentinel config-epoch ringwatch ${epoch}\n`;
  const data = createFolder({
    'services/sentinel/redis.conf': view(2, 9),
    'services/sentinel-2/redis.conf': view(3, 10),
    'services/sentinel-3/redis.conf': view(2, 9),
  });
  expect(findLastPrimary(data, { ...STATE, namesByPort: { 2: 'redis-2', 3: 'redis-3' } })).toBe('redis-3');
  expect(findLastPrimary(data, STATE)).toBe('redis');
});

test('a primary without its files does not empty a replica', () => {
  const data = createFolder({ 'services/redis-2/appendonly.aof': '' });
  expect(() => findLastPrimary(data, STATE)).toThrow(/has no data.*copy of .*redis-2/);
});

test('a folder with a running broker, or with a wildcard in its path, is refused', async () => {
  const data = createFolder({ ...EMBEDDED, '[a]/file': '' });
  onTestFinished(acquireFileLock(join(data, 'broker', 'lock')));
  await expect(lockServices(data)).rejects.toThrow(`${data} is in use by process ${process.pid}`);
  await expect(lockServices(join(data, '[a]'))).rejects.toThrow('as wildcards');
});

test('an installed package finds Valkey on PATH, and says how to install missing programs', async () => {
  const bin = createFolder({ 'valkey-server': '', consul: '' });
  const bundle = pathToFileURL(join(bin, 'apps/cli/bundle/'));
  expect(await findServicePrograms(bundle, bin)).toMatchObject({ redis: join(bin, 'valkey-server') });
  await expect(findServicePrograms(bundle, '')).rejects.toThrow(/apt install redis[^]*consul\/install/);
});

test.each([
  ['1.8.7', false, 'master'],
  ['1.11.0', false, 'initial_management'],
  ['1.20.6', true, 'initial_management'],
  ['2.0.0', true, 'initial_management'],
])('Consul %s gets the setting grpc_tls: %s, and its token as %s', (version, isSet, tokenName) => {
  const data = createFolder({ consul: `#!/bin/sh\necho Consul v${version}` });
  const { text } = planConsul(join(data, 'consul'), data, CONSUL_PORTS, 'secret').config;
  expect(text.includes('grpc_tls')).toBe(isSet);
  expect(JSON.parse(text)).toMatchObject({ acl: { tokens: { [tokenName]: 'secret' } } });
});

function createServer(script: string): { server: ServiceProcess; readLog: () => string } {
  const data = createFolder();
  const readLog = (): string => readFileSync(join(data, 'server.log'), 'utf8');
  const probe = async () => (readLog().includes('ready') ? ('ready' as const) : ('starting' as const));
  const plan = {
    name: 'server',
    port: 0,
    command: ['sh', 'run'],
    config: { file: 'run', text: script },
    probe,
  };
  return { server: new ServiceProcess(plan, data), readLog };
}

test("a failed start quotes the server's log", async () => {
  const { server } = createServer('echo bad file format');
  await expect(server.start()).rejects.toThrow(/exited during its start.*\n {2}bad file format/);
});

test('a paused server that ignores its first SIGTERM still stops gracefully', async () => {
  const { server, readLog } = createServer(
    `trap "trap 'echo stopped; exit' TERM" TERM; echo ready; while true; do sleep 0.05; done`,
  );
  await server.start();
  process.kill(server.pid as number, 'SIGSTOP');
  await server.stop();
  expect(readLog()).toContain('stopped');
});
