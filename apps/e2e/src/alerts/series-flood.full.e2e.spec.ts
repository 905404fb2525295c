/** A sender offers ten million series to a broker that has 2 GB, and all other settings at their defaults. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { formatToken, hashSecret, parseToken, TOKEN_BYTES } from '@ringwatch/access';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { encodeWriteRequest } from '../prometheus/remote-write.ts';
import { appMain } from '../system.ts';

const MEMORY_BYTES = 2e9;
const WAIT = { timeout: 240_000, interval: 2_000 };
const FLOODER = formatToken(randomBytes(TOKEN_BYTES));
const ADMIN = formatToken(randomBytes(TOKEN_BYTES));

afterEach(stopAll);

function writeAccessRules(path: string) {
  const tokenEntry = (token: string, name: string) => {
    const { id = '', secret = '' } = parseToken(token) ?? {};
    return [id, { name, role: name, hash: hashSecret(secret).toString('hex') }];
  };
  const tokens = Object.fromEntries([tokenEntry(FLOODER, 'web'), tokenEntry(ADMIN, 'admin')]);
  const roles = { web: ['report:web-*'], admin: ['report', 'read'] };
  writeFileSync(path, JSON.stringify({ version: 1, roles, tokens }));
}

async function post(broker: ChildApp, path: string, token: string, body: string | Buffer<ArrayBuffer>) {
  const headers = new Headers({ authorization: `Bearer ${token}`, 'content-type': 'application/json' });
  if (path === 'write') {
    headers.set('content-type', 'application/x-protobuf');
    headers.set('content-encoding', 'snappy');
  }
  const response = await fetch(`${broker.http}/api/v1/${path}`, { method: 'POST', headers, body });
  return { isOk: response.ok, text: await response.text() };
}

function writeSeries(broker: ChildApp, token: string, instance: string, users: readonly string[]) {
  const sample = { timesMs: [Date.now()], values: [1] };
  const series = users.map((user) => ({
    labels: { __name__: 'logins', job: 'app', instance, user },
    ...sample,
  }));
  return post(broker, 'write', token, encodeWriteRequest(series));
}

function writeReport(broker: ChildApp, token: string, hostId: string, users: readonly string[]) {
  const metrics = Object.fromEntries(users.map((user) => [`logins{user="${user}"}`, 1]));
  return post(broker, 'reports', token, JSON.stringify({ hostId, intervalMs: 1_000, metrics }));
}

/** The peak of all resident memory, including the mapped store. */
function peakBytesOf({ pid }: ChildApp) {
  return 1_024 * Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]);
}

async function openWebhook() {
  const received: string[] = [];
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      received.push(body);
      response.end();
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    read: () => received.join('\n'),
  };
}

test.for([
  { kind: 'imported series', write: writeSeries, hosts: 20, requests: 5_000, labelBytes: 10 },
  { kind: 'long series', write: writeSeries, hosts: 20, requests: 500, labelBytes: 1_000 },
  { kind: 'reports', write: writeReport, hosts: 1_000, requests: 5_000, labelBytes: 10 },
])('a flood of $kind stops nobody else', { timeout: 1_800_000 }, async (flood, { annotate }) => {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-flood-'));
  writeAccessRules(join(folder, 'access.json'));
  const webhook = await openWebhook();
  const args = [
    '--http-port=0',
    '--grpc-port=0',
    `--data-dir=${join(folder, 'data')}`,
    `--access=${join(folder, 'access.json')}`,
    `--memory-bytes=${MEMORY_BYTES}`,
    `--webhook-url=${webhook.url}`,
  ];
  let broker = await ChildApp.start({ main: appMain('broker'), args });
  const createUsers = () =>
    Array.from({ length: 2_000 }, () => randomBytes(flood.labelBytes).toString('hex'));
  const offer = async (requests: number) => {
    const sendShare = async (first: number) => {
      for (let i = first; i < requests; i += 4)
        await flood.write(broker, FLOODER, `web-${i % flood.hosts}`, createUsers());
    };
    await Promise.all([0, 1, 2, 3].map(sendShare));
    return flood.write(broker, FLOODER, 'web-0', createUsers());
  };
  const checkMemory = async (phase: string) => {
    await annotate(`peak memory ${phase}: ${Math.round(peakBytesOf(broker) / 1e6)} MB`);
    expect.soft(peakBytesOf(broker)).toBeLessThan(MEMORY_BYTES);
  };

  expect((await flood.write(broker, FLOODER, 'web-old', ['first'])).isOk).toBe(true);
  expect((await offer(flood.requests)).text).toMatch(/budget of \d+ MiB, and sender web /);
  expect((await flood.write(broker, FLOODER, 'web-old', ['first'])).isOk).toBe(true);
  expect((await writeSeries(broker, ADMIN, 'db-1', createUsers())).isOk).toBe(true);
  await expect.poll(webhook.read, WAIT).toContain('no memory for new series of sender web ');
  await checkMemory('before the restart');

  await broker.kill();
  broker = await ChildApp.start({ main: appMain('broker'), args });
  expect((await offer(flood.requests / 5)).isOk).toBe(false);
  expect((await writeSeries(broker, ADMIN, 'db-2', createUsers())).isOk).toBe(true);
  expect((await writeReport(broker, ADMIN, 'db-3', ['new'])).isOk).toBe(true);
  await expect.poll(webhook.read, WAIT).toContain('Host db-3 is offline');
  await checkMemory('after the restart');
});
