/**
 * Requests every route of every process with every kind of token, and tests the page in a signed-in browser.
 */
// @module-tag chromium
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  hashSecret,
  parseToken,
  RIGHTS,
  formatToken,
  TOKEN_BYTES,
  type AccessDocument,
  type TokenRule,
} from '@ringwatch/access';
import type { ClientFrame } from '@ringwatch/live';
import { ChildApp, stopAll } from '@ringwatch/testing';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { WebSocket } from 'ws';
import { IS_FULL } from '../../../../tools/services/seeds.mjs';
import { openBrowser } from '../browser.ts';
import { routesOf, type Route } from '../declared-routes.ts';
import { openPrefixProxy } from '../prefix-proxy.ts';
import { answerTo } from './frame-answer.ts';
import { attackFromOtherOrigin } from './other-origin.ts';
import { appMain } from '../system.ts';

/**
 * Routes without authentication. They are listed explicitly, so that adding one requires changing this test.
 */
const OPEN = ['GET /livez', 'GET /readyz', 'HEAD /livez', 'HEAD /readyz'];
const OPEN_PAGE = [
  ...[
    '/',
    '/hosts/*',
    '/cluster',
    '/top',
    '/changes',
    '/explore',
    '/dashboards',
    '/dashboards/*',
    '/d/*',
    '/alerts',
    '/alerts/history',
    '/system',
    '/configuration',
    '/cardinality',
    '/load',
    '/targets',
    '/add',
    '/prometheus/-/healthy',
    '/prometheus/-/ready',
  ].flatMap((view) => [`GET ${view}`, `HEAD ${view}`]),
  ...['', '/start', '/callback'].flatMap((step) =>
    ['GET', 'HEAD'].map((method) => `${method} /api/v1/session/oidc${step}`),
  ),
  ...['ca.crt', 'agent.tgz', 'node'].flatMap((file) => [
    `GET /api/v1/join/${file}`,
    `HEAD /api/v1/join/${file}`,
  ]),
  // Its handler requires a join token, which has no right.
  'POST /api/v1/join/host',
  'POST /api/v1/session',
  'DELETE /api/v1/session',
];
const APPS = ['broker', 'config-sync', 'visualization-gateway'] as const;
const ASSET_ROUTES_QUICK = 4;
const PAST = '2020-01-01T00:00:00Z';
/** Rules are reloaded every second. */
const WAIT = { timeout: 10_000 };

const proxy = await openPrefixProxy('/ringwatch');
const folder = mkdtempSync(join(tmpdir(), 'ringwatch-access-'));
const file = join(folder, 'access.json');
const apps = new Map<string, ChildApp>();
const tokens = new Map<string, string>();
const appOf = (name: (typeof APPS)[number]): ChildApp => apps.get(name) as ChildApp;
const bearer = (name: string): { authorization: string } => ({ authorization: `Bearer ${tokens.get(name)}` });

/** Adds a token to the rules. Each right has a role of the same name. */
function addToken(name: string, role: string, more: Partial<TokenRule> = {}): void {
  const rules = JSON.parse(readFileSync(file, 'utf8')) as AccessDocument;
  const token = tokens.get(name) ?? formatToken(randomBytes(TOKEN_BYTES));
  const { id = '', secret = '' } = parseToken(token) ?? {};
  const own = Object.fromEntries(RIGHTS.map((right) => [right, [right]]));
  const roles = { ...rules.roles, ...own, web: ['report:web-*', 'read:web-*'], fleet: ['read:fleet-*'] };
  const rule = { name, role, hash: hashSecret(secret).toString('hex'), ...more };
  writeFileSync(file, JSON.stringify({ ...rules, roles, tokens: { ...rules.tokens, [id]: rule } }));
  tokens.set(name, token);
}

