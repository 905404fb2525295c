/** Sign-in at a real OIDC provider and sign-out, with two gateways behind a proxy with a path prefix. */
// @module-tag chromium
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ChildApp, stopAll } from '@ringwatch/testing';
import type { BrowserContext, Page } from 'playwright-core';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { WebSocket } from 'ws';
import { IS_FULL } from '../../../../tools/services/seeds.mjs';
import { openBrowser } from '../browser.ts';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { openPrefixProxy } from '../prefix-proxy.ts';
import { appMain } from '../system.ts';
import { openOidcIssuer } from './oidc-issuer.ts';

const WAIT = { timeout: 20_000 };
const SECRET = 'a secret~with+symbols';
const folder = mkdtempSync(join(tmpdir(), 'ringwatch-sign-in-'));
const inFolder = (name: string): string => join(folder, name);
const proxy = await openPrefixProxy('/ringwatch');
const OIDC = `${proxy.url}api/v1/session/oidc`;
const issuer = await openOidcIssuer({
  client_id: 'dashboard',
  client_secret: SECRET,
  redirect_uris: [`${OIDC}/callback`],
});
let broker: ChildApp;
let brokers: readonly ChildApp[];
let first: ChildApp;
let browser: BrowserContext;
let page: Page;

function start(app: string, dataDir: string, flags: readonly string[]): Promise<ChildApp> {
  const args = ['--data-dir', inFolder(dataDir), ...flags];
  return ChildApp.start({ main: appMain(app), args, startTimeoutMs: 60_000 });
}

/** Each gateway knows only one broker. */
function startGateway(dataDir: string, { grpc } = broker): Promise<ChildApp> {
  const flags = {
    'http-port': '0',
    brokers: grpc,
    access: inFolder('access.json'),
    'session-keys': inFolder('keys.json'),
    'public-url': proxy.url.slice(0, -1),
    'oidc-issuer': issuer.url,
    'oidc-client-id': 'dashboard',
    'oidc-client-secret-file': inFolder('secret'),
  };
  return start(
    'visualization-gateway',
    dataDir,
    Object.entries(flags).flatMap(([name, value]) => [`--${name}`, value]),
  );
}

beforeAll(async () => {
  const rule = { audience: 'api', keys: `${issuer.url}/jwks`, claim: 'groups', roles: { ops: 'viewer' } };
  const rules = {
    version: 1,
    roles: { viewer: ['read'] },
    tokens: {},
    issuers: { [`${issuer.url}/`]: rule },
  };
  writeFileSync(inFolder('access.json'), JSON.stringify(rules));
  writeFileSync(inFolder('secret'), `${SECRET}\n`);
  execFileSync(process.execPath, [appMain('cli'), 'access', 'session-keys', '--file', inFolder('keys.json')]);
  // Only the full suite has a test of two gateways.
  brokers = (await BrokerCluster.start(IS_FULL ? 2 : 1, folder)).brokers;
  [broker] = brokers as [ChildApp];
  [first, browser] = await Promise.all([startGateway('first'), openBrowser()]);
  page = await browser.newPage();
});

beforeEach(async () => {
  await page.goto('about:blank');
  await browser.clearCookies();
  proxy.forwardTo(first.http);
});

afterAll(async () => {
  await browser?.close();
  await stopAll();
  proxy.close();
  issuer.close();
});

async function goToIssuer(view = ''): Promise<void> {
  await page.goto(`${proxy.url}${view}`);
  await page.getByRole('button', { name: 'Use token' }).waitFor();
  await page.getByRole('button', { name: 'Sign in' }).click();
  await page.locator('[name=login]').waitFor();
}

async function logIn(account: string): Promise<void> {
  await page.locator('[name=login]').fill(account);
  await page.locator('[name=password]').fill('any');
  await page.getByRole('button', { name: 'Sign-in' }).click();
  await page.getByRole('button', { name: 'Continue' }).click();
}

const shownError = (): Promise<string | null> => page.getByRole('alert').textContent();

test('the page explains a cancelled sign-in and an account without a role', async () => {
  await goToIssuer();
  await page.getByText('Cancel').click();
  expect(await shownError()).toContain('Sign-in was cancelled');
  await goToIssuer();
  await logIn('visitors');
  expect(await shownError()).toContain('Your account may not view this dashboard');
});

test.each([
  ['state', 'was started in another tab or browser'],
  ['nonce', 'sent an invalid response'],
  ['code_challenge', 'The sign-in code has expired'],
])('a response for another %s starts no session', async (parameter, explanation) => {
  const started = await fetch(`${OIDC}/start`, { redirect: 'manual' });
  const [name = '', value = ''] = started.headers.get('set-cookie')?.split(/[=;]/) ?? [];
  await browser.addCookies([{ name, value, domain: '127.0.0.1', path: '/', secure: true, sameSite: 'Lax' }]);
  const url = new URL(started.headers.get('location') ?? '');
  url.searchParams.set(parameter, 'A'.repeat(43));
  await page.goto(url.href);
  await logIn('ops');
  expect(await shownError()).toContain(explanation);
});

test('a cross-origin write is refused without Sec-Fetch-Site and without access rules', async () => {
  const body = JSON.stringify({ hostId: 'web-1', timestamp: Date.now() / 1_000, metrics: { load1: 1 } });
  const headers = { 'content-type': 'application/json', origin: 'http://other.example' };
  const response = await fetch(`${broker.http}/api/v1/reports`, { method: 'POST', headers, body });
  expect(await response.json()).toMatchObject({ reason: 'other_site' });
});

test(
  'a sign-in finishes at another gateway, and a sign-out holds at both and after restarts',
  { tags: ['full'] },
  async () => {
    const second = await startGateway('second', brokers[1]);
    await goToIssuer('cluster');
    proxy.forwardTo(second.http);
    await logIn('ops');
    await page.getByTitle('Signed in as ops-user').waitFor();
    expect([page.url(), proxy.strays]).toEqual([`${proxy.url}cluster`, []]);

    const session = (await browser.cookies()).find(({ name }) => name === '__Host-ringwatch');
    const headers = { cookie: `${session?.name}=${session?.value}` };
    const statusAt = async ({ http }: ChildApp): Promise<number> =>
      (await fetch(`${http}/api/v1/status`, { method: 'HEAD', headers })).status;
    expect(await statusAt(first)).toBe(200);
    const socket = new WebSocket(`${first.http.replace('http', 'ws')}/live`, { headers });
    let closeCode: number | undefined;
    socket.on('error', () => undefined).on('close', (code) => (closeCode = code));
    await once(socket, 'open');

    await page.getByText('Sign out').click();
    await page.getByRole('button', { name: 'Use token' }).waitFor();
    await expect.poll(() => statusAt(first), WAIT).toBe(401);
    await expect.poll(() => closeCode, WAIT).toBe(1008);

    // A gateway with an empty data directory relies on the broker, and one without a broker on its directory.
    await Promise.all([first.stop(), second.stop()]);
    const replaced = await startGateway('third');
    await expect.poll(() => statusAt(replaced), WAIT).toBe(401);
    await Promise.all([replaced.stop(), ...brokers.map((each) => each.kill())]);
    expect(await statusAt(await startGateway('first'))).toBe(401);
  },
);
