import process from 'node:process';
import type { Backup, ConfigurationFlags, Restored } from '@ringwatch/backup';
import { EXIT, plural } from '@ringwatch/operator-client';
import { Option, type Command } from 'commander';
import type { CommandContext } from './command-context.ts';
import { importedText, withFailures, rateOf } from './report-commands.ts';

interface BackupFlags extends ConfigurationFlags {
  readonly hosts: string;
}

interface RestoreFlags extends ConfigurationFlags {
  readonly rate?: string;
  readonly sameRedis?: boolean;
}

/** Adds `store backup` and `store restore`. */
export function addBackupCommands(store: Command, { api, print }: CommandContext): void {
  store
    .command('backup <folder>')
    .description('write reports, samples, hourly rollups, hosts and configuration to an empty folder')
    .option('--hosts <glob>', 'include only hosts that match', '*')
    .addOption(configSyncOption())
    .option('--no-configuration', 'leave the configuration out')
    .action(async (folder: string, flags: BackupFlags) => {
      const { log, takeBackup } = await import('@ringwatch/backup');
      const backup = await withFailures(takeBackup(api(), folder, { ...flags, log }));
      print(backup, backupText(backup));
      if (backup.lacks.length > 0) process.exitCode = EXIT.failed;
    });

  store
    .command('restore <folder>')
    .description('verify a backup and restore it; an interrupted restore can be repeated')
    .option('--rate <reports>', 'maximum reports per second')
    .addOption(configSyncOption())
    .option('--no-configuration', 'do not restore the configuration')
    .option('--same-redis', 'also restore storage clusters into a system that uses Redis')
    .action(async (folder: string, flags: RestoreFlags) => {
      const { send, log, restoreBackup } = await import('@ringwatch/backup');
      const [broker, rate] = [api(), rateOf(flags.rate)];
      const restored = await withFailures(
        restoreBackup(broker, folder, { ...flags, log, send: (pages) => send(broker, pages, rate) }),
      );
      print(restored, restoredText(restored));
      if (restored.refused > 0 || restored.lacks.length > 0) process.exitCode = EXIT.failed;
    });
}

function configSyncOption(): Option {
  return new Option(
    '--config-sync <address>',
    'host:port of config-sync; default: as reported by the broker',
  );
}

function backupText({ reports, samples, files, parts, lacks }: Backup): string {
  const count = (part: 'hosts' | 'configuration'): number =>
    (parts?.[part] ?? []).reduce((sum, { lines }) => sum + lines, 0);
  const stored = `${plural(reports, 'report')} in ${plural(files.length, 'file')}`;
  const hosts = plural(count('hosts'), 'host');
  const documents = plural(count('configuration'), 'configuration document');
  const verdict = lacks.length === 0 ? '' : 'the backup is incomplete: see "lacks" in backup.json\n';
  const series = samples === undefined ? '' : `, ${plural(samples, 'sample')}`;
  const hasRollups = [parts?.rollups, parts?.sampleRollups].some((part = []) => part.length > 0);
  return `${stored}${series}${hasRollups ? ', hourly rollups' : ''}, ${hosts}, ${documents}\n${verdict}`;
}

function restoredText(restored: Restored): string {
  const { expired, expiredSamples = 0, rollupHosts = 0, configuration, lacks } = restored;
  const fate = rollupHosts > 0 ? 'kept only as hourly rollups' : 'skipped';
  const lines = [
    ...(expired > 0 ? [`${plural(expired, 'expired report')} kept only as hourly rollups`] : []),
    ...(expiredSamples > 0 ? [`${plural(expiredSamples, 'expired sample')} ${fate}`] : []),
    ...(rollupHosts > 0
      ? [`hourly rollups of the imported series of ${plural(rollupHosts, 'host')} restored`]
      : []),
    `${plural(configuration.restored.length, 'configuration document')} restored`,
    ...configuration.kept.map((id) => `${id} exists with another value, which was kept`),
    ...lacks,
  ];
  return `${importedText(restored)}${lines.join('\n')}\n`;
}
