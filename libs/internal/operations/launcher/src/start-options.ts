/** Validates the flags, variables and saved settings of the launcher. */
import { join, resolve, sep } from 'node:path';
import { brokersIn, hasCluster } from './folder/data-folder.ts';
import { parseListenOption, type ListenOption } from './listen/listen-option.ts';
import { BROKERS_MAX } from './ports.ts';
import { ENCODE_LOGIN, urlRefusal, type ServerKind } from './servers/server-urls.ts';
import { chooseServicesMode } from './services/services-option.ts';
import type { ServicesMode } from './services/services-state.ts';
import {
  hasSavedSettings,
  listSettingsToSave,
  readVariables,
  SETTING_VARIABLES,
  takeSavedSettings,
} from './settings/choose-settings.ts';
import { describeTakenSettings } from './settings/save-settings.ts';
import { isSingleFolder } from './folder/single-marker.ts';
import {
  isVariableName,
  parseStartFlags,
  type SettingName,
  type Settings,
  type StartFlags,
} from './start-flags.ts';

export interface StartOptions {
  readonly brokers: number;
  /** Whether the apps share one process. */
  readonly single: boolean;
  /** Set if the launcher runs Redis and Consul itself. */
  readonly services?: ServicesMode | undefined;
  /** Set if the system accepts other machines. */
  readonly listen?: ListenOption | undefined;
  readonly demo: number;
  readonly portBase: number | undefined;
  readonly redis: string | undefined;
  /** The Redis for the copy of the configuration, if one is named. */
  readonly configRedis?: string | undefined;
  readonly consul: string | undefined;
  /** An absolute path. */
  readonly data: string;
  readonly alertmanagers: readonly string[];
  readonly webhooks: readonly string[];
  /** The absolute path of the receivers file. */
  readonly receivers?: string;
  /** An absolute path. */
  readonly prometheusConfig?: string;
  /** Each is `URL` or `JOB=URL`. */
  readonly scrape?: readonly string[];
  /** Each is `NAME=VALUE`. */
  readonly externalLabels?: readonly string[];
  readonly json?: boolean;
  /** The names of the settings that came from the data folder's file, if there are any. */
  readonly taken?: readonly string[];
  /** The saved variables that the environment lacks. */
  readonly variables?: NodeJS.ProcessEnv;
  /** The names of the settings that this start has or unsets, if there are any. */
  readonly named?: readonly string[];
  readonly replacesRedis?: boolean;
  /** The id of the cluster whose Redis databases this system takes over. */
  readonly takesOverRedis?: string;
  readonly holdsVersion?: boolean;
  /** True with `--save`, and false with `--no-save`. */
  readonly saves?: boolean;
  /** The new content of the settings file, if this start changes it. */
  readonly toSave?: Settings;
}

const BROKER_COUNTS = [1, 3, 5];
const BROKERS_DEFAULT = 3;

/**
 * @param env the variables of the apps. A start would save any other `RINGWATCH_` variable too.
 * @param cwd the folder that holds the default data folder, and against which `--data` is resolved.
 * @throws an error that names the invalid flag or variable.
 */
export function parseStartOptions(
  args: readonly string[],
  env: NodeJS.ProcessEnv,
  cwd: string,
): StartOptions | 'help' | 'version' {
  const flags = parseStartFlags(args);
  if (flags.help) return 'help';
  if (flags.version) return 'version';
  if (flags.save && flags['no-save']) throw new Error('--save contradicts --no-save. Omit one flag.');
  const saves = flags['no-save'] ? false : flags.save;
  const data = dataFolder(flags.data, cwd);
  const saved = takeSavedSettings(flags, env, data);
  const taken = Object.keys(saved);
  const variables = Object.fromEntries(taken.filter(isVariableName).map((name) => [name, saved[name]]));
  // A variable is saved as its flag, so it must be valid as one.
  const given = { ...readVariables(env), ...flags };
  const settings = { ...saved, ...listSettingsToSave(given, cwd) };
  const named = [...Object.keys(settings), ...(flags.unset ?? [])];
  const nameSource = (name: SettingName): string => {
    const variable = name in given && !(name in flags) ? SETTING_VARIABLES[name] : undefined;
    return variable ?? `--${name}`;
  };
  try {
    return {
      ...toOptions({ ...saved, ...given }, { ...env, ...variables }, { cwd, data, nameSource }),
      ...(taken.length > 0 && { taken, variables }),
      ...(named.length > 0 && { named }),
      ...(saves !== undefined && { saves }),
      ...(saves !== false && !hasSavedSettings(data, settings) && { toSave: settings }),
    };
  } catch (error) {
    if (taken.length === 0) throw error;
    throw new Error(`${(error as Error).message}\n${describeTakenSettings(data, taken)}`, { cause: error });
  }
}

interface Context {
  readonly cwd: string;
  readonly data: string;
  /** Returns the flag or the variable that has given a setting. */
  readonly nameSource: (name: SettingName) => string;
}

