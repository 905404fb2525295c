/** Other users can read nothing that the launcher, its apps or the CLI write, whatever the umask is. */
import { execFileSync } from 'node:child_process';
import { globSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { OperatorShell } from './operator-shell.ts';

const root = mkdtempSync(join(tmpdir(), 'ringwatch-private-'));
const data = join(root, 'data');
const umask = process.umask(0o022);
let shell: OperatorShell;

function isOpen(path: string): boolean {
  return ((statSync(path, { throwIfNoEntry: false })?.mode ?? 0) & 0o077) !== 0;
}

function listOpen(...patterns: string[]): string[] {
  return globSync(patterns).filter(isOpen);
}

async function start(): Promise<void> {
  expect(await shell.start('--single', '--data', data)).toMatchObject({ code: undefined });
}

beforeAll(async () => {
  shell = await OperatorShell.open(join(root, 'shell'));
});

afterAll(async () => {
  await shell.stop();
  process.umask(umask);
  rmSync(root, { recursive: true, force: true });
});

test('a new data folder, its snapshots, backups and exports are private', async () => {
  await start();
  const out = join(root, 'out');
  for (const command of [
    ['store', 'backup', join(out, 'plain')],
    ['store', 'backup', '--incremental', join(out, 'incremental')],
    ['store', 'export', join(out, 'reports.ndjson')],
    ['snapshot', 'save'],
  ])
    expect(await shell.run(...command, '--data', data)).toMatchObject({ code: 0 });
  expect(globSync(join(out, '*'))).toHaveLength(3);
  expect(listOpen(data, join(data, '**'), join(out, '*'), join(out, '*/**'))).toEqual([]);
  await shell.stop();
}, 180_000);

test('a start closes an existing folder, and the folder of each app', async () => {
  execFileSync('chmod', ['-R', 'go+rX', data]);
  await start();
  expect(listOpen(data, join(data, '*'), join(data, '*/*'))).toEqual([]);
  await shell.stop();
}, 180_000);

test("a start in a shared folder closes only ringwatch's entries", async () => {
  writeFileSync(join(data, 'index.html'), '');
  execFileSync('chmod', ['-R', 'go+rX', data]);
  await start();
  expect(listOpen(data, join(data, '*')).toSorted()).toEqual([data, join(data, 'index.html')]);
}, 180_000);
