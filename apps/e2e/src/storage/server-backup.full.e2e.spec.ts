/** A server of `ringwatch start` is deleted, and returns from one backup. */
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { gunzipSync, gzipSync } from 'node:zlib';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { freePortBase, launch, stopLaunchers, type Launched } from '../launcher.ts';
import { appMain } from '../system.ts';

const SOON = { timeout: 60_000, interval: 300 };
const ADDRESS = '127.0.0.2';
const SECRET = /rw_[0-9a-f]{12}_[\w-]{20}|PRIVATE KEY|hook-secret|flag-secret|AGE-SECRET-KEY/;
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

function startAgent(...args: string[]): void {
  const command = readFileSync(join(data, 'secrets', 'join-command.sh'), 'utf8');
  const env = { ...process.env, TMPDIR: root };
  const options = { cwd: root, detached: true, env, stdio: 'ignore' } as const;
  agent = spawn('sh', ['-c', command, 'join', '--dir', 'agent', ...args], options);
}

function killAgent(): void {
  if (agent?.pid !== undefined && agent.exitCode === null) process.kill(-agent.pid, 'SIGKILL');
  agent = undefined;
}

function readFilesBelow(folder: string): Buffer[] {
  const entries = readdirSync(folder, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile());
  return files.map(({ parentPath, name }) => readFileSync(join(parentPath, name)));
}

/** Returns the text of some bytes, and of everything that gzip or base64 hides in them. */
function unpack(bytes: Buffer): string[] {
  if (bytes[0] === 0x1f && bytes[1] === 0x8b && bytes[2] === 8) return unpack(gunzipSync(bytes));
  const text = bytes.toString('latin1');
  const encoded = text.match(/[\w+/-]{16,}/g) ?? [];
  return [text, ...encoded.flatMap((run) => unpack(Buffer.from(run, 'base64')))];
}

/** Searches a backup for the forms of secrets, and for each line of the keys and tokens of the server. */
function findSecrets(backup: string): string[] {
  const texts = readFilesBelow(join(data, 'secrets')).map(String);
  const lines = texts.filter((text) => SECRET.test(text)).flatMap((text) => text.match(/^\S{40,}$/gm) ?? []);
  expect(lines.length).toBeGreaterThan(5);
  const content = readFilesBelow(join(root, backup)).flatMap(unpack).join('\n');
  return [...(SECRET.exec(content) ?? []), ...lines.filter((line) => content.includes(line))];
}

beforeAll(async () => {
  await once(peer.listen(0, '127.0.0.1'), 'listening');
  const address = `127.0.0.1:${(peer.address() as AddressInfo).port}`;
  flags = ['--data', data, '--port-base', String(await freePortBase())];
  system = await launch(
    ...flags,
    '--single',
    '--listen',
    ADDRESS,
    `--webhook-url=http://${address}/flag-secret`,
  );
  const labels = '{ job: shop, __scrape_interval__: 1s, __scrape_timeout__: 1s }';
  writeFileSync(join(data, 'targets.yml'), `- targets: ['${address}']\n  labels: ${labels}\n`);
  writeFileSync(join(data, 'hook.url'), `http://${address}/hook-secret`);
  writeFileSync(
    join(data, 'receivers.yml'),
    'receivers: [{ name: hook, type: webhook, url_file: hook.url }]\n',
  );
  startAgent('--host-id', 'web-1');
  const timestamp = Math.floor(Date.now() / 1_000) - 600;
  writeFileSync(join(root, 'old.csv'), `hostId,timestamp,metric,value\nold-1,${timestamp},fan_rpm,1234\n`);
  const setup = await shell(`
    ringwatch store import old.csv && ringwatch hosts retire old-1 --yes &&
    ringwatch config put dashboards/web --value '{"title": "Web", "rows": []}' &&
    ringwatch config put feature-flags/new-page --value '{"enabled": true}'`);
  expect(setup).not.toContain('exit ');
}, 180_000);

afterAll(async () => {
  killAgent();
  await stopLaunchers();
  peer.close();
  rmSync(root, { recursive: true, force: true });
});

