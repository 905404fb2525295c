/** The file with which a data folder remembers its last successful start. It has no secrets. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { replaceFile } from '@ringwatch/kernel/system';
import { toAddress } from '../servers/server-urls.ts';
import { formatSettingName } from '../start-flags.ts';
import type { StartOptions } from '../start-options.ts';

const FILE = 'last-start.json';
const FORMAT = 1;
const WARNED_ELSEWHERE = ['redis', 'consul', 'listen'];

/** The servers are addresses without credentials. */
export interface LastStart extends Partial<Pick<StartOptions, 'redis' | 'configRedis' | 'consul'>> {
  /** The settings that a plain start would not repeat. */
  readonly unsaved: readonly string[];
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
  const { data, redis, configRedis, consul, unsaved = [] } = options;
  const record: LastStart = {
    redis: redis && toAddress(redis),
    configRedis: configRedis && toAddress(configRedis),
    consul: consul && toAddress(consul),
    unsaved,
  };
  return replaceFile(join(data, FILE), `${JSON.stringify({ format: FORMAT, ...record })}\n`);
}

/** Returns a warning if this start lacks unsaved settings of the last start. Call it before the start. */
export function describeForgotten({ data, used = [] }: StartOptions): string | undefined {
  const { unsaved = [] } = readLastStart(data) ?? {};
  const forgotten = unsaved.filter((name) => !used.includes(name) && !WARNED_ELSEWHERE.includes(name));
  if (forgotten.length === 0) return undefined;
  const names = forgotten.map(formatSettingName).join(', ');
  return `the last start had ${names}, which this start lacks; to keep a setting, start with it and --save`;
}
