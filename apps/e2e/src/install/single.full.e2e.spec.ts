/** `ringwatch start --single` from the installed bundles, on the machine's own Node. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { expect, onTestFinished, test } from 'vitest';
import { request } from '../json-request.ts';
import { freePortBase } from '../launcher.ts';
import { descendantsOf } from '../process-usage.ts';
import { appMain } from '../system.ts';
import { readLatest, sendReport, userEnvironment, type SystemSummary } from './installed-package.ts';

const WAIT = { timeout: 120_000, interval: 500 };
const STOP_ORDER = ['agent', 'visualization-gateway', 'broker', 'config-sync'];

const createFolder = () => mkdtempSync(join(tmpdir(), 'ringwatch-single-'));

async function spawnLauncher(data: string, flags: readonly string[], env = {}) {
  const args = ['start', '--json', '--data', data, '--port-base', String(await freePortBase()), ...flags];
  const child = spawn('node', [appMain('cli'), ...args], { env: { ...userEnvironment(), ...env } });
  let stderr = '';
  child.stderr.on('data', (chunk) => (stderr += String(chunk)));
  const exited = once(child, 'close').then(([code]) => ({ code, stderr }));
  const stop = () => {
    child.kill('SIGINT');
    return exited;
  };
  onTestFinished(async () => {
    await stop();
  });
  return { child, exited, stop };
}

async function start(data: string, ...flags: string[]) {
  const launcher = await spawnLauncher(data, flags);
  const printed = once(createInterface({ input: launcher.child.stdout }), 'line');
  const failed = launcher.exited.then(({ stderr }) => [stderr]);
  const [line] = await Promise.race([printed, failed]);
  expect(line).toMatch(/^\{"data"/);
  const summary = JSON.parse(line) as SystemSummary;
  const { brokers, configSync, gateway, agent } = summary;
  const pids = new Set([...brokers, configSync, gateway, agent].map(({ pid }) => pid));
  return { ...launcher, summary, pids, broker: brokers[0]?.url ?? '', gateway: gateway.url };
}

function readLog(data: string, app: string) {
  const lines = readFileSync(join(data, `${app}.log`), 'utf8')
    .trimEnd()
    .split('\n');
  return lines.map((line) => JSON.parse(line) as Record<'app' | 'level' | 'msg' | 'time', string>);
}

const report = (value: number) => ({ hostId: 'web-1', timestamp: Date.now() / 1_000, metrics: { value } });

test('one process serves all apps, starts QUIC on demand, stops in order, and is remembered', async () => {
  const data = createFolder();
  const system = await start(data, '--single');
  expect(descendantsOf(system.child.pid as number)).toEqual([...system.pids]);
  await sendReport(system, report(7));
  expect(await readLatest(system, hostname())).toHaveProperty('load1');
  expect(await (await fetch(system.gateway)).text()).toContain('<title>');
  expect(await request(`${system.gateway}/api/v1/live/tickets`, 'POST')).toHaveProperty('ticket');
  expect(descendantsOf(system.child.pid as number)).toHaveLength(2);

  // A start that takes two seconds reports its progress.
  const progress = /^(ringwatch: the brokers are still starting …\n)?ringwatch: saved in .*: port-base\n$/;
  expect(await system.stop()).toEqual({ code: 0, stderr: expect.stringMatching(progress) });
  const logs = STOP_ORDER.map((app) => readLog(data, app));
  expect(logs.map((log) => [...new Set(log.map(({ app }) => app))].join())).toEqual(STOP_ORDER);
  expect(logs.flat().filter(({ level }) => level !== 'info')).toEqual([]);
  const times = logs
    .flat()
    .filter(({ msg }) => msg === 'shutting down' || msg === 'stopped')
    .map(({ time }) => time);
  expect(times).toHaveLength(8);
  expect(times).toEqual(times.toSorted());

  const again = await start(data);
  expect(again.pids.size).toBe(1);
  expect(await readLatest(again, 'web-1')).toEqual({ value: 7 });
});

test('a scraping agent has its own process', async () => {
  const { summary, pids } = await start(
    createFolder(),
    '--single',
    '--scrape',
    `http://127.0.0.1:${await freePortBase()}/`,
  );
  expect(pids).toEqual(new Set([summary.gateway.pid, summary.agent.pid]));
  expect(pids.size).toBe(2);
});

test('a second start and an invalid setting are refused, and change nothing', async () => {
  const data = createFolder();
  const system = await start(data, '--single');
  const second = await spawnLauncher(data, []);
  expect(await second.exited).toMatchObject({ code: 69, stderr: expect.stringContaining('is in use') });
  await sendReport(system, report(1));
  const invalid = await spawnLauncher(createFolder(), ['--single'], { RINGWATCH_SOCKETS_MAX: 'many' });
  expect(await invalid.exited).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('RINGWATCH_SOCKETS_MAX'),
  });
});

test('the process stops when its launcher is killed', async () => {
  const system = await start(createFolder(), '--single');
  system.child.kill('SIGKILL');
  await expect
    .poll(
      () =>
        fetch(system.summary.configSync.url).then(
          () => 'up',
          () => 'down',
        ),
      WAIT,
    )
    .toBe('down');
});

test('the folder grows to three brokers, which survive the loss of the first', async () => {
  const data = createFolder();
  const single = await start(data, '--single');
  await sendReport(single, report(7));
  await single.stop();

  const grown = await start(data, '--brokers', '3');
  const [first, second] = grown.summary.brokers;
  const readHealth = () => {
    const health = spawn(process.execPath, [appMain('cli'), '--broker', grown.broker, 'health', '--strict']);
    return once(health, 'close');
  };
  await expect.poll(readHealth, WAIT).toEqual([0, null]);
  process.kill(first?.pid as number, 'SIGKILL');
  await sendReport({ broker: second?.url ?? '' }, { ...report(8), hostId: 'web-2' });
  expect(await readLatest(grown, 'web-2')).toEqual({ value: 8 });
  const query = `${grown.gateway}/prometheus/api/v1/query?query=value{instance="web-1"}`;
  await expect.poll(() => request(query), WAIT).toMatchObject({ data: { result: [{ value: { 1: '7' } }] } });
  await grown.stop();
  expect((await start(data)).pids.size).toBe(6);
});
