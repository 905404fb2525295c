import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Fault } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, onTestFinished, test, vi } from 'vitest';
import { BlockRestore, type BlockRestoreOptions } from './block-restore.ts';
import { BlockUploads } from './block-uploads.ts';

test('an upload outlasts an election, and a final failure removes it', async () => {
  const uploads = new BlockUploads(mkdtempSync(join(tmpdir(), 'ringwatch-uploads-')), new FakeClock());
  onTestFinished(() => uploads.clear());
  await uploads.write('a', 0, new Uint8Array(256));
  const election = new Fault('unavailable', 'an election is running', { reason: 'not_leader' });
  vi.spyOn(uploads.reader, 'describe').mockRejectedValueOnce(election);
  const restore = new BlockRestore({ uploads } as BlockRestoreOptions);
  for (const reason of ['not_leader', 'block_invalid', 'upload_unknown'])
    await expect(restore.import(0, 'a', false)).rejects.toMatchObject({ reason });
});
