/** The file with which a data folder remembers `start --with-services`. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { replaceFile } from '@ringwatch/kernel/system';

export const SERVICES_MODES = ['standalone', 'sentinel'] as const;
export type ServicesMode = (typeof SERVICES_MODES)[number];

/** A server's name also names its folder and its log. */
export const REDIS_NAMES = ['redis', 'redis-2', 'redis-3'];
export const SENTINEL_NAMES = ['sentinel', 'sentinel-2', 'sentinel-3'];

const FORMAT = 1;

export interface ServicesState {
  readonly mode: ServicesMode;
  /** The Redis server that was the primary at the last start. */
  readonly primary: string;
  /** The Redis servers by the ports in the Sentinels' files. Absent while those files do not apply. */
  readonly namesByPort?: Readonly<Record<string, string>>;
}

export function servicesPath(data: string, ...parts: string[]): string {
  return join(data, 'services', ...parts);
}

/** @throws if the file is invalid, because a guess could replace the primary's data with a stale copy. */
export function readServicesState(data: string): ServicesState | undefined {
  const path = servicesPath(data, 'state.json');
  if (!existsSync(path)) return undefined;
  const state = parseState(readFileSync(path, 'utf8'));
  if (state !== undefined) return state;
  const example = JSON.stringify({ format: FORMAT, mode: 'sentinel', primary: 'redis' });
  throw new Error(
    `cannot read ${path}: expected JSON such as ${example}. ` +
      'Correct the file, and name the Redis server that was the primary last.',
  );
}

export function writeServicesState(data: string, state: ServicesState): Promise<void> {
  return replaceFile(servicesPath(data, 'state.json'), `${JSON.stringify({ format: FORMAT, ...state })}\n`);
}

function parseState(text: string): ServicesState | undefined {
  try {
    const { format, ...state } = JSON.parse(text.trim()) as ServicesState & { readonly format: unknown };
    const names = [state.primary, ...Object.values(state.namesByPort ?? {})];
    const hasKnownNames = names.every((name) => REDIS_NAMES.includes(name));
    return format === FORMAT && SERVICES_MODES.includes(state.mode) && hasKnownNames ? state : undefined;
  } catch {
    return undefined;
  }
}