beforeAll(async () => {
  const init = [appMain('cli'), 'access', 'init', '--file', file, '--out', '-'];
  tokens.set('admin', execFileSync(process.execPath, init, { encoding: 'utf8' }).trim());
  for (const right of RIGHTS) addToken(right, right);
  addToken('web', 'web');
  addToken('pager', 'on-call');
  addToken('expired', 'read', { expires: PAST });
  addToken('revoked', 'read', { revoked: PAST });
  const start = async (name: string, ...more: readonly string[]): Promise<void> => {
    const args = [
      '--http-port',
      '0',
      '--access',
      file,
      '--log-level',
      'debug',
      '--data-dir',
      join(folder, name),
    ];
    apps.set(name, await ChildApp.start({ main: appMain(name), args: [...args, ...more] }));
  };
  await Promise.all([start('broker', '--grpc-port', '0'), start('config-sync', '--grpc-port', '0')]);
  await start('visualization-gateway', '--brokers', appOf('broker').grpc, '--allowed-origins', proxy.origin);
  // Cluster changes return 503 until the control group has a leader.
  const resume = { method: 'DELETE', url: '/api/v1/cluster/moves/paused', right: 'operate' } as const;
  await vi.waitUntil(async () => (await ask('broker', resume, bearer('operate'))) === 204, WAIT);
});

afterAll(stopAll);
afterAll(() => proxy.close());

async function ask(name: (typeof APPS)[number], { method, url }: Route, headers = {}): Promise<number> {
  const path = url.replaceAll(/:\w+|\*/g, 'x');
  const answer = await fetch(`${appOf(name).http}${path}`, { method, headers });
  await answer.arrayBuffer();
  return answer.status;
}

test.each(APPS)('%s enforces the rights of a token on every route', async (name) => {
  const routes = routesOf(appOf(name), 'http');
  expect(routes.length).toBeGreaterThan(8);
  const open = routes.filter(({ right }) => right === 'open').map(({ method, url }) => `${method} ${url}`);
  const isAsset = (route: string): boolean => /^(GET|HEAD) \/(assets\/|[\w.-]+\.\w+$)/.test(route);
  const expectedOpen = name === 'visualization-gateway' ? [...OPEN, ...OPEN_PAGE] : OPEN;
  expect(open.filter((route) => !isAsset(route)).toSorted()).toEqual(expectedOpen.toSorted());
  const wrong: string[] = [];
  const expected = async (route: Route, who: string, wanted: number | undefined): Promise<void> => {
    const status = await ask(name, route, who === 'nothing' ? {} : bearer(who));
    // The embedded Consul returns 501 for an unsupported path.
    const hasFailed = status >= 500 && !(status === 501 && route.url.startsWith('/v1/'));
    const isRight = wanted === undefined ? !hasFailed && status !== 401 && status !== 403 : status === wanted;
    if (!isRight) wrong.push(`${route.method} ${route.url} with ${who}: ${status}`);
  };
  // The assets share one declaration, so `npm test` requests only the first assets.
  const omitted = IS_FULL ? [] : open.filter(isAsset).slice(ASSET_ROUTES_QUICK);
  for (const route of routes.filter(({ method, url }) => !omitted.includes(`${method} ${url}`))) {
    const isOpen = route.right === 'open';
    for (const who of ['nothing', 'garbage', 'expired', 'revoked'])
      await expected(route, who, isOpen ? undefined : 401);
    const needed = route.right.replace(/^member or |:.*$/, '');
    // A deletion selects series like a query, so it also needs the right to read them.
    // So does a backup of the silences, which name hosts.
    const readsSilences = route.url.endsWith('backup/silences') && route.method !== 'POST';
    const needsTwo = route.url.endsWith('delete_series') || readsSilences;
    for (const right of RIGHTS)
      await expected(route, right, isOpen || (right === needed && !needsTwo) ? undefined : 403);
    if (needsTwo) await expected(route, 'admin', undefined);
    // The token is restricted to hosts other than the requested one.
    const isForAll = /(^|or )(report|read)$/.test(route.right) && !route.url.includes(':hostId');
    await expected(route, 'web', isOpen || isForAll ? undefined : 403);
  }
  expect(wrong).toEqual([]);
});

