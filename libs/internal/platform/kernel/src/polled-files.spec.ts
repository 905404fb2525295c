import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { FakeClock, MemoryLogger } from './fake.ts';
import { PolledFiles } from './polled-files.ts';

/** Follows two files that are valid only if their contents are equal. */
function followed() {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-followed-'));
  const paths = ['a', 'b'].map((name) => join(folder, name)) as [string, string];
  const write = (...texts: readonly [string, string]): void => {
    for (const [i, text] of texts.entries()) writeFileSync(paths[i] as string, text);
  };
  write('1', '1');
  const parse = ([a, b]: readonly string[]): string => {
    if (a !== b) throw new Error(`${a} is not ${b}`);
    return a as string;
  };
  const [clock, logger] = [new FakeClock(), new MemoryLogger()];
  const files = new PolledFiles({ paths, parse, clock, logger });
  const look = async (): Promise<void> => {
    await clock.advance(1_000);
    await expect.poll(() => clock.pending, { interval: 1 }).toBeGreaterThan(0);
  };
  return { files, paths, write, look, logger, clock };
}

test('files are reloaded together, once they are consistent', async () => {
  const { files, write, look, logger } = followed();
  const taken: string[] = [];
  files.onChanged((text) => taken.push(text));
  write('2', '1');
  await look();
  expect([files.current, files.problem]).toEqual(['1', undefined]);
  await look();
  await look();
  expect([files.current, files.problem]).toEqual(['1', '2 is not 1']);
  write('2', '2');
  await look();
  expect([files.current, files.problem, taken]).toEqual(['2', undefined, ['2']]);
  const said = logger.lines.map(({ message }) => message);
  expect(said).toEqual(['changed files are not used', 'changed files are used']);
  files.close();
});

test('the problem clears when an invalid change is reverted', async () => {
  const { files, write, look } = followed();
  write('1', '2');
  await look();
  await look();
  write('1', '1');
  await look();
  expect([files.current, files.problem]).toEqual(['1', undefined]);
  files.close();
});

test('a missing file is reported, and the previous value stays in force', async () => {
  const { files, paths, look, clock } = followed();
  rmSync(paths[1]);
  await look();
  await look();
  expect([files.current, files.problem]).toEqual(['1', expect.stringContaining(paths[1])]);
  files.close();
  expect(clock.pending).toBe(0);
});
