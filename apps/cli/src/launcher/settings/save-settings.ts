/** `start --save`, and the lines that tell the user which settings a start has read and written. */
import { toFault } from '@ringwatch/kernel';
import type { Settings } from '../start-flags.ts';
import { SETTING_VARIABLES } from './choose-settings.ts';
import { settingsFileIn, writeSettings } from './settings-file.ts';

/** The launcher tells the user to export these for the CLI. */
const CLI_VARIABLES = ['BROKER', 'GATEWAY', 'CONFIG_SYNC', 'CERTIFICATES', 'TOKEN_FILE'];
const IGNORED_VARIABLES = new Set([
  ...Object.values(SETTING_VARIABLES),
  ...CLI_VARIABLES.map((name) => `RINGWATCH_${name}`),
]);

/** The line omits the values, which may be secret. */
export function describeTakenSettings(data: string, names: readonly string[]): string {
  return `settings from ${settingsFileIn(data)}: ${names.join(', ')}`;
}

/**
 * Call it only while the apps hold their locks, so that a refused start changes nothing.
 * @returns the lines for the user.
 */
export async function saveSettings(data: string, settings: Settings, env: NodeJS.ProcessEnv): Promise<string[]> {
  const path = settingsFileIn(data);
  try {
    await writeSettings(data, settings);
  } catch (error) {
    return [`warning: cannot save the settings in ${path}: ${toFault(error).detail}`];
  }
  const saved = `saved in ${path}: ${Object.keys(settings).join(', ') || 'no settings'}`;
  const unsaved = Object.keys(env).filter(
    (name) => name.startsWith('RINGWATCH_') && env[name] !== '' && !IGNORED_VARIABLES.has(name),
  );
  if (unsaved.length === 0) return [saved];
  return [saved, `warning: --save omits ${unsaved.toSorted().join(', ')}; set these variables at each start`];
}