test('the role on-call adds silences under its own name, and cannot read the configuration', async () => {
  const url = `${appOf('visualization-gateway').http}/api/v1/silences`;
  const body = JSON.stringify({ matchers: 'a=b', end: 'now+1h', author: 'admin', comment: 'c' });
  const init = { method: 'POST', headers: { ...bearer('pager'), 'content-type': 'application/json' }, body };
  await expect
    .poll(async () => (await fetch(url, init)).json(), WAIT)
    .toMatchObject({ state: 'active', author: 'pager (admin)' });
  expect(await (await fetch(url, { headers: bearer('web') })).json()).toMatchObject({
    silences: [],
    mayChange: false,
  });
  const guarded = routesOf(appOf('config-sync'), 'http').filter(({ right }) => right === 'configure');
  expect(
    new Set(await Promise.all(guarded.map((route) => ask('config-sync', route, bearer('pager'))))),
  ).toEqual(new Set([403]));
});

test('responses do not reveal whether a forbidden resource exists', async () => {
  const nowhere = { method: 'GET', url: '/nowhere', right: 'read' } as const;
  expect(await ask('broker', nowhere)).toBe(401);
  expect(await ask('broker', nowhere, bearer('report'))).toBe(403);
  expect(await ask('broker', nowhere, bearer('read'))).toBe(404);
});

test('a token can be restricted to reporting for some hosts', async () => {
  const report = async (...hostIds: readonly string[]): Promise<unknown> => {
    const reports = hostIds.map((hostId) => ({
      hostId,
      timestamp: Date.now() / 1_000,
      metrics: { load1: 1 },
    }));
    const headers = { ...bearer('web'), 'content-type': 'application/json' };
    const url = `${appOf('broker').http}/api/v1/reports`;
    const answer = await fetch(url, { method: 'POST', headers, body: JSON.stringify(reports) });
    return { status: answer.status, ...((await answer.json()) as object) };
  };
  await expect.poll(() => report('web-1'), WAIT).toMatchObject({ status: 200, accepted: 1 });
  expect(await report('db-1')).toMatchObject({ status: 403, reason: 'host_not_permitted' });
  const refused = [{ index: 1, reason: 'host_not_permitted' }];
  expect(await report('web-2', 'db-1')).toMatchObject({ status: 200, accepted: 1, items: refused });
});

test('a token restricted to some hosts sees no other host in any response', async () => {
  const { http } = appOf('visualization-gateway');
  addToken('fleet', 'fleet');
  const nowSeconds = Math.floor(Date.now() / 1_000);
  const report = async (metric: string, ...hostIds: readonly string[]): Promise<void> => {
    const reports = hostIds.map((hostId) => ({
      hostId,
      timestamp: nowSeconds,
      intervalMs: 3_600_000,
      labels: { [`of_${metric}`]: hostId },
      metrics: { [metric]: 1, load1: hostIds.length },
    }));
    const headers = { ...bearer('report'), 'content-type': 'application/json' };
    const url = `${appOf('broker').http}/api/v1/reports`;
    const body = JSON.stringify(reports);
    expect((await fetch(url, { method: 'POST', headers, body })).status).toBe(200);
  };
  const [start, end] = [nowSeconds - 600, nowSeconds + 600];
  const paths = [
    'hosts?limit=1',
    'hosts?label=of_a=fleet-1',
    'hosts/fleet-1',
    'hosts/db-1',
    'latest',
    'latest?host=db-1,fleet-2',
    `latest?at=${end}`,
    `metrics?host=db-1&start=${start}&end=${end}`,
    `aggregate?metric=load1&start=${start}&end=${end}&together=sum`,
    'metric-names',
    'labels',
    'status',
    'cluster',
  ];
  const answers = async (): Promise<readonly string[]> =>
    Promise.all(
      paths.map(async (path) => {
        const answer = await fetch(`${http}/api/v1/${path}`, { headers: bearer('fleet') });
        // Remove the ages, which change between requests.
        const body = (await answer.text()).replace(/"(staleness|age)Ms":[\d.]+/g, '');
        return `${path}: ${answer.status} ${body}`;
      }),
    );
  await report('a', 'fleet-1', 'fleet-2');
  await expect.poll(async () => (await answers())[0], WAIT).toContain('"total":2');
  const socket = new WebSocket(`${http}/live`, { headers: bearer('fleet') });
  const frames: string[] = [];
  socket.on('message', (data: Buffer) => frames.push(data.toString()));
  await new Promise((resolve) => socket.once('message', resolve));
  socket.send(JSON.stringify({ v: 1, type: 'subscribe', id: 'all' }));
  await expect.poll(() => frames.at(-1), WAIT).toContain('fleet-2');
  const before = await answers();
  const seen = frames.length;
  await report('hidden', 'db-1', 'db-2', 'x-fleet-1');
  const names = `${http}/api/v1/metric-names`;
  await expect
    .poll(async () => (await fetch(names, { headers: bearer('read') })).text(), WAIT)
    .toContain('hidden');
  expect(await answers()).toEqual(before);
  expect(frames.slice(seen).join()).toBe('');
  expect(frames.join() + before.join()).not.toMatch(/hidden|db-2/);
  const preview = await fetch(`${http}/api/v1/alerts/preview`, {
    method: 'POST',
    headers: { ...bearer('fleet'), 'content-type': 'application/json' },
    body: JSON.stringify({ expression: 'load1', start, end }),
  });
  expect(await preview.json()).toMatchObject({ total: 2, mayCreate: false });
  // A change of rights closes the socket, so that the client reconnects to a different view.
  const closed = new Promise((resolve) => socket.once('close', resolve));
  addToken('fleet', 'read');
  expect(await closed).toBe(1001);
});

