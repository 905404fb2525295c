import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readAccess } from '@ringwatch/access';
import { expect, onTestFinished, test } from 'vitest';
import { ringwatch } from './command-line.suite.ts';

test('access role creates a role, replaces its rights, and refuses an unknown right', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-roles-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'access.json');
  const access = (...words: string[]): ReturnType<typeof ringwatch> =>
    ringwatch('access', ...words, '-f', file);
  await access('init', '--out', '-');
  await access('role', 'web', 'read:web-*');
  expect((await access('token', 'grafana', '--role', 'web')).error).toBeUndefined();
  expect((await access('role', 'web', 'read', 'metrics')).stdout).toContain('instead of read:web-*');
  expect(String((await access('role', 'web', 'write')).error)).toContain('roles.web[0] must be one of');
  const { roles, tokens } = readAccess(readFileSync(file, 'utf8'));
  expect(roles['web']).toEqual(['read', 'metrics']);
  expect(Object.keys(tokens)).toHaveLength(2);
});
