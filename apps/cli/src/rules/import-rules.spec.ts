import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, renameSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { json } from 'node:stream/consumers';
import type { StoredRule } from '@ringwatch/alerting/internal';
import { beforeEach, expect, test } from 'vitest';
import { ringwatch, serve, type TestServer } from '../command-line.suite.ts';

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