test.each(['broker', 'visualization-gateway'] as const)(
  'the load ranking of a %s names other clients and their queries only to an operator',
  async (name) => {
    const get = async (app: (typeof APPS)[number], path: string, who: string): Promise<string> =>
      (await fetch(`${appOf(app).http}${path}`, { headers: bearer(who) })).text();
    const rankFor = async (who: string) => JSON.parse(await get(name, '/api/v1/load', who));
    await get('visualization-gateway', '/prometheus/api/v1/query?query=count(hidden)', 'read');
    const sender = `report (${parseToken(tokens.get('report') ?? '')?.id})`;
    await expect
      .poll(() => rankFor('admin'), WAIT)
      .toMatchObject({
        senders: expect.arrayContaining([expect.objectContaining({ name: sender, protocol: 'json' })]),
        hosts: expect.arrayContaining([expect.objectContaining({ hostId: 'db-2', series: 2, sender })]),
      });
    const viewer = await rankFor('read');
    expect(viewer).toMatchObject({ senders: [], queries: [], showsClients: false });
    expect(JSON.stringify(viewer.hosts)).toContain('db-2');
    expect(JSON.stringify(viewer.hosts)).not.toContain(sender);
    const ownHost = { hostId: expect.stringMatching(/^web-/), series: 1, sender: '', protocol: '' };
    const scoped = { series: 2, senders: [], hosts: [ownHost, ownHost], queries: [], showsClients: false };
    expect(await rankFor('web')).toMatchObject(scoped);
  },
);

/** The type requires an entry for each frame type. The hosts come from an earlier test. */
const FRAMES: { readonly [Type in ClientFrame['type']]: readonly Extract<ClientFrame, { type: Type }>[] } = {
  subscribe: [
    { type: 'subscribe', id: 'ids', hosts: { ids: ['db-1'] } },
    { type: 'subscribe', id: 'globs', hosts: { globs: ['db-*'] } },
    { type: 'subscribe', id: 'labels', hosts: { labels: { of_hidden: 'db-1' } } },
    { type: 'subscribe', id: 'metrics', metrics: { names: ['hidden'] } },
  ],
  unsubscribe: [{ type: 'unsubscribe', id: 'ids' }],
  ping: [{ type: 'ping', nonce: 7 }],
};

