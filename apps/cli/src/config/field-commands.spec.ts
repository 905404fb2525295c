/** `config set`, `unset` and `get --effective`, and the difference of a write, over the real write checks. */
import { text } from 'node:stream/consumers';
import type { Family } from '@ringwatch/config-store';
import { RINGWATCH, normalizeDocument } from '@ringwatch/config-store/internal';
import type { Fault } from '@ringwatch/kernel';
import { EXIT } from '@ringwatch/operator-client';
import { describe, expect, test } from 'vitest';
import { ringwatch, serve } from '../command-line.suite.ts';

const DAY_MS = 86_400_000;
const SETTINGS = 'brokers/settings';
const RETAINED = { historyRetentionMs: 90 * DAY_MS };
const HASH = '9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab';
const TOKEN = { name: 'grafana', role: 'viewer', hash: HASH };
const ACCESS = { version: 1, roles: { viewer: ['read'] }, tokens: { '3f9a0c2e71d4': TOKEN } };
const BROKER_DEFAULTS = {
  nodeExporterAliases: true,
  codec: 'columns',
  ruleIntervalMs: 30_000,
  ruleAlertsMax: 7,
};

/** Serves the documents as config-sync does, and the status of a broker. */
async function startServer(initial: Record<string, object>) {
  const documents = new Map<string, unknown>(Object.entries(initial));
  const state = { sequence: 1, lost: [] as object[], beforeWrite: (): void => undefined };
  const { address } = await serve(async ({ pathname, searchParams }, request) => {
    if (pathname === '/api/v1/status') return { defaults: BROKER_DEFAULTS };
    const [family = '', key] = pathname.split('/').slice(4);
    const id = `${family}/${key}`;
    if (key === undefined) return { documents: [], missing: state.lost };
    if (request.method !== 'GET') state.beforeWrite();
    const version = documents.has(id) ? `1-${state.sequence}` : '0-0';
    if (request.method === 'GET' && !documents.has(id))
      return { status: 404, reason: 'document_missing', detail: `no document ${id}` };
    if (request.method === 'GET')
      return { family, key, version, value: documents.get(id), source: 'embedded' };
    if (![undefined, `"${version}"`].includes(request.headers['if-match']))
      return { status: 412, reason: 'version_mismatch', detail: 'another version' };
    const body = await text(request);
    const value = body === '' ? undefined : normalizeDocument(family as Family, key, JSON.parse(body));
    try {
      if (value !== undefined) RINGWATCH.checkValue(family, value);
    } catch (error) {
      return { status: 400, reason: 'document_invalid', detail: (error as Fault).detail };
    }
    if (!searchParams.has('dryRun')) documents.set(id, value);
    return { family, key, value, version: `1-${++state.sequence}`, changed: true };
  });
  const config = (...words: string[]) =>
    ringwatch('-b', address, 'config', ...words, '--config-sync', address);
  return { documents, state, config, address };
}

