/** The file with which a data folder remembers its last successful start. It has no secrets. */
import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { replaceFile } from '@ringwatch/kernel/system';
import { toAddress } from '../servers/server-urls.ts';
import { isSaved } from '../settings/choose-settings.ts';
import { formatSettingName } from '../start-flags.ts';
import type { StartOptions } from '../start-options.ts';
import { readClusterId } from './data-folder.ts';

const FILE = 'last-start.json';
const FORMAT = 1;
const WARNED_ELSEWHERE = ['redis', 'consul', 'listen'];
const NOTIFYING = ['webhook-url', 'alertmanager-url', 'receivers'];

/** The servers are addresses without credentials. */
export interface LastStart extends Partial<Pick<StartOptions, 'redis' | 'configRedis' | 'consul'>> {
  /** Settings that are not in the settings file. Only a release that saves on request lists any. */
  readonly unsaved: readonly string[];
  /** The unsaved settings of notifications that such a release had before its last start. */
  readonly forgotten?: readonly string[];
  /** The location of the folder. A copy keeps that of its original, while the original exists. */
  readonly origin?: Origin;
}

interface Origin {
  readonly host: string;
  readonly path: string;
}

/** Returns the folder that `data` was copied from. One on another machine may have been moved instead. */
export function findOriginal(data: string): (Origin & { readonly isRemote: boolean }) | undefined {
  const { origin } = readLastStart(data) ?? {};
  if (origin === undefined) return undefined;
  if (origin.host !== hostname()) return { ...origin, isRemote: true };
  if (!existsSync(origin.path) || readClusterId(origin.path) !== readClusterId(data)) return undefined;
  const [theirs, own] = [statSync(origin.path), statSync(data)];
  return theirs.dev === own.dev && theirs.ino === own.ino ? undefined : { ...origin, isRemote: false };
}

/** The brokers keep their own record of the store, so an unreadable file counts as absent. */
export function readLastStart(data: string): LastStart | undefined {
  try {
    const record = JSON.parse(readFileSync(join(data, FILE), 'utf8')) as LastStart & { format: unknown };
    return record.format === FORMAT && Array.isArray(record.unsaved) ? record : undefined;
  } catch {
    return undefined;
  }
}

export function writeLastStart(options: StartOptions): Promise<void> {
  const { data, redis, configRedis, consul } = options;
  const original = findOriginal(data);
  const path = original?.isRemote === false ? original.path : realpathSync(data);
  const record: LastStart = {
    redis: redis && toAddress(redis),
    configRedis: configRedis && toAddress(configRedis),
    consul: consul && toAddress(consul),
    unsaved: [],
    origin: { host: hostname(), path },
  };
  return replaceFile(join(data, FILE), `${JSON.stringify({ format: FORMAT, ...record })}\n`);
}

/** Returns a warning if this start lacks unsaved settings of the last start. Call it before the start. */
export function describeForgotten({ data, named = [] }: StartOptions): string | undefined {
  const { unsaved = [], forgotten = [] } = readLastStart(data) ?? {};
  const explained = new Set([...named, ...WARNED_ELSEWHERE]);
  const lacking = [...new Set([...unsaved, ...forgotten]).difference(explained)].filter(isSaved);
  if (lacking.length === 0) return undefined;
  const names = lacking.map(formatSettingName).join(', ');
  return `an earlier start had ${names}, which this start lacks; to keep a setting, start with it once`;
}

/** @throws an error with the remedy if this start would end notifications that the last start has sent. */
export function checkUnsavedReceivers({ data, named = [] }: StartOptions): void {
  const { unsaved = [] } = readLastStart(data) ?? {};
  const lacking = unsaved.filter((name) => NOTIFYING.includes(name) && !named.includes(name));
  if (lacking.length === 0) return;
  const names = lacking.map(formatSettingName).join(', ');
  const unset = lacking.map((name) => `--unset ${name}`).join(' ');
  throw new Error(
    `cannot start without ${names}: the last start sent alerts there, and its release did not save that. ` +
      `Start once with the setting, or with ${unset}`,
  );
}
