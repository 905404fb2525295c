import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { listFiles } from './manifest.ts';

test('the files of a snapshot at the root of a disk exclude lost+found', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'ringwatch-manifest-'));
  for (const name of ['a', 'raft/wal/b', 'lost+found/#12']) {
    mkdirSync(dirname(join(folder.path, name)), { recursive: true });
    writeFileSync(join(folder.path, name), name);
  }
  expect((await listFiles(folder.path)).map(({ path }) => path)).toEqual(['a', 'raft/wal/b']);
});
