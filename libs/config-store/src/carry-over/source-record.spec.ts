import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLogger } from '@ringwatch/kernel';
import { expect, test } from 'vitest';
import { SourceRecord } from './source-record.ts';

const CONSUL = 'http://consul:8500';

function createFolder() {
  const path = join(mkdtempSync(join(tmpdir(), 'ringwatch-source-')), 'source.json');
  const start = (consul?: string, showsConsul = false) =>
    SourceRecord.open({ path, consul, showsConsul, logger: silentLogger });
  return { path, start };
}

test('every start without the Consul of an earlier start names it, until Consul is back', async () => {
  const { start } = createFolder();
  expect((await start()).formerConsul).toBeUndefined();
  await start(CONSUL);
  expect((await start()).formerConsul).toBe(CONSUL);
  expect((await start()).formerConsul).toBe(CONSUL);
  expect((await start(CONSUL)).formerConsul).toBeUndefined();
});

test('a dismissal lasts, even if the embedded store is lost later', async () => {
  const { start } = createFolder();
  await start(CONSUL);
  const record = await start();
  await record.dismiss();
  expect(record.formerConsul).toBeUndefined();
  expect((await start(undefined, true)).formerConsul).toBeUndefined();
});

test.each(['', '{"version":2}', 'null'])('with the record %j, the other files decide', async (text) => {
  const { path, start } = createFolder();
  writeFileSync(path, text);
  expect((await start(undefined, true)).formerConsul).toBe('');
  expect((await start()).formerConsul).toBe('');
});
