/** Saves the settings of a start, and tells the user which settings it has read and written. */
import { toFault } from '@ringwatch/kernel';
import type { Settings } from '../start-flags.ts';
import { settingsFileIn, writeSettings } from './settings-file.ts';

/** The line omits the values, which may be secret. */
export function describeTakenSettings(data: string, names: readonly string[]): string {
  return `settings from ${settingsFileIn(data)}: ${names.join(', ')}; --unset NAME removes one`;
}

/**
 * Call it only while the apps hold their locks, so that a refused start changes nothing.
 * @returns the line for the user.
 */
export async function saveSettings(data: string, settings: Settings): Promise<string> {
  const path = settingsFileIn(data);
  try {
    await writeSettings(data, settings);
  } catch (error) {
    return `warning: cannot save the settings in ${path}: ${toFault(error).detail}`;
  }
  return `saved in ${path}: ${Object.keys(settings).join(', ') || 'no settings'}`;
}
