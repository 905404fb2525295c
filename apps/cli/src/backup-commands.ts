import process from 'node:process';
import type {
  Backup,
  ConfigurationFlags,
  Imported,
  Restored,
  RestoredIncremental,
  S3Flags,
} from '@ringwatch/backup';
import { EXIT, Failure, plural, type BrokerApi } from '@ringwatch/operator-client';
import { Option, type Command } from 'commander';
import type { CommandContext } from './command-context.ts';
import {
  addIncrementalCommands,
  backUpIncrementally,
  withS3Options,
  type IncrementalFlags,
} from './incremental-commands.ts';
import { importedText, withFailures, rateOf } from './report-commands.ts';

interface BackupFlags extends IncrementalFlags {
  readonly incremental?: boolean;
  readonly hosts: string;
}

interface RestoreFlags extends ConfigurationFlags, S3Flags {
  readonly id?: string;
  readonly adopt?: boolean;
  readonly force?: boolean;
  readonly rate?: string;
  readonly sameRedis?: boolean;
}

/** Adds `store backup`, `store restore` and `store backups`. */
export function addBackupCommands(store: Command, context: CommandContext): void {
  const { api, print } = context;
  const backupCommand = store
    .command('backup <folder>')
    .description('write history, hosts, configuration and silences to an empty folder')
    .option('--hosts <glob>', 'include only hosts that match', '*')
    .addOption(configSyncOption())
    .option('--no-configuration', 'leave the configuration out')
    .option('--incremental', 'add a backup to a folder or to s3://BUCKET/PREFIX, and copy only new blocks')
    .option('--keep <count>', 'with --incremental: prune afterwards, and keep this many of this cluster')
    .option('--expect-every <duration>', 'with --incremental: alert when backups at this interval stop');
  withS3Options(backupCommand).action(async (folder: string, flags: BackupFlags) => {
    checkBackupFlags(folder, flags);
    if (flags.incremental === true) return backUpIncrementally(folder, flags, context);
    const { log, takeBackup } = await import('@ringwatch/backup');
    const backup = await withFailures(takeBackup(api(), folder, { ...flags, log }));
    print(backup, backupText(backup));
    if (backup.lacks.length > 0) process.exitCode = EXIT.failed;
  });

  const restoreCommand = store
    .command('restore <folder>')
    .description('verify a backup and restore it; an interrupted restore can be repeated')
    .option('--rate <reports>', 'maximum reports per second')
    .addOption(configSyncOption())
    .option('--no-configuration', 'do not restore the configuration')
    .option('--same-redis', 'also restore storage clusters into a system that uses Redis')
    .option('--adopt', "take over the history in the original's buckets; it must have stopped for good")
    .option('--force', 'with --adopt: adopt although the original still runs; it loses history')
    .option('--id <id>', 'the incremental backup to restore; default: the newest');
  withS3Options(restoreCommand).action(async (folder: string, flags: RestoreFlags) => {
    const restored = await withFailures(restore(api(), folder, flags));
    print(restored, restoredText(restored));
    if (restored.refused > 0 || restored.lacks.length > 0) process.exitCode = EXIT.failed;
  });

  addIncrementalCommands(store, context);
}

function checkBackupFlags(
  folder: string,
  { incremental = false, hosts, keep, expectEvery }: BackupFlags,
): void {
  if (incremental && hosts !== '*')
    throw new Failure('an incremental backup has all hosts; omit --hosts or --incremental', EXIT.usage);
  if (!incremental && (keep !== undefined || expectEvery !== undefined || folder.startsWith('s3://')))
    throw new Failure('--keep, --expect-every and a destination in S3 need --incremental', EXIT.usage);
}

async function restore(broker: BrokerApi, folder: string, flags: RestoreFlags): Promise<Restored> {
  const rate = rateOf(flags.rate);
  const library = await import('@ringwatch/backup');
  const send = (pages: AsyncIterable<readonly unknown[]>): Promise<Imported> =>
    library.send(broker, pages, rate);
  const options = { ...flags, log: library.log, send };
  if (flags.id === undefined && !library.isIncremental(folder))
    return library.restoreBackup(broker, folder, options);
  return library.withRepository(folder, flags, (repository) =>
    library.restoreIncremental(broker, repository, options),
  );
}

function configSyncOption(): Option {
  return new Option(
    '--config-sync <address>',
    'host:port of config-sync; default: as reported by the broker',
  );
}

function backupText({ reports, samples, files, parts, lacks }: Backup): string {
  const count = (part: 'hosts' | 'configuration' | 'silences'): number =>
    (parts?.[part] ?? []).reduce((sum, { lines }) => sum + lines, 0);
  const stored = `${plural(reports, 'report')} in ${plural(files.length, 'file')}`;
  const hosts = plural(count('hosts'), 'host');
  const documents = plural(count('configuration'), 'configuration document');
  const silences = count('silences') === 0 ? '' : `, ${plural(count('silences'), 'silence')}`;
  const verdict = lacks.length === 0 ? '' : 'the backup is incomplete: see "lacks" in backup.json\n';
  const series = samples === undefined ? '' : `, ${plural(samples, 'sample')}`;
  const hasRollups = [parts?.rollups, parts?.sampleRollups].some((part = []) => part.length > 0);
  const rollups = hasRollups ? ', hourly rollups' : '';
  return `${stored}${series}${rollups}, ${hosts}, ${documents}${silences}\n${verdict}`;
}

function restoredText(restored: Restored & Partial<RestoredIncremental>): string {
  const { expired, expiredSamples = 0, rollupHosts = 0, silences = 0, configuration, lacks } = restored;
  const { refilled = 0, warnings = [] } = restored;
  const fate = rollupHosts > 0 ? 'kept only as hourly rollups' : 'skipped';
  const outcomes = Object.entries(restored.blocks ?? {}).filter(([, count]) => count > 0);
  const blocks = outcomes.map(([outcome, count]) => `${plural(count, 'block')} ${outcome}`);
  const lines = [
    ...(restored.id === undefined ? [] : [`backup ${restored.id}: ${blocks.join(', ') || 'no blocks'}`]),
    ...(refilled > 0 ? [`${plural(refilled, 'deleted value')} restored into existing reports`] : []),
    ...(expired > 0 ? [`${plural(expired, 'expired report')} kept only as hourly rollups`] : []),
    ...(expiredSamples > 0 ? [`${plural(expiredSamples, 'expired sample')} ${fate}`] : []),
    ...(rollupHosts > 0
      ? [`hourly rollups of the imported series of ${plural(rollupHosts, 'host')} restored`]
      : []),
    `${plural(configuration.restored.length, 'configuration document')} restored`,
    ...(silences > 0 ? [`${plural(silences, 'silence')} restored`] : []),
    ...configuration.kept.map((id) => `${id} exists with another value, which was kept`),
    ...warnings.map((warning) => `warning: ${warning}`),
    ...lacks,
  ];
  return `${importedText(restored)}${lines.join('\n')}\n`;
}
