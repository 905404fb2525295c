/** Reads the file of `--config`: a YAML mapping whose keys are flag names without the leading dashes. */
import { open } from 'node:fs/promises';
import { Fault } from '@ringwatch/kernel';
import { decodeText } from '@ringwatch/kernel/text';
import { z } from 'zod';
import { describeConfig, type ConfigField, type ConfigSchema } from './config-field.ts';
import { readSources, splitList, type ConfigFile } from './config-source.ts';
import { nearestName } from './nearest-name.ts';
import type { Setting, SettingValue } from './yaml-settings.ts';

const FILE_BYTES_MAX = 256 * 1024;
const FAULTS_MAX = 20;
const KEY_CHARS_MAX = 48;
const FILE_FIELD = 'config';
const READ_ERRORS: Readonly<Record<string, string>> = {
  ENOENT: 'the file does not exist',
  EISDIR: 'it is a directory',
  EACCES: 'permission denied',
};
const BOOLEANS = new Map([
  ...['true', 'yes', 'on'].map((word) => [word, 'true'] as const),
  ...['false', 'no', 'off'].map((word) => [word, 'false'] as const),
]);

/** The field to spread into the schema of a process that calls {@link readConfigFile}. */
export function configFileFields() {
  return {
    [FILE_FIELD]: z
      .string()
      .min(1)
      .optional()
      .describe('YAML file whose keys are the flag names; flags and variables override it'),
  };
}

/** Reads the file that `--config` or `RINGWATCH_CONFIG` names, if any. Errors are returned in `faults`. */
export async function readConfigFile(
  schema: ConfigSchema,
  argv: readonly string[] = process.argv.slice(2),
  env: Readonly<Record<string, string | undefined>> = process.env,
): Promise<ConfigFile | undefined> {
  const fields = describeConfig(schema);
  const { values, help } = readSources(fields, argv, env);
  const path = values[FILE_FIELD];
  if (typeof path !== 'string' || path === '' || help) return undefined;
  let text: string;
  try {
    text = decodeText(await readBounded(path), { source: 'it' });
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException;
    const cause = error instanceof Fault ? error.detail : (READ_ERRORS[code] ?? message);
    const fault = `cannot read the configuration file ${path}: ${cause}`;
    return { entries: new Map(), faults: [fault] };
  }
  const { parseYamlSettings } = await import('./yaml-settings.ts');
  const { settings, errors } = parseYamlSettings(text);
  const { entries, faults } = matchFields(path, settings, fields);
  return {
    entries,
    faults: [...errors.map(({ line, message }) => `${path}:${line}: ${message}`), ...faults],
  };
}

/** The size is counted while reading, because a pipe has none. */
async function readBounded(path: string): Promise<Buffer> {
  const stream = (await open(path)).createReadStream({ end: FILE_BYTES_MAX });
  const bytes = Buffer.concat((await stream.toArray()) as Buffer[]);
  if (bytes.length > FILE_BYTES_MAX) throw new Error(`it exceeds the limit of ${FILE_BYTES_MAX} bytes`);
  return bytes;
}

function matchFields(path: string, settings: readonly Setting[], fields: readonly ConfigField[]): ConfigFile {
  const byKey = new Map(
    fields.filter(({ name }) => name !== FILE_FIELD).map((field) => [field.flag.slice(2), field]),
  );
  const entries = new Map<string, { texts: readonly string[]; origin: string }>();
  const firstLines = new Map<string, number>();
  const faults: string[] = [];
  for (const { key, line, value } of settings) {
    if (faults.length === FAULTS_MAX) {
      faults.push(`${path}:${line}: the rest of the file was not checked, after ${FAULTS_MAX} errors`);
      break;
    }
    const [field, origin] = [byKey.get(key), `${path}:${line}: ${key}`];
    if (field === undefined) faults.push(`${path}:${line}: ${unknownKey(key, [...byKey.keys()])}`);
    else if (firstLines.has(key)) faults.push(`${origin}: already set in line ${firstLines.get(key)}`);
    else {
      firstLines.set(key, line);
      const texts = textsOf(field, value);
      if (typeof texts === 'string') faults.push(`${origin}: ${texts}`);
      else if (texts.length > 0) entries.set(field.name, { texts, origin });
    }
  }
  return { entries, faults };
}

/** Shows only the leading name, because a mistyped line such as `token=abc: d` puts a value in the key. */
function unknownKey(key: string, known: readonly string[]): string {
  if (key === FILE_FIELD) return 'a configuration file cannot include another; remove the key "config"';
  const name = (/^[\w.-]*/.exec(key)?.[0] ?? '').slice(0, KEY_CHARS_MAX);
  const words = name
    .replace(/^(?:-+|RINGWATCH_|no-)/, '')
    .replaceAll(/(?<=[a-z])(?=[A-Z])/g, '-')
    .toLowerCase();
  return `unknown key "${name}${name === key ? '' : '…'}"; did you mean "${nearestName(words, known)}"?`;
}

/** Returns the value as flags would carry it (empty if unset), or an error message. */
function textsOf(field: ConfigField, value: SettingValue): readonly string[] | string {
  const isList = field.kind === 'list';
  switch (value.kind) {
    case 'invalid':
      return value.reason;
    case 'null':
      return [];
    case 'empty':
      // An empty `access:` must not turn authentication off silently.
      return isList ? [] : 'no value; add one, in quotes if it starts with "#" or "&", or remove the key';
    case 'scalar': {
      const [text = ''] = value.texts;
      if (field.kind === 'boolean') return [BOOLEANS.get(text.toLowerCase()) ?? text];
      return isList ? splitList(text) : [text];
    }
    case 'list':
      if (isList) return value.texts;
      return field.fileForm === 'list' ? [value.texts.join(',')] : 'expected a single value, not a list';
    case 'mapping':
      if (field.fileForm === 'mapping') return value.texts;
      return `expected ${isList ? 'a list' : 'a single value'}, not a mapping`;
  }
}
