/** The part `secrets`: the lines of the server's files, gzipped and then encrypted with age. */
import { hash } from 'node:crypto';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gunzipSync, gzipSync } from 'node:zlib';
import type { RecoveryKey } from '@ringwatch/launcher';
import { EXIT, Failure } from '@ringwatch/operator-client';
import { Decrypter, Encrypter } from 'age-encryption';
import type { Backup } from '../backup/backup-folder.ts';
import { readWholePart, type PartFile, type PartStore } from '../backup/part-files.ts';
import { decodeServer, encodeServer, SERVER_BYTES_MAX, SERVER_CONTENTS, type Server } from './server-part.ts';

const NAME = 'secrets-00001.ndjson.gz.age';
/** Covers base64, and the paths of the files. */
const TEXT_BYTES_MAX = 2 * SERVER_BYTES_MAX;

export async function writeSecrets(store: PartStore, server: Server, recipient: string): Promise<PartFile[]> {
  const lines = encodeServer(server);
  const encrypter = new Encrypter();
  encrypter.addRecipient(recipient);
  const content = await encrypter.encrypt(gzipSync(`${lines.join('\n')}\n`));
  await store.write(NAME, Readable.from([Buffer.from(content)]));
  return [{ name: NAME, bytes: content.length, sha256: hash('sha256', content), lines: lines.length }];
}

/** Returns the number of the server's files, which is undefined if the backup lacks that part. */
export function countServerFiles({ parts }: Pick<Backup, 'parts'>): number | undefined {
  // The first line has the layout.
  return (parts?.secrets ?? parts?.server)?.reduce((sum, { lines }) => sum + lines, -1);
}

/**
 * Reads the server's files from either part. The files must be verified.
 * @throws {Failure} if the backup has neither part, or the key is missing or wrong.
 */
export async function readServerPart(
  store: PartStore,
  { parts, recipient }: Pick<Backup, 'parts' | 'recipient'>,
  key: RecoveryKey | undefined,
): Promise<Server> {
  if (parts?.server !== undefined) return decodeServer(await readWholePart(store, parts.server));
  const refuse = (cause: string): Failure =>
    new Failure(`cannot read the server's ${SERVER_CONTENTS}: ${cause}`, EXIT.usage);
  const [file] = parts?.secrets ?? [];
  if (file === undefined)
    throw refuse('the backup lacks them; use a backup that was taken on the server, or omit --server-files');
  if (key === undefined)
    throw refuse(
      'they are encrypted; name the file of "ringwatch store export-key" with --recovery-key FILE. ' +
        'If that key is lost, start a new server, and restore everything else without --server-files',
    );
  if (key.recipient !== recipient)
    throw refuse(
      `they are encrypted for ${recipient}, but the key is ${key.recipient}; use this backup's key`,
    );
  const decrypter = new Decrypter();
  decrypter.addIdentity(key.identity);
  let lines: unknown[];
  try {
    const compressed = await decrypter.decrypt(await buffer(store.read(file)));
    const text = gunzipSync(compressed, { maxOutputLength: TEXT_BYTES_MAX }).toString();
    lines = text
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as unknown);
  } catch {
    // The message of a parser could quote a secret.
    throw new Failure(`${store.pathOf(file.name)} cannot be decrypted; use another backup`);
  }
  return decodeServer(lines);
}
