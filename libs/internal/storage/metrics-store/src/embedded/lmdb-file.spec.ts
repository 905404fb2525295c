import { mkdirSync, mkdtempSync, statSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { open } from 'lmdb';
import { expect, test } from 'vitest';
import { EmbeddedStore } from './embedded-store.ts';
import { checkLmdbFile } from './lmdb-file.ts';

const newFolder = (): string => mkdtempSync(join(tmpdir(), 'ringwatch-lmdb-'));

async function identityIn(folder: string): Promise<string> {
  const store = await EmbeddedStore.open({ folder });
  const { data } = await store.identity();
  await store.close();
  return data;
}

/** Creates a database whose last pages were freed in their own transaction, and so never written. */
async function withUnwrittenTail(): Promise<string> {
  const folder = newFolder();
  const root = open<string, string>({ path: folder, encoding: 'string' });
  for (let i = 0; i < 5; i++) root.putSync('kept', String(i));
  root.transactionSync(() => {
    root.putSync('transient', 'x'.repeat(1_000_000));
    root.removeSync('transient');
  });
  const { lastPageNumber, pageSize } = root.getStats() as { lastPageNumber: number; pageSize: number };
  await root.close();
  expect(statSync(join(folder, 'data.mdb')).size).toBeLessThan(lastPageNumber * pageSize);
  return folder;
}

test('a file that ends before its freed last pages opens and accepts writes', async () => {
  const folder = await withUnwrittenTail();
  expect(await identityIn(folder)).toBe(await identityIn(folder));
});

test('a file that ends inside a stored value is corrupt', async () => {
  const folder = newFolder();
  const root = open<string, string>({ path: folder, encoding: 'string' });
  for (let i = 0; i < 5; i++) root.putSync('small', String(i));
  root.putSync('large', 'x'.repeat(1_000_000));
  await root.close();
  const file = join(folder, 'data.mdb');
  truncateSync(file, statSync(file).size - 100_000);
  expect(() => checkLmdbFile(folder)).toThrow(/is corrupt: the file has \d+ bytes/);
});

test.each([false, true])('a folder named metrics.db opens again (created beforehand: %s)', async (exists) => {
  const folder = join(newFolder(), 'metrics.db');
  if (exists) mkdirSync(folder);
  expect(await identityIn(folder)).toBe(await identityIn(folder));
  expect(statSync(folder).isDirectory()).toBe(true);
});

test('a store that an earlier release created as the single file metrics.db keeps its data', async () => {
  const folder = join(newFolder(), 'metrics.db');
  const root = open<string, string>({ path: folder, encoding: 'string' });
  await root.put('identity', 'earlier');
  await root.close();
  expect(await identityIn(folder)).toContain('earlier');
});
