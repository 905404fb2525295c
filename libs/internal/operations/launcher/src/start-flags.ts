/** The flags of the launcher. */
import { parseArgs } from 'node:util';
import { withDefaultServicesMode } from './services/services-option.ts';

/** The flags that the settings file may hold. */
export const SETTING_FLAGS = {
  'port-base': { type: 'string' },
  brokers: { type: 'string' },
  single: { type: 'boolean' },
  'with-services': { type: 'string' },
  listen: { type: 'string' },
  advertise: { type: 'string' },
  demo: { type: 'string' },
  redis: { type: 'string' },
  'config-redis-url': { type: 'string' },
  consul: { type: 'string' },
  'alertmanager-url': { type: 'string', multiple: true },
  'webhook-url': { type: 'string', multiple: true },
  receivers: { type: 'string' },
  'prometheus-config': { type: 'string' },
  scrape: { type: 'string', multiple: true },
} as const;

export const START_OPTIONS = {
  ...SETTING_FLAGS,
  data: { type: 'string' },
  save: { type: 'boolean' },
  'no-save': { type: 'boolean' },
  unset: { type: 'string', multiple: true },
  'replace-redis': { type: 'boolean' },
  'take-over-redis': { type: 'string' },
  'hold-version': { type: 'boolean' },
  json: { type: 'boolean' },
  help: { type: 'boolean', short: 'h' },
  version: { type: 'boolean' },
} as const;

export type StartFlags = ReturnType<typeof parseArgs<{ options: typeof START_OPTIONS }>>['values'];
export type SettingName = keyof typeof SETTING_FLAGS;
/** A variable of the processes, which has no flag of the launcher. */
export type VariableName = `RINGWATCH_${string}`;
export type Settings = Pick<StartFlags, SettingName> & Partial<Record<VariableName, string>>;

export const SETTING_NAMES = Object.keys(SETTING_FLAGS) as SettingName[];

export function isSettingName(name: string): name is SettingName {
  return Object.hasOwn(SETTING_FLAGS, name);
}

export function isVariableName(name: string): name is VariableName {
  return /^RINGWATCH_[A-Z\d_]+$/.test(name);
}

export function formatSettingName(name: string): string {
  return isVariableName(name) ? name : `--${name}`;
}

export function parseStartFlags(args: readonly string[]): StartFlags {
  return parseArgs({ args: withDefaultServicesMode(args), options: START_OPTIONS }).values;
}
