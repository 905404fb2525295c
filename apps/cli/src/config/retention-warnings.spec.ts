import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseId } from '@ringwatch/operator-client';
import { expect, test } from 'vitest';
import { ringwatch, serve } from '../command-line.suite.ts';

const DAY_MS = 86_400_000;
const SETTINGS = 'brokers/settings';
const documents = [
  { ...parseId(SETTINGS), value: { historyRetentionMs: 90 * DAY_MS } },
  { ...parseId('routes/db'), value: { historyRetentionMs: 365 * DAY_MS } },
];

/** Returns the standard error of a command that gives the document `id` this value. */
async function change(id: string, value: object | undefined, ...words: string[]): Promise<string> {
  const write = { ...parseId(id), value, version: '1-2', changed: true, action: 'update' };
  const plan = { changes: [write], errors: [], warnings: [], applied: [] };
  const { address } = await serve((_, { method }) =>
    method === 'GET' ? { documents } : { ...write, ...plan },
  );
  const { stderr, error } = await ringwatch('config', ...words, '--config-sync', address);
  if (error !== undefined) throw error;
  return stderr;
}

test.each([
  [SETTINGS, { historyRetentionMs: 2_592 }, /from 90 days to 2.59 seconds.*config rollback/],
  [SETTINGS, {}, /from 90 days to 15 days, because it is no longer set/],
  [SETTINGS, { historyRetentionMs: 91 * DAY_MS }, /^$/],
  ['routes/new', { rawRetentionMs: 1_000 }, /rawRetentionMs.* to 1 second.*config delete/],
  ['routes/new', {}, /^$/],
])('put and rollback warn only of a shorter retention: %s %j', async (id, value, warning) => {
  expect(await change(id, value, 'put', id, '--value', JSON.stringify(value))).toMatch(warning);
  expect(await change(id, value, 'rollback', id, '1-1')).toMatch(warning);
});

test('the hosts of a deleted route fall back to the settings', async () => {
  expect(await change('routes/db', undefined, 'delete', 'routes/db')).toContain('from 365 days to 90 days');
});

test('apply warns of an omitted retention', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-retention-'));
  mkdirSync(join(folder, 'brokers'));
  writeFileSync(join(folder, `${SETTINGS}.json`), '{}');
  expect(await change(SETTINGS, {}, 'apply', folder)).toContain('from 90 days to 15 days');
});
