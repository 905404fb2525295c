import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe } from 'vitest';
import { bucketContract } from './bucket.suite.ts';

describe('a folder', () => {
  bucketContract(() => ({
    kind: 'folder',
    path: join(mkdtempSync(join(tmpdir(), 'ringwatch-bucket-')), 'new'),
  }));
});
