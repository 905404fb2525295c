import {
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { idOf, type ConfigApi } from '@ringwatch/operator-client';
import { expect, onTestFinished, test, vi } from 'vitest';
import { applyFolder } from './apply-folder.ts';
import { formatDocument } from './document-file.ts';
import { readFolder } from './document-folder.ts';
import { writeFolder } from './export-folder.ts';

const ON = { enabled: true };
const FLAGS = ['feature-flags'] as const;
const flag = (key: string) => ({ family: 'feature-flags', key, value: ON });

function folderWith(files: Readonly<Record<string, string>>): string {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-config-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  return folder;
}

test('hidden files, backups and notes are ignored', () => {
  const clutter = ['a.json~', '.a.json.swp', '#a.json#', '._a.json', 'a.json.bak', 'README.md', 'Thumbs.db'];
  const folder = folderWith({
    ...Object.fromEntries(clutter.map((name) => [`routes/${name}`, '?'])),
    'routes/a.json': '{}',
    'routes/db.table.YML': 'a: 1',
    '.git/x.json': '?',
    'lost+found/x.json': '?',
    'scripts/run.sh': '?',
  });
  const { documents, ...rest } = readFolder(folder);
  expect(documents.map(idOf)).toEqual(['routes/a', 'routes/db.table']);
  expect(rest).toEqual({ families: ['routes'], errors: [], warnings: [] });
});

test('misplaced and repeated documents are errors', () => {
  const names = ['route/a.json', 'routes/b.json', 'routes/b.yaml', 'routes/c.json.txt', 'routes/d/e.json'];
  const folder = folderWith(Object.fromEntries(names.map((name) => [name, '{}'])));
  const errors = readFolder(folder).errors.map(({ file, detail }) => `${relative(folder, file)}: ${detail}`);
  expect(errors).toEqual([
    expect.stringMatching(/^route: "route" is not a family/),
    expect.stringMatching(/^routes\/b.yaml: .*b.json is the same document/),
    expect.stringMatching(/^routes\/c.json.txt: not a document file/),
    expect.stringMatching(/^routes\/d: not a document file/),
  ]);
  expect(() => readFolder(folderWith({ 'a.json': '{}' }))).toThrow('has no family folder');
});

test('a missing folder is refused with a remedy', () => {
  expect(() => readFolder(join(folderWith({}), 'typo'))).toThrow(/typo does not exist; .*config export/);
});

test('an export removes its stale files, and keeps foreign files and equal YAML', () => {
  const folder = folderWith({
    'feature-flags/notes.txt': 'x',
    'feature-flags/c.yaml': 'enabled: true # why',
  });
  writeFolder(folder, FLAGS, ['a', 'b', 'c'].map(flag), {});
  expect(writeFolder(folder, FLAGS, ['b', 'c'].map(flag), {})).toMatchObject({ written: [], unchanged: 2 });
  expect(readdirSync(join(folder, 'feature-flags'))).toEqual(['b.json', 'c.yaml', 'notes.txt']);
});

test.each([
  ['draft.json', '{"enabled": false}'],
  ['package.json', formatDocument({ name: 'x' })],
  ['a.yaml', 'enabled: false'],
])('an export deletes %s only with --force', (name, text) => {
  const folder = folderWith({ [`feature-flags/${name}`]: text });
  expect(() => writeFolder(folder, FLAGS, [flag('a')], {})).toThrow(name);
  writeFolder(folder, FLAGS, [flag('a')], { force: true, dryRun: true });
  expect(readdirSync(join(folder, 'feature-flags'))).toEqual([name]);
  writeFolder(folder, FLAGS, [flag('a')], { force: true });
  expect(readdirSync(join(folder, 'feature-flags'))).toEqual(['a.json']);
  expect(readFileSync(join(folder, 'feature-flags/a.json'), 'utf8')).toBe(formatDocument(ON));
});

test('an export names keys that differ only in case, and protects access rules', () => {
  const folder = folderWith({});
  const { warnings } = writeFolder(folder, FLAGS, [flag('web'), flag('Web')], { dryRun: true });
  expect(warnings).toEqual([expect.stringContaining('feature-flags/web and feature-flags/Web differ')]);
  writeFolder(folder, ['access'], [{ family: 'access', key: 'rules', value: {} }], {});
  for (const file of globSync(join(folder, '*/*.json'))) expect(statSync(file).mode & 0o777).toBe(0o600);
  expect(statSync(join(folder, 'access/rules.json')).mode & 0o777).toBe(0o600);
});

test('apply prunes families with a folder, except access, and only if all files are readable', async () => {
  const plan = vi.fn<ConfigApi['plan']>(async () => ({
    changes: [],
    unchanged: 0,
    warnings: [],
    errors: [],
  }));
  const apply = (files: Record<string, string>) =>
    applyFolder({ plan } as unknown as ConfigApi, folderWith(files), { prune: true }, () => undefined);
  await apply({ 'routes/.gitkeep': '', 'access/.gitkeep': '' });
  await expect(apply({ 'routes/a.json': '{' })).rejects.toThrow('1 error; nothing was written');
  expect(plan.mock.calls.map(([, pruned]) => pruned)).toEqual([['routes'], []]);
});

test('an export keeps a YAML file that gives the stored milliseconds as a duration', () => {
  const folder = folderWith({ 'brokers/settings.yaml': 'rawRetentionMs: 15m' });
  const stored = { family: 'brokers', key: 'settings', value: { rawRetentionMs: 900_000 } };
  expect(writeFolder(folder, ['brokers'], [stored], {})).toMatchObject({ written: [], unchanged: 1 });
});

test('repeated exports of the wrong cluster keep the removed and overwritten files', () => {
  const folder = folderWith({});
  const original = ['a', 'b'].map(flag);
  const foreign = [{ ...flag('a'), value: { enabled: false } }];
  for (const documents of [original, foreign, foreign]) writeFolder(folder, FLAGS, documents, {});
  expect(readFolder(folder)).toMatchObject({ documents: foreign, errors: [] });
  expect(readFolder(join(folder, '.previous'))).toMatchObject({ documents: original, errors: [] });
});

test('only the owner can read the copy of replaced access rules', () => {
  const folder = folderWith({});
  for (const version of [1, 2])
    writeFolder(folder, ['access'], [{ family: 'access', key: 'rules', value: { version } }], {});
  expect(statSync(join(folder, '.previous/access/rules.json')).mode & 0o777).toBe(0o600);
});
