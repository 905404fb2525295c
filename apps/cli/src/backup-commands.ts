import process from 'node:process';
import type { Backup, ConfigurationFlags, RestoreResult, RestoreTarget, S3Flags } from '@ringwatch/backup';
import { quoteShell } from '@ringwatch/kernel/text';
import { exportRecoveryKey, hasCluster, readRecoveryKey } from '@ringwatch/launcher';
import { EXIT, Failure, plural } from '@ringwatch/operator-client';
import { Option, type Command } from 'commander';
import type { CommandContext } from './command-context.ts';
import {
  addIncrementalCommands,
  backUpIncrementally,
  SERVER_FILES_NOTICE,
  withS3Options,
  type IncrementalFlags,
} from './incremental-commands.ts';
import { findDataFolder } from './local-system.ts';
import { importedText, withFailures, rateOf } from './report-commands.ts';

const DATA_DEFAULT = '.ringwatch';
const OMISSION_NOTICE =
  'the backup omits settings, targets, receivers and secrets, which only a backup on the machine of ' +
  '"ringwatch start" has';

interface ServerFlags {
  readonly serverFiles?: boolean;
  readonly data?: string;
}

interface BackupFlags extends IncrementalFlags, ServerFlags {
  readonly incremental?: boolean;
  readonly hosts: string;
}

interface RestoreFlags extends ConfigurationFlags, S3Flags, ServerFlags {
  readonly id?: string;
  readonly only?: 'configuration' | 'dashboards';
  readonly adopt?: boolean;
  readonly force?: boolean;
  readonly rate?: string;
  readonly sameRedis?: boolean;
  readonly recoveryKey?: string;
}

