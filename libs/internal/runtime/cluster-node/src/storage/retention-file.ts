/** Keeps the broker's history of retention settings in its data folder. */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { wallMsOf, type Clock, type Logger } from '@ringwatch/kernel';
import { replaceFile } from '@ringwatch/kernel/system';
import { RetentionHistory } from '@ringwatch/query';
import { z } from 'zod';
import type { SettingsHolder } from '../settings/settings-holder.ts';

const rule = z.object({ hosts: z.string(), keptMs: z.number() });
const restore = z.object({ backupMs: z.number(), startedMs: z.number() }).optional();
const epochs = z.array(z.object({ sinceMs: z.number(), rules: z.array(rule), restore }));

export interface RetentionFileOptions {
  readonly dataDir: string;
  readonly settings: Pick<SettingsHolder, 'retention' | 'onChange'>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Reads the history, and saves it after every change of a retention. A failure is logged and not fatal. */
export async function openRetentionHistory(options: RetentionFileOptions): Promise<RetentionHistory> {
  const { dataDir, settings, clock, logger } = options;
  const path = join(dataDir, 'retention.json');
  const warn = (error: unknown): undefined => {
    const message = 'cannot use the retention history; queries may not report ranges that expired earlier';
    logger.warn({ path, error: String(error) }, message);
  };
  const read = async () => epochs.parse(JSON.parse(await readFile(path, 'utf8')));
  let saved = Promise.resolve();
  const save = (): Promise<void> => {
    saved = saved.then(() => replaceFile(path, JSON.stringify(history.epochs))).catch(warn);
    return saved;
  };
  const history = new RetentionHistory(existsSync(path) ? await read().catch(warn) : [], save);
  const observe = (): void => {
    if (history.observe(settings.retention, wallMsOf(clock), clock.nowMs())) void save();
  };
  settings.onChange(observe);
  observe();
  await saved;
  return history;
}
