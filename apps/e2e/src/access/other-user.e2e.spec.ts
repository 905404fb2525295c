/**
 * Another user of the machine tries every route, rpc, file and service of `ringwatch start`. Only root
 * can be two users, so any other suite checks only the requests that its own user makes for others.
 */
// @module-tag chromium
// @module-tag redis
// @module-tag consul
import { once } from 'node:events';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { Agent, createServer, request, type IncomingMessage } from 'node:http';
import { connect, type AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { json } from 'node:stream/consumers';
import { ChannelCredentials } from '@grpc/grpc-js';
import { MEMBER_METADATA, sendRequest, systemClock } from '@ringwatch/kernel/system';
import { FramedClient } from '@ringwatch/service/nest';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { openBrowser } from '../browser.ts';
import { processesBelow } from '../launcher.ts';
import { appMain } from '../system.ts';
import { launchAs, type LaunchedSystem } from './launched-system.ts';
import { callRpc, IS_ROOT, LocalUser, NOBODY } from './local-user.ts';

const OWNER = 65_533;
const SECRET = 'only-for-the-owner';
const SOON = { timeout: 20_000, interval: 100 };
const OPEN_ON_LOOPBACK = new Set(['open', 'read', 'read:*', 'report', 'metrics', 'member or report']);
const SETTINGS = '/api/v1/config/brokers/settings';
const DELETE_SERIES = '/prometheus/api/v1/admin/tsdb/delete_series?match[]=load1';
const AS_MEMBER = { [MEMBER_METADATA]: 'true' };

let system: LaunchedSystem;
let nobody: LocalUser;

const tokenFile = (): string => join(system.data, 'secrets', 'tokens', 'operator.token');
const readToken = (): string => readFileSync(tokenFile(), 'utf8').trim();
const readCa = (): Buffer => readFileSync(join(system.data, 'secrets', 'authority', 'ca.pem'));
const portOf = (address: string): number => Number(address.split(':').at(-1));

async function send(method: string, url: string, headers: Record<string, string> = {}) {
  const tls = url.startsWith('https:') ? { ca: readCa() } : {};
  const { status, bytes } = await sendRequest(new URL(url), { method, headers, ...tls, timeoutMs: 20_000 });
  return { status, text: bytes.toString() };
}

async function readTargets(): Promise<string> {
  return (await send('GET', `${system.gateway.url}/prometheus/api/v1/targets`)).text;
}

function sendJson(method: string, url: string, body: object): Promise<Response> {
  return fetch(url, { method, headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) });
}

function report(broker: string, hostId: string): Promise<Response> {
  const reports = [{ hostId, timestamp: Math.floor(Date.now() / 1_000), metrics: { load1: 0.625 } }];
  return sendJson('POST', `${broker}/api/v1/reports`, reports);
}

/** Requests each declared route as the other user. The page's files share one declaration. */
async function tryRoutes() {
  const results = [];
  for (const app of [...system.brokers, system.configSync, system.gateway]) {
    const base = await nobody.reach(app.url);
    for (const { method, url, right } of await system.routesOf(app, 'http')) {
      if (url.startsWith('/assets/') || url === '/api/v1/join/node') continue;
      const path = url.replace(':family/:key', 'brokers/settings').replaceAll(/:\w+|\*/g, 'web-1');
      results.push({ route: `${app.name} ${method} ${url}`, right, ...(await send(method, base + path)) });
    }
  }
  expect(results.length).toBeGreaterThan(200);
  return results;
}

/** Calls each declared rpc as the other user, who claims to be a process of ringwatch. */
async function tryRpcs(credentials: ChannelCredentials) {
  const results = [];
  for (const app of [...system.brokers, system.configSync]) {
    // grpc-js sends the host as the TLS server name, which must not be an IP address.
    const address = `localhost:${portOf(await nobody.reach(app.grpc as string))}`;
    for (const { url, right } of await system.routesOf(app, 'call'))
      results.push({ url, right, status: await callRpc(address, url, credentials, AS_MEMBER) });
  }
  expect(results.length).toBeGreaterThan(40);
  return results;
}

