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

export const SETTING_VARIABLES: Readonly<Partial<Record<SettingName, string>>> = {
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
const LAYOUT: ReadonlySet<string> = new Set(['single', 'brokers', 'with-services']);
/** The CLI's credentials, a file that the launcher ignores, and the settings of a single start. */
const UNSAVED =
  /^(demo|RINGWATCH_(CERTIFICATES|TOKEN_FILE|CONFIG|RESTORE|HOLD_VERSION|TAKE_OVER_REDIS|DEMO.*))$/;
const PATH_VARIABLES = /^RINGWATCH_.*_(FILE|DIR)$/;
/** These name a file too, except for the value `config` of `RINGWATCH_ACCESS`. */
const OTHER_PATH_VARIABLES = /^RINGWATCH_(ACCESS|ALERTING_CONFIG|AUTHORITY|SESSION_KEYS)$/;
const PATHS = ['receivers', 'prometheus-config'] as const;

/**
 * Returns the settings of the file that no flag or variable overrides.
 * @throws an error that names the invalid flag, or the file and its line.
 */
export function takeSavedSettings(flags: StartFlags, env: NodeJS.ProcessEnv, data: string): Settings {
  const { unset = [] } = flags;
  // An existing file may have demo hosts, which no start takes.
  const unknown = unset.find((name) => !isSaved(name) && name !== 'demo');
  const names = SETTING_NAMES.filter(isSaved);
  if (unknown !== undefined)
    throw new Error(`--unset takes one of ${names.join(', ')} or a variable, got ${JSON.stringify(unknown)}`);
  const omitted = new Set(['demo', ...unset, ...Object.keys(flags), ...Object.keys(readVariables(env))]);
  if (omitted.has('single') || omitted.has('brokers')) omitted.add('single').add('brokers');
  if (unset.includes('listen')) omitted.add('advertise');
  const saved = readSettings(data, (name) => !omitted.has(name));
  return withAbsolutePaths(saved, data);
}

/** Returns the flags and variables that a start saves, with paths that hold in any working directory. */
export function listSettingsToSave(given: Settings, cwd: string): Settings {
  const kept = Object.entries(given).filter(([name]) => isSaved(name));
  const settings = withAbsolutePaths(Object.fromEntries(kept) as Settings, cwd);
  for (const [name, path] of Object.entries(settings)) {
    const isPath = isVariableName(name) && OTHER_PATH_VARIABLES.test(name) && path !== 'config';
    if (isPath) settings[name] = resolve(cwd, String(path));
  }
  return settings;
}

/** Returns whether the file has exactly these settings. A file that lacks one of its secrets does not. */
export function hasSavedSettings(data: string, settings: Settings): boolean {
  try {
    const saved = readSettings(data, () => true);
    return isDeepStrictEqual(withAbsolutePaths(saved, data), settings);
  } catch {
    return false;
  }
}

export function isSaved(name: string): boolean {
  if (UNSAVED.test(name)) return false;
  if (isVariableName(name)) return !Object.values(SETTING_VARIABLES).includes(name);
  return isSettingName(name) && !LAYOUT.has(name);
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
