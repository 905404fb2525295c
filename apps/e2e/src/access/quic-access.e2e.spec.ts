/** Tickets, host scopes, limits and revocation over QUIC, with a real WebTransport client. */
import { randomBytes } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { mkdtempSync, renameSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { hashSecret, parseToken, formatToken, TOKEN_BYTES } from '@ringwatch/access';
import { CLOSE_POLICY, DatagramReceiver, FRAME_SIZE_MAX, type ServerFrame } from '@ringwatch/live';
import { ChildApp, stopAll } from '@ringwatch/testing';
import type { IssuedTicket } from '@ringwatch/webtransport';
import { ProbeSession } from '@ringwatch/webtransport/probe';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { appMain } from '../system.ts';

type Ticket = IssuedTicket & { readonly url: string };

const WAIT = { timeout: 30_000 };
const ROLES = {
  all: ['read', 'report'],
  web: ['read:web-*'],
  doomed: ['read'],
  sender: ['report'],
  single: ['read'],
};
type Role = keyof typeof ROLES;

const folder = mkdtempSync(join(tmpdir(), 'ringwatch-quic-'));
const rulesFile = join(folder, 'access.json');
/** One token for each role. */
const tokens = new Map(Object.keys(ROLES).map((role) => [role, formatToken(randomBytes(TOKEN_BYTES))]));
const bearer = (role: Role): Record<string, string> => ({ authorization: `Bearer ${tokens.get(role)}` });
let broker: ChildApp;
let gateway: ChildApp;
/** Issued first and used last, so that the other tests run while it expires. */
let expiring: Ticket;

function writeRules(revoked?: Role): void {
  const rules = [...tokens].map(([role, token]) => {
    const { id = '', secret = '' } = parseToken(token) ?? {};
    const revocation = role === revoked && { revoked: '2020-01-01T00:00:00Z' };
    return [id, { name: role, role, hash: hashSecret(secret).toString('hex'), ...revocation }] as const;
  });
  const document = {
    version: 1,
    roles: ROLES,
    limits: { single: { viewers: 1 } },
    tokens: Object.fromEntries(rules),
  };
  writeFileSync(`${rulesFile}.new`, JSON.stringify(document));
  renameSync(`${rulesFile}.new`, rulesFile);
}

function start(app: string, ...flags: string[]): Promise<ChildApp> {
  const args = ['--http-port', '0', '--access', rulesFile, '--data-dir', mkdtempSync(join(folder, app))];
  return ChildApp.start({ main: appMain(app), args: [...args, ...flags] });
}

function requestTicket(headers: Record<string, string>, app = gateway): Promise<Response> {
  return fetch(`${app.http}/api/v1/live/tickets`, { method: 'POST', headers });
}

async function ticketFor(role: Role): Promise<Ticket> {
  const response = await requestTicket(bearer(role));
  expect(response.status).toBe(200);
  return (await response.json()) as Ticket;
}

async function quicCapability(app: ChildApp): Promise<unknown> {
  const response = await fetch(`${app.http}/api/v1/live/capabilities`, { headers: bearer('web') });
  const { transports } = (await response.json()) as { transports: unknown[] };
  expect(transports[0]).toEqual({ name: 'websocket', available: true });
  return transports[1];
}

function connect({ url, ticket, certificateHashes }: Ticket) {
  const frames: ServerFrame[] = [];
  const raw = { stream: '', datagrams: '' };
  const probe: ProbeSession = new ProbeSession({
    url: ticket === '' ? url : `${url}?ticket=${ticket}`,
    certificateHashes,
    onStream: (bytes) => {
      raw.stream += Buffer.from(bytes).toString();
      frames.push(...receiver.receiveStream(bytes, performance.now()));
    },
    onDatagram: (bytes) => {
      raw.datagrams += Buffer.from(bytes).toString();
      frames.push(...receiver.receiveDatagram(bytes, performance.now()));
    },
  });
  const receiver: DatagramReceiver = new DatagramReceiver((bytes) => probe.write(bytes));
  onTestFinished(() => probe.kill());
  const received = (type: ServerFrame['type']): Promise<ServerFrame> =>
    vi.waitUntil(() => frames.find((frame) => frame.type === type), WAIT);
  return { probe, receiver, raw, received };
}

async function expectRejected(ticket: Ticket): Promise<void> {
  const { probe, raw } = connect(ticket);
  await probe.closed;
  expect(raw).toEqual({ stream: '', datagrams: '' });
}

async function report(...hostIds: string[]): Promise<void> {
  for (const hostId of hostIds) {
    const response = await fetch(`${broker.http}/api/v1/reports`, {
      method: 'POST',
      headers: { ...bearer('all'), 'content-type': 'application/json' },
      body: JSON.stringify({ hostId, timestamp: Date.now() / 1_000, metrics: { load: 1 } }),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(text);
  }
}

beforeAll(async () => {
  writeRules();
  broker = await start('broker', '--grpc-port', '0');
  gateway = await start('visualization-gateway', '--brokers', broker.grpc, '--quic-port', '0');
  await vi.waitFor(() => report('db-1', 'web-1'), WAIT);
  expiring = await vi.waitFor(() => ticketFor('all'), WAIT);
});
afterAll(stopAll);

test('a ticket needs the read right and an allowed origin', async () => {
  expect(await quicCapability(gateway)).toEqual({ name: 'webtransport', available: true });
  expect((await requestTicket({})).status).toBe(401);
  expect((await requestTicket(bearer('sender'))).status).toBe(403);
  expect((await requestTicket({ ...bearer('all'), origin: 'https://other.example' })).status).toBe(403);
  expect((await requestTicket({ ...bearer('all'), origin: gateway.http })).status).toBe(200);
});

test('a viewer limited to web-* gets no other host, in snapshots or in datagrams', async () => {
  const [limited, full] = [connect(await ticketFor('web')), connect(await ticketFor('all'))];
  for (const viewer of [limited, full]) {
    expect(await viewer.received('welcome')).toMatchObject({
      features: expect.arrayContaining(['webtransport']),
    });
    viewer.receiver.send({ type: 'subscribe', id: 'a' });
    await viewer.received('snapshot');
  }
  await vi.waitFor(async () => {
    await report('db-1', 'web-1');
    expect(full.raw.datagrams).toContain('db-1');
    expect(limited.raw.datagrams).toContain('web-1');
  }, WAIT);
  expect(JSON.stringify(limited.raw)).not.toContain('db-1');
});

test("a session counts against the role's viewers, also with a ticket from before", async () => {
  const [first, second] = [await ticketFor('single'), await ticketFor('single')];
  await connect(first).received('welcome');
  await expectRejected(second);
  expect((await requestTicket(bearer('single'))).status).toBe(429);
});

test('a revoked token ends its session and voids its unused ticket', async ({ annotate }) => {
  const viewer = connect(await ticketFor('doomed'));
  await viewer.received('welcome');
  const unused = await ticketFor('doomed');
  const startMs = performance.now();
  writeRules('doomed');
  await vi.waitUntil(() => viewer.receiver.closed, WAIT);
  await annotate(`revocation took ${Math.round(performance.now() - startMs)} ms`);
  expect(viewer.receiver.closed).toEqual({ code: CLOSE_POLICY, reason: 'access was withdrawn' });
  await Promise.all([viewer.probe.closed, expectRejected(unused)]);
});

test('a malformed or oversized frame ends only its own session', async () => {
  const open = async () => connect(await ticketFor('all'));
  const [malformed, oversized, other] = [await open(), await open(), await open()];
  await Promise.all([malformed, oversized, other].map((viewer) => viewer.received('welcome')));
  malformed.probe.write(Uint8Array.of(1, 0, 0, 0, 0xee));
  oversized.receiver.send('x'.repeat(FRAME_SIZE_MAX + 1));
  await Promise.all([malformed.probe.closed, oversized.probe.closed]);
  expect(malformed.receiver.closed?.reason).toContain('kind');
  expect(oversized.receiver.closed?.code).toBe(1009);
  other.receiver.send({ type: 'subscribe', id: 'a' });
  expect(await other.received('snapshot')).toMatchObject({ id: 'a' });
});

test('a gateway whose UDP port is taken starts and states the reason', { tags: ['full'] }, async () => {
  const port = new URL(expiring.url).port;
  const second = await start('visualization-gateway', '--brokers', broker.grpc, '--quic-port', port);
  const reason = expect.stringContaining(`UDP port ${port} is in use`);
  await expect
    .poll(() => quicCapability(second), WAIT)
    .toEqual({ name: 'webtransport', available: false, reason });
  expect((await requestTicket(bearer('all'), second)).status).toBe(503);
  expect(await second.stop()).toBe(0);
});

test(
  'QUIC needs --quic-port, and --quic-url sets the URL in tickets and in the page policy',
  { tags: ['full'] },
  async () => {
    const advertising = ['--quic-port', '0', '--quic-url', 'https://quic.example:8443'];
    const [off, on] = await Promise.all([
      start('visualization-gateway', '--brokers', broker.grpc),
      start('visualization-gateway', '--brokers', broker.grpc, ...advertising),
    ]);
    expect(await quicCapability(off)).toMatchObject({
      available: false,
      reason: expect.stringContaining('--quic-port'),
    });
    expect(await (await requestTicket(bearer('all'), off)).json()).toMatchObject({
      reason: 'quic_not_enabled',
    });
    await expect.poll(() => quicCapability(on), WAIT).toMatchObject({ available: true });
    expect(await (await requestTicket(bearer('all'), on)).json()).toMatchObject({
      url: 'https://quic.example:8443/live',
    });
    expect((await fetch(on.http)).headers.get('content-security-policy')).toMatch(/ wss: https:\/\/\*:8443$/);
    expect(await Promise.all([off.stop(), on.stop()])).toEqual([0, 0]);
  },
);

test('a missing, used or expired ticket is closed before any data', async () => {
  const used = await ticketFor('all');
  expect(await connect(used).received('welcome')).toHaveProperty('features');
  await expectRejected(used);
  await expectRejected({ ...used, ticket: '' });
  await delay(Math.max(0, expiring.expiresAtMs + 100 - Date.now()));
  await expectRejected(expiring);
});

test('the QUIC process releases its port when the gateway is killed', async () => {
  await gateway.kill();
  const port = Number(new URL(expiring.url).port);
  const isFree = (): Promise<boolean> =>
    new Promise((resolve) => {
      const socket = createSocket('udp4');
      socket.on('error', () => socket.close(() => resolve(false)));
      socket.bind(port, '127.0.0.1', () => socket.close(() => resolve(true)));
    });
  await expect.poll(isFree, WAIT).toBe(true);
});
