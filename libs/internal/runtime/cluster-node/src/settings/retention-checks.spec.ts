import { expect, test } from 'vitest';
import { checkRetentionDate, checkRetentionSettings } from './retention-checks.ts';
import type { SettingsDocuments } from './settings-documents.ts';

const WORKING = { fault: undefined, held: [] };

function check({
  sources = [{}],
  ageMs = 0,
  ...documents
}: { sources?: object[]; ageMs?: number } & Partial<SettingsDocuments>) {
  const reader = { sources: sources.map((source) => ({ ...WORKING, ...source })), get: () => ({ ageMs }) };
  checkRetentionSettings({ reader, uncommitted: [], position: 1, ...documents } as SettingsDocuments);
}

test.each([
  [{ sources: [] }, 'cannot read the configuration'],
  [{ ageMs: Infinity }, 'cannot read the configuration'],
  [{ sources: [{ fault: 'refused' }] }, 'cannot read the configuration'],
  [{ sources: [{ unreadableIds: ['routes/db'] }] }, 'routes/db cannot be read'],
  [{ sources: [{ held: ['routes'] }] }, 'have disappeared'],
  [{ uncommitted: ['brokers/settings'] }, 'not in force yet'],
  [{ position: undefined }, 'no settings in force'],
])('a retention is refused with %j', (state, problem) => {
  expect(() => check(state)).toThrow(problem);
});

test('a failing copy in Redis and an unreadable alert rule do not prevent it', () => {
  expect(() => check({ sources: [{ fault: 'OOM' }, { unreadableIds: ['alert-rules/a'] }] })).not.toThrow();
});

test('a retention is refused while the clock is a year ahead of the guarded time', () => {
  expect(() => checkRetentionDate(365 * 86_400_000, 0)).toThrow('ringwatch clock confirm');
  expect(() => checkRetentionDate(5_000, 0)).not.toThrow();
});
