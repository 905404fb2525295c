/** The dashboard routes with access rules, on a real Consul and a real Redis. */
// @module-tag consul
// @module-tag redis
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { hashSecret, parseToken, formatToken, TOKEN_BYTES, type TokenRule } from '@ringwatch/access';
import { ChildApp, newAuthority, stopAll } from '@ringwatch/testing';
import { writeCertificates } from '@ringwatch/tls/authority';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { IS_FULL } from '../../../../tools/services/seeds.mjs';
import { askRedis, freePort, startConsul, startRedis } from '../../../../tools/services/index.mjs';
import { exchange } from '../json-request.ts';
import { appMain } from '../system.ts';

const WAIT = { timeout: 45_000 };
const ROLES = {
  editor: ['read', 'configure:dashboards'],
  alerter: ['read', 'configure:alert-rules'],
  viewer: ['read:web-*'],
};
const NEW = { value: { title: 'Web', rows: [{ panels: [] }] }, version: null };
const RULE = { key: 'busy', value: { expression: 'load1 > 8', severity: 'warning' } };
const folder = mkdtempSync(join(tmpdir(), 'ringwatch-dashboard-rights-'));
const tokens = new Map(Object.keys(ROLES).map((role) => [role, formatToken(randomBytes(TOKEN_BYTES))]));
const bearer = (role: string) => ({ authorization: `Bearer ${tokens.get(role)}` });

afterAll(() => rmSync(folder, { recursive: true }));

function accessFlags(): string[] {
  const rules = [...tokens].map(([role, token]): [string, TokenRule] => {
    const { id = '', secret = '' } = parseToken(token) ?? {};
    return [id, { name: role, role, hash: hashSecret(secret).toString('hex') }];
  });
  const path = join(mkdtempSync(join(folder, 'rules-')), 'access.json');
  writeFileSync(path, JSON.stringify({ version: 1, roles: ROLES, tokens: Object.fromEntries(rules) }));
  return ['--access', path];
}

async function startSystem(hasCertificates: boolean, gatewayFlags: readonly string[]) {
  const consul = await startConsul();
  if (consul.reason !== undefined) throw new Error(consul.reason);
  onTestFinished(() => consul.stop());
  const redis = await startRedis();
  if (redis.reason !== undefined) throw new Error(redis.reason);
  onTestFinished(() => redis.stop());
  onTestFinished(stopAll);
  const ca = await newAuthority();
  const start = async (app: string, role: 'gateway' | 'config-sync', flags: string[]): Promise<ChildApp> => {
    const data = mkdtempSync(join(folder, role));
    const certificates = `${data}-certificates`;
    await writeCertificates(certificates, await ca.issue({ role, name: 'one', addresses: ['127.0.0.1'] }));
    const args = [
      '--consul-url',
      consul.url,
      '--data-dir',
      data,
      '--http-port',
      String(await freePort()),
      ...flags,
    ];
    if (hasCertificates) args.push('--certificates', certificates);
    if (hasCertificates && role === 'config-sync') args.push('--https');
    return ChildApp.start({ main: appMain(app), args, startTimeoutMs: 60_000 });
  };
  const sync = await start('config-sync', 'config-sync', [
    ...accessFlags(),
    '--redis-url',
    redis.url,
    '--grpc-port',
    String(await freePort()),
  ]);
  const { http } = await start('visualization-gateway', 'gateway', [
    '--brokers',
    `127.0.0.1:${await freePort()}`,
    ...gatewayFlags,
  ]);
  const api = `${http}/api/v1`;
  await expect
    .poll(() => exchange(`${api}/dashboards`, 'GET', undefined, bearer('viewer')), WAIT)
    .toMatchObject({ status: 200 });
  return { api, sync, consul, redis };
}

async function signIn(api: string, role: string): Promise<Record<string, string>> {
  const body = JSON.stringify({ token: tokens.get(role) });
  const response = await fetch(`${api}/session`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body,
  });
  const [cookie = ''] = response.headers.get('set-cookie')?.split(';') ?? [];
  return { cookie, origin: new URL(api).origin };
}