test('the gateway enforces the rights of a token for every socket and frame', async () => {
  const gateway = appOf('visualization-gateway');
  const [sockets, frames] = [routesOf(gateway, 'socket'), routesOf(gateway, 'frame')];
  expect([sockets.length, frames.length]).toEqual([1, Object.keys(FRAMES).length]);
  const strangers = ['nothing', 'garbage', 'expired', 'revoked'];
  const may = (who: string, { right }: Route): boolean =>
    who === 'web' ? ['read', 'report'].includes(right) : who === right.replace(':*', '');
  const wanted = (who: string, socket: Route, frame: Route, { type }: ClientFrame): string => {
    if (!may(who, socket)) return strangers.includes(who) ? '401' : '403';
    if (!may(who, frame)) return 'error';
    return { subscribe: who === 'web' ? 'snapshot' : 'snapshot of db', unsubscribe: '', ping: 'pong' }[type];
  };
  const wrong: string[] = [];
  for (const frame of frames) {
    const socket = sockets.find(({ url }) => frame.url.startsWith(`${url}/`)) as Route;
    for (const said of FRAMES[frame.url.slice(socket.url.length + 1) as ClientFrame['type']]) {
      for (const who of [...strangers, ...RIGHTS, 'web']) {
        const answer = await answerTo(
          said,
          `${gateway.http}${socket.url}`,
          who === 'nothing' ? {} : bearer(who),
        );
        if (answer !== wanted(who, socket, frame, said)) wrong.push(`${frame.url} with ${who}: ${answer}`);
      }
    }
  }
  expect(wrong).toEqual([]);
});

test('the log names the author of a change, however the path is encoded', async () => {
  const broker = appOf('broker');
  const url = `${broker.http}/%61pi/v1/cluster/moves/paused`;
  expect((await fetch(url, { method: 'DELETE', headers: bearer('operate') })).status).toBe(204);
  const tokenId = parseToken(tokens.get('operate') ?? '')?.id ?? '';
  const said = (): readonly string[] => broker.lines.filter((line) => line.includes('%61pi'));
  await expect.poll(said, WAIT).toEqual([expect.stringContaining(`"status":204`)]);
  expect(said()[0]).toContain(`"tokenId":"${tokenId}"`);
});

test('a socket closes when its token is revoked, and cannot open without a token', async () => {
  const { http } = appOf('visualization-gateway');
  const hosts = { method: 'GET', url: '/api/v1/hosts', right: 'read' } as const;
  addToken('viewer', 'read');
  await expect.poll(() => ask('visualization-gateway', hosts, bearer('viewer')), WAIT).toBe(200);
  const refused = new WebSocket(`${http}/live`);
  expect(await new Promise((resolve) => refused.once('error', resolve))).toMatchObject({ message: /401/ });
  const socket = new WebSocket(`${http}/live`, { headers: bearer('viewer') });
  await new Promise((resolve) => socket.once('message', resolve));
  const closed = new Promise((resolve) => socket.once('close', resolve));
  addToken('viewer', 'read', { revoked: PAST });
  expect(await closed).toBe(1008);
});

async function signIn(page: Page, token = ''): Promise<void> {
  await page.getByLabel('Token').fill(token);
  await page.getByRole('button', { name: 'Sign in' }).click();
}

/** Counts the delete buttons on a host's page, after its other buttons and the viewer have loaded. */
async function deleteButtons(page: Page): Promise<number> {
  for (const name of ['Pause', 'Sign out']) await page.getByRole('button', { name }).waitFor();
  return page.getByRole('button', { name: 'Delete …' }).count();
}

/** The session also authenticates completion, and a query so long that the page sends it by POST. */
async function exploreWithSession(page: Page, http: string): Promise<void> {
  await page.goto(`${http}/explore?view=table&query=load1${'+'.repeat(2_500)}`);
  await page.getByRole('cell', { name: 'guarded' }).waitFor();
  await page.locator('.cm-content').fill('loa');
  await page.getByRole('option', { name: 'load1' }).waitFor();
  await page.goBack();
}

/** Runs in a page before its own scripts, and logs WebSocket events to the console. */
function watchSockets(): void {
  globalThis.WebSocket = class extends globalThis.WebSocket {
    constructor(url: string | URL) {
      super(url);
      this.addEventListener('message', () => console.info('socket open'), { once: true });
      this.addEventListener('close', ({ code }) => console.info(`socket closed ${code}`));
    }
  };
}

