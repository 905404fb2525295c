/** The lines that the writes of `ringwatch config` print, which scripts read. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createFolder, runCli, startServer } from '../program.suite.ts';

const CONFIG_SYNC_FLAGS = ['--http-port=0', '--grpc-port=0', '--no-storage-discovery'];

async function setUp() {
  const folder = createFolder();
  const { http } = await startServer('config-sync', CONFIG_SYNC_FLAGS, folder);
  /** Returns the lines of standard output. */
  const run = async (command: string): Promise<string[]> => {
    const result = await runCli([...command.split(' '), '--config-sync', http], folder);
    expect(result).toMatchObject({ status: 0 });
    return result.stdout.trimEnd().split('\n');
  };
  return { folder, run };
}

const WROTE = /^wrote feature-flags\/a, version \d+-\d+$/;
const DELETED = /^deleted feature-flags\/a, version \d+-\d+$/;
const WRITES = [
  { command: 'config put feature-flags/a --value {"enabled":true}', summary: WROTE },
  { command: 'config put feature-flags/a --value {"enabled":false}', summary: WROTE },
  { command: 'config rollback feature-flags/a', summary: WROTE },
  { command: 'config delete feature-flags/a', summary: DELETED },
];

test('a write prints its difference before its summary', async () => {
  const { run } = await setUp();
  for (const { command, summary } of WRITES) {
    const lines = await run(command);
    expect(lines[0]).toContain('enabled');
    expect(lines.at(-1)).toMatch(summary);
  }
});

test('with --no-diff, a write prints only its summary', async () => {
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
