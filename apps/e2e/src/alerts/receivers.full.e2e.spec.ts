/** E-mail, Slack, the heartbeat and a silence under `npm start`, with all default intervals. */
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import type { Cluster } from '@ringwatch/contracts';
import { afterAll, expect, test } from 'vitest';
import { launch, stopLaunchers } from '../launcher.ts';
import { ringwatch } from '../query/guarded-system.ts';
import { openMailbox } from './mailbox.ts';

const WAIT = { timeout: 180_000, interval: 1_000 };
/** Longer than a failover, the repetition of alerts and the group wait together. */
const QUIET_MS = 110_000;
/** The default time between two messages of a group. */
const GROUP_INTERVAL_MS = 300_000;

const mailbox = await openMailbox();
const posts: { path: string | undefined; text: string | undefined }[] = [];
const hooks = createServer((request, response) => {
  void json(request).then((body) => {
    posts.push({ path: request.url, text: (body as { text?: string }).text });
    return response.end();
  });
});

afterAll(async () => {
  await stopLaunchers();
  mailbox.close();
  hooks.close();
});

async function writeReceivers(): Promise<string> {
  await once(hooks.listen(0, '127.0.0.1'), 'listening');
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-receivers-'));
  const hooked = ['slack', 'heartbeat'].map((type) => {
    writeFileSync(
      join(folder, type),
      `http://127.0.0.1:${(hooks.address() as AddressInfo).port}/SECRET-${type}\n`,
    );
    return { name: type, type, url_file: type };
  });
  const receivers = [{ ...mailbox.receiver, matchers: 'alertname=HostOffline' }, ...hooked];
  writeFileSync(join(folder, 'receivers.yml'), JSON.stringify({ receivers }));
  return join(folder, 'receivers.yml');
}

async function reportAll(broker: string): Promise<boolean> {
  const reports = Array.from({ length: 50 }, (_, i) => ({
    hostId: `web-${i}`,
    intervalMs: 5_000,
    metrics: { load1: 1 },
  }));
  const init = {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(reports),
  };
  return (
    ((await (await fetch(`${broker}/api/v1/reports`, init)).json()) as { accepted?: number }).accepted === 50
  );
}

test('50 offline hosts give one message, none while silenced, and one when they recover', async () => {
  const system = await launch('--receivers', await writeReceivers());
  const cli = async (...words: string[]) => (await ringwatch(...words, '--gateway', system.url)).stdout;
  const subjectOf = (state: string) =>
    expect.stringMatching(String.raw`^\[${state}:50\] HostOffline: web-.* and 47 more$`);
  await expect.poll(() => reportAll(system.broker), WAIT).toBe(true);
  await expect.poll(() => mailbox.subjects(), WAIT).toEqual([subjectOf('FIRING')]);
  expect(new Set(mailbox.messages[0]?.match(/Host web-\d+ is offline/g)).size).toBe(50);
  expect(mailbox.messages[0]).toContain(`${system.url}alerts/history?find`);

  expect(await cli('silence', 'add', 'instance=~web-.*', '-c', 'rack move')).toContain('matches 50 of');
  // Without the silence, the next leader would announce the alerts again.
  const { leader, members } = (await (await fetch(`${system.broker}/api/v1/cluster`)).json()) as Cluster;
  const address = members.find(({ id }) => id === leader)?.addresses['http'];
  process.kill(Number(new RegExp(`${address} .*process (\\d+)`).exec(system.output())?.[1]), 'SIGKILL');
  const beats = () => posts.filter(({ path }) => path === '/SECRET-heartbeat').length;
  const beatsBefore = beats();
  await delay(QUIET_MS);
  expect(mailbox.subjects()).toHaveLength(1);
  expect(beats()).toBeGreaterThan(beatsBefore);
  expect((await cli('alerts')).match(/firing, silenced/g)).toHaveLength(50);
  expect(await cli('alerts')).not.toContain('RingwatchReceiversDiffer');
  expect(await cli('silence')).toMatch(/active .*rack move/);

  const survivor = `http://${members.find(({ id }) => id !== leader)?.addresses['http']}`;
  const chat = () => posts.flatMap(({ text }) => text?.match(/^.*(?= `HostOffline`)/) ?? []);
  await expect
    .poll(async () => (await reportAll(survivor)) && chat(), { ...WAIT, timeout: GROUP_INTERVAL_MS })
    .toEqual(['[FIRING:50]', '[RESOLVED:50]']);
  await expect.poll(() => mailbox.subjects(), WAIT).toEqual([subjectOf('FIRING'), subjectOf('RESOLVED')]);
  const files = readdirSync(system.data, { recursive: true, encoding: 'utf8' }).filter((name) =>
    name.endsWith('.log'),
  );
  const logs = files.map((name) => readFileSync(join(system.data, name), 'utf8')).join();
  expect(logs).toContain('receivers.yml');
  expect(logs).not.toContain('SECRET');
}, 600_000);