/** Lists the files that the other user can read or write, and the secrets in command lines. */
async function findExposed(...secrets: readonly string[]): Promise<string[]> {
  const paths = readdirSync(system.data, { recursive: true, encoding: 'utf8' });
  expect(paths).toContain('secrets/access.json');
  expect(nobody.run('ls', dirname(system.data)).output).toBe('data\n');
  const probe = 'for path; do if test -r "$path" || test -w "$path"; then echo "$path"; fi; done';
  const all = [system.data, ...paths.map((path) => join(system.data, path))];
  const { status, output } = nobody.run('sh', '-c', probe, 'sh', ...all);
  expect(status).toBe(0);
  const { apps, others } = await processesBelow(system.pid);
  const commandLines = nobody.run(
    'cat',
    ...[system.pid, ...apps, ...others].map((pid) => `/proc/${pid}/cmdline`),
  ).output;
  expect(commandLines).toContain('main.js');
  return [...output.split('\n').filter(Boolean), ...secrets.filter((one) => commandLines.includes(one))];
}

/** Returns a server's first response: empty if it closes the connection, and `open` if it stays silent. */
async function exchange(address: string, text: string): Promise<string> {
  const socket = connect(portOf(address), '127.0.0.1');
  let received = '';
  socket.on('data', (chunk: Buffer) => {
    received += chunk.toString();
    socket.destroy();
  });
  socket.on('error', () => undefined);
  socket.write(text);
  const outcome = Promise.withResolvers<string>();
  socket.on('close', () => outcome.resolve(received));
  socket.setTimeout(1_000, () => outcome.resolve('open'));
  return outcome.promise.finally(() => socket.destroy());
}

