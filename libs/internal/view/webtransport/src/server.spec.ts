/** The server with its real child, against a real WebTransport client. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { silentLogger } from '@ringwatch/kernel';
import { systemClock, systemRandom } from '@ringwatch/kernel/system';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ROTATE_EVERY_MS } from './certificate-rotation.ts';
import { findRuntime } from './deno-runtime.ts';
import { ProbeSession } from './probe/index.ts';
import { IDLE_MS, WebTransportServer, type IssuedTicket, type WebTransportServerOptions } from './server.ts';
import type { WebTransportSession } from './session.ts';

const WAIT = { timeout: 30_000 };
vi.setConfig({ testTimeout: 90_000 });

/** Starts a server that greets each session with its grant, and then echoes the stream. */
async function startServer(options: Partial<WebTransportServerOptions<string>> = {}) {
  const sessions: WebTransportSession[] = [];
  const ended: string[] = [];
  const warnings: object[] = [];
  const server = new WebTransportServer<string>({
    runtime: findRuntime(),
    script: fileURLToPath(new URL('./child/main.ts', import.meta.url)),
    hostname: '127.0.0.1',
    port: 0,
    clock: systemClock,
    random: systemRandom,
    logger: { ...silentLogger, warn: (fields) => void warnings.push(fields) },
    onSession: (session, grant) => {
      sessions.push(session);
      session.accept({ receive: (bytes) => session.stream(bytes), closed: () => void ended.push(grant) });
      session.stream(Buffer.from(`${grant};`));
    },
    ...options,
  });
  onTestFinished(() => server.close());
  await server.start();
  await expect.poll(() => server.unavailable ?? '', WAIT).not.toContain('is starting');
  return { server, sessions, ended, warnings };
}

function connect({ port }: WebTransportServer<string>, { ticket, certificateHashes }: IssuedTicket) {
  const received = { stream: '', datagrams: [] as string[] };
  const probe = new ProbeSession({
    url: `https://127.0.0.1:${port}/live${ticket === '' ? '' : `?ticket=${ticket}`}`,
    certificateHashes,
    onStream: (bytes) => (received.stream += Buffer.from(bytes).toString()),
    onDatagram: (bytes) => received.datagrams.push(Buffer.from(bytes).toString()),
  });
  onTestFinished(() => probe.kill());
  return { probe, received };
}

async function openSession(server: WebTransportServer<string>, grant: string) {
  const client = connect(server, server.issueTicket('client', grant));
  await expect.poll(() => client.received.stream, WAIT).toBe(`${grant};`);
  return client;
}

test('a session carries its stream in both directions, and datagrams to the client', async () => {
  const { server, sessions } = await startServer();
  const { probe, received } = await openSession(server, 'a');
  const text = '0123456789'.repeat(150_000);
  probe.write(Buffer.from(text));
  await expect.poll(() => received.stream.length, WAIT).toBe(2 + text.length);
  sessions[0]?.stream(Buffer.from(text));
  await expect.poll(() => received.stream === `a;${text}${text}`, WAIT).toBe(true);
  await vi.waitFor(() => {
    sessions[0]?.datagram(Buffer.from('d'.repeat(1_000)));
    expect(received.datagrams[0]).toBe('d'.repeat(1_000));
  }, WAIT);
});

test('closing a session delivers its last bytes and leaves other sessions open', async () => {
  const { server, sessions, ended } = await startServer();
  const [first, second] = [await openSession(server, 'a'), await openSession(server, 'b')];
  sessions[0]?.stream(Buffer.from('bye'));
  sessions[0]?.close();
  await first.probe.closed;
  expect(first.received.stream).toBe('a;bye');
  await expect.poll(() => ended, WAIT).toEqual(['a']);
  second.probe.write(Buffer.from('still open'));
  await expect.poll(() => second.received.stream, WAIT).toBe('b;still open');
});

test('a missing, unknown, used or expired ticket is closed before any data', async () => {
  let skippedMs = 0;
  const clock = { ...systemClock, monotonicMs: () => systemClock.monotonicMs() + skippedMs };
  const { server, sessions } = await startServer({ clock });
  const expired = server.issueTicket('client', 'expired');
  skippedMs = 10_000;
  const used = server.issueTicket('client', 'used');
  const owner = connect(server, used);
  await expect.poll(() => owner.received.stream, WAIT).toBe('used;');
  for (const ticket of ['', 'x'.repeat(2_000), used.ticket, expired.ticket]) {
    const { probe, received } = connect(server, { ...used, ticket });
    await probe.closed;
    expect(received).toEqual({ stream: '', datagrams: [] });
  }
  expect(sessions).toHaveLength(1);
  expect(server.counts.invalidTickets).toBe(4);
});

