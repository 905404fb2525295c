/**
 * Access rules stored in the configuration: a broker reads them with its certificate, applies changes
 * promptly, and records the author of each change. Processes cannot change the configuration.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { get, request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json, text } from 'node:stream/consumers';
import { status } from '@grpc/grpc-js';
import { ConfigServiceClient } from '@ringwatch/contracts';
import { systemClock } from '@ringwatch/kernel/system';
import { ChildApp, newAuthority, stopAll } from '@ringwatch/testing';
import type { CertificateTexts, Role } from '@ringwatch/tls';
import { writeCertificates, type CertificateAuthority } from '@ringwatch/tls/authority';
import { tokenCredentials } from '@ringwatch/tls/grpc';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { appMain } from '../system.ts';

const SOON = { timeout: 3_000 };
const folder = mkdtempSync(join(tmpdir(), 'ringwatch-configured-'));
const ownRules = join(folder, 'config-sync.json');
const operatorFile = join(folder, 'operator.token');
let authority: CertificateAuthority;
let configSync: ChildApp;
let broker: ChildApp;

const tokenIn = (file: string): string => readFileSync(file, 'utf8').trim();

async function certified(role: Role): Promise<readonly string[]> {
  const to = join(folder, `certificate-${role}`);
  await writeCertificates(to, await authority.issue({ role, name: 'one', addresses: ['127.0.0.1'] }));
  return ['--certificates', to];
}

/** `ringwatch access`, on the rules in the configuration. */
function access(...args: readonly string[]): string {
  const who = ['--token-file', operatorFile, '--certificates', join(folder, 'certificate-operator')];
  const command = [appMain('cli'), ...who, 'access', ...args, '--file', configSync.http];
  return execFileSync(process.execPath, command, { encoding: 'utf8' }).trim();
}

/**
 * Returns the response of config-sync, or its status if it rejects the request.
 * @param who a token or a certificate.
 */
function askConfigSync(who: string | CertificateTexts, line: string, body?: string): Promise<unknown> {
  const [method, path] = line.split(' ');
  const shown = typeof who === 'string' ? { auth: `:${who}` } : { cert: who.certificate, key: who.key };
  const headers = body === undefined ? {} : { 'content-type': 'application/json' };
  const options = { ...shown, method, headers, ca: authority.certificate, agent: false };
  return new Promise((resolve, reject) => {
    request(`${configSync.http}${path}`, options, (answer) => {
      resolve(answer.statusCode === 200 ? json(answer) : answer.resume().statusCode);
    })
      .on('error', reject)
      .end(body);
  });
}

beforeAll(async () => {
  authority = await newAuthority();
  await certified('operator');
  const init = ['access', 'init', '--file', ownRules, '--out', operatorFile];
  execFileSync(process.execPath, [appMain('cli'), ...init]);
  const start = async (app: Role, ...more: readonly string[]): Promise<ChildApp> => {
    const own = ['--http-port', '0', '--grpc-port', '0', '--data-dir', join(folder, app)];
    return ChildApp.start({ main: appMain(app), args: [...own, ...(await certified(app)), ...more] });
  };
  configSync = await start('config-sync', '--access', ownRules, '--https');
  broker = await start('broker', '--access', 'config', '--consul-url', configSync.http);
});

afterAll(stopAll);

test('the first token is written to a file that only its owner can read', () => {
  expect(statSync(operatorFile).mode & 0o777).toBe(0o600);
});

test('configured rules are enforced, take effect immediately, and record their author', async () => {
  const operator = tokenIn(operatorFile);
  const ask = async (token: string, path = 'status', method = 'GET'): Promise<unknown> => {
    const headers = { authorization: `Bearer ${token}` };
    const answer = await fetch(`${broker.http}/api/v1/${path}`, { method, headers });
    return answer.status === 200 ? answer.json() : answer.status;
  };
  expect(await ask(operator)).toBe(401);
  const token = access('init', '--out', '-');
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
  await expect.poll(() => ask(token), SOON).toMatchObject({ partitions: expect.anything() });
  await expect.poll(() => ask(token, 'cluster/moves/paused', 'PUT'), { timeout: 10_000 }).toBe(204);
  const body = JSON.stringify({ hostId: 'web-1', timestamp: Date.now() / 1_000, metrics: { load1: 1 } });
  await fetch(`${broker.http}/api/v1/reports`, { method: 'POST', headers, body });
  expect(await ask(token, 'hosts/web-1', 'DELETE')).toBe(204);
  expect(await ask(token, 'cluster/changes')).toMatchObject([
    { by: 'first operator', kind: 'delete-host', hostId: 'web-1' },
    { by: 'first operator', kind: 'moves' },
  ]);
  const document = await askConfigSync(operator, 'GET /api/v1/config/access/rules');
  expect(document).toMatchObject({ by: 'first operator' });
  const metrics = await (await fetch(`${broker.http}/metrics`, { headers })).text();
  expect(metrics).toMatch(/access_rules_age_seconds\S* \d/);
  access('revoke', token.split('_')[1] as string);
  await expect.poll(() => ask(token), SOON).toBe(401);
});