/** Adds `store backup`, `store restore`, `store export-key` and `store backups`. */
export function addBackupCommands(store: Command, context: CommandContext): void {
  const { api, print } = context;
  const backupCommand = store
    .command('backup <folder>')
    .description("write history, configuration and the server's encrypted files to an empty folder")
    .option('--hosts <glob>', 'include only hosts that match', '*')
    .addOption(configSyncOption())
    .option('--no-configuration', 'leave the configuration out')
    .option('--incremental', 'add a backup to a folder or to s3://BUCKET/PREFIX, and copy only new blocks')
    .option('--keep <count>', 'with --incremental: prune afterwards, and keep this many of this cluster')
    .option('--expect-every <duration>', 'with --incremental: alert when backups at this interval stop')
    .option('--server-files', "fail unless the backup can include the server's files");
  withS3Options(backupCommand).action(async (folder: string) => {
    const flags = backupCommand.optsWithGlobals<BackupFlags>();
    checkBackupFlags(folder, flags);
    const { log, readServer, takeBackup } = await import('@ringwatch/backup');
    const request = { nearest: findDataFolder(flags.data), isRequired: flags.serverFiles === true };
    const wantsServer = request.isRequired || (flags.hosts === '*' && flags.configuration);
    const server = wantsServer ? await withFailures(readServer(api(), request)) : undefined;
    // A scheduled backup stays silent, because cron mails whatever a job writes.
    if (wantsServer && server === undefined && process.stderr.isTTY) log(OMISSION_NOTICE);
    if (flags.incremental === true) return backUpIncrementally(folder, { ...flags, server }, context);
    const backup = await withFailures(takeBackup(api(), folder, { ...flags, server, log }));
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
    .option('--id <id>', 'the incremental backup to restore; default: the newest')
    .addOption(
      new Option('--only <part>', 'restore no history: only the configuration, or only the dashboards')
        .choices(['configuration', 'dashboards'])
        .conflicts(['configuration', 'adopt', 'serverFiles']),
    )
    .option(
      '--server-files',
      'replace a lost server: restore it, with its secrets, into the fresh folder of --data',
    )
    .option('--recovery-key <file>', 'with --server-files: the file of "store export-key"');
  withS3Options(restoreCommand).action(async (folder: string) => {
    const flags = restoreCommand.optsWithGlobals<RestoreFlags>();
    const restored = await withFailures(restore(folder, flags, context));
    const history = flags.only === undefined ? restoredHistoryText(restored) : '';
    print(restored, history + restoredText(restored));
    if (restored.refused > 0 || restored.lacks.length > 0) process.exitCode = EXIT.failed;
  });

  addExportKeyCommand(store, context);
  addIncrementalCommands(store, context);
}

function addExportKeyCommand(store: Command, { print }: CommandContext): void {
  const command = store
    .command('export-key <file>')
    .description("write the recovery key, which opens the server's secrets in backups; - prints it");
  command.action(async (file: string) => {
    const data = findDataFolder(command.optsWithGlobals<ServerFlags>().data);
    if (data === undefined || !hasCluster(data)) {
      const remedy = 'run the command on the server, and name its data folder with --data';
      throw new Failure(`cannot export the recovery key: no data folder was found; ${remedy}`, EXIT.usage);
    }
    const target = file === '-' ? (key: string): void => print({ key }, key) : file;
    const { recipient } = await withFailures(exportRecoveryKey(data, target));
    if (file === '-') return;
    const advice = 'move it to another machine, and keep it apart from the backups';
    print({ file, recipient }, `wrote the recovery key of ${data} to ${file}; ${advice}\n`);
  });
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

async function restore(folder: string, flags: RestoreFlags, { api }: CommandContext): Promise<RestoreResult> {
  const rate = rateOf(flags.rate);
  const { serverFiles, recoveryKey } = flags;
  if (recoveryKey !== undefined && serverFiles !== true) {
    const remedy = 'add --server-files to replace a lost server, or omit the key to restore everything else';
    throw new Failure(`--recovery-key opens only the server's files; ${remedy}`, EXIT.usage);
  }
  const key = recoveryKey === undefined ? undefined : await readRecoveryKey(recoveryKey);
  const { log, restoreFrom } = await import('@ringwatch/backup');
  const launcher = [process.execPath, ...process.execArgv, process.argv[1] as string, 'start'];
  const target: RestoreTarget =
    serverFiles === true
      ? { kind: 'folder', data: flags.data ?? DATA_DEFAULT, launcher, key }
      : { kind: 'system', broker: connectForRestore(api) };
  return restoreFrom(folder, target, { ...flags, rate, log });
}

/** The credentials of a lost server are gone with its folder. */
function connectForRestore(api: CommandContext['api']): ReturnType<CommandContext['api']> {
  try {
    return api();
  } catch (error) {
    if (error instanceof Failure)
      error.message += '; to replace a lost server, add --server-files --recovery-key FILE';
    throw error;
  }
}

function configSyncOption(): Option {
  return new Option(
    '--config-sync <address>',
    'host:port of config-sync; default: as reported by the broker',
  );
}

function backupText({ reports, samples, files, parts, lacks }: Backup): string {
  const count = (part: 'hosts' | 'configuration' | 'silences' | 'retirements'): number =>
    (parts?.[part] ?? []).reduce((sum, { lines }) => sum + lines, 0);
  const stored = `${plural(reports, 'report')} in ${plural(files.length, 'file')}`;
  const hosts = plural(count('hosts'), 'host');
  const documents = plural(count('configuration'), 'configuration document');
  const silences = count('silences') === 0 ? '' : `, ${plural(count('silences'), 'silence')}`;
  const retirements = count('retirements') === 0 ? '' : `, ${plural(count('retirements'), 'retirement')}`;
  const server = parts?.secrets === undefined ? '' : `${SERVER_FILES_NOTICE}\n`;
  const verdict = lacks.length === 0 ? '' : 'the backup is incomplete: see "lacks" in backup.json\n';
  const series = samples === undefined ? '' : `, ${plural(samples, 'sample')}`;
  const hasRollups = [parts?.rollups, parts?.sampleRollups].some((part = []) => part.length > 0);
  const rollups = hasRollups ? ', hourly rollups' : '';
  return `${stored}${series}${rollups}, ${hosts}, ${documents}${silences}${retirements}\n${server}${verdict}`;
}

function restoredHistoryText(restored: RestoreResult): string {
  const { expired, expiredSamples = 0, rollupHosts = 0, refilled = 0 } = restored;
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
  ];
  return importedText(restored) + lines.map((line) => `${line}\n`).join('');
}

function restoredText(restored: RestoreResult): string {
  const { silences = 0, retirements = 0, configuration, warnings = [], lacks, server } = restored;
  const lines = [
    `${plural(configuration.restored.length, 'configuration document')} restored`,
    ...(silences > 0 ? [`${plural(silences, 'silence')} restored`] : []),
    ...(retirements > 0 ? [`${plural(retirements, 'retirement')} restored`] : []),
    ...configuration.kept.map((id) => `${id} exists with another value, which was kept`),
    ...warnings.map((warning) => `warning: ${warning}`),
    ...lacks,
  ];
  if (server !== undefined)
    lines.push(
      `${plural(server.files, 'file')} with the server's settings, targets, receivers and secrets restored`,
      `the server is stopped; start it with: ringwatch start --data ${quoteShell(server.data)}`,
    );
  return `${lines.join('\n')}\n`;
}