test('the page requires sign-in, and ending a session closes all its sockets', async () => {
  const { http } = appOf('visualization-gateway');
  const headers = { ...bearer('report'), 'content-type': 'application/json' };
  const body = JSON.stringify({ hostId: 'guarded', timestamp: Date.now() / 1_000, metrics: { load1: 1 } });
  expect(
    (await fetch(`${appOf('broker').http}/api/v1/reports`, { method: 'POST', headers, body })).status,
  ).toBe(200);
  const browser = await openBrowser();
  try {
    const page = await browser.newPage();
    await page.goto(`${http}/hosts/guarded`);
    await signIn(page, 'rw_nothing');
    await page.waitForSelector('text=the token is not known');
    await signIn(page, tokens.get('read'));
    // A forbidden action is not offered, and a direct request for it is rejected.
    expect(await deleteButtons(page)).toBe(0);
    const call = async (method: string, path: string): Promise<number> =>
      page.evaluate(async (asked) => (await fetch(asked.path, asked)).status, { method, path });
    expect(await call('DELETE', '/api/v1/hosts/guarded')).toBe(403);
    expect(await call('GET', '/api/v1/hosts/guarded')).toBe(200);
    expect(await page.evaluate(() => document.cookie)).toBe('');
    await exploreWithSession(page, http);
    // A refused request may show the form before the reload, which would then empty it.
    await Promise.all([page.waitForEvent('load'), page.getByText('Sign out').click()]);
    await signIn(page, tokens.get('admin'));
    await expect.poll(() => deleteButtons(page)).toBe(1);
    // This session may delete the host; a page of another origin in the same browser may not.
    const refused = { read: 'blocked', write: 'blocked', live: 'blocked', form: 'other_site' };
    expect(await attackFromOtherOrigin(browser, http, 'guarded')).toEqual(refused);
    expect(await call('GET', '/api/v1/hosts/guarded')).toBe(200);
    const [session] = await browser.cookies(http);
    const cookie = `${session?.name}=${session?.value}`;
    // Simulate a browser that does not send Sec-Fetch-Site.
    const foreign = { cookie, origin: 'https://evil.example' };
    const write = await fetch(`${http}/api/v1/session`, { method: 'DELETE', headers: foreign });
    expect(((await write.json()) as { readonly reason: string }).reason).toBe('other_site');
    // The tab that signs out reloads, which closes its socket anyway. The gateway must close that of another
    // tab.
    const tab = await browser.newPage();
    const told: string[] = [];
    await tab.on('console', (message) => told.push(message.text())).addInitScript(watchSockets);
    await tab.goto(http);
    await expect.poll(() => told, WAIT).toContain('socket open');
    await page.getByText('Sign out').click();
    await expect.poll(() => told, WAIT).toContain('socket closed 1008');
    await page.waitForSelector('text=Token');
    expect((await fetch(`${http}/api/v1/hosts`, { headers: { cookie } })).status).toBe(401);
  } finally {
    await browser.close();
  }
});

test('a form outlasts its session, and a failed sign-out is reported', async () => {
  const browser = await openBrowser();
  try {
    const page = await browser.newPage();
    await page.goto(`${appOf('visualization-gateway').http}/alerts`);
    await signIn(page, tokens.get('admin'));
    await page.getByRole('button', { name: 'New silence' }).click();
    await page.getByLabel('Matchers').fill('alertname="Outlasting"');
    await page.getByLabel('Comment').fill('typed before the expiry');
    await browser.clearCookies();
    await page.getByText('Your session has ended.').waitFor(WAIT);
    await signIn(page, tokens.get('admin'));
    await page.getByRole('button', { name: 'Add silence' }).click();
    await page.getByText('typed before the expiry').waitFor(WAIT);

    await page.route(/session$/, (route) => route.abort());
    await page.getByRole('button', { name: 'Sign out' }).click();
    expect(await page.locator('.top').getByRole('alert').textContent()).toContain('you are still signed in');
  } finally {
    await browser.close();
  }
});

test('a viewer signs in, gets live data and signs out behind a proxy with a path prefix', async () => {
  proxy.forwardTo(appOf('visualization-gateway').http);
  const browser = await openBrowser();
  try {
    const page = await browser.newPage();
    await page.goto(`${proxy.url}?view=table`);
    await signIn(page, tokens.get('read'));
    await page.waitForSelector('tbody tr');
    await page.getByText('Sign out').click();
    await page.getByRole('button', { name: 'Sign in' }).waitFor();
    expect(proxy.strays).toEqual([]);
  } finally {
    await browser.close();
  }
});