test.each(IS_FULL ? [true, false] : [true])(
  'viewers read and editors save without a gateway token (certificates: %s)',
  async (hasCertificates) => {
    const { api, redis } = await startSystem(hasCertificates, accessFlags());
    const url = `${api}/dashboards/web`;
    const editor = await signIn(api, 'editor');
    expect(await exchange(url, 'PUT', NEW, { ...editor, origin: 'https://other.example' })).toMatchObject({
      status: 403,
    });
    const { version } = (await exchange(url, 'PUT', NEW, editor)).body;
    expect(await exchange(url, 'GET', undefined, editor)).toMatchObject({ body: { version, maySave: true } });
    for (const viewer of [bearer('viewer'), await signIn(api, 'viewer'), bearer('alerter')]) {
      expect(await exchange(url, 'GET', undefined, viewer)).toMatchObject({
        body: { version, maySave: false },
      });
      expect(await exchange(`${url}/history`, 'GET', undefined, viewer)).toMatchObject({
        body: { versions: [{ author: 'editor' }] },
      });
      expect(await exchange(url, 'PUT', { ...NEW, version }, viewer)).toMatchObject({ status: 403 });
      expect(await exchange(`${url}?version=${String(version)}`, 'DELETE', undefined, viewer)).toMatchObject({
        status: 403,
      });
    }
    expect(await exchange(url)).toMatchObject({ status: 401 });
    expect(await askRedis(redis.port, 'keys', '*')).not.toContain('dashboards');
    expect(await exchange(`${api}/alert-rules`, 'POST', RULE, editor)).toMatchObject({ status: 403 });
    expect(await exchange(`${api}/alert-rules`, 'POST', RULE, bearer('alerter'))).toMatchObject({
      status: 201,
    });
    await expectRuleRights(api, editor);
  },
);

/** Only `configure:alert-rules` reads and writes the rule `busy`, and only its current version. */
async function expectRuleRights(api: string, editor: Record<string, string>): Promise<void> {
  const url = `${api}/alert-rules/busy`;
  const alerter = bearer('alerter');
  const { version } = (await exchange(url, 'GET', undefined, alerter)).body;
  const edit = { value: { ...RULE.value, expression: 'load1 > 9' }, version };
  const deletion = `${url}?version=${String(version)}`;
  for (const other of [editor, bearer('viewer')]) {
    expect(await exchange(`${api}/alert-rules`, 'GET', undefined, other)).toMatchObject({ status: 403 });
    expect(await exchange(url, 'GET', undefined, other)).toMatchObject({ status: 403 });
    expect(await exchange(url, 'PUT', edit, other)).toMatchObject({ status: 403 });
    expect(await exchange(deletion, 'DELETE', undefined, other)).toMatchObject({ status: 403 });
  }
  expect(await exchange(url, 'PUT', edit, alerter)).toMatchObject({ status: 200 });
  const { rules } = (await exchange(`${api}/alert-rules`, 'GET', undefined, alerter)).body;
  expect(rules).toContainEqual(expect.objectContaining({ key: 'busy', expression: 'load1 > 9' }));
  const conflict = { status: 409, body: { reason: 'rule_conflict' } };
  const stale = { value: RULE.value, version };
  expect(await exchange(url, 'PUT', stale, alerter)).toMatchObject(conflict);
  expect(await exchange(url, 'PUT', { ...stale, version: null }, alerter)).toMatchObject(conflict);
  expect(await exchange(deletion, 'DELETE', undefined, alerter)).toMatchObject(conflict);
  expect(await exchange(url, 'PUT', { ...stale, version: '"' }, alerter)).toMatchObject({ status: 400 });
}

test("a session creates a rule with the gateway's token, and the history names the viewer", async () => {
  const tokenFile = join(folder, 'token');
  writeFileSync(tokenFile, tokens.get('alerter') ?? '');
  const { api } = await startSystem(true, [...accessFlags(), '--config-sync-token-file', tokenFile]);
  const session = await signIn(api, 'alerter');
  expect(await exchange(`${api}/alert-rules`, 'POST', RULE, session)).toMatchObject({ status: 201 });
  expect(
    await exchange(`${api}/configuration/alert-rules/busy/history`, 'GET', undefined, session),
  ).toMatchObject({ body: { versions: [{ reason: 'created through a gateway by alerter' }] } });
});

test(
  'a gateway without access rules cannot write to a config-sync that has them',
  { tags: ['full'] },
  async () => {
    const { api } = await startSystem(true, []);
    const refused = { body: { reason: 'config_sync_refused' } };
    expect(await exchange(`${api}/dashboards/web`, 'PUT', NEW)).toMatchObject(refused);
    expect(await exchange(`${api}/alert-rules`, 'POST', RULE)).toMatchObject(refused);
  },
);

test('an outage of Consul is reported, not shown as an empty list', { tags: ['full'] }, async () => {
  const { api, sync, consul } = await startSystem(false, []);
  await consul.stop();
  for (const url of [`${api}/dashboards`, `${sync.http}/api/v1/config/dashboards`])
    expect(await exchange(url, 'GET', undefined, bearer('editor'))).toMatchObject({ status: 503 });
});
