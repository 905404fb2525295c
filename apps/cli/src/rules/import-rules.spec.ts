import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { json } from 'node:stream/consumers';
import type { StoredRule } from '@ringwatch/alerting';
import { beforeEach, expect, test } from 'vitest';
import { ringwatch, serve, typeAnswer, type TestServer } from '../command-line.suite.ts';
import { applyRuleFiles } from '../launcher/prometheus-setup.ts';

let documents: Map<string, StoredRule>;
let configSync: TestServer;
let root: string;

beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'ringwatch-rules-'));
  documents = new Map();
  configSync = await serve(async ({ pathname }, request) => {
    if (request.method === 'DELETE') documents.delete(basename(pathname));
    if (!pathname.endsWith('/apply')) return { documents: [...documents.values()], changes: [], errors: [] };
    const { changes } = (await json(request)) as { changes: StoredRule[] };
    for (const change of changes) {
      if (change.value === undefined) documents.delete(change.key);
      else documents.set(change.key, change);
    }
    return { applied: [] };
  });
});

/** Writes a prometheus.yml and its rule file, and returns their folder. */
function writeRelease(name: string, expr: string, group = 'load'): string {
  const folder = join(root, name);
  const groups = [{ name: group, rules: [{ alert: 'HighLoad', expr }] }];
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'rules.yml'), JSON.stringify({ groups }));
  writeFileSync(join(folder, 'prometheus.yml'), 'rule_files: [rules.yml]');
  return folder;
}

async function runRules(...words: string[]): Promise<string> {
  const { stdout, error } = await ringwatch('rules', ...words, '--config-sync', configSync.address);
  if (error !== undefined) throw error;
  return stdout;
}

function listExpressions(): string[] {
  return Array.from(documents.values(), ({ value }) => value.expression);
}

const COMMANDS = [
  ['import', 'rules.yml'],
  ['sync', 'prometheus.yml'],
] as const;

test.each(COMMANDS)('%s updates the rules of a folder that was moved', async (command, file) => {
  const first = writeRelease('10:30', 'load1 > 4');
  await runRules(command, join(first, file));
  renameSync(first, join(root, 'moved'));
  const output = await runRules(command, join(writeRelease('moved', 'load1 > 8'), file));
  expect(listExpressions()).toEqual(['load1 > 8']);
  expect(output).not.toContain('warning');
});

test.each(COMMANDS)(
  '%s of a changed copy prints a command that replaces the first',
  async (command, file) => {
    const first = writeRelease("team's release:3", 'load1 > 4');
    const second = writeRelease('$release 4', 'load1 > 8');
    await runRules(command, join(first, file));
    const output = await runRules(command, join(second, file));
    expect(listExpressions()).toEqual(['load1 > 4', 'load1 > 8']);
    expect(output).toContain(`warning: ${second}/rules.yml repeats rules of`);
    expect(output).toContain(first);
    const remedy = /run: ringwatch rules (.*)/.exec(output)?.[1];
    const words = execFileSync('sh', ['-c', `printf '%s\n' ${remedy}`], { encoding: 'utf8' });
    await runRules(...words.trimEnd().split('\n'));
    expect(listExpressions()).toEqual(['load1 > 8']);
  },
);

test('a rule of the same name in another group causes no warning', async () => {
  await runRules('import', join(writeRelease('web', 'load1 > 4', 'web'), 'rules.yml'));
  const output = await runRules('import', join(writeRelease('db', 'load1 > 8', 'db'), 'rules.yml'));
  expect(output).not.toContain('warning');
});

function write(name: string, content: string | Buffer): string {
  const path = join(root, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content);
  return path;
}

function remove(...names: string[]): void {
  for (const name of names) rmSync(join(root, name), { recursive: true });
}

/** Stores one rule per file, and returns the path of the prometheus.yml. */
async function syncFiles(patterns: string, ...files: string[]): Promise<string> {
  for (const [i, file] of files.entries())
    write(file, `groups: [{name: g, rules: [{alert: R${i}, expr: up}]}]`);
  const config = write('prometheus.yml', `rule_files: [${patterns}]`);
  await runRules('sync', config);
  expect(documents.size).toBe(files.length);
  return config;
}

test.each<[string, () => unknown]>([
  ['a missing folder', () => remove('r')],
  ['an empty mount point', () => remove('r/a.yml', 'r/b.yml')],
  ['truncated files', () => [write('r/a.yml', ''), write('r/b.yml', 'groups:\n')]],
  ['truncations within a comment', () => [write('r/a.yml', '\n'), write('r/b.yml', '# groups: []')]],
  ['a truncation within a group', () => ['a', 'b'].map((n) => write(`r/${n}.yml`, 'groups:\n- name: g'))],
  ['a mistyped pattern', () => write('prometheus.yml', 'rule_files: [r/*.yaml]')],
  ['a truncated configuration', () => write('prometheus.yml', '')],
])('sync deletes no rule after %s, until the configuration confirms it', async (_, accident) => {
  const config = await syncFiles('r/*.yml', 'r/a.yml', 'r/b.yml');
  accident();
  expect(await runRules('sync', config, '--yes')).toContain(`warning: the rules of ${root}/r/a.yml are kept`);
  expect(documents.size).toBe(2);
  await runRules('sync', write('prometheus.yml', 'rule_files: []'));
  expect(documents.size).toBe(0);
});