describe('config set', () => {
  test('raises one limit, and keeps the retention', async () => {
    const { config, documents } = await startServer({ [SETTINGS]: RETAINED });
    const { stdout } = await config('set', SETTINGS, 'limits.metricsPerReportMax=5000');
    expect(documents.get(SETTINGS)).toEqual({ ...RETAINED, limits: { metricsPerReportMax: 5_000 } });
    expect(stdout).toBe(
      '- limits.metricsPerReportMax: 2000 (default)\n+ limits.metricsPerReportMax: 5000\n' +
        'wrote brokers/settings, version 1-2\n',
    );
  });

  test.each([
    [['historyRetentionMs=30d'], { historyRetentionMs: 30 * DAY_MS }],
    [['limits.pastMaxMs', '1h30m'], { limits: { pastMaxMs: 5_400_000 } }],
    [['nodeExporterAliases=false', 'intervalMs=500'], { nodeExporterAliases: false, intervalMs: 500 }],
    [['dropSeries[0]={job="a"}'], { dropSeries: ['{job="a"}'] }],
    [['dropSeries=[a, b]'], { dropSeries: ['a', 'b'] }],
  ])('creates the settings from %j', async (words, value) => {
    const { config, documents } = await startServer({});
    await config('set', SETTINGS, ...words);
    expect(documents.get(SETTINGS)).toEqual(value);
  });

  test('keeps text as it is, and warns that a file owns the rule', async () => {
    const rule = { expression: 'up', severity: 'info', file: 'a.yml' };
    const { config, documents } = await startServer({ 'alert-rules/A': rule });
    const { stderr } = await config('set', 'alert-rules/A', 'labels["a.b"]=010', 'summary={{ $value }}: #1');
    expect(documents.get('alert-rules/A')).toEqual({
      ...rule,
      labels: { 'a.b': '010' },
      summary: '{{ $value }}: #1',
    });
    expect(stderr).toContain('a.yml owns this rule');
  });

  test('starts from a built-in rule', async () => {
    const { config, documents } = await startServer({});
    const { stdout } = await config('set', 'alert-rules/HostMemoryLow', 'forMs=1h');
    expect(stdout).toMatch(/^- forMs: \d+ \(\w+, default\)\n\+ forMs: 3600000 \(1h\)\nwrote/);
    expect(documents.get('alert-rules/HostMemoryLow')).toHaveProperty('expression');
  });

  test.each<Record<string, object>>([{}, { [SETTINGS]: {} }])(
    'keeps a concurrent write to %j',
    async (initial) => {
      const { config, documents, state } = await startServer(initial);
      state.beforeWrite = () => {
        documents.set(SETTINGS, RETAINED);
        state.sequence++;
      };
      const { error } = await config('set', SETTINGS, 'intervalMs=500');
      expect(error?.message).toContain('another client changed brokers/settings');
      expect(documents.get(SETTINGS)).toEqual(RETAINED);
    },
  );

  test('does not replace a document that Consul has lost', async () => {
    const { config, state } = await startServer({});
    state.lost = [{ family: 'brokers', key: 'settings' }];
    expect((await config('set', SETTINGS, 'intervalMs=500')).error?.message).toContain('config refill');
  });

  test.each([
    [`set ${SETTINGS} retention=9d`, EXIT.usage, 'use one of rawRetentionMs'],
    [`set ${SETTINGS} intervalMs`, EXIT.usage, 'is not FIELD=VALUE'],
    [`set ${SETTINGS} intervalMs=`, EXIT.usage, 'config unset'],
    [`set ${SETTINGS} intervalMs=.nan`, EXIT.usage, 'cannot set intervalMs'],
    [`set ${SETTINGS} dropSeries[3]=a`, EXIT.usage, '[0] appends'],
    [`set ${SETTINGS} intervalMs=500 --if-version 1-9`, EXIT.failed, 'has version 1-1, not 1-9'],
    [`unset ${SETTINGS} limits.pastMax`, EXIT.usage, 'use one of hostIdBytesMax'],
    ['set routes/typo priority=1', EXIT.failed, 'routes/typo does not exist'],
    ['unset routes/typo priority', EXIT.failed, 'no document routes/typo'],
  ])('refuses %s', async (line, exitCode, message) => {
    const { config, documents } = await startServer({ [SETTINGS]: RETAINED });
    const { error } = await config(...line.split(' '));
    expect(error).toMatchObject({ exitCode, message: expect.stringContaining(message) });
    expect([...documents]).toEqual([[SETTINGS, RETAINED]]);
  });
});

describe('config unset', () => {
  test('removes the items that the indexes named before the command', async () => {
    const { config, documents } = await startServer({ [SETTINGS]: { dropSeries: ['a', 'b', 'c'] } });
    await config('unset', SETTINGS, 'dropSeries[0]', 'dropSeries[1]', 'dropSeries[0]');
    expect(documents.get(SETTINGS)).toEqual({ dropSeries: ['c'] });
  });

  test('creates no document', async () => {
    const { config, documents } = await startServer({});
    expect((await config('unset', SETTINGS, 'intervalMs')).stdout).toBe('brokers/settings is unchanged\n');
    expect(documents.size).toBe(0);
  });
});

