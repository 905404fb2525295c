/** A gateway and a config-sync with certificates and tokens, which find each other through a real Consul. */
// @module-tag consul
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { hashSecret, parseToken, formatToken, TOKEN_BYTES, type TokenRule } from '@ringwatch/access';
import { ChildApp, newAuthority, stopAll } from '@ringwatch/testing';
import { writeCertificates } from '@ringwatch/tls/authority';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { freePort, startConsul, type Server } from '../../../../tools/services/index.mjs';
import { appMain } from '../system.ts';

const WAIT = { timeout: 45_000 };
const ROLES = { all: ['read', 'configure'], scoped: ['read', 'configure:routes'], reader: ['read'] };
const folder = mkdtempSync(join(tmpdir(), 'ringwatch-configuration-view-'));
const tokens = new Map(Object.keys(ROLES).map((role) => [role, formatToken(randomBytes(TOKEN_BYTES))]));
let consul: Server;
let gateway: ChildApp;
let configSyncUrl: string;

function writeRules(path: string): void {
  const rules = [...tokens].map(([role, token]): [string, TokenRule] => {
    const { id = '', secret = '' } = parseToken(token) ?? {};
    return [id, { name: role, role, hash: hashSecret(secret).toString('hex') }];
  });
  writeFileSync(path, JSON.stringify({ version: 1, roles: ROLES, tokens: Object.fromEntries(rules) }));
}

/** Signs in as the dashboard does, and reads a configuration route with the session cookie. */
async function readAs(role: string, path = ''): Promise<{ status: number; body: unknown }> {
  const session = await fetch(`${gateway.http}/api/v1/session`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ token: tokens.get(role) }),
  });
  const [cookie = ''] = session.headers.get('set-cookie')?.split(';') ?? [];
  const response = await fetch(`${gateway.http}/api/v1/configuration${path}`, { headers: { cookie } });
  return { status: response.status, body: await response.json() };
}

beforeAll(async () => {
  const started = await startConsul();
  if (started.reason !== undefined) throw new Error(started.reason);
  consul = started;
  const [rules, tokenFile] = [join(folder, 'access.json'), join(folder, 'token')];
  writeRules(rules);
  writeFileSync(tokenFile, tokens.get('all') ?? '');
  const ca = await newAuthority();
  const start = async (app: string, role: 'gateway' | 'config-sync', flags: string[]): Promise<ChildApp> => {
    const certificates = join(folder, `certificate-${role}`);
    await writeCertificates(certificates, await ca.issue({ role, name: 'one', addresses: ['127.0.0.1'] }));
    const common = ['--certificates', certificates, '--access', rules, '--consul-url', consul.url];
    const args = [...common, '--data-dir', join(folder, role), ...flags];
    return ChildApp.start({ main: appMain(app), args, startTimeoutMs: 60_000 });
  };
  // config-sync registers both ports in Consul.
  const httpPort = await freePort();
  configSyncUrl = `https://127.0.0.1:${httpPort}`;
  const ports = ['--http-port', String(httpPort), '--grpc-port', String(await freePort())];
  await start('config-sync', 'config-sync', ['--https', ...ports]);
  const flags = ['--http-port', '0', '--brokers', `127.0.0.1:${await freePort()}`];
  gateway = await start('visualization-gateway', 'gateway', [
    ...flags,
    '--config-sync-token-file',
    tokenFile,
  ]);
});

afterAll(async () => {
  await stopAll();
  await consul?.stop();
});

test('the gateway reports under its certificate name, and serves viewers by their rights', async () => {
  const consumers = [{ role: 'gateway', name: 'one', state: 'current' }];
  await expect
    .poll(() => readAs('scoped'), WAIT)
    .toMatchObject({ body: { families: ['routes'], consumers } });
  expect(await readAs('scoped', '/routes')).toMatchObject({ status: 200, body: { total: 0 } });
  expect(await readAs('scoped', '/brokers')).toMatchObject({ status: 403 });
  expect(await readAs('reader')).toMatchObject({ status: 403 });
  expect(await readAs('all', '/access')).toMatchObject({ status: 404 });
  expect(await readAs('all', '/routes/..%2Faccess%2Frules/history')).toMatchObject({ status: 400 });
});

test('a gateway that has stopped cleanly is silent at once', async () => {
  await gateway.stop();
  const ca = readFileSync(join(folder, 'certificate-gateway', 'ca.pem'));
  const headers = { authorization: `Bearer ${tokens.get('all')}` };
  const request = get(`${configSyncUrl}/api/v1/consumers`, { ca, headers });
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  expect(await json(response)).toMatchObject({ consumers: [{ role: 'gateway', state: 'silent' }] });
});