function toOptions(values: StartFlags, env: NodeJS.ProcessEnv, context: Context): StartOptions {
  const { cwd, data, nameSource } = context;
  const { receivers, scrape, 'prometheus-config': prometheusConfig } = values;
  const takesOverRedis = values['take-over-redis'] || env['RINGWATCH_TAKE_OVER_REDIS'];
  const urls = {
    redis: serverUrl('Redis', nameSource('redis'), values.redis),
    configRedis: serverUrl('Redis', nameSource('config-redis-url'), values['config-redis-url']),
    consul: serverUrl('Consul', nameSource('consul'), values.consul),
  };
  return {
    ...chooseLayout(values, data),
    services: chooseServicesMode(values['with-services'], data, urls),
    listen: parseListenOption(values, env),
    demo: integerIn('--demo', values.demo, 0, 1_000) ?? 0,
    portBase: integerIn('--port-base', values['port-base'], 1_024, 65_000),
    ...urls,
    data,
    ...(values['replace-redis'] === true && { replacesRedis: true }),
    ...(takesOverRedis && { takesOverRedis }),
    ...(values['hold-version'] === true && { holdsVersion: true }),
    ...(values.json === true && { json: true }),
    ...(receivers !== undefined && { receivers: resolve(cwd, receivers) }),
    ...(prometheusConfig !== undefined && { prometheusConfig: resolve(cwd, prometheusConfig) }),
    ...(scrape !== undefined && { scrape: httpUrls(nameSource('scrape'), scrape, /^[^=/]+=/) }),
    alertmanagers: httpUrls(nameSource('alertmanager-url'), values['alertmanager-url']),
    webhooks: httpUrls(nameSource('webhook-url'), values['webhook-url']),
  };
}

/** The message omits the URL, which may be secret. Commas are escaped, because they separate a variable. */
function httpUrls(source: string, given: readonly string[] = [], prefix = /^/): string[] {
  for (const url of given.map((text) => text.replace(prefix, ''))) {
    const hasScheme = /^https?:\/\//i.test(url);
    if (hasScheme && URL.canParse(url)) continue;
    const remedy = hasScheme && url.includes('@') ? `; ${ENCODE_LOGIN}` : '';
    throw new Error(`${source} takes an http:// or https:// URL${remedy}`);
  }
  return given.map((url) => url.replaceAll(',', '%2C'));
}

function integerIn(flag: string, text: string | undefined, min: number, max: number): number | undefined {
  if (text === undefined) return undefined;
  const value = Number(text);
  if (Number.isInteger(value) && value >= min && value <= max) return value;
  throw new Error(`${flag} takes ${min} to ${max}, got ${JSON.stringify(text)}`);
}

function dataFolder(given: string | undefined, cwd: string): string {
  // `--data "$UNSET"` would otherwise name the current folder.
  if (given === '') throw new Error('--data takes a folder, got an empty text');
  if (given !== undefined) return resolve(cwd, given);
  if (cwd.split(sep).includes('node_modules'))
    throw new Error(`${cwd} is inside node_modules, which npm may delete. Start elsewhere, or give --data.`);
  return join(cwd, '.ringwatch');
}

/** A folder keeps its layout until a flag changes it. */
function chooseLayout(
  flags: { readonly single?: boolean; readonly brokers?: string },
  data: string,
): Pick<StartOptions, 'brokers' | 'single'> {
  if (flags.single === true && (flags.brokers ?? '1') !== '1')
    throw new Error(
      `--single runs one broker, but --brokers is ${JSON.stringify(flags.brokers)}. Omit one flag.`,
    );
  if (flags.single === true) return { brokers: brokerCount('1', data), single: true };
  const brokers = brokerCount(flags.brokers, data);
  return { brokers, single: flags.brokers === undefined && brokers === 1 && isSingleFolder(data) };
}

/** Every broker that has data must be started, or the cluster could lack a quorum. */
function brokerCount(given: string | undefined, data: string): number {
  const withData = brokersIn(data, BROKERS_MAX);
  const least = BROKER_COUNTS.find((count) => count >= withData) ?? BROKERS_MAX;
  if (given === undefined) return hasCluster(data) ? least : Math.max(least, BROKERS_DEFAULT);
  const wanted = Number(given);
  if (!BROKER_COUNTS.includes(wanted))
    throw new Error(`--brokers takes 1, 3 or 5, got ${JSON.stringify(given)}`);
  if (wanted >= withData) return wanted;
  const remedy = `Start them with --brokers ${least}, or give --data another folder.`;
  throw new Error(`${data} has the data of ${withData} brokers. ${remedy}`);
}

function serverUrl(kind: ServerKind, source: string, url: string | undefined): string | undefined {
  const refusal = url === undefined ? undefined : urlRefusal(kind, url);
  if (refusal !== undefined) throw new Error(`${source}: ${refusal}`);
  return url;
}
