/**
 * Reads S3 keys from a file or from the environment, and from nowhere else. A file is an AWS credentials
 * file, a list of variables, a JSON object, or the CSV file of the AWS console. No error quotes its content.
 */
import { readFileSync, statSync } from 'node:fs';
import { Fault } from '@ringwatch/kernel';
import { decodeText } from '@ringwatch/kernel/text';
import { bucketUnavailable } from '../bucket-fault.ts';

export interface S3Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

type Field = readonly [name: string, value: unknown];

const FILE_BYTES_MAX = 64 * 1024;
/** By a field's name in lower case, without punctuation and without `aws`. */
const FIELDS = new Map<string, keyof S3Credentials>([
  ['accesskeyid', 'accessKeyId'],
  ['accesskey', 'accessKeyId'],
  ['secretaccesskey', 'secretAccessKey'],
  ['secretkey', 'secretAccessKey'],
  ['sessiontoken', 'sessionToken'],
]);
const SECTION = /^\[(?:profile\s)?([^\]]*)\]/;
const ASSIGNMENT = /^(?:export\s|set\s|\$env:)?([\w\s-]+)[=:](.*)$/i;
/** The last entry reads a file that mixes its separators. */
const SEPARATORS = [',', ';', '\t', ',;\t'];
const PRINTABLE = /^[!-~]+$/;
const FORM = 'write the lines aws_access_key_id=KEY and aws_secret_access_key=SECRET';

/** @throws {Fault} `unavailable` */
export function readS3Credentials(file: string | undefined, env: NodeJS.ProcessEnv = {}): S3Credentials {
  if (file === undefined) return readEnvironment(env);
  try {
    return parseS3Credentials(readText(file));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const unreadable = code === 'ENOENT' ? 'it does not exist; create it' : `${code}; check its permissions`;
    const problem = error instanceof Fault ? error.detail : unreadable;
    throw bucketUnavailable(`the credentials file ${file} is unusable: ${problem}`);
  }
}

/** @throws {Fault} `unavailable` */
export function parseS3Credentials(text: string): S3Credentials {
  const lines = text.split(/[\r\n]/).map((line) => line.trim());
  if (lines.some((line) => line.startsWith('{'))) return fromFields(parseJson(text));
  const content = lines.filter((line) => /^[^#;]/.test(line) && /\w/.test(line));
  return fromFields(parseCsv(content) ?? parseIni(content));
}

function readEnvironment(env: NodeJS.ProcessEnv): S3Credentials {
  const required = ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY'];
  if (required.some((name) => !env[name]?.trim()))
    throw bucketUnavailable(
      `there are no credentials; name a credentials file, or set ${required.join(' and ')}, or choose ` +
        'a role with --s3-credential-source (RINGWATCH_S3_CREDENTIAL_SOURCE)',
    );
  return fromFields([...required, 'AWS_SESSION_TOKEN'].map((name) => [name, env[name]?.trim()]));
}

function readText(file: string): string {
  const stats = statSync(file);
  if (!stats.isFile()) throw bucketUnavailable('it is not a regular file');
  if (stats.size > FILE_BYTES_MAX)
    throw bucketUnavailable(`it has ${stats.size} bytes (limit ${FILE_BYTES_MAX}); ${FORM}`);
  return decodeText(readFileSync(file), { source: 'it' });
}

/** The AWS CLI prints the keys inside `AccessKey` or `Credentials`. */
function parseJson(text: string): Field[] {
  try {
    return Object.entries(JSON.parse(text) as Record<string, unknown>).flatMap(([name, value]): Field[] =>
      value instanceof Object ? Object.entries(value) : [[name, value]],
    );
  } catch {
    throw bucketUnavailable(`it is not valid JSON; correct it, or ${FORM}`);
  }
}

/** Returns undefined if the lines have no table of keys. */
function parseCsv(lines: readonly string[]): Field[] | undefined {
  const tables = SEPARATORS.map((separators) => lines.map((line) => splitCells(line, separators)));
  return tables.map(readTable).find((fields) => fields.length > 0);
}

function readTable(rows: readonly (readonly string[])[]): Field[] {
  const header = rows.find((row) => row.filter((cell) => fieldOf(cell) !== undefined).length > 1);
  if (header === undefined) return [];
  const records = rows.slice(rows.indexOf(header) + 1).filter((row) => row.length === header.length);
  return records.flatMap((row) => header.map((name, i): Field => [name, row[i]]));
}

/** A separator inside the leading quotes of a cell is text. */
function splitCells(line: string, separators: string): string[] {
  const pattern = new RegExp(`[${separators}] *((?:"[^"]*")*[^${separators}]*)`, 'g');
  const cells = `${separators.charAt(0)}${line}`.matchAll(pattern);
  return Array.from(cells, ([, cell = '']) => unquote(cell));
}

/** Returns the keys of the profile `default`, or of the only profile that has keys. */
function parseIni(lines: readonly string[]): Field[] {
  const profiles = new Map<string, Field[]>();
  let profile = 'default';
  for (const line of lines) {
    profile = SECTION.exec(line)?.[1]?.trim() ?? profile;
    const [, name = '', value = ''] = ASSIGNMENT.exec(line) ?? [];
    if (fieldOf(name) === undefined) continue;
    profiles.getOrInsert(profile, []).push([name, unquote(value.trim().replace(/\s[#;].*/, ''))]);
  }
  if (profiles.size > 1 && !profiles.has('default'))
    throw bucketUnavailable(`it has ${profiles.size} profiles; name one of them [default]`);
  return profiles.get('default') ?? [...profiles.values()].flat();
}

function fromFields(fields: readonly Field[]): S3Credentials {
  const found: { -readonly [K in keyof S3Credentials]?: string } = {};
  for (const [name, value] of fields) {
    const field = fieldOf(name);
    if (field === undefined || typeof value !== 'string' || value === '') continue;
    if (!PRINTABLE.test(value))
      throw bucketUnavailable(`${field} has a space or a character outside ASCII; copy the value again`);
    if ((found[field] ?? value) !== value) throw bucketUnavailable(`${field} has two values; keep one`);
    found[field] = value;
  }
  const { accessKeyId, secretAccessKey } = found;
  if (accessKeyId === undefined || secretAccessKey === undefined)
    throw bucketUnavailable(`the access key or the secret key is missing; ${FORM}`);
  return { ...found, accessKeyId, secretAccessKey };
}

function fieldOf(name: string): keyof S3Credentials | undefined {
  const letters = name.toLowerCase().replaceAll(/[\s_-]/g, '');
  return FIELDS.get(letters.replace(/^aws/, ''));
}

function unquote(text: string): string {
  return text.trim().replace(/^(["'])(.*)\1$/, '$2');
}
