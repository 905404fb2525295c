/**
 * One data folder through outages of its back ends and forgotten flags. `ringwatch health` must name each.
 * troubleshooting.full.e2e.spec.ts has the slower faults.
 */
// @module-tag redis
// @module-tag consul
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { startConsul, startRedis, type Server } from '../../../../tools/services/index.mjs';
import { launchChromium } from '../browser.ts';
import { configure } from '../chaos/configuration.ts';
import { OperatorShell } from '../install/operator-shell.ts';
import { freePortBase, launch, stopLaunchers, type Launched } from '../launcher.ts';
import { required } from '../required-server.ts';
import { runCli } from './watched-broker.ts';

const WAIT = { timeout: 90_000, interval: 300 };
const PAGE_TEST = { tags: ['full', 'chromium'], timeout: 180_000 };
const root = mkdtempSync(join(tmpdir(), 'ringwatch-health-'));
const data = join(root, 'data');
let portBase: number;
let redis: Server;
let consul: Server;
let system: Launched;

async function start(...flags: string[]): Promise<void> {
  await system?.stop();
  system = await launch(
    '--single',
    `--data=${data}`,
    `--port-base=${portBase}`,
    `--redis=${redis.url}`,
    ...flags,
  );
}

const cli = (...args: string[]) => runCli(system.broker, ...args);

const health = () => cli('health');
const strictHealth = () => cli('health', '--strict');
const exits = (code: number, output: RegExp) => ({ code, output: expect.stringMatching(output) });
const WELL = { code: 0, output: 'all is well\n' };

/** Follows the header's link to the System view. @returns the text of its findings and its banner. */
async function openFindings(link: string): Promise<() => Promise<string>> {
  const browser = await launchChromium();
  onTestFinished(() => browser.close());
  const page = await browser.newPage();
  await page.goto(system.url);
  await page.locator('header').getByRole('link', { name: link }).click(WAIT);
  return async () => (await page.locator('.system-banner, .health-findings').allTextContents()).join('\n');
}

beforeAll(async () => {
  portBase = await freePortBase();
  redis = await required(startRedis({ folder: join(root, 'redis'), durable: true }));
  consul = await required(startConsul());
  await start(`--consul=${consul.url}`);
  await configure({ http: system.configSync }, 'alert-rules/Queue', {
    expression: 'queued > 9',
    severity: 'info',
  });
}, 120_000);

afterAll(async () => {
  await stopLaunchers();
  await Promise.all([redis.stop(), consul.stop()]);
});

test('status has a line for each back end, with the Redis primary', async () => {
  const address = `127.0.0.1:${redis.port}`;
  const lines = [
    `history: Redis at redis://${address}, primary ${address}, reachable`,
    `configuration: Consul at ${consul.url}, reachable`,
    `configuration copy: Redis at redis://${address}, reachable`,
    `configuration API: config-sync at ${system.configSync}, reachable`,
  ];
  await expect.poll(async () => (await cli('status')).output, WAIT).toContain(lines.join('\n'));
  await expect.poll(strictHealth, WAIT).toEqual(WELL);
});

test('health and status name an outage of Redis', async () => {
  await redis.kill();
  await expect
    .poll(strictHealth, WAIT)
    .toEqual(exits(1, /warning: Redis at redis:\S+ is unreachable from broker: reports wait/));
  expect((await cli('status')).output).toMatch(/^history: Redis at \S+, unreachable from broker$/m);
  redis = await required(startRedis({ port: redis.port, folder: join(root, 'redis'), durable: true }));
});

test('health and status name an outage of Consul', async () => {
  await consul.kill();
  await expect.poll(health, WAIT).toEqual(exits(1, /^Consul at http:\S+ is unreachable from broker/m));
  expect((await cli('status')).output).toMatch(/^configuration: Consul at \S+, unreachable from broker$/m);
});

test('a Consul that returns empty fails health, which names the remedy', async () => {
  consul = await required(startConsul({ port: consul.port }));
  await expect
    .poll(health, WAIT)
    .toEqual(exits(1, /^Consul has lost .*\(alert-rules\/Queue\); run "ringwatch config refill"/m));
});

test('both delete commands find the lost rule', async () => {
  expect(await cli('rules', 'delete', '--dry-run', 'Queue')).toEqual(exits(0, /would delete Queue/));
  expect(await cli('config', 'delete', '--dry-run', 'alert-rules/Queue')).toEqual(exits(0, /queued > 9/));
});