test('a default backup hides every secret, and warns until the key is exported', async () => {
  await expect.poll(() => shell('ringwatch hosts list --status online'), SOON).toContain('web-1');
  const warning = 'the recovery key has not been exported';
  expect(await shell('ringwatch health')).not.toContain(warning);
  // The command finds the folder through the broker.
  const backup = await shell(`cd / && ringwatch store backup '${root}/plain'`);
  expect(backup).toContain(warning);
  expect(backup).toMatch(/1 retirement\n.*encrypted for its recovery key\n$/);
  expect(findSecrets('plain')).toEqual([]);
  expect(await shell('ringwatch health --strict')).toMatch(new RegExp(`${warning}.*exit 1`, 's'));
  expect(await shell('ringwatch store export-key key')).not.toMatch(/exit |AGE-SECRET/);
  expect(await shell('ringwatch health')).not.toContain(warning);
});

test('the search finds a secret in base64 and gzip', () => {
  const content = readFileSync(join(data, 'hook.url')).toString('base64');
  mkdirSync(join(root, 'leaky'));
  writeFileSync(join(root, 'leaky', 'part.gz'), gzipSync(JSON.stringify({ content })));
  expect(findSecrets('leaky')).toEqual(['hook-secret']);
});

test("an operator's import takes everything within the retention, and no other client's does", async () => {
  await shell('ringwatch config set brokers/settings historyRetentionMs=14d');
  await expect.poll(() => shell('ringwatch status'), SOON).toContain('14 days');
  const times = [20, 10, 5, 2].map((days) => Math.floor(Date.now() / 1_000) - days * 86_400);
  const reports = times.map((timestamp) => ({ hostId: 'past-1', timestamp, metrics: { past_rpm: 1 } }));
  const timestampsMs = times.map((time) => time * 1_000);
  const samples = { version: 1, series: 'past_total', timestampsMs, values: [1, 2, 3, 4] };
  writeFileSync(
    join(root, 'past.ndjson'),
    [...reports, samples].map((one) => JSON.stringify(one)).join('\n'),
  );
  const imported = await shell('ringwatch store import past.ndjson');
  expect(imported).toContain('3 samples accepted, 2 refused');
  expect(imported).toContain('historyRetentionMs=DURATION');
  for (const metric of ['past_rpm', 'past_total'])
    await expect
      .poll(() => shell(`ringwatch query 'count_over_time(${metric}[13d])'`), SOON)
      .toMatch(/\b3\n$/);

  const asAgent = 'ringwatch store import past.ndjson --certificates .ringwatch/secrets/certificates/agent-*';
  expect(await shell(asAgent)).toMatch(/the right "operate".*8 refused/s);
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
  expect(await shell('ringwatch store backup --incremental whole')).toMatch(/^backup .*recovery key\n$/s);
  expect(findSecrets('whole')).toEqual([]);
  for (const flag of ['', '--recovery-key key'])
    expect(await shell(`ringwatch store backups verify whole ${flag}`)).toMatch(/intact\n$/);
  expect(await shell('ringwatch store restore whole')).toContain("this restore omits the server's settings");
  expect(await shell('ringwatch store restore whole --server-files')).toContain('it is not empty');
  await system.stop();
  rmSync(data, { recursive: true });

  expect(await shell('ringwatch store restore whole --server-files')).toMatch(/--recovery-key.*\nexit 64/);
  expect(existsSync(data)).toBe(false);
  const restored = await shell('ringwatch store restore whole --server-files --recovery-key key');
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
  expect(requests).toEqual(expect.arrayContaining(['/hook-secret', '/flag-secret']));
  expect(await shell('ringwatch store backup --incremental whole')).not.toContain('not been exported');
  expect(await shell('ringwatch store backups verify whole --recovery-key key')).not.toContain('exit ');
});

test(
  'without the key, the history returns, and one refusal says how to join',
  { timeout: 180_000 },
  async () => {
    await system.stop();
    rmSync(data, { recursive: true });
    system = await launch(...flags, '--single', '--listen', ADDRESS);
    expect(await shell('ringwatch store restore plain')).not.toContain('exit ');
    expect(await shell('ringwatch query fan_rpm[1h]')).toContain('1234');
    expect(await shell('ringwatch dashboards list')).toContain('Web');
    expect(await shell('ringwatch hosts list')).toContain('web-1');
    killAgent();
    expect(await shell('sh .ringwatch/secrets/join-command.sh --dir agent')).toContain('with --replace');
    const sinceSeconds = Math.ceil(Date.now() / 1_000);
    startAgent('--replace');
    await expect.poll(() => countSince('load1{instance="web-1"}', sinceSeconds), SOON).toMatch(/\b1\n$/);
  },
);