describe('the default start', () => {
  const failing = createServer((_, response) => response.writeHead(400).end());
  let failingAddress: string;
  let owner: LocalUser;
  let settingsUrl: string;
  let brokerUrl: string;

  beforeAll(async () => {
    let uid = process.geteuid?.() as number;
    if (IS_ROOT) {
      nobody = new LocalUser(NOBODY);
      // A checkout below /root is closed to other users.
      if (nobody.run('test', '-r', appMain('cli')).status === 0) uid = OWNER;
      owner = new LocalUser(uid);
    }
    await once(failing.listen(0, '127.0.0.1'), 'listening');
    failingAddress = `127.0.0.1:${(failing.address() as AddressInfo).port}`;
    const flags = [
      '--webhook-url',
      `http://${failingAddress}/${SECRET}`,
      '--scrape',
      `http://a:${SECRET}@${failingAddress}/m`,
    ];
    system = await launchAs(uid, ...flags);
    settingsUrl = system.configSync.url + SETTINGS;
    brokerUrl = system.brokers[0]?.url as string;
    expect((await report(brokerUrl, 'web-1')).status).toBe(200);
    expect((await sendJson('PUT', settingsUrl, { historyRetentionMs: '30d' })).ok).toBe(true);
  });

  afterAll(async () => {
    failing.close();
    for (const user of [nobody, owner]) user?.[Symbol.dispose]();
    await system?.[Symbol.asyncDispose]();
  });

  describe.runIf(IS_ROOT)('for another user', () => {
    test('refuses every route that changes, says how to sign in, and leaks nothing', async () => {
      // A failed notification and a failed scrape have errors that could quote their URLs.
      expect((await sendJson('POST', `${system.gateway.url}/api/v1/receivers/test`, {})).ok).toBe(true);
      await expect.poll(readTargets, SOON).toContain(failingAddress);
      const before = await send('GET', settingsUrl);
      const results = await tryRoutes();
      const guarded = results.filter(({ right }) => !OPEN_ON_LOOPBACK.has(right));
      expect(guarded.filter(({ status }) => status !== 403)).toEqual([]);
      const withBodies = guarded.filter(({ route }) => !route.includes(' HEAD '));
      expect(withBodies.filter(({ text }) => !text.includes('operator.token'))).toEqual([]);
      const open = results.filter(({ right }) => OPEN_ON_LOOPBACK.has(right));
      expect(open.filter(({ status }) => status === 401 || status === 403)).toEqual([]);
      expect(results.filter(({ text }) => text.includes(SECRET))).toEqual([]);
      expect(await send('GET', settingsUrl)).toEqual(before);
      expect((await send('GET', `${system.gateway.url}/api/v1/latest?host=web-1`)).text).toContain('0.625');
    });

    test('refuses every rpc but those that read and send', async () => {
      const results = await tryRpcs(ChannelCredentials.createInsecure());
      const isRefused = (status: string): boolean => /^(PERMISSION_DENIED|UNAUTHENTICATED)$/.test(status);
      expect(
        results.filter(({ right, status }) => isRefused(status) === OPEN_ON_LOOPBACK.has(right)),
      ).toEqual([]);
    });

    test('closes the cluster port, the Raft port and the framed transport', async () => {
      const { members } = JSON.parse((await send('GET', `${brokerUrl}/api/v1/cluster`)).text) as {
        members: [{ addresses: Record<'cluster' | 'raft' | 'grpc', string> }];
      };
      const { cluster, raft, grpc } = members[0].addresses;
      for (const address of [cluster, raft]) {
        expect(await exchange(await nobody.reach(address), '')).toBe('');
        expect(await exchange(await owner.reach(address), '')).toBe('open');
      }
      const connectsFramed = async (user: LocalUser): Promise<boolean> => {
        const port = portOf(await user.reach(grpc));
        const client = new FramedClient(() => connect(port, '127.0.0.1'), systemClock);
        return client.connect().finally(() => client.close());
      };
      expect(await connectsFramed(nobody)).toBe(false);
      expect(await connectsFramed(owner)).toBe(true);
    });

    test('has no readable file, and no secret in a command line', async () => {
      expect(await findExposed(readToken(), SECRET)).toEqual([]);
    });

    test('accepts reports and queries, also with credentials that are meant for a proxy', async () => {
      expect((await report(await nobody.reach(brokerUrl), 'web-2')).status).toBe(200);
      const url = `${await nobody.reach(system.gateway.url)}/api/v1/latest?host=web-2`;
      expect((await send('GET', url, { authorization: `Basic ${btoa('a:b')}` })).text).toContain('0.625');
    });

    test("grants everything to the owner's token", async () => {
      const url = `${await nobody.reach(system.gateway.url)}/api/v1/hosts/web-2`;
      expect((await send('DELETE', url, { authorization: `Bearer ${readToken()}` })).status).toBeLessThan(
        300,
      );
    });

    test('offers a sign-in on the page, after which it may configure', async () => {
      const browser = await openBrowser();
      onTestFinished(() => browser.close());
      const page = await browser.newPage();
      await page.goto(`${await nobody.reach(system.gateway.url)}/configuration`);
      await page.getByText('You may not read').first().waitFor();
      await page.getByRole('button', { name: 'Sign in' }).click();
      await page.getByLabel('Token').fill(readToken());
      await page.getByRole('button', { name: 'Sign in', exact: true }).click();
      await page.getByRole('button', { name: 'Sign out' }).waitFor();
      const status = await page.evaluate(async () => (await fetch('/api/v1/configuration/brokers')).status);
      expect(status).toBe(200);
    });
  });

  test.runIf(IS_ROOT)('needs no token from an owner who is not root', async () => {
    const url = (await owner.reach(system.configSync.url)) + SETTINGS;
    expect((await sendJson('PUT', url, { historyRetentionMs: '31d' })).ok).toBe(true);
    await report(brokerUrl, 'web-3');
    const words = ['--data', system.data, 'hosts', 'delete', 'web-3', '--yes'];
    expect(owner.run(process.execPath, appMain('cli'), ...words)).toMatchObject({ status: 0 });
    expect((await send('GET', `${system.gateway.url}/api/v1/hosts/web-3`)).status).toBe(404);
  });

  test.for<Record<string, string>>([
    { 'x-forwarded-for': '127.0.0.1' },
    { 'x-forwarded-proto': 'https' },
    { 'x-real-ip': '127.0.0.1' },
    { forwarded: 'for=127.0.0.1' },
    { via: '1.1 proxy' },
    { host: 'monitor.example' },
    { 'user-agent': 'ringwatch' },
  ])("refuses a request with %o between two of the owner's on one connection", async (headers) => {
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    onTestFinished(() => agent.destroy());
    const ask = async (url: string, more = {}) => {
      const sent = request(url, { agent, headers: more }).end();
      const [response] = (await once(sent, 'response')) as [IncomingMessage];
      await json(response);
      return { status: response.statusCode, isReused: sent.reusedSocket };
    };
    expect(await ask(settingsUrl)).toEqual({ status: 200, isReused: false });
    expect(await ask(settingsUrl, headers)).toEqual({ status: 403, isReused: true });
    expect(await ask(settingsUrl)).toEqual({ status: 200, isReused: true });
    expect((await send('POST', system.gateway.url + DELETE_SERIES, headers)).status).toBe(403);
  });

  test("a target that redirects the agent to the configuration does not get the owner's rights", async () => {
    const target = createServer((_, response) => response.writeHead(302, { location: settingsUrl }).end());
    await once(target.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void target.close());
    const address = `127.0.0.1:${(target.address() as AddressInfo).port}`;
    const groups = [{ targets: [address], labels: { __scrape_interval__: '1s', __scrape_timeout__: '1s' } }];
    writeFileSync(join(system.data, 'targets.yml'), JSON.stringify(groups));
    await expect.poll(readTargets, SOON).toMatch(/"lastError":"[^"]*403/);
  });
});

