import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createLogger, Lifecycle, Metrics, Readiness } from '@ringwatch/service';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { configSyncConfig } from './config.ts';
import { startConfigSync } from './start-config-sync.ts';

const logger = createLogger({ name: 'spec', level: 'silent' });
const readiness = new Readiness();
const lifecycle = new Lifecycle({ logger, readiness, exit: () => undefined });
let [dataDir, origin] = ['', ''];

beforeAll(async () => {
  dataDir = await mkdtemp(join(tmpdir(), 'ringwatch-document-writes-'));
  const config = configSyncConfig.parse({ httpPort: 0, grpcPort: 0, storageDiscovery: false, dataDir });
  const service = { name: 'config-sync', config, logger, readiness, lifecycle };
  origin = (await startConfigSync({ ...service, metrics: new Metrics('config-sync') })).http;
  await send('PUT', 'feature-flags/kept', { enabled: true });
});
afterAll(async () => {
  await lifecycle.shutdown('the test is over');
  await rm(dataDir, { recursive: true });
});

async function send(method: string, path: string, value?: object): Promise<unknown> {
  const body = Buffer.isBuffer(value) ? value : JSON.stringify(value);
  const content = value && { body, headers: { 'content-type': 'application/json' } };
  return (await fetch(`${origin}/api/v1/config/${path}`, { method, ...content })).json();
}

/** Every stored key with its value and modification index. */
async function storedKeys(): Promise<string> {
  return (await fetch(`${origin}/v1/kv/ringwatch/?recurse`)).text();
}

const off = { enabled: false };

test.each([
  ['PUT', 'feature-flags/new?dryRun=true', off, { dryRun: true, changed: true, value: off, version: '0-0' }],
  ['PUT', 'feature-flags/kept?dryRun', off, { dryRun: true, changed: true }],
  ['PUT', 'feature-flags/kept?dryRun=1', { enabled: true }, { dryRun: true, changed: false }],
  ['DELETE', 'feature-flags/kept?dryRun=true', undefined, { dryRun: true, deleted: true }],
  ['DELETE', 'feature-flags/new?dryRun=true', undefined, { reason: 'document_missing' }],
  ['PUT', 'feature-flags/new?dryRun=true', { enabled: 'yes' }, { reason: 'document_invalid' }],
  ['PUT', 'feature-flags/kept?dryRun=maybe', off, { reason: 'parameter_invalid' }],
  ['PUT', 'feature-flags/kept?dryRun=true&dryRun=false', off, { reason: 'parameter_invalid' }],
  ['PUT', 'feature-flags/kept?dryrun=true', off, { reason: 'unknown_parameter' }],
  ['DELETE', 'feature-flags/kept?cas=7', undefined, { reason: 'unknown_parameter' }],
  ['POST', 'feature-flags/release?dryRun=true', undefined, { reason: 'unknown_parameter' }],
])('%s %s writes nothing', async (method, path, value, response) => {
  const before = await storedKeys();
  expect(await send(method, path, value)).toMatchObject(response);
  expect(await storedKeys()).toBe(before);
});

test('dryRun=false writes the document', async () => {
  await send('PUT', 'feature-flags/written?dryRun=false', off);
  expect(await send('GET', 'feature-flags/written')).toMatchObject({ value: off });
});

test('a body in UTF-16 is decoded, and one in Windows-1252 is refused', async () => {
  const text = '{"enabled":true,\n"labels":{"site":"münchen"}}';
  expect(await send('PUT', 'feature-flags/site', Buffer.from(text, 'latin1'))).toMatchObject({
    reason: 'malformed_utf8',
    detail: expect.stringMatching(/is not valid UTF-8; send/),
  });
  expect(await send('PUT', 'feature-flags/site', Buffer.from(`\uFEFF${text}`, 'utf16le'))).toMatchObject({
    value: { labels: { site: 'münchen' } },
  });
});

test('access rules are stored in canonical form, and a new date must be ISO 8601', async () => {
  const rulesWith = (version: unknown, rule: object): object => ({
    version,
    roles: { viewer: ['read'] },
    tokens: { '3f9a0c2e71d4': { name: 'grafana', role: 'viewer', hash: 'ab'.repeat(32), ...rule } },
  });
  const written = await send('PUT', 'access/rules', rulesWith('1', { hash: 'AB'.repeat(32) }));
  expect(written).toMatchObject({ value: rulesWith(1, {}) });
  expect(await send('PUT', 'access/rules', rulesWith(1, { expires: '03/04/2027' }))).toMatchObject({
    status: 400,
    detail: expect.stringContaining('tokens.3f9a0c2e71d4.expires must be a valid ISO 8601 date'),
  });
});

const rule = { expression: 'load1 > 8', severity: 'info' };

test.each([
  [{ expression: 'load is high' }, 400, 'promql_invalid', /^expression: 1:6: /],
  [{ labels: { team: 'a {{ if }}' } }, 400, 'template_invalid', /^labels\.team: 1:9: /],
])('a rule with %j is refused', async (fields, status, reason, detail) => {
  const response = await send('PUT', 'alert-rules/refused', { ...rule, ...fields });
  expect(response).toMatchObject({ status, reason, detail: expect.stringMatching(detail) });
});

test('a broken rule is stored on request, and stays readable', async () => {
  const value = { ...rule, expression: 'load is high' };
  await send('PUT', 'alert-rules/legacy?allowBroken=true', value);
  expect(await send('GET', 'alert-rules')).toMatchObject({ documents: [{ value }], unreadable: [] });
});
