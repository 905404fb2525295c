import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { ringwatch, serve, typeAnswer } from './command-line.suite.ts';

test.each([true, false])(
  'a backup from elsewhere names its omission only on a terminal (%s)',
  async (isTTY) => {
    const folder = mkdtempSync(join(tmpdir(), 'ringwatch-backup-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const broker = await serve(({ pathname }) =>
      /cluster$|status$/.test(pathname) ? { members: [] } : { status: 404 },
    );
    typeAnswer(() => '', isTTY);
    const { stderr } = await ringwatch('--broker', broker.address, 'store', 'backup', folder);
    expect(stderr.includes('the backup omits settings')).toBe(isTTY);
  },
);