describe.runIf(IS_ROOT)('start --listen --with-services, for another user', { tags: ['full'] }, () => {
  beforeAll(async () => {
    nobody = new LocalUser(NOBODY);
    system = await launchAs(0, '--single', '--listen', '127.0.0.1', '--with-services=sentinel');
  });

  afterAll(async () => {
    nobody[Symbol.dispose]();
    await system[Symbol.asyncDispose]();
  });

  test('refuses every route and rpc that needs a right', async () => {
    const routes = await tryRoutes();
    expect(routes.filter(({ right, status }) => right !== 'open' && status !== 401)).toEqual([]);
    const rpcs = await tryRpcs(ChannelCredentials.createSsl(readCa()));
    expect(rpcs.filter(({ status }) => !/^(PERMISSION_DENIED|UNAUTHENTICATED)$/.test(status))).toEqual([]);
  });

  test('has no readable file, and no secret in a command line', async () => {
    const read = (name: string): string => readFileSync(join(system.data, 'secrets', name), 'utf8').trim();
    expect(await findExposed(readToken(), read('redis.password'), read('consul.token'))).toEqual([]);
  });

  test('Consul and every Redis server and Sentinel refuse', async () => {
    const servers = system.services?.servers ?? [];
    expect(servers).toHaveLength(7);
    for (const { name, port } of servers) {
      const address = await nobody.reach(`127.0.0.1:${port}`);
      if (name !== 'consul') {
        expect(await exchange(address, 'INFO\r\n')).toMatch(/^-NOAUTH/);
        continue;
      }
      for (const method of ['GET', 'PUT', 'DELETE'])
        expect((await send(method, `http://${address}/v1/kv/ringwatch/founding`)).status).toBe(403);
      // The first byte selects Raft's protocol on the server port.
      expect(await exchange(await nobody.reach(`127.0.0.1:${port + 1}`), '\u0001')).toBe('');
      expect((await send('GET', `http://${address}/v1/snapshot`)).status).toBe(403);
      expect((await send('PUT', `http://${address}/v1/acl/bootstrap`)).status).toBe(403);
    }
  });
});
