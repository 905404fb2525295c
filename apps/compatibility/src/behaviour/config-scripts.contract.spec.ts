/** The options with which a script of release 0.3.0 gets that release's result from `rules` and `config`. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { BROKER_FLAGS, createFolder, runCli, startServer } from './program.suite.ts';

const CONFIG_SYNC_FLAGS = ['--http-port=0', '--grpc-port=0', '--no-storage-discovery'];

async function setUp() {
  const folder = createFolder();
  // config-sync stores a rule only if it knows the cluster version.
  const { grpc } = await startServer(
    'broker',
    [...BROKER_FLAGS, '--data-dir=broker', '--partitions=1'],
    folder,
  );
  const { http } = await startServer('config-sync', [...CONFIG_SYNC_FLAGS, `--brokers=${grpc}`], folder);
  /** Returns the lines of standard output. */
  const run = async (command: string): Promise<string[]> => {
    const result = await runCli([...command.split(' '), '--config-sync', http], folder);
    expect(result).toMatchObject({ status: 0 });
    return result.stdout.trimEnd().split('\n');
  };
  return { folder, run };
}

test('rules sync keeps the rules of vanished files, and names the option that deletes them', async () => {
  const { folder, run } = await setUp();
  mkdirSync(join(folder, 'rules'));
  writeFileSync(join(folder, 'prometheus.yml'), 'rule_files: [rules/*.yml]');
  for (const name of ['A', 'B'])
    writeFileSync(
      join(folder, `rules/${name}.yml`),
      `groups: [{name: g, rules: [{alert: ${name}, expr: up}]}]`,
    );
  await run('rules sync prometheus.yml');
  for (const name of ['A', 'B']) rmSync(join(folder, `rules/${name}.yml`));

  expect(await run('rules sync prometheus.yml')).toEqual([
    expect.stringMatching(/^warning: all stored rules are kept.*rules sync --delete-missing prometheus\.yml/),
    '0 created, 0 updated, 0 unchanged, 0 deleted',
  ]);
  const deleted = await run('rules sync --delete-missing prometheus.yml');
  expect(deleted.at(-1)).toBe('0 created, 0 updated, 0 unchanged, 2 deleted');
  const repeated = await run('rules sync --delete-missing prometheus.yml');
  expect(repeated).toEqual(['0 created, 0 updated, 0 unchanged, 0 deleted']);
});

const WROTE = /^wrote feature-flags\/a, version \d+-\d+$/;
const DELETED = /^deleted feature-flags\/a, version \d+-\d+$/;
const WRITES = [
  { command: 'config put feature-flags/a --value {"enabled":true}', summary: WROTE },
  { command: 'config put feature-flags/a --value {"enabled":false}', summary: WROTE },
  { command: 'config rollback feature-flags/a', summary: WROTE },
  { command: 'config delete feature-flags/a', summary: DELETED },
];

test('a write prints its difference before its summary, as in release 0.4.0', async () => {
  const { run } = await setUp();
  for (const { command, summary } of WRITES) {
    const lines = await run(command);
    expect(lines[0]).toContain('enabled');
    expect(lines.at(-1)).toMatch(summary);
  }
});

test('with --no-diff, a write prints only the lines of release 0.3.0', async () => {
  const { folder, run } = await setUp();
  for (const { command, summary } of WRITES)
    expect(await run(`${command} --no-diff`)).toEqual([expect.stringMatching(summary)]);
  mkdirSync(join(folder, 'documents/feature-flags'), { recursive: true });
  writeFileSync(join(folder, 'documents/feature-flags/b.json'), '{"enabled":true}');
  expect(await run('config apply documents --no-diff')).toEqual([
    'created feature-flags/b',
    '1 created, 0 updated, 0 deleted, 0 unchanged',
  ]);
});
