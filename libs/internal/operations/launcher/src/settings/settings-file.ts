/** The file `start.yml` of a data folder, and its secret values in `secrets/start.yml`. */
import { existsSync, mkdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { decodeText } from '@ringwatch/kernel/text';
import { replaceFile } from '@ringwatch/kernel/system';
import { parseBoolean, YamlTree, type Entry } from '@ringwatch/yaml-tree';
import {
  formatSettingName,
  isSettingName,
  isVariableName,
  SETTING_FLAGS,
  SETTING_NAMES,
  type Settings,
} from '../start-flags.ts';

const FILE = 'start.yml';
const BYTES_MAX = 1024 * 1024;
/** The value that refers to the file of secrets. */
const SECRET = '(secret)';
const HEADER = `# The flags of "ringwatch start" for this folder. A flag or a variable overrides its setting.
# A start that changes a setting rewrites this file. A value ${SECRET} is in secrets/${FILE}.
`;
const EXPECTED_NAMES = `${SETTING_NAMES.join(', ')}, or a variable that begins with RINGWATCH_`;
const SECRETS_HEADER = `# The secret values of ../${FILE}.\n`;
/** A URL has its credentials before an at sign, or in its query. */
const URL_WITH_SECRET = /:\/\/.*[@?]/s;
/** A number with its unit, or a switch. Any other value of a variable may be a credential. */
const PLAIN_VALUE = /^(\d{1,16}(\.\d+)? ?[a-z]{0,3}|true|false)$/i;

type Name = keyof Settings;
type Value = NonNullable<Settings[Name]>;

export function settingsFileIn(data: string): string {
  return join(data, FILE);
}

/**
 * @param isWanted only these settings are returned, so that the others need no secret.
 * @throws an error that names the file and the line.
 */
export function readSettings(data: string, isWanted: (name: Name) => boolean): Settings {
  const path = settingsFileIn(data);
  const wanted = [...readValues(path)].filter(([name]) => isWanted(name));
  const secrets = wanted.some(([, value]) => isReference(value))
    ? readValues(secretsFileIn(data))
    : undefined;
  const resolve = (name: Name): Value => {
    const secret = secrets?.get(name);
    if (secret !== undefined) return secret;
    throw new Error(
      `cannot read the setting ${name} of ${path}: ${secretsFileIn(data)} lacks its secret value. ` +
        `Restore that file, or give ${formatSettingName(name)} or --unset ${name}.`,
    );
  };
  const resolved = wanted.map(([name, value]) => [name, isReference(value) ? resolve(name) : value]);
  return Object.fromEntries(resolved) as Settings;
}

export async function writeSettings(data: string, settings: Settings): Promise<void> {
  const entries = Object.entries(settings) as [Name, Value][];
  const secrets = entries.filter(([name, value]) => isSecret(name, value));
  const secretsFile = secretsFileIn(data);
  if (secrets.length > 0) {
    mkdirSync(dirname(secretsFile), { recursive: true, mode: 0o700 });
    await replaceFile(secretsFile, SECRETS_HEADER + formatValues(secrets));
  }
  const shown = entries.map(([name, value]) => [name, isSecret(name, value) ? SECRET : value] as const);
  await replaceFile(settingsFileIn(data), HEADER + formatValues(shown));
  if (secrets.length === 0) rmSync(secretsFile, { force: true });
}

function secretsFileIn(data: string): string {
  return join(data, 'secrets', FILE);
}

/** The path of a webhook is often its only credential. */
function isSecret(name: Name, value: Value): boolean {
  if (isVariableName(name)) return /TOKEN|PASSWORD|SECRET/.test(name) || !PLAIN_VALUE.test(String(value));
  return name === 'webhook-url' || [value].flat().some((text) => URL_WITH_SECRET.test(String(text)));
}

function isReference(value: Value): boolean {
  return String(value) === SECRET;
}

/** JSON is valid YAML. */
function formatValues(entries: readonly (readonly [Name, Value])[]): string {
  return entries.map(([name, value]) => `${name}: ${JSON.stringify(value)}\n`).join('');
}

function readValues(path: string): Map<Name, Value> {
  const values = new Map<Name, Value>();
  if (!existsSync(path)) return values;
  const tree = new YamlTree(readText(path));
  const [root, second] = tree.roots;
  if (second !== undefined) tree.fail(second.line, 'the file has a second document; remove its line "---"');
  for (const [name, entry] of tree.fields(root, 'the file')) {
    if (!isSettingName(name) && !isVariableName(name))
      tree.fail(entry.line, `unknown setting ${JSON.stringify(name)}; expected ${EXPECTED_NAMES}`);
    else if (!tree.isEmpty(entry)) values.set(name, readValue(tree, name, entry));
  }
  const [error] = tree.errors;
  if (error !== undefined) throw new Error(`${path}:${error.line}: ${error.message}`);
  return values;
}

function readText(path: string): string {
  try {
    if (statSync(path).size > BYTES_MAX) throw new Error(`it exceeds the limit of ${BYTES_MAX} bytes`);
    return decodeText(readFileSync(path), { source: FILE });
  } catch (error) {
    throw new Error(`cannot read ${path}: ${(error as Error).message}`, { cause: error });
  }
}

function readValue(tree: YamlTree, name: Name, entry: Entry): Value {
  if (isVariableName(name)) {
    const text = tree.text(entry, name);
    // The apps read a switch in lower case only. A quoted value may be a token, and keeps its case.
    const isSwitch = /^(true|false)$/i.test(text) && tree.describe(entry).kind === 'other';
    return isSwitch ? text.toLowerCase() : text;
  }
  const flag = SETTING_FLAGS[name];
  if ('multiple' in flag) return tree.texts(entry, name);
  const text = tree.text(entry, name);
  if (flag.type === 'string') return text;
  const isOn = parseBoolean(text);
  if (isOn === undefined) tree.fail(entry.line, `${name} must be true or false`);
  return isOn ?? false;
}
