import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ACCEPTED_BREAKS, breaksTable } from './accepted-breaks.ts';
import { CHECKOUT } from './release.ts';

test.each(Object.entries(ACCEPTED_BREAKS))(
  'the upgrade guide lists exactly the breaks of %s',
  (name, accepted) => {
    const page = readFileSync(join(CHECKOUT, 'docs/operations/upgrade.md'), 'utf8');
    const section = page.split(/^#+ /m).find((text) => text.startsWith(`Breaking changes since ${name}\n`));
    const rows = section?.split('\n').filter((line) => line.startsWith('|'));
    expect(rows?.join('\n')).toBe(breaksTable(accepted));
  },
);
