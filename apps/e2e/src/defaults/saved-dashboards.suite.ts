/** The routes and commands of saved dashboards. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { exchange, request } from '../json-request.ts';
import type { Launched } from '../launcher.ts';
import { appMain } from '../system.ts';
import { sharedSystem } from './default-system.ts';

const RULE = { key: 'busy', value: { expression: 'load1 > 8', severity: 'warning' } };
const folder = mkdtempSync(join(tmpdir(), 'ringwatch-dashboards-'));
let system: Launched;
let api: string;

const titled = (title: string): object => ({ title, rows: [{ panels: [] }] });
const save = (key: string, title: string, version: unknown = null, headers = {}) =>
  exchange(`${api}/dashboards/${key}`, 'PUT', { value: titled(title), version }, headers);

function ringwatch(...args: string[]): { status: number | null; stdout: string; stderr: string } {
  const env = { ...process.env, RINGWATCH_BROKER: system.broker, RINGWATCH_GATEWAY: system.url };
  return spawnSync(process.execPath, [appMain('cli'), ...args], { encoding: 'utf8', env, cwd: folder });
}

beforeAll(async () => {
  system = await sharedSystem();
  api = `${system.url}api/v1`;
});

afterAll(async () => {
  const { dashboards } = (await request(`${api}/dashboards`)) as { dashboards: { key: string }[] };
  const documents = [...dashboards.map(({ key }) => `dashboards/${key}`), `alert-rules/${RULE.key}`];
  for (const name of documents) await exchange(`${system.configSync}/api/v1/config/${name}`, 'DELETE');
  rmSync(folder, { recursive: true });
});

test('only one of two concurrent edits is saved, and the history keeps a deleted dashboard', async () => {
  const url = `${api}/dashboards/web`;
  const first = (await save('web', 'First')).body['version'];
  expect((await exchange(`${api}/dashboards`)).body).toEqual({
    dashboards: [{ key: 'web', title: 'First', tags: [] }],
    maySave: true,
  });
  expect(await save('web', 'Other')).toMatchObject({ status: 409 });
  const edits = await Promise.all([save('web', 'Second', first), save('web', 'Second', first)]);
  expect(new Set(edits.map(({ status }) => status))).toEqual(new Set([200, 409]));
  const version = edits.find(({ status }) => status === 200)?.body['version'];
  expect((await exchange(url)).body).toEqual({ key: 'web', version, value: titled('Second'), maySave: true });
  expect(await exchange(`${url}?version=${String(first)}`, 'DELETE')).toMatchObject({ status: 409 });
  expect(await exchange(`${url}?version=${String(version)}`, 'DELETE')).toMatchObject({ status: 200 });
  expect(await exchange(url)).toMatchObject({ status: 404 });
  expect((await exchange(`${url}/history`)).body['versions']).toMatchObject([
    { value: null, author: null },
    { version },
    { version: first, value: titled('First') },
  ]);
  expect(await save('web', 'First')).toMatchObject({ status: 200 });
});

test('300 viewers open a dashboard at once', async () => {
  await save('popular', 'Popular');
  const reads = await Promise.all(Array.from({ length: 300 }, () => exchange(`${api}/dashboards/popular`)));
  expect(new Set(reads.map(({ status }) => status))).toEqual(new Set([200]));
  for (const path of ['dashboards', 'dashboards/popular.v2'])
    expect(await (await fetch(system.url + path)).text()).toContain('<html');
});

test.each<Record<string, string>>([
  { 'sec-fetch-site': 'cross-site' },
  { 'sec-fetch-site': 'same-site' },
  { origin: 'http://other.example' },
  { origin: 'null' },
])('a write with %j is refused', async (headers) => {
  const refused = { status: 403, body: { reason: 'other_site' } };
  expect(await save('foreign', 'Foreign', null, headers)).toMatchObject(refused);
  expect(await exchange(`${api}/dashboards/web?version=1-1`, 'DELETE', undefined, headers)).toMatchObject(
    refused,
  );
  expect(await exchange(`${api}/alert-rules`, 'POST', RULE, headers)).toMatchObject(refused);
});

test('a page behind a reverse proxy saves, and a form does not', async () => {
  const proxied = { origin: 'https://monitor.example', 'sec-fetch-site': 'same-origin' };
  expect(await save('proxied', 'Proxied', null, proxied)).toMatchObject({ status: 200 });
  expect(await exchange(`${api}/alert-rules`, 'POST', RULE, { 'content-type': 'text/plain' })).toMatchObject({
    status: 415,
  });
});

test('a rule is validated, and never replaces a stored or built-in rule', async () => {
  const create = (rule: object) => exchange(`${api}/alert-rules`, 'POST', { ...RULE, ...rule });
  expect(await create({ value: { ...RULE.value, expression: 'load1 >' } })).toMatchObject({
    status: 400,
    body: { reason: 'promql_invalid' },
  });
  expect(await create({ key: '../routes/web' })).toMatchObject({ status: 400 });
  expect(await create({})).toMatchObject({ status: 201, body: { key: 'busy' } });
  expect(await create({})).toMatchObject({ status: 409 });
  expect(await create({ key: 'RingwatchAccessRulesStale' })).toMatchObject({ status: 409 });
});

test('the config commands export, compare, apply and roll back a dashboard', async () => {
  const read = async () => (await exchange(`${api}/dashboards/managed`)).body['value'];
  const first = await save('managed', 'First');
  expect(ringwatch('config', 'export', 'exported')).toMatchObject({ status: 0 });
  const second = await save('managed', 'Second', first.body['version']);
  expect(ringwatch('config', 'diff', 'dashboards/managed').stdout).toContain('+ title: "Second"');
  expect(ringwatch('config', 'apply', 'exported', '--wait')).toMatchObject({ status: 0 });
  expect(await read()).toEqual(titled('First'));
  ringwatch('config', 'rollback', 'dashboards/managed', String(second.body['version']));
  expect(await read()).toEqual(titled('Second'));
});

test('the gateway and config-sync both refuse an invalid panel', async () => {
  const value = { title: 'Broken', rows: [{ panels: [{ type: 'unknown' }] }] };
  expect(await exchange(`${api}/dashboards/broken`, 'PUT', { value, version: null })).toMatchObject({
    status: 400,
  });
  expect(await exchange(`${system.configSync}/api/v1/config/dashboards/broken`, 'PUT', value)).toMatchObject({
    status: 400,
  });
});

test('an import prints its notes, is idempotent, and overwrites nothing silently', async () => {
  const write = (name: string, expr: string): void => {
    const panels = ['timeseries', 'some-plugin'].map((type) => ({ type, title: type, targets: [{ expr }] }));
    writeFileSync(
      join(folder, 'grafana', name),
      JSON.stringify({ title: 'Load', schemaVersion: 39, panels }),
    );
  };
  const run = (...args: string[]) => ringwatch('dashboards', 'import', ...args);
  const stored = async () => JSON.stringify(await exchange(`${api}/dashboards/load`));
  mkdirSync(join(folder, 'grafana'));
  writeFileSync(join(folder, 'grafana/LICENSE'), 'Not a dashboard');
  write('a', 'load1');
  expect(run('grafana', '--dry-run')).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(/note: .*some-plugin/),
  });
  expect(await stored()).toContain('document_missing');
  expect(run('grafana').stdout).toContain(`open ${system.url}dashboards/load`);
  expect(run('grafana').stdout).toContain('unchanged load');
  write('b.json', 'load5');
  expect(run('grafana/b.json')).toMatchObject({ status: 1, stderr: expect.stringContaining('--replace') });
  expect(run('grafana', '--replace')).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('same key'),
  });
  expect(await stored()).toContain('load1');
  expect(run('missing.json', 'grafana/b.json', '--replace')).toMatchObject({ status: 1 });
  expect(await stored()).toContain('load5');
  expect(run('grafana/a', '--key', 'copy')).toMatchObject({ status: 0 });
  expect(ringwatch('dashboards', 'list').stdout).toMatch(/^copy +Load/m);
});

test('an import finds the ConfigMaps of a folder, and saves each valid dashboard', () => {
  const entries = ['One', 'Two'].map((title) => `    ${title}.json: '{"title": "${title}", "panels": []}'`);
  const manifest = ['kind: ConfigMapList', 'items:', '- data:', ...entries, '    broken.json: "{"'];
  mkdirSync(join(folder, 'manifests'));
  writeFileSync(join(folder, 'manifests/boards.yaml'), manifest.join('\n'));
  writeFileSync(join(folder, 'manifests/service.yaml'), 'kind: Service');
  expect(ringwatch('dashboards', 'import', 'manifests', '--key', 'a').stderr).toContain('omit --key');
  expect(ringwatch('dashboards', 'import', 'manifests')).toMatchObject({
    status: 1,
    stdout: expect.stringMatching(/created one[^]*created two/),
    stderr: expect.stringMatching(/broken\.json[^]*1 of 3 dashboards/),
  });
});