test('a session that is never accepted is closed at the setup timeout', async () => {
  const sessions: WebTransportSession[] = [];
  const { server } = await startServer({ onSession: (session) => void sessions.push(session) });
  await connect(server, server.issueTicket('client', 'a')).probe.closed;
  await expect.poll(() => sessions.map(({ isOpen }) => isOpen), WAIT).toEqual([false]);
});

test('rotation keeps open sessions and issued tickets, and retires the previous certificate', async () => {
  let skippedMs = 0;
  const clock = { ...systemClock, nowMs: () => Date.now() + skippedMs, monotonicMs: () => 0 };
  const { server } = await startServer({ clock });
  const open = await openSession(server, 'a');
  const [early, pinned] = [server.issueTicket('client', 'early'), server.issueTicket('client', 'pinned')];
  skippedMs = ROTATE_EVERY_MS;
  const currentHash = (): unknown => server.issueTicket('poll', '').certificateHashes[0];
  await expect.poll(currentHash, { ...WAIT, interval: 250 }).toEqual(early.certificateHashes[1]);
  const late = connect(server, early);
  await expect.poll(() => late.received.stream, WAIT).toBe('early;');
  const stale = connect(server, { ...pinned, certificateHashes: pinned.certificateHashes.slice(0, 1) });
  await stale.probe.closed;
  expect(stale.received.stream).toBe('');
  open.probe.write(Buffer.from('x'));
  await expect.poll(() => open.received.stream, WAIT).toBe('a;x');
  expect(server.counts.restarts).toBe(0);
});

test('a killed child ends its sessions and restarts on the same port', async () => {
  const { server, ended, warnings } = await startServer();
  const { port } = server;
  await openSession(server, 'a');
  process.kill(server.pid as number, 'SIGKILL');
  await expect.poll(() => ended, WAIT).toEqual(['a']);
  expect(warnings[0]).toEqual({ reason: expect.stringContaining('exited (SIGKILL)') });
  await expect.poll(() => server.unavailable, WAIT).toBeUndefined();
  expect(server.port).toBe(port);
  await openSession(server, 'b');
});

test('an on-demand child runs from a wake-up until it is unused, and can be woken again', async () => {
  let skippedMs = 0;
  const clock = { ...systemClock, monotonicMs: () => performance.now() + skippedMs };
  const { server, sessions, warnings } = await startServer({ isOnDemand: true, clock });
  for (const grant of ['a', 'b']) {
    expect(server.pid).toBeUndefined();
    expect(server.unavailable).toBeUndefined();
    await Promise.all([server.wake(), server.wake()]);
    const { probe, received } = await openSession(server, grant);
    skippedMs += IDLE_MS;
    await delay(1_500);
    probe.write(Buffer.from('x'));
    await expect.poll(() => received.stream, WAIT).toBe(`${grant};x`);
    sessions.at(-1)?.close();
    await expect.poll(() => server.counts.sessions, WAIT).toBe(0);
    skippedMs += IDLE_MS;
    await expect.poll(() => server.pid, WAIT).toBeUndefined();
  }
  expect(warnings).toEqual([]);
  expect(server.counts.restarts).toBe(0);
});

test('a taken port is reported once, and is used when it becomes free', async () => {
  const socket = createSocket('udp4').bind(0, '127.0.0.1');
  await once(socket, 'listening');
  const { port } = socket.address();
  const { server, warnings } = await startServer({ port });
  expect(() => server.issueTicket('client', 'a')).toThrow(`UDP port ${port} is in use`);
  await expect.poll(() => server.counts.restarts, WAIT).toBeGreaterThan(1);
  expect(warnings).toHaveLength(1);
  socket.close();
  await expect.poll(() => server.unavailable, WAIT).toBeUndefined();
  await openSession(server, 'a');
});

test.each([
  [undefined, 'no Deno runtime: @deno/'],
  [join(tmpdir(), 'ringwatch-no-such-runtime'), 'the Deno runtime cannot be started (ENOENT)'],
])('the runtime %s is reported as the reason', async (runtime, reason) => {
  const { server } = await startServer({ runtime });
  expect(server.unavailable).toContain(reason);
});

test('the child may not read or write files, read variables or run programs', async () => {
  const script = join(mkdtempSync(join(tmpdir(), 'ringwatch-quic-')), 'permissions.js');
  const source = `const names = ['read', 'write', 'env', 'run', 'ffi', 'sys', 'net'];
    const granted = names.filter((name) => Deno.permissions.querySync({ name }).state === 'granted');
    console.error('granted:', granted.length);`;
  writeFileSync(script, source);
  const { warnings } = await startServer({ script });
  expect(warnings[0]).toMatchObject({ stderr: 'granted: 0' });
});