test('the page and an alert name the loss', PAGE_TEST, async () => {
  const read = await openFindings('Degraded: Consul lost documents');
  await expect.poll(read, WAIT).toMatch(/attention. Consul has lost[^]*Problem: Consul lost documents/);
});

test('the remedy ends the problem', async () => {
  expect(await cli('config', 'refill', '--yes')).toEqual(exits(0, /Queue/));
  await expect.poll(strictHealth, WAIT).toEqual(WELL);
});

test('a start without --consul, and health, say where the configuration was', async () => {
  await start('--unset=consul');
  const warning = new RegExp(`warning: the configuration was in Consul at ${consul.url}, `);
  await expect.poll(system.output, WAIT).toMatch(warning);
  await expect.poll(health, WAIT).toEqual(exits(0, warning));
  await expect.poll(strictHealth, WAIT).toEqual(exits(1, warning));
});

test('the page says where the configuration was', PAGE_TEST, async () => {
  const read = await openFindings('warning');
  await expect
    .poll(read, WAIT)
    .toMatch(new RegExp(`was in Consul at ${consul.url}[^]*Warning: Consul omitted`));
});

test('a start with --consul ends the warning', { tags: ['full'] }, async () => {
  await start(`--consul=${consul.url}`);
  await expect.poll(strictHealth, WAIT).toEqual(WELL);
  expect((await cli('rules', 'list')).output).toContain('Queue');
  await start('--unset=consul');
});

test('the commands of the warning make the embedded store the source of truth', async () => {
  expect(await cli('config', 'refill', '--yes')).toMatchObject({ code: 0 });
  expect(await cli('config', 'merge', '--dismiss')).toMatchObject({ code: 0 });
  await expect.poll(strictHealth, WAIT).toEqual(WELL);
  expect((await cli('rules', 'list')).output).toContain('Queue');
});

test('a start without --listen fails health until the machines are released', PAGE_TEST, async () => {
  await start('--listen=127.0.0.2');
  const script = join(data, 'secrets', 'join-command.sh');
  await expect.poll(async () => readFileSync(script, 'utf8'), WAIT).not.toBe('');
  const flags = ['--no-start', '--dir', join(root, 'agent'), '--host-id', 'web-1'];
  await promisify(execFile)('sh', [script, ...flags], { cwd: root, env: { ...process.env, TMPDIR: root } });
  await start('--unset=listen');
  expect(await cli('health')).toEqual({
    code: 1,
    output: expect.stringMatching(/1 joined machine.* locked out.* start with --listen 127\.0\.0\.2, or/),
  });
  const read = await openFindings('Degraded: agents locked out');
  await expect.poll(read, WAIT).toMatch(/cannot connect[^]*Problem: agents locked out/);
  expect(await cli('join', 'release', 'web-1', `--gateway=${system.url}`)).toMatchObject({ code: 0 });
  await expect.poll(strictHealth, WAIT).toEqual(WELL);
  await expect.poll(read, WAIT).toBe('');
});

test('another address fails health while a joined machine stays silent', { tags: ['full'] }, async () => {
  await start('--listen=127.0.0.2');
  const script = join(data, 'secrets', 'join-command.sh');
  const flags = ['--no-start', '--dir', join(root, 'moved'), '--host-id', 'web-2'];
  await promisify(execFile)('sh', [script, ...flags], { cwd: root, env: { ...process.env, TMPDIR: root } });
  const reports = join(root, 'reports.jsonl');
  const report = { hostId: 'web-2', timestamp: Math.floor(Date.now() / 1_000), metrics: { load1: 1 } };
  writeFileSync(reports, JSON.stringify(report));
  const shell = await OperatorShell.open(join(root, 'shell'));
  const local = (...words: string[]) => shell.run('--data', data, ...words);
  expect(await local('store', 'import', reports)).toMatchObject({ code: 0 });
  await start('--listen=127.0.0.3');
  const remedy = /1 joined machine.* another address.* --listen 127\.0\.0\.2 --advertise 127\.0\.0\.2/;
  await expect.poll(() => local('health'), WAIT).toMatchObject(exits(1, remedy));
  await start('--listen=127.0.0.3');
  await expect.poll(() => local('health'), WAIT).toMatchObject({ code: 1 });
  writeFileSync(reports, JSON.stringify({ ...report, timestamp: report.timestamp + 1 }));
  await local('store', 'import', reports);
  await expect.poll(() => local('health'), WAIT).toMatchObject({ code: 0 });
});