describe('the difference of a write', () => {
  test.each([
    ['put', '--value', '{"intervalMs": 500}'],
    ['put', '--value', '{}', '--dry-run'],
    ['unset', 'historyRetentionMs'],
    ['delete'],
  ])('shows the retention that returns to its default: %s', async (verb, ...words) => {
    const { config } = await startServer({ [SETTINGS]: RETAINED });
    expect((await config(verb, SETTINGS, ...words)).stdout).toContain(
      '- historyRetentionMs: 7776000000 (90d)\n+ historyRetentionMs: 1296000000 (15d, default)\n',
    );
  });

  test('shows the retention that a route inherits, also in --json', async () => {
    const route = { hosts: '*', storageCluster: 'main', historyRetentionMs: DAY_MS };
    const { config } = await startServer({ [SETTINGS]: RETAINED, 'routes/a': route });
    const { diff } = JSON.parse((await config('unset', 'routes/a', 'historyRetentionMs', '--json')).stdout);
    expect(diff).toContain('+ historyRetentionMs: 7776000000 (90d, default)');
  });

  test.each([
    ['put', '--value', JSON.stringify({ ...ACCESS, tokens: {} })],
    ['delete'],
    ['set', `tokens.aaaaaaaaaaaa=${JSON.stringify({ ...TOKEN, name: 'other' })}`, '--json'],
  ])('hides the hashes of the access rules: %s', async (verb, ...words) => {
    const { config } = await startServer({ 'access/rules': ACCESS });
    const { stdout, stderr } = await config(verb, 'access/rules', ...words);
    expect(stdout).toContain('.hash: (hidden)');
    expect(stdout + stderr).not.toContain(HASH);
  });

  test('has a limited length, except in a dry run', async () => {
    const { config } = await startServer({ [SETTINGS]: { dropSeries: [] } });
    const assignment = `dropSeries=${JSON.stringify(Array<string>(60).fill('a'))}`;
    expect((await config('set', SETTINGS, assignment, '--dry-run')).stdout).toContain('+ dropSeries[59]');
    expect((await config('set', SETTINGS, assignment)).stdout).toContain('and 10 more lines');
  });
});

describe('config get --effective', () => {
  test('prints valid settings without a document, which get alone reports as absent', async () => {
    const { config } = await startServer({});
    const value: unknown = JSON.parse((await config('get', SETTINGS, '--effective')).stdout);
    expect(value).toMatchObject({
      historyRetentionMs: 15 * DAY_MS,
      nodeExporterAliases: true,
      limits: { metricsPerReportMax: 2_000 },
    });
    expect(() => RINGWATCH.checkValue('brokers', value)).not.toThrow();
    const { error } = await config('get', SETTINGS);
    expect(error).toMatchObject({ exitCode: EXIT.failed, message: expect.stringContaining('--effective') });
  });

  test.each([
    [SETTINGS, { ...RETAINED, limits: { labelBytesMax: 9, jsonDepthMax: 8 } }],
    ['routes/a', { ...RETAINED, layout: 'raw+packed', codec: 'columns' }],
    ['alert-rules/A', { name: 'A', forMs: 0, intervalMs: 30_000, limit: 7 }],
    ['alert-rules/HostOffline', { severity: 'critical', disabled: false }],
  ])('adds the defaults to %s', async (id, expected) => {
    const { config } = await startServer({
      [SETTINGS]: { ...RETAINED, limits: { labelBytesMax: 9 } },
      'routes/a': { hosts: '*', storageCluster: 'main' },
      'alert-rules/A': { expression: 'up', severity: 'info' },
    });
    expect(JSON.parse((await config('get', id, '--effective')).stdout)).toMatchObject(expected);
  });

  test('names the default that it leaves out without a broker', async () => {
    const { address } = await startServer({});
    const { stdout, stderr } = await ringwatch(
      'config',
      'get',
      SETTINGS,
      '--effective',
      '--config-sync',
      address,
    );
    expect(stdout).not.toContain('nodeExporterAliases');
    expect(stderr).toContain('the default of nodeExporterAliases is left out');
  });
});
