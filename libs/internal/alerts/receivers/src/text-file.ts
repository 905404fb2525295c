/** Reads small files. No error quotes a file's content, or a path that may be a misplaced secret. */
import { createReadStream } from 'node:fs';
import { Fault } from '@ringwatch/kernel';
import { decodeText } from '@ringwatch/kernel/text';

const BYTES_MAX = 256 * 1024;
const READ_ERRORS: Readonly<Record<string, string>> = {
  ENOENT: 'the file does not exist',
  EISDIR: 'it is a directory',
  EACCES: 'permission denied',
};

/** @param source names the file in errors. */
export async function readText(path: string, source: string): Promise<string> {
  try {
    const bytes = Buffer.concat((await createReadStream(path, { end: BYTES_MAX }).toArray()) as Buffer[]);
    if (bytes.length > BYTES_MAX)
      throw new Fault('invalid_argument', `${source} exceeds the limit of ${BYTES_MAX} bytes`);
    return decodeText(bytes, { source });
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    const message =
      error instanceof Fault ? error.detail : `cannot read ${source}: ${READ_ERRORS[code] ?? code}`;
    throw new Error(message, { cause: error });
  }
}

export async function readSecret(path: string, source: string): Promise<string> {
  const secret = (await readText(path, source)).trim();
  if (secret === '' || /[\r\n]/.test(secret)) throw new Error(`${source} must contain exactly one line`);
  return secret;
}

export async function readSecretUrl(path: string, source: string): Promise<string> {
  const url = await readSecret(path, source);
  if (/^https?:\/\/\S+$/i.test(url) && URL.canParse(url)) return url;
  throw new Error(`${source} must contain only an http:// or https:// URL, without quotes`);
}
