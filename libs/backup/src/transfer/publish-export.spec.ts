import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { publishExport } from './publish-export.ts';

test('the last complete export survives repeated partial and empty exports', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-export-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'all.csv');
  const publish = (text: string, isSuspect: boolean) => {
    writeFileSync(`${file}.part`, text);
    return publishExport(`${file}.part`, file, isSuspect);
  };
  for (const text of ['an older export', 'complete']) await publish(text, false);
  expect(readdirSync(folder)).toEqual(['all.csv']);
  for (const text of ['part', '', '']) await publish(text, true);
  expect(readFileSync(file, 'utf8')).toBe('');
  expect(readFileSync(`${file}.previous`, 'utf8')).toBe('complete');
});
