/** Chooses each setting of a start: its flag, else its variable, else the data folder's settings file. */
import { resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import {
  isSettingName,
  isVariableName,
  SETTING_FLAGS,
  SETTING_NAMES,
  type SettingName,
  type Settings,
  type StartFlags,
} from '../start-flags.ts';
import { readSettings } from './settings-file.ts';

const SETTING_VARIABLES: Readonly<Partial<Record<SettingName, string>>> = {
  redis: 'RINGWATCH_REDIS_URL',
  'config-redis-url': 'RINGWATCH_CONFIG_REDIS_URL',
  consul: 'RINGWATCH_CONSUL_URL',
  'alertmanager-url': 'RINGWATCH_ALERTMANAGER_URL',
  'webhook-url': 'RINGWATCH_WEBHOOK_URL',
  receivers: 'RINGWATCH_RECEIVERS',
  'prometheus-config': 'RINGWATCH_PROMETHEUS_CONFIG',
  scrape: 'RINGWATCH_SCRAPE',
};

/** The data folder follows these flags by itself, so a saved value would become outdated. */
const REMEMBERED: ReadonlySet<string> = new Set(['single', 'brokers', 'with-services']);
/** These belong to the CLI, or to one start. */
const UNSAVED_VARIABLES =
  /^RINGWATCH_(BROKER|GATEWAY|CERTIFICATES|TOKEN_FILE|CLI_ACCESS|CONFIG|RESTORE|JOIN_TOKEN|TEST_.*)$/;
const PATH_VARIABLES = /^RINGWATCH_.*_(FILE|DIR)$/;
const PATHS = ['receivers', 'prometheus-config'] as const;

/**
 * Returns the settings of the file that no flag or variable overrides.
 * @throws an error that names the invalid flag, or the file and its line.
 */
export function takeSavedSettings(flags: StartFlags, env: NodeJS.ProcessEnv, data: string): Settings {
  const { unset = [] } = flags;
  const unknown = unset.find((name) => !isSaved(name));
  const names = SETTING_NAMES.filter((name) => !REMEMBERED.has(name));
  if (unknown !== undefined)
    throw new Error(`--unset takes one of ${names.join(', ')} or a variable, got ${JSON.stringify(unknown)}`);
  const omitted = new Set([...unset, ...Object.keys(flags), ...Object.keys(readVariables(env))]);
  if (omitted.has('single') || omitted.has('brokers')) omitted.add('single').add('brokers');
  if (unset.includes('listen')) omitted.add('advertise');
  const saved = readSettings(data, (name) => !omitted.has(name));
  return withAbsolutePaths(saved, data);
}

/** Returns the settings that `--save` writes. @param flags include the saved settings and the variables. */
export function listSettingsToSave(flags: Settings, cwd: string): Settings {
  const kept = Object.entries(flags).filter(([name]) => isSaved(name));
  return withAbsolutePaths(Object.fromEntries(kept) as Settings, cwd);
}

/** Returns the settings of this start that the file lacks, or has with another value. */
export function listUnsavedSettings(given: Settings, data: string, cwd: string): string[] {
  const wanted = listSettingsToSave(given, cwd);
  const isEqual = ([name, value]: [string, unknown]): boolean => {
    try {
      const saved = readSettings(data, (candidate) => candidate === name);
      return isDeepStrictEqual(withAbsolutePaths(saved, data), { [name]: value });
    } catch {
      return false;
    }
  };
  return Object.entries(wanted).flatMap((entry) => (isEqual(entry) ? [] : [entry[0]]));
}

function isSaved(name: string): boolean {
  if (!isVariableName(name)) return isSettingName(name) && !REMEMBERED.has(name);
  if (name === 'RINGWATCH_HOLD_VERSION') return false;
  return !UNSAVED_VARIABLES.test(name) && !Object.values(SETTING_VARIABLES).includes(name);
}

/** An empty variable counts as unset. Commas separate the values of a repeatable flag. */
export function readVariables(env: NodeJS.ProcessEnv): Settings {
  const entries = SETTING_NAMES.flatMap((name) => {
    const text = env[SETTING_VARIABLES[name] ?? ''] ?? '';
    if (text === '') return [];
    const parts = text.split(',').map((part) => part.trim());
    return [[name, 'multiple' in SETTING_FLAGS[name] ? parts.filter(Boolean) : text] as const];
  });
  const others = Object.entries(env).filter(([name, text]) => isVariableName(name) && isSaved(name) && text);
  return Object.fromEntries([...entries, ...others]) as Settings;
}

function withAbsolutePaths(settings: Settings, base: string): Settings {
  const resolved = { ...settings };
  for (const name of PATHS) if (settings[name] !== undefined) resolved[name] = resolve(base, settings[name]);
  for (const [name, path] of Object.entries(settings))
    if (isVariableName(name) && PATH_VARIABLES.test(name)) resolved[name] = resolvePaths(base, String(path));
  return resolved;
}

/** Commas separate the paths of a repeatable flag. */
function resolvePaths(base: string, paths: string): string {
  return paths
    .split(',')
    .map((path) => resolve(base, path.trim()))
    .join(',');
}
