/**
 * The age identity for which backups encrypt the files of a server. It is outside `secrets`, so that no
 * backup contains it. The library is loaded on demand, because it would stay in the launcher's memory.
 */
import { chownSync, existsSync, readFileSync, rmSync, statSync } from 'node:fs';
import { realpath, writeFile } from 'node:fs/promises';
import { dirname, join, resolve, sep } from 'node:path';
import { toFault } from '@ringwatch/kernel';
import { replaceFile } from '@ringwatch/kernel/system';
import { decodeText, quoteShell } from '@ringwatch/kernel/text';
import { EXIT, Failure } from '@ringwatch/operator-client';

const KEY_FILE = 'recovery.key';
const STATE_FILE = 'recovery.state';
const KEY_BYTES_MAX = 64 * 1024;
const IDENTITY = /AGE-SECRET-KEY-1[\dA-Z]+/i;

export interface RecoveryKey {
  readonly identity: string;
  /** The public key. */
  readonly recipient: string;
}

/** `used`: a backup needs the key. `exported`: the operator has a copy. A new key has no state. */
type KeyState = 'used' | 'exported';

export function recoveryKeyIn(data: string): string {
  return join(data, KEY_FILE);
}

/** Reads an age identity file. @throws {Failure} that never quotes the file. */
export async function readRecoveryKey(path: string): Promise<RecoveryKey> {
  if (IDENTITY.test(path)) throw new Failure('--recovery-key takes a file, not the key itself', EXIT.usage);
  try {
    if (statSync(path).size > KEY_BYTES_MAX)
      throw new Error(`it exceeds the limit of ${KEY_BYTES_MAX} bytes`);
    const text = decodeText(readFileSync(path), { source: path });
    const identity = IDENTITY.exec(text)?.[0].toUpperCase();
    if (identity === undefined) throw new Error('it has no line that starts with AGE-SECRET-KEY-1');
    const { identityToRecipient } = await import('age-encryption');
    try {
      return { identity, recipient: await identityToRecipient(identity) };
    } catch {
      throw new Error('the key is mistyped or truncated');
    }
  } catch (error) {
    const remedy = 'use a file that "ringwatch store export-key" has written';
    throw new Failure(
      `cannot read the recovery key ${path}: ${toFault(error).detail}; ${remedy}`,
      EXIT.usage,
    );
  }
}

/** Creates the folder's key if it has none. */
export async function ensureRecoveryKey(data: string): Promise<void> {
  const path = recoveryKeyIn(data);
  if (existsSync(path)) return;
  const { generateIdentity, identityToRecipient } = await import('age-encryption');
  const identity = await generateIdentity();
  const text = formatKey({ identity, recipient: await identityToRecipient(identity) });
  rmSync(join(data, STATE_FILE), { force: true });
  await writeNewFile(path, text);
  giveToOwner(path);
}

/** Returns the folder's key. A folder that an earlier release still runs on gets its key here. */
export async function openRecoveryKey(data: string): Promise<RecoveryKey> {
  await ensureRecoveryKey(data);
  return readRecoveryKey(recoveryKeyIn(data));
}

/** Makes the operator's key that of a restored folder, so that it also opens the later backups. */
export async function adoptRecoveryKey(data: string, key: RecoveryKey): Promise<void> {
  await replaceFile(recoveryKeyIn(data), formatKey(key));
  await writeState(data, 'exported');
}

/**
 * Copies the folder's key to `file`, or else passes its text to `print`.
 * @throws {Failure} if the file is in the data folder, or has other content.
 */
export async function exportRecoveryKey(
  data: string,
  target: string | ((text: string) => void),
): Promise<RecoveryKey> {
  const key = await openRecoveryKey(data);
  if (typeof target === 'string') await writeCopy(data, resolve(target), formatKey(key));
  else target(formatKey(key));
  await writeState(data, 'exported');
  return key;
}

/** Records that a backup needs the key. */
export async function markRecoveryKeyUsed(data: string): Promise<void> {
  if (readKeyState(data) === undefined) await writeState(data, 'used');
}

export function readKeyState(data: string): KeyState | undefined {
  const path = join(data, STATE_FILE);
  const text = existsSync(path) ? readFileSync(path, 'utf8').trim() : undefined;
  return text === 'used' || text === 'exported' ? text : undefined;
}

export function describeUnexportedKey(data: string): string {
  return (
    'the recovery key has not been exported, so the secrets in the backups would be lost with this server; ' +
    `run "ringwatch store export-key FILE --data ${quoteShell(data)}", and keep the file on another machine`
  );
}

async function writeCopy(data: string, path: string, text: string): Promise<void> {
  const refuse = (cause: string): Failure =>
    new Failure(`cannot export the recovery key to ${path}: ${cause}; name another file`, EXIT.usage);
  if (join(await realpath(dirname(path)), sep).startsWith(join(await realpath(data), sep)))
    throw refuse('it would be lost with the data folder');
  await writeNewFile(path, text);
  // An existing file may be the key of another server.
  if (!statSync(path).isFile() || readFileSync(path, 'utf8') !== text) throw refuse('it already exists');
}

/** Keeps an existing file. */
async function writeNewFile(path: string, text: string): Promise<void> {
  try {
    await writeFile(path, text, { flag: 'wx', mode: 0o600, flush: true });
  } catch (error) {
    const { code, syscall } = error as NodeJS.ErrnoException;
    // A full disk must not leave an empty key.
    if (syscall !== 'open') rmSync(path, { force: true });
    if (code !== 'EEXIST') throw error;
  }
}

async function writeState(data: string, state: KeyState): Promise<void> {
  await replaceFile(join(data, STATE_FILE), `${state}\n`);
  giveToOwner(join(data, STATE_FILE));
}

/** A backup that root takes must leave no file that the server's user cannot read. */
function giveToOwner(path: string): void {
  const { uid, gid } = statSync(dirname(path));
  if (process.geteuid?.() === 0 && uid !== 0) chownSync(path, uid, gid);
}

function formatKey({ identity, recipient }: RecoveryKey): string {
  const header = '# The recovery key of a ringwatch server. It opens the secrets in its backups.';
  return `${header}\n# public key: ${recipient}\n${identity}\n`;
}
