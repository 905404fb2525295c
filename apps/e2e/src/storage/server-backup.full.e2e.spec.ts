/** A server of `ringwatch start` is deleted, and returns from one backup. */
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { freePortBase, launch, stopLaunchers, type Launched } from '../launcher.ts';
import { appMain } from '../system.ts';

const SOON = { timeout: 60_000, interval: 300 };
const ADDRESS = '127.0.0.2';
const SECRET = /rw_[0-9a-f]{12}_[\w-]{20}|PRIVATE KEY|hook-secret/;
const root = mkdtempSync(join(tmpdir(), 'ringwatch server-'));
const data = join(root, '.ringwatch');
const requests: string[] = [];
/** The exporter and the webhook. */
const peer = createServer((request, response) => {
  requests.push(request.url ?? '');
  response.setHeader('content-type', 'text/plain; version=0.0.4').end('shop_orders 7\n');
});
let flags: string[];
let system: Launched;
let agent: ChildProcess | undefined;

/** Runs a script after the launcher's export lines, and resolves with all its output. */
async function shell(script: string): Promise<string> {
  const exports = system.output().match(/^ +export .*/gm) ?? [];
  const lines = [
    ...exports,
    `ringwatch() { node '${appMain('cli')}' "$@"; }`,
    `{ ${script}\n} 2>&1 || echo "exit $?"`,
  ];
  const env = { ...process.env, TMPDIR: root };
  return (await promisify(execFile)('sh', ['-c', lines.join('\n')], { cwd: root, env })).stdout;
}

function countSince(selector: string, sinceSeconds: number): Promise<string> {
  return shell(`ringwatch query 'count(timestamp(${selector}) > ${sinceSeconds})'`);
}

beforeAll(async () => {
  await once(peer.listen(0, '127.0.0.1'), 'listening');
  const address = `127.0.0.1:${(peer.address() as AddressInfo).port}`;
  flags = ['--data', data, '--port-base', String(await freePortBase())];
  system = await launch(...flags, '--single', '--listen', ADDRESS, '--save');
  const labels = '{ job: shop, __scrape_interval__: 1s, __scrape_timeout__: 1s }';
  writeFileSync(join(data, 'targets.yml'), `- targets: ['${address}']\n  labels: ${labels}\n`);
  writeFileSync(join(data, 'hook.url'), `http://${address}/hook-secret`);
  writeFileSync(
    join(data, 'receivers.yml'),
    'receivers: [{ name: hook, type: webhook, url_file: hook.url }]\n',
  );
  const command = readFileSync(join(data, 'secrets', 'join-command.sh'), 'utf8');
  const options = {
    cwd: root,
    detached: true,
    env: { ...process.env, TMPDIR: root },
    stdio: 'ignore',
  } as const;
  agent = spawn('sh', ['-c', command, 'join', '--dir', 'agent', '--host-id', 'web-1'], options);
  const timestamp = Math.floor(Date.now() / 1_000) - 600;
  writeFileSync(join(root, 'old.csv'), `hostId,timestamp,metric,value\nold-1,${timestamp},fan_rpm,1234\n`);
  const setup = await shell(`
    ringwatch store import old.csv && ringwatch hosts retire old-1 --yes &&
    ringwatch config put dashboards/web --value '{"title": "Web", "rows": []}' &&
    ringwatch config put feature-flags/new-page --value '{"enabled": true}'`);
  expect(setup).not.toContain('exit ');
}, 180_000);

afterAll(async () => {
  if (agent?.pid !== undefined && agent.exitCode === null) process.kill(-agent.pid, 'SIGKILL');
  await stopLaunchers();
  peer.close();
  rmSync(root, { recursive: true, force: true });
});

test('an ordinary backup has no secret, and its restore names what it omits', async () => {
  await expect.poll(() => shell('ringwatch hosts list --status online'), SOON).toContain('web-1');
  const backup = await shell('ringwatch store backup plain');
  expect(backup).not.toContain('--server-files');
  expect(backup).toContain('1 retirement\n');
  for (const name of readdirSync(join(root, 'plain'))) {
    const bytes = readFileSync(join(root, 'plain', name));
    expect(String(name.endsWith('.gz') ? gunzipSync(bytes) : bytes)).not.toMatch(SECRET);
  }
  expect(await shell('ringwatch store restore plain')).toContain("has none of the server's settings");
  expect(await shell('ringwatch store restore plain --server-files --data new')).toMatch(
    /has no settings.*\nexit 64/,
  );
  expect(existsSync(join(root, 'new'))).toBe(false);
});

test('a restore can be limited to the dashboards, or to the configuration', async () => {
  const deletions = 'ringwatch dashboards delete web --yes && ringwatch config delete feature-flags/new-page';
  expect(await shell(deletions)).not.toContain('exit ');
  expect(await shell('ringwatch store restore plain --only dashboards')).toBe(
    '1 configuration document restored\n',
  );
  expect(await shell('ringwatch dashboards list')).toContain('Web');
  expect(await shell('ringwatch config get feature-flags/new-page')).toContain('exit 1');
  expect(await shell('ringwatch store restore plain --only configuration')).toMatch(
    /^\d+ configuration documents/,
  );
  expect(await shell('ringwatch config get feature-flags/new-page')).toContain('true');
});

test('a deleted server returns from one backup, and its agent reconnects', { timeout: 180_000 }, async () => {
  const backUp = 'ringwatch store backup --incremental whole --server-files';
  expect(await shell(`${backUp} --data agent`)).toContain('is not a readable data folder');
  expect(await shell(backUp)).toMatch(/keep it private\n$/);
  expect(await shell('ringwatch store restore whole')).toContain("this restore omits the server's settings");
  expect(await shell('ringwatch store restore whole --server-files')).toContain('it is not empty');
  await system.stop();
  rmSync(data, { recursive: true });

  const restored = await shell('ringwatch store restore whole --server-files');
  expect(restored).toContain('1 retirement restored');
  expect(restored).toMatch(/the server is stopped; start it with: .*\n$/);
  expect(restored).not.toMatch(SECRET);
  system = await launch(...flags);
  const sinceSeconds = Math.ceil(Date.now() / 1_000);
  expect(system.output()).toContain('in one process');
  await expect.poll(() => countSince('load1{instance="web-1"}', sinceSeconds), SOON).toMatch(/\b1\n$/);
  await expect.poll(() => countSince('shop_orders', sinceSeconds), SOON).toMatch(/\b1\n$/);
  expect(await shell('ringwatch query fan_rpm[1h]')).toContain('1234');
  expect(await shell('ringwatch hosts list --retired')).toContain('old-1');
  expect(await shell('ringwatch dashboards list')).toContain('Web');
  requests.length = 0;
  expect(await shell('ringwatch alerts test')).not.toContain('exit ');
  expect(requests).toContain('/hook-secret');
});
