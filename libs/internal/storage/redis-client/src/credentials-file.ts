/**
 * Reads named credentials from a directory. A file has one of three forms:
 *
 * - the password alone, on one line;
 * - the lines `username=NAME` (optional) and `password=PASSWORD`;
 * - a JSON object with `username` (optional) and `password`.
 *
 * No error quotes the content of a file.
 */
import { readFileSync, realpathSync, statSync } from 'node:fs';
import { isAbsolute, join, relative, sep } from 'node:path';
import { Fault } from '@ringwatch/kernel';
import { decodeText } from '@ringwatch/kernel/text';

export interface Credentials {
  readonly username?: string;
  readonly password: string;
}

const NAME = /^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$/;
const FIELD = /^(user(?:name)?|password)\s*(?:=|:\s)\s*(.*)$/i;
const FILE_BYTES_MAX = 8 * 1024;
const FORMS = 'write the password on one line, or the two lines username=NAME and password=PASSWORD';

/**
 * Reads the credentials `name` from `directory`. Call it for each new connection, so that a rotated password
 * needs no restart. Symbolic links are followed while they stay inside the directory, as the links of a
 * Kubernetes secret volume do.
 * @throws {Fault} `unavailable`, reason `credentials_unavailable`.
 */
export function readCredentials(directory: string | undefined, name: string): Credentials {
  const refuse = (why: string): Fault =>
    new Fault('unavailable', `cannot read the credentials "${name.slice(0, 128)}": ${why}`, {
      reason: 'credentials_unavailable',
    });
  if (!NAME.test(name))
    throw refuse('a name is 1 to 128 letters, digits, dots, dashes and underscores, not a path');
  if (directory === undefined)
    throw refuse('--credentials-dir is not set; set it or RINGWATCH_CREDENTIALS_DIR');
  const path = join(directory, name);
  const bytes = readInside(directory, path);
  if (typeof bytes === 'string') throw refuse(`${path} ${bytes}`);
  let text: string;
  try {
    text = decodeText(bytes, { source: path });
  } catch {
    throw refuse(`${path} is not UTF-8 text; save it as UTF-8`);
  }
  const credentials = parseJson(text.trim()) ?? parseLines(text);
  if (credentials === undefined) throw refuse(`${path} is empty or has an unknown form; ${FORMS}`);
  return credentials;
}

/** Returns the content of a file, or the reason why it cannot be used. */
function readInside(directory: string, path: string): Buffer | string {
  try {
    const target = realpathSync(path);
    const inside = relative(realpathSync(directory), target);
    if (inside.split(sep)[0] === '..' || isAbsolute(inside))
      return 'is a link that leaves the credentials directory; copy the file into the directory';
    const stats = statSync(target);
    if (!stats.isFile()) return 'is not a regular file';
    if (stats.size > FILE_BYTES_MAX) return `has ${stats.size} bytes (limit ${FILE_BYTES_MAX})`;
    return readFileSync(target);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    return code === 'ENOENT' ? 'does not exist; create the file' : `is not readable (${code})`;
  }
}

function parseJson(text: string): Credentials | undefined {
  if (!text.startsWith('{')) return undefined;
  try {
    return fromFields(Object.entries(JSON.parse(text) as object));
  } catch {
    return undefined; // A password may start with a brace.
  }
}

function parseLines(text: string): Credentials | undefined {
  const lines = text.split(/[\r\n]/).flatMap((line) => line.trim() || []);
  const [first = ''] = lines;
  if (lines.length === 1 && !FIELD.test(first))
    return /^\{\s*".*\}$/.test(first) ? undefined : { password: first };
  const fields = lines.filter((line) => !line.startsWith('#')).map((line) => FIELD.exec(line) ?? []);
  return fromFields(
    fields.map(([, field = '', value = '']) => [field, value.replace(/^(["'])(.*)\1$/, '$2')]),
  );
}

/** Returns undefined for an unknown or repeated field, or without a password. */
function fromFields(fields: readonly (readonly [string, unknown])[]): Credentials | undefined {
  const byName = new Map(
    fields.map(([name, value]) => [name.toLowerCase().replace(/^user$/, 'username'), value]),
  );
  const [username = '', password] = [byName.get('username'), byName.get('password')];
  const isExact = fields.length === (byName.has('username') ? 2 : 1);
  if (!isExact || typeof username !== 'string' || typeof password !== 'string' || password === '')
    return undefined;
  return { ...(username !== '' && { username }), password };
}
