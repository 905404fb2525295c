import { appendFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { createBackupFolder, openBackup, partsIn, writeIndex } from './backup-folder.ts';
import { readPart, writePart } from './part-files.ts';

const values = ['größe', 'line\u2028separator', 'x'.repeat(100_000), 'a', 'b'];

/** A backup whose part `hosts` has `values`, in files of about ten characters. */
async function writeBackup(): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'backup-'));
  const pages = Readable.from(values.map((value) => [JSON.stringify(value)]));
  const parts = {
    hosts: await writePart(partsIn(folder), 'hosts', pages, { fileChars: 10 }),
    rollups: [],
    configuration: [],
  };
  await writeIndex(folder, { version: 2, time: '', hosts: '*', reports: 0, lacks: [], files: [], parts });
  return folder;
}

test('the root of a new disk takes a backup, and a folder with any other entry does not', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'backup-'));
  mkdirSync(join(folder, 'lost+found'));
  await expect(createBackupFolder(folder)).resolves.toBeUndefined();
  mkdirSync(join(folder, 'other'));
  await expect(createBackupFolder(folder)).rejects.toThrow('is not empty');
  rmSync(folder, { recursive: true });
});

test('a part of several files has every line once, in order', async () => {
  const folder = await writeBackup();
  const files = (await openBackup(folder)).parts?.hosts;
  expect(files?.map(({ lines }) => lines)).toEqual([2, 1, 2]);
  const read: unknown[] = [];
  for await (const page of readPart(partsIn(folder), files)) read.push(...page);
  expect(read).toEqual(values);
});

test.each<[string, (folder: string) => void]>([
  ['does not match its checksum', (folder) => appendFileSync(join(folder, 'hosts-00002.ndjson.gz'), 'x')],
  ['hosts-00003.ndjson.gz cannot be read', (folder) => rmSync(join(folder, 'hosts-00003.ndjson.gz'))],
  ['was interrupted', (folder) => rmSync(join(folder, 'backup.json'))],
  ['is not JSON', (folder) => writeFileSync(join(folder, 'backup.json'), '{')],
  ['is not the index of a backup', (folder) => writeFileSync(join(folder, 'backup.json'), '{"version":1}')],
  ['upgrade ringwatch', (folder) => writeFileSync(join(folder, 'backup.json'), '{"version":5}')],
])('a corrupt backup is refused: %s', async (message, corrupt) => {
  const folder = await writeBackup();
  corrupt(folder);
  await expect(openBackup(folder)).rejects.toThrow(message);
});
