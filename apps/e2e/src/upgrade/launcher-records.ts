/** Writes the launcher's records with a release's own functions. A running launcher would start an agent. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { FixtureId } from './fixture.ts';

/** The recorded start had this setting without `--save`. */
export const UNSAVED_SETTING = 'scrape';
const MODULES = 'libs/internal/operations/launcher/dist/folder';

export interface RecordOptions {
  readonly checkout: string;
  readonly data: string;
  /** A killed launcher leaves `running.json`. */
  readonly stop: FixtureId['stop'];
  readonly redisUrl: string | undefined;
}

interface RecordWriters {
  writeLastStart(options: object): Promise<void>;
  writeRunningRecord(data: string, record: object): Promise<void>;
}

export async function writeLauncherRecords({ checkout, data, stop, redisUrl }: RecordOptions): Promise<void> {
  const load = (file: string) =>
    import(pathToFileURL(join(checkout, MODULES, file)).href) as Promise<RecordWriters>;
  const lastStart = await load('last-start.js');
  await lastStart.writeLastStart({ data, redis: redisUrl, unsaved: [UNSAVED_SETTING] });
  if (stop === 'clean') return;
  const running = await load('running-record.js');
  await running.writeRunningRecord(data, {
    brokers: ['http://broker.invalid'],
    gateway: 'http://gateway.invalid',
    configSync: 'http://config-sync.invalid',
    receiversFile: '/srv/ringwatch/receivers.yml',
    skipsUnsupportedJobs: false,
    agent: '0 0',
  });
}
