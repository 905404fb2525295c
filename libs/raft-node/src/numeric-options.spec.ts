import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { describe, expect, test } from 'vitest';
import { nodeLogDisk, Wal } from './index.ts';

const folder = (): string => mkdtempSync(join(tmpdir(), 'ringwatch-options-'));
const clock = new FakeClock();
const random = new SeededRandom(1);
const onBroken = (): void => undefined;

/** Each option name, with a function that opens a Wal with that option. */
const makers: readonly (readonly [option: string, make: (option: object) => unknown])[] = [
  'segmentBytes',
  'limitBytes',
  'cacheBytes',
].map(
  (name) =>
    [
      name,
      (option: object) =>
        Wal.open({ disk: nodeLogDisk, folder: folder(), random, clock, onBroken, ...option }),
    ] as const,
);

describe.each(makers)('the option %s', (name, make) => {
  test.each(['2', Number.NaN, -1, 1.5, Infinity, 2 ** 53, null, true, {}])(
    'rejects the value %o',
    async (value) => {
      const made = (async () => make({ [name]: value }))();
      await expect(made).rejects.toMatchObject({ code: 'invalid_argument' });
    },
  );
});
