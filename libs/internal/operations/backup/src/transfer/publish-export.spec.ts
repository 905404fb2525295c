import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { publishExport } from './publish-export.ts';

test('the largest export survives repeated smaller and empty exports', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-export-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'all.csv');
  const publish = (text: string) => {
    writeFileSync(`${file}.part`, text);
    return publishExport(`${file}.part`, file);
  };
  for (const text of ['older', 'complete']) await publish(text);
  expect(readdirSync(folder)).toEqual(['all.csv']);
  for (const text of ['part', '', '']) await publish(text);
  expect(readFileSync(file, 'utf8')).toBe('');
  expect(readFileSync(`${file}.previous`, 'utf8')).toBe('complete');
});
