import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { findRuleFiles, findVanished, OwnerNames } from './find-rule-files.ts';

function folderWith(...files: string[]): string {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-rule-files-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const file of files) {
    mkdirSync(dirname(join(folder, file)), { recursive: true });
    writeFileSync(join(folder, file), '');
  }
  return folder;
}

test('directories and globs list each rule file once, without hidden files', async () => {
  const folder = folderWith('a.yml', 'team [1]/b.YAML', 'README.md', '..data/a.yml');
  const files = await findRuleFiles([`${folder}/*.yml`, folder, join(folder, 'team [1]')]);
  expect(files).toEqual([join(folder, 'a.yml'), join(folder, 'team [1]/b.YAML')]);
  await expect(findRuleFiles([`${folder}/*.json`])).rejects.toThrow('found no rule file');
});

test.each(['https://ci:secret@git.example/shop/alerts.git', 'git@git.example:shop/alerts'])(
  'a file in a clone of %s is named by its repository',
  async (origin) => {
    const cwd = folderWith('rules/a.yml');
    execFileSync('git', ['init', '--quiet'], { cwd });
    execFileSync('git', ['remote', 'add', 'origin', origin], { cwd });
    const names = new OwnerNames([cwd], undefined);
    expect(await names.ofFile(join(cwd, 'rules/a.yml'))).toBe('shop/alerts/rules/a.yml');
    expect(await names.prefixes()).toEqual(['shop/alerts/']);
  },
);

test('an alias replaces the path of a file or a directory', async () => {
  const folder = folderWith('a.yml');
  const file = join(folder, 'a.yml');
  expect(await new OwnerNames([file], 'shop').ofFile(file)).toBe('shop');
  expect(await new OwnerNames([folder], 'shop').ofFile(file)).toBe('shop/a.yml');
  expect(() => new OwnerNames([file, folder], 'shop')).toThrow('exactly one');
});

test('only an absolute path without a file has vanished', async () => {
  const folder = folderWith('a.yml');
  const names = [join(folder, 'a.yml'), join(folder, 'b.yml'), 'team/rules/b.yml'];
  expect([...(await findVanished(names))]).toEqual([join(folder, 'b.yml')]);
});
