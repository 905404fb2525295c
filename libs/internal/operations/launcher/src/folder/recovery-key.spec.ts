import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import {
  ensureRecoveryKey,
  exportRecoveryKey,
  markRecoveryKeyUsed,
  openRecoveryKey,
  readKeyState,
  readRecoveryKey,
  recoveryKeyIn,
} from './recovery-key.ts';

let root: string;
let data: string;
let file: string;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'recovery-key-'));
  data = join(root, 'data');
  file = join(root, 'data.key');
  mkdirSync(data);
});
afterEach(() => rmSync(root, { recursive: true }));

test('a key stays exported until it is replaced', async () => {
  const key = await openRecoveryKey(data);
  await markRecoveryKeyUsed(data);
  expect(readKeyState(data)).toBe('used');
  await exportRecoveryKey(data, file);
  await exportRecoveryKey(data, file);
  await ensureRecoveryKey(data);
  await markRecoveryKeyUsed(data);
  expect(readKeyState(data)).toBe('exported');
  expect(await readRecoveryKey(file)).toEqual(key);
  expect(statSync(file).mode & 0o777).toBe(0o600);
  rmSync(recoveryKeyIn(data));
  expect(await openRecoveryKey(data)).not.toEqual(key);
  expect(readKeyState(data)).toBeUndefined();
});

test('an export overwrites no file, and does not end in the data folder', async () => {
  writeFileSync(file, 'another key');
  await expect(exportRecoveryKey(data, file)).rejects.toThrow('it already exists');
  await expect(exportRecoveryKey(data, join(data, 'copy'))).rejects.toThrow('lost with the data folder');
  expect(readFileSync(file, 'utf8')).toBe('another key');
  expect(readKeyState(data)).toBeUndefined();
});

test.each<[string, (text: string) => string | Buffer]>([
  ['a BOM and CRLF', (text) => `\uFEFF${text.replaceAll('\n', '\r\n')}`],
  ['UTF-16', (text) => Buffer.from(`\uFEFF${text}`, 'utf16le')],
  ['one quoted line in lower case', (text) => ` "${text.split('\n')[2]?.toLowerCase()}" `],
])('a key file may have %s', async (_, rewrite) => {
  const key = await exportRecoveryKey(data, (text) => writeFileSync(file, rewrite(text)));
  expect(await readRecoveryKey(file)).toEqual(key);
});

test('an error never quotes the key', async () => {
  const { identity } = await openRecoveryKey(data);
  writeFileSync(file, identity.slice(0, -1));
  for (const [path, cause] of [
    [file, 'mistyped or truncated'],
    [identity, 'takes a file'],
  ] as const) {
    const message = await readRecoveryKey(path).catch((error: Error) => error.message);
    expect(message).toContain(cause);
    expect(message).not.toContain(identity.slice(16, 32));
  }
});
