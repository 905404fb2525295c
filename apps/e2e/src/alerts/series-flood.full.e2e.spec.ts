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
const QUOTA_REQUESTS_MAX = 300;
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

function writeSeries(broker: ChildApp, token: string, all: readonly { instance: string; user: string }[]) {
  const sample = { timesMs: [Date.now()], values: [1] };
  const series = all.map((labels) => ({ labels: { __name__: 'logins', job: 'app', ...labels }, ...sample }));
  return post(broker, 'write', token, encodeWriteRequest(series));
}

function writeReports(broker: ChildApp, token: string, hostIds: readonly string[], users: readonly string[]) {
  const metrics = Object.fromEntries(users.map((user) => [`logins{user="${user}"}`, 1]));
  const reports = hostIds.map((hostId) => ({ hostId, intervalMs: 1_000, metrics }));
  return post(broker, 'reports', token, JSON.stringify(reports));
}

function createNames(count: number, bytes = 10, prefix = '') {
  const random = randomBytes(count * bytes);
  return Array.from({ length: count }, (_, i) => prefix + random.toString('hex', i * bytes, (i + 1) * bytes));
}

const ofHost = (instance: string, users: readonly string[]) => users.map((user) => ({ instance, user }));
const SHARED_USERS = createNames(2_000);

interface Flood {
  readonly kind: string;
  readonly requests: number;
  /** Sends 2,000 new series. */
  readonly send: (broker: ChildApp, request: number) => ReturnType<typeof post>;
  /** The flood ends at the hourly quota of new hosts, before it reaches the budget. */
  readonly endsAtQuota?: true;
}

const FLOODS: readonly Flood[] = [
  {
    kind: 'imported series',
    requests: 5_000,
    send: (broker, i) => writeSeries(broker, FLOODER, ofHost(`web-${i % 20}`, createNames(2_000))),
  },
  {
    kind: 'long series',
    requests: 500,
    send: (broker, i) => writeSeries(broker, FLOODER, ofHost(`web-${i % 20}`, createNames(2_000, 1_000))),
  },
  {
    kind: 'instances',
    requests: 5_000,
    send(broker) {
      const series = createNames(2_000, 10, 'web-').map((instance) => ({ instance, user: 'a' }));
      return writeSeries(broker, FLOODER, series);
    },
  },
  {
    kind: 'reports',
    requests: 5_000,
    send: (broker, i) => writeReports(broker, FLOODER, [`web-${i % 1_000}`], createNames(2_000)),
  },
  {
    kind: 'hosts with one schema',
    requests: 5_000,
    send: (broker) => writeReports(broker, FLOODER, createNames(1, 10, 'web-'), SHARED_USERS),
  },
  {
    kind: 'machines that go offline',
    requests: 5_000,
    send: (broker) => writeReports(broker, FLOODER, createNames(100, 10, 'web-'), SHARED_USERS.slice(0, 20)),
    endsAtQuota: true,
  },
];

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

test.for(FLOODS)(
  'a flood of $kind stops nobody else',
  { timeout: 1_800_000 },
  async (flood, { annotate }) => {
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
    const writeExisting = async () => {
      expect((await writeSeries(broker, FLOODER, ofHost('web-old', ['first']))).isOk).toBe(true);
      expect((await writeReports(broker, FLOODER, ['web-old'], ['second'])).isOk).toBe(true);
    };
    /** Returns the last refusal. Old series leave the budget, so a slow flood may end without one. */
    const offer = async (requests: number) => {
      let lastRefusal = '';
      const send = async (request: number) => {
        const response = await flood.send(broker, request);
        if (!response.isOk) lastRefusal = response.text;
        return response.isOk;
      };
      const sendShare = async (first: number) => {
        for (let i = first; i < requests; i += 4) {
          await send(i);
          // A series that is silent for longer than the retained log counts as new.
          if (i % 100 === 0) await writeExisting();
        }
      };
      await Promise.all([0, 1, 2, 3].map(sendShare));
      let isAccepted = await send(0);
      // The quota may just have been renewed by a new hour.
      for (let i = 0; flood.endsAtQuota && isAccepted && i < QUOTA_REQUESTS_MAX; i++)
        isAccepted = await send(0);
      return lastRefusal;
    };
    const checkMemory = async (phase: string) => {
      await annotate(`peak memory ${phase}: ${Math.round(peakBytesOf(broker) / 1e6)} MB`);
      expect.soft(peakBytesOf(broker)).toBeLessThan(MEMORY_BYTES);
    };

    await writeExisting();
    const refusal = flood.endsAtQuota ? /too many new hosts/ : /budget of \d+ MiB, and sender web /;
    expect(await offer(flood.requests)).toMatch(refusal);
    await writeExisting();
    expect((await writeSeries(broker, ADMIN, ofHost('db-1', createNames(2_000)))).isOk).toBe(true);
    const alert = flood.endsAtQuota
      ? 'alerts of rule HostOffline exceed'
      : 'no memory for new series of sender web ';
    await expect.poll(webhook.read, WAIT).toContain(alert);
    await checkMemory('before the restart');

    await broker.kill();
    broker = await ChildApp.start({ main: appMain('broker'), args });
    expect(await offer(flood.requests / 5)).not.toBe('');
    expect((await writeSeries(broker, ADMIN, ofHost('db-2', createNames(2_000)))).isOk).toBe(true);
    expect((await writeReports(broker, ADMIN, ['db-3'], ['new'])).isOk).toBe(true);
    await expect.poll(webhook.read, WAIT).toContain('Host db-3 is offline');
    await checkMemory('after the restart');
  },
);