test.each<[string, string, () => unknown]>([
  ['a missing folder', 'r/*.yml', () => remove('r')],
  ['an empty folder', 'r/*.yml', () => remove('r/a.yml', 'r/b.yml')],
  ['a truncated configuration', 'r/*.yml', () => write('prometheus.yml', '')],
  ['empty files', 'r/a.yml, r/b.yml', () => [write('r/a.yml', ''), write('r/b.yml', '')]],
])('the command in the warning deletes the rules of %s, and asks nothing', async (_, patterns, accident) => {
  const config = await syncFiles(patterns, 'r/a.yml', 'r/b.yml');
  accident();
  const output = await runRules('sync', config);
  expect(output).toContain(`run "ringwatch rules sync --delete-missing ${config}"`);
  typeAnswer(() => 'n');
  await runRules('sync', '--delete-missing', config);
  expect(documents.size).toBe(0);
});

test('--delete-missing deletes the rules of a missing file that is listed by name', async () => {
  const config = await syncFiles('a.yml, b.yml', 'a.yml', 'b.yml');
  remove('a.yml');
  await runRules('sync', '--delete-missing', config);
  expect([...documents.keys()]).toEqual(['R1']);
});

test('sync deletes the rules of a deleted file, unless it was the last of its pattern', async () => {
  const config = await syncFiles('r/*.yml, unused/*.yml', 'r/a.yml', 'r/b.yml');
  remove('r/a.yml');
  expect(await runRules('sync', config)).not.toContain('warning');
  expect([...documents.keys()]).toEqual(['R1']);
  remove('r/b.yml');
  expect(await runRules('sync', config)).toContain('b.yml are kept');
  expect([...documents.keys()]).toEqual(['R1']);
});

test('sync keeps the rules of a mistyped pattern, although another pattern matches', async () => {
  await syncFiles('a.yml, r/*.yml', 'a.yml', 'r/b.yml');
  const config = write('prometheus.yml', 'rule_files: [a.yml, r/*.yaml]');
  expect(await runRules('sync', config)).toContain('b.yml are kept, because no file matches');
  expect(documents.size).toBe(2);
});

test('the launcher and --keep-missing keep the rules of missing and empty files', async () => {
  const config = await syncFiles('a.yml, b.yml, r/*.yml', 'a.yml', 'b.yml', 'r/c.yml');
  remove('r');
  write('b.yml', '');
  const output = await runRules('sync', config, '--keep-missing', '--json');
  expect(JSON.parse(output)).toMatchObject({ leftover: ['R1', 'R2'], pruned: [] });
  remove('a.yml');
  await expect(runRules('sync', config)).rejects.toThrow('nothing was imported');
  expect(await applyRuleFiles(config, configSync.address)).toContain('a.yml are kept');
  expect(documents.size).toBe(3);
});

test('import --prune refuses a folder without rule files', async () => {
  const folder = writeRelease('r', 'up');
  await runRules('import', join(folder, 'rules.yml'));
  remove('r/rules.yml', 'r/prometheus.yml');
  await expect(runRules('import', '--prune', folder)).rejects.toThrow('found no rule file');
  expect(documents.size).toBe(1);
});

test('a hidden file that becomes invalid keeps its rules', async () => {
  const config = await syncFiles('r/*.yml', 'r/a.yml', 'r/.b.yml');
  write('r/.b.yml', 'groups: [');
  expect(await runRules('sync', config)).toMatch(/warning: .*\.b\.yml.* is skipped/);
  expect(documents.size).toBe(2);
});

test.each(['rule_files', 'scrape_config_files'])(
  '%s skips an invalid hidden file, unless it names the file',
  async (setting) => {
    write('.etc/._a.yml', Buffer.from('\0\x05\x16\x07\0\x02\0\0Mac OS X\xb0', 'latin1'));
    write('.etc/.lint.yml', 'extends: default');
    const check = (pattern: string) => ringwatch('check-config', write('p.yml', `${setting}: [${pattern}]`));
    const { error, stdout } = await check('.etc/*.yml');
    expect(error).toBeUndefined();
    expect(stdout).toContain('2 ignored, 0 refused');
    expect((await check('.etc/*.yml, .etc/.lint.yml')).error?.message).toContain('cannot use');
    write('.etc/b.yml', 'extends: default');
    expect((await check('.etc/*.yml')).error?.message).toContain('cannot use');
  },
);

test.each([
  ['import', 'r', ['--prune'], ''],
  ['sync', 'prometheus.yml', [], 'groups: []'],
  ['sync', 'prometheus.yml', [], 'groups: [{name: load, rules: []}]'],
])(
  '%s asks on a terminal before it deletes the rules of an emptied file',
  async (command, path, flags, text) => {
    writeRelease('r', 'up');
    remove('r/prometheus.yml');
    write('prometheus.yml', 'rule_files: [r/rules.yml]');
    const run = () =>
      ringwatch('rules', command, join(root, path), ...flags, '--config-sync', configSync.address);
    expect((await run()).stderr).toBe('');
    write('r/rules.yml', text);
    typeAnswer(() => 'n');
    expect((await run()).stderr).toContain('Delete 1 rule?');
    expect(documents.size).toBe(1);
    typeAnswer(() => 'n', false);
    expect((await run()).stderr).toMatch(/deletes all rules of .*rules.yml.*restore the file/);
    expect(documents.size).toBe(0);
  },
);
