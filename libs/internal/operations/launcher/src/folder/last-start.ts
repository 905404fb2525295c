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
/** Without these settings nobody is notified, so every later start warns too. */
const NOTIFYING = ['webhook-url', 'alertmanager-url', 'receivers'];

/** The servers are addresses without credentials. */
export interface LastStart extends Partial<Pick<StartOptions, 'redis' | 'configRedis' | 'consul'>> {
  /** The settings that a plain start would not repeat. */
  readonly unsaved: readonly string[];
  /** The settings of notifications that an earlier start had, and this start lacked. */
  readonly forgotten?: readonly string[];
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
    forgotten: listForgotten(options).filter((name) => NOTIFYING.includes(name)),
  };
  return replaceFile(join(data, FILE), `${JSON.stringify({ format: FORMAT, ...record })}\n`);
}

/** Returns a warning if this start lacks unsaved settings of an earlier start. Call it before the start. */
export function describeForgotten(options: StartOptions): string | undefined {
  const forgotten = listForgotten(options);
  if (forgotten.length === 0) return undefined;
  const names = forgotten.map(formatSettingName).join(', ');
  const remedy = 'to keep a setting, start with it and --save; to drop it, start with --unset NAME';
  return `an earlier start had ${names}, which this start lacks; ${remedy}`;
}

function listForgotten({ data, used = [], unset = [] }: StartOptions): string[] {
  const { unsaved = [], forgotten = [] } = readLastStart(data) ?? {};
  const explained = new Set([...used, ...unset, ...WARNED_ELSEWHERE]);
  return [...new Set([...unsaved, ...forgotten])].filter((name) => !explained.has(name));
}
