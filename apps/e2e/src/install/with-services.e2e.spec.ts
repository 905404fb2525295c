/** `npm start -- --with-services`: one data folder through a failover, a killed launcher and both modes. */
// @module-tag redis
// @module-tag consul
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test, vi } from 'vitest';
import { askRedis } from '../../../../tools/services/index.mjs';
import { configure } from '../chaos/configuration.ts';
import { launch, stopLaunchers, type Launched } from '../launcher.ts';
import { sendReport } from './installed-package.ts';

const SOON = { timeout: 60_000, interval: 200 };
const data = mkdtempSync(join(tmpdir(), 'ringwatch "with" services-'));
const timestamp = Math.floor(Date.now() / 1_000);
let system: Launched;

afterAll(stopLaunchers);

/** Reads the server from the line of the launcher's output that has the word. */
function findServer(word: string): { port: number; pid: number } {
  const lines = system.output().match(/^ +\S+ +127.0.0.1:\d+ +process .*/gm) ?? [];
  const line = lines.find((candidate) => candidate.split(' ').includes(word)) ?? '';
  const [, port, pid] = /:(\d+) +process (\d+)/.exec(line) ?? [];
  return { port: Number(port), pid: Number(pid) };
}

/** A zombie has no working directory. */
const isRunning = (pid: number): boolean => existsSync(`/proc/${pid}/cwd`);
const getText = async (url: string): Promise<string> => (await fetch(url)).text();

/** Runs the launcher's `export` line, whose variables `redis-cli` then inherits. */
function exportCredentials(): void {
  const [line] = /export REDISCLI_AUTH=.*/.exec(system.output()) ?? [];
  for (const name of ['REDISCLI_AUTH', 'CONSUL_HTTP_TOKEN']) {
    const value = execFileSync('sh', ['-c', `${line}; printenv ${name}`], { encoding: 'utf8' }).trim();
    expect(system.output()).not.toContain(value);
    vi.stubEnv(name, value);
  }
}

async function expectStored(redisPort: number): Promise<void> {
  const { port } = findServer('consul');
  const consulKey = `http://127.0.0.1:${port}/v1/kv/ringwatch/config/brokers/settings?raw`;
  const headers = { 'x-consul-token': process.env['CONSUL_HTTP_TOKEN'] ?? '' };
  expect(await (await fetch(consulKey, { headers })).text()).toContain('2592000000');
  await expect
    .poll(() => askRedis(redisPort, 'hget', 'ringwatch:config:brokers', 'settings'), SOON)
    .toContain('2592000000');
  await expect
    .poll(() => askRedis(redisPort, 'exists', `monitor:metrics:web-1:${timestamp}`), SOON)
    .toBe('1\n');
  expect(await askRedis(redisPort, 'get', 'after-failover')).toBe('kept\n');
}

test('after a failover, a change reaches Consul and the new primary', async () => {
  system = await launch('--data', data, '--single', '--with-services=sentinel');
  exportCredentials();
  const first = findServer('primary');
  process.kill(first.pid, 'SIGKILL');
  const readPrimaryPort = async (): Promise<number> => {
    const reply = await askRedis(
      findServer('sentinel').port,
      'sentinel',
      'get-master-addr-by-name',
      'ringwatch',
    );
    return Number(reply.split('\n')[1]);
  };
  await expect.poll(readPrimaryPort, SOON).not.toBe(first.port);
  const port = await readPrimaryPort();
  // ringwatch would write its own keys again, so only this key proves that Redis kept its data.
  await askRedis(port, 'set', 'after-failover', 'kept');
  await configure({ http: system.configSync }, 'brokers/settings', { historyRetentionMs: '30d' });
  await sendReport(system, { hostId: 'web-1', timestamp, metrics: { load1: 0.625 } });
  await expectStored(port);
});

test('a second start on the folder is refused', async () => {
  await expect(launch('--data', data)).rejects.toThrow(/ended with 69:[^]*is in use by process/);
});

test('a killed launcher leaves no process', async () => {
  const pids = [...(await system.wrappers()), ...(await system.children())];
  expect(pids).toContain(findServer('consul').pid);
  process.kill(pids[0] as number, 'SIGKILL');
  await expect.poll(() => pids.filter(isRunning), SOON).toEqual([]);
});

/** Starts the system, checks its data and stops it. Returns its output. */
async function restart(...flags: string[]): Promise<string> {
  system = await launch('--data', data, ...flags);
  exportCredentials();
  await expectStored(findServer('primary').port);
  expect(await getText(`${system.url}api/v1/metrics?host=web-1&at=${timestamp}`)).toContain('0.625');
  expect(await system.stop()).toBe(0);
  expect([findServer('consul').pid, findServer('primary').pid].filter(isRunning)).toEqual([]);
  return system.output();
}

test("a plain start, on other ports and with new secrets, has the new primary's data", async () => {
  for (const name of ['redis.password', 'consul.token']) rmSync(join(data, 'secrets', name));
  expect(await restart()).toContain('--with-services=sentinel');
});

test.for(['standalone', 'sentinel'])(
  'a change of the mode to %s keeps the data',
  { tags: ['full'] },
  async (mode) => {
    expect(await restart(`--with-services=${mode}`)).toContain(`--with-services=${mode}`);
  },
);
