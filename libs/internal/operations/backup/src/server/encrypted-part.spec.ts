import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openRecoveryKey, type RecoveryKey } from '@ringwatch/launcher';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { partsIn } from '../backup/backup-folder.ts';
import { verifyFile, writePart } from '../backup/part-files.ts';
import { countServerFiles, readServerPart, writeSecrets } from './encrypted-part.ts';
import { encodeServer, type Server } from './server-part.ts';

const SERVER: Server = {
  layout: { data: '/old', brokers: 1, isSingle: true },
  files: [{ path: '/old/hook.url', content: Buffer.from('https://chat.example/secret') }],
};
const PARTS = { hosts: [], rollups: [], configuration: [] };

let root: string;
beforeEach(() => void (root = mkdtempSync(join(tmpdir(), 'encrypted-part-'))));
afterEach(() => rmSync(root, { recursive: true }));

function createKey(name: string): Promise<RecoveryKey> {
  mkdirSync(join(root, name));
  return openRecoveryKey(join(root, name));
}

test("only the backup's key opens the server's files, and their checksum needs no key", async () => {
  const key = await createKey('own');
  const store = partsIn(root);
  const secrets = await writeSecrets(store, SERVER, key.recipient);
  const backup = { parts: { ...PARTS, secrets }, recipient: key.recipient };
  await verifyFile(store, secrets[0]!);
  expect(countServerFiles(backup)).toBe(1);
  expect(await readServerPart(store, backup, key)).toEqual(SERVER);
  await expect(readServerPart(store, backup, undefined)).rejects.toThrow('--recovery-key FILE');
  await expect(readServerPart(store, backup, await createKey('other'))).rejects.toThrow(
    `encrypted for ${key.recipient}`,
  );
  const path = store.pathOf(secrets[0]!.name);
  writeFileSync(path, readFileSync(path).subarray(0, -1));
  await expect(readServerPart(store, backup, key)).rejects.toThrow('cannot be decrypted');
});

test('the unencrypted part of release 0.5.0 needs no key', async () => {
  const store = partsIn(root);
  const server = await writePart(store, 'server', ReadableStream.from([encodeServer(SERVER)]));
  expect(await readServerPart(store, { parts: { ...PARTS, server } }, undefined)).toEqual(SERVER);
  await expect(readServerPart(store, { parts: PARTS }, undefined)).rejects.toThrow('the backup lacks them');
});