test('a certificate can read what its process needs, and cannot change the configuration', async () => {
  const lines = [
    'GET /v1/health/service/ringwatch-broker',
    'GET /v1/kv/ringwatch/config/?recurse',
    'PUT /v1/kv/ringwatch/config/storage-clusters/main',
    'GET /api/v1/config/routes',
  ];
  const statusesOf = async (from: CertificateAuthority, role: Role): Promise<unknown> => {
    const who = await from.issue({ role, name: 'two' });
    const answers = await Promise.all(lines.map((line) => askConfigSync(who, line)));
    return answers.map((answer) => (typeof answer === 'number' ? answer : 200));
  };
  expect(await statusesOf(authority, 'gateway')).toEqual([200, 200, 401, 401]);
  expect(await statusesOf(authority, 'agent')).toEqual([200, 401, 401, 401]);
  expect(await statusesOf(await newAuthority(), 'gateway')).toEqual([401, 401, 401, 401]);
});

test('a token for one family cannot read or write another, over HTTP and gRPC', async () => {
  const rules = JSON.parse(readFileSync(ownRules, 'utf8')) as { readonly roles: object };
  const roles = { ...rules.roles, tuner: ['configure:brokers'] };
  writeFileSync(ownRules, JSON.stringify({ ...rules, roles }));
  const tokenFile = join(folder, 'tuner.token');
  const command = [appMain('cli'), 'access', 'token', 'ada', '--role', 'tuner', '--file', ownRules];
  writeFileSync(tokenFile, execFileSync(process.execPath, command));
  const ask = (line: string, body?: string) => askConfigSync(tokenIn(tokenFile), line, body);
  await expect.poll(() => ask('GET /api/v1/config/brokers'), SOON).toMatchObject({ documents: [] });
  for (const line of ['GET /api/v1/config/access', 'GET /api/v1/config/access/rules', 'GET /v1/kv/?recurse'])
    expect([line, await ask(line)]).toEqual([line, 403]);
  expect(await ask('PUT /api/v1/config/routes/all', '{}')).toBe(403);
  expect(await ask('GET /api/v1/config/access/rules/history')).toBe(403);
  expect(await ask('POST /api/v1/config/routes/all/rollback', '{"version":"1-1"}')).toBe(403);
  expect(await ask('POST /api/v1/plan', '{"documents":[],"prune":["access"]}')).toBe(403);
  const deletion = { family: 'routes', key: 'all', version: '1-1' };
  expect(await ask('POST /api/v1/apply', JSON.stringify({ changes: [deletion] }))).toBe(403);
  expect(await ask('POST /api/v1/plan', '{"documents":[],"prune":["brokers"]}')).toMatchObject({
    errors: [],
  });
  const ca = join(folder, 'certificate-operator', 'ca.pem');
  const guest = tokenCredentials({ tokenFile, authority: ca, clock: systemClock, readsOnce: true });
  const client = new ConfigServiceClient(configSync.grpc, guest);
  onTestFinished(() => client.close());
  const put = (family: string): Promise<unknown> =>
    new Promise((resolve) => {
      const document = { family, key: 'settings', valueJson: '{"intervalMs":500}', ifVersion: undefined };
      client.putDocument(document, (error) => resolve(error?.code));
    });
  expect([await put('routes'), await put('brokers')]).toEqual([status.PERMISSION_DENIED, undefined]);
  expect(await ask('GET /api/v1/config/brokers/settings')).toMatchObject({ by: 'ada' });
  const auth = `:${tokenIn(operatorFile)}`;
  const scraped = new Promise<string>((resolve) => {
    get(`${configSync.http}/metrics`, { auth, ca: authority.certificate }, (answer) => resolve(text(answer)));
  });
  expect(await scraped).toMatch(/access_refusals_total\S*right_missing\S* 9\n/);
});

test('a token that reads a family cannot change it, over HTTP and gRPC', async () => {
  const rules = JSON.parse(readFileSync(ownRules, 'utf8')) as { readonly roles: object };
  const roles = { ...rules.roles, auditor: ['configure:brokers:read'] };
  writeFileSync(ownRules, JSON.stringify({ ...rules, roles }));
  const tokenFile = join(folder, 'auditor.token');
  const command = [appMain('cli'), 'access', 'token', 'audit', '--role', 'auditor', '--file', ownRules];
  writeFileSync(tokenFile, execFileSync(process.execPath, command));
  const request = (line: string, body?: string) => askConfigSync(tokenIn(tokenFile), line, body);
  await expect.poll(() => request('GET /api/v1/config/brokers'), SOON).toHaveProperty('documents');
  const document = { family: 'brokers', key: 'settings', ifVersion: undefined };
  for (const [line, body] of [
    ['GET /api/v1/config/routes', undefined],
    ['PUT /api/v1/config/brokers/settings', {}],
    ['DELETE /api/v1/config/brokers/settings', undefined],
    ['POST /api/v1/config/brokers/settings/rollback', { version: '1-1' }],
    ['POST /api/v1/config/brokers/release', {}],
    ['POST /api/v1/apply', { changes: [{ ...document, version: '1-1' }] }],
    ['POST /api/v1/recovery/epoch', { after: 1 }],
  ] as const)
    expect([line, await request(line, JSON.stringify(body))]).toEqual([line, 403]);
  // The scope is not a family.
  expect(await request('PUT /api/v1/config/brokers:read/settings', '{}')).toBe(404);
  const ca = join(folder, 'certificate-operator', 'ca.pem');
  const credentials = tokenCredentials({ tokenFile, authority: ca, clock: systemClock, readsOnce: true });
  const client = new ConfigServiceClient(configSync.grpc, credentials);
  onTestFinished(() => client.close());
  expect(await new Promise((resolve) => void client.listDocuments(document, resolve))).toBeNull();
  const refusal = await new Promise((resolve) => void client.deleteDocument(document, resolve));
  expect(refusal).toMatchObject({ code: status.PERMISSION_DENIED });
});
