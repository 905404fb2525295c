/** The commands and options of incremental backups. */
import process from 'node:process';
import type { BackupSummary, ConfigurationFlags, Pruned, S3Flags, ServerCopy } from '@ringwatch/backup';
import { parseDuration } from '@ringwatch/kernel';
import { readRecoveryKey } from '@ringwatch/launcher';
import {
  asLines,
  BackupRoutes,
  EXIT,
  Failure,
  formatBytes,
  plural,
  shortId,
} from '@ringwatch/operator-client';
import { S3_CREDENTIAL_SOURCES, s3Variables } from '@ringwatch/service';
import { Option, type Command } from 'commander';
import { table } from './cluster-view.ts';
import type { CommandContext } from './command-context.ts';
import { confirmRemoval, type DeletionFlags } from './confirm.ts';
import { withFailures } from './report-commands.ts';

export interface IncrementalFlags extends ConfigurationFlags, S3Flags {
  readonly expectEvery?: string;
  readonly keep?: string;
}

interface VerifyFlags extends S3Flags {
  readonly id?: string;
  readonly recoveryKey?: string;
}

interface PruneFlags extends S3Flags {
  readonly keep: string;
  readonly cluster?: string;
  readonly dryRun?: boolean;
}

export const SERVER_FILES_NOTICE =
  "the backup has the server's settings, targets, receivers and secrets, encrypted for its recovery key";

export function withS3Options(command: Command): Command {
  const endpoint = new Option('--s3-endpoint <url>', 'the server of a destination s3://BUCKET/PREFIX');
  const region = new Option('--s3-region <name>', 'the region of the S3 bucket');
  const keys = new Option(
    '--s3-credentials-file <path>',
    'the S3 keys; default: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY',
  );
  const source = new Option(
    '--s3-credential-source <name>',
    'the source of the keys without a file; default: variables',
  );
  const addressing = new Option('--s3-addressing <style>', 'the place of the bucket in a URL; default: path');
  return command
    .setOptionValue('s3Variables', s3Variables())
    .addOption(endpoint.env('RINGWATCH_S3_ENDPOINT'))
    .addOption(region.env('RINGWATCH_S3_REGION'))
    .addOption(addressing.choices(['path', 'virtual-host']).env('RINGWATCH_S3_ADDRESSING'))
    .addOption(keys.env('RINGWATCH_S3_CREDENTIALS_FILE'))
    .addOption(source.choices(S3_CREDENTIAL_SOURCES).env('RINGWATCH_S3_CREDENTIAL_SOURCE'));
}

export async function backUpIncrementally(
  destination: string,
  flags: IncrementalFlags & { readonly server: ServerCopy | undefined },
  { api, print }: CommandContext,
): Promise<void> {
  const everyMs = flags.expectEvery === undefined ? undefined : parseInterval(flags.expectEvery);
  const keep = flags.keep === undefined ? undefined : parseKeep(flags.keep);
  const { log, pruneBackups, takeIncremental, withRepository } = await import('@ringwatch/backup');
  const done = withRepository(destination, flags, async (repository) => {
    const backup = await takeIncremental(api(), repository, { ...flags, everyMs, log });
    const pruned =
      keep === undefined ? undefined : await pruneBackups(repository, keep, false, backup.clusterId);
    print({ ...backup, pruned }, summaryText(backup) + (pruned ? prunedText(pruned, false) : ''));
    if (backup.lacks.length > 0) process.exitCode = EXIT.failed;
  });
  await withFailures(done);
}

/** Adds `store backups`. */
export function addIncrementalCommands(store: Command, { api, print }: CommandContext): void {
  const backups = store.command('backups').description('list, verify, prune and delete incremental backups');
  withS3Options(backups.command('list <destination>'))
    .description('list the backups, oldest first')
    .action(async (destination: string, flags: S3Flags) => {
      const { listBackups, withRepository } = await import('@ringwatch/backup');
      const listed = await withFailures(withRepository(destination, flags, listBackups));
      print(listed, listingText(listed.backups) + asLines(listed.problems));
      if (listed.problems.length > 0) process.exitCode = EXIT.failed;
    });

  withS3Options(backups.command('verify <destination>'))
    .description(`check every byte of the backups, and exit with ${EXIT.failed} if any is corrupt`)
    .option('--id <id>', 'verify only this backup')
    .option('--recovery-key <file>', "also check that this key opens the server's files")
    .action(async (destination: string, flags: VerifyFlags) => {
      const key = flags.recoveryKey === undefined ? undefined : await readRecoveryKey(flags.recoveryKey);
      const { log, verifyBackups, withRepository } = await import('@ringwatch/backup');
      const verified = withRepository(destination, flags, (repository) =>
        verifyBackups(repository, flags.id, log, key),
      );
      const results = await withFailures(verified);
      const lines = results.flatMap(({ id, problems }) =>
        problems.length === 0 ? [`${id}: intact`] : problems.map((problem) => `${id}: ${problem}`),
      );
      const isIntact = results.every(({ problems }) => problems.length === 0);
      if (!isIntact) lines.push('delete any corrupt file, and take a new backup');
      print({ backups: results }, asLines(lines));
      if (!isIntact) process.exitCode = EXIT.failed;
    });

  withS3Options(backups.command('prune <destination>'))
    .description('delete old backups of one cluster, and the blocks that no other backup needs')
    .requiredOption('--keep <count>', 'the number of newest backups to keep; 0 needs --cluster')
    .option('--cluster <id>', 'the cluster whose backups are pruned; default: that of the newest backup')
    .option('--dry-run', 'only show what would be deleted')
    .action(async (destination: string, flags: PruneFlags) => {
      const { cluster, dryRun = false } = flags;
      const givesUpCluster = cluster !== undefined && flags.keep === '0';
      const keep = givesUpCluster ? 0 : parseKeep(flags.keep);
      const { pruneBackups, resolveCluster, withRepository } = await import('@ringwatch/backup');
      const pruning = withRepository(destination, flags, async (repository) => {
        const clusterId = cluster === undefined ? undefined : await resolveCluster(repository, cluster);
        return pruneBackups(repository, keep, dryRun, clusterId);
      });
      const pruned = await withFailures(pruning);
      print(pruned, prunedText(pruned, dryRun));
    });

  withS3Options(backups.command('delete <destination> <ids...>'))
    .description(
      "delete backups by id, after a preview and a confirmation; a cluster's last complete one stays",
    )
    .option('-y, --yes', 'delete without confirmation')
    .option('--dry-run', 'print the preview and delete nothing')
    .action(async (destination: string, ids: string[], flags: S3Flags & DeletionFlags) => {
      const { dryRun = false, yes = false } = flags;
      const { deleteBackups, withRepository } = await import('@ringwatch/backup');
      const run = (isDryRun: boolean): Promise<Pruned> =>
        withFailures(
          withRepository(destination, flags, (repository) => deleteBackups(repository, ids, isDryRun)),
        );
      if (!dryRun && !yes)
        await confirmRemoval(
          'deleting backups',
          prunedText(await run(true), true),
          'Delete these backups for good?',
        );
      const pruned = await run(dryRun);
      print(pruned, prunedText(pruned, dryRun));
    });

  backups
    .command('unschedule <destination>')
    .description('stop expecting backups to a destination, which ends its alert')
    .action(async (destination: string) => {
      const { nameDestination } = await import('@ringwatch/backup');
      const name = nameDestination(destination);
      await new BackupRoutes(api()).recordSchedule(name, 0, false);
      print({ unscheduled: name }, `backups to ${name} are no longer expected\n`);
    });
}

function parseInterval(text: string): number {
  const everyMs = parseDuration(text) ?? 0;
  if (everyMs > 0 && Number.isSafeInteger(everyMs)) return everyMs;
  throw new Failure(`--expect-every must be a duration such as 6h or 1d, got "${text}"`, EXIT.usage);
}

function parseKeep(text: string): number {
  if (/^[1-9]\d*$/.test(text)) return Number(text);
  throw new Failure(`--keep must be a number of backups, at least 1, got "${text}"`, EXIT.usage);
}

function summaryText(backup: BackupSummary): string {
  const contents = [
    plural(backup.blocks, 'block'),
    plural(backup.reports, 'unsealed report'),
    plural(backup.samples, 'unsealed sample'),
    plural(backup.documents, 'configuration document'),
    plural(backup.silences, 'silence'),
    ...(backup.retirements > 0 ? [plural(backup.retirements, 'retirement')] : []),
  ];
  return asLines([
    `backup ${backup.id}: copied ${formatBytes(backup.copiedBytes)} of ${formatBytes(backup.bytes)}`,
    contents.join(', '),
    ...(backup.serverFiles > 0 ? [SERVER_FILES_NOTICE] : []),
    ...(backup.lacks.length > 0
      ? [`the backup is incomplete: it has ${plural(backup.lacks.length, 'gap')}`]
      : []),
  ]);
}

function listingText(backups: readonly BackupSummary[]): string {
  const rows = backups.map(({ id, time, clusterId, bytes, copiedBytes, lacks }) => [
    id,
    time,
    shortId(clusterId),
    formatBytes(bytes),
    formatBytes(copiedBytes),
    lacks.length === 0 ? 'complete' : 'incomplete',
  ]);
  return table([['id', 'time', 'cluster', 'size', 'copied', 'state'], ...rows]);
}

function prunedText({ removed, freedBytes, isDeferred, otherClusters }: Pruned, isDryRun: boolean): string {
  const verb = isDryRun ? 'would delete' : 'deleted';
  const data = isDeferred
    ? 'a backup is running, so the next pruning frees the space'
    : `${verb} ${formatBytes(freedBytes)} of unused data`;
  const others = Object.entries(otherClusters).map(
    ([id, count]) =>
      `kept ${plural(count, 'backup')} of another cluster, ${shortId(id)}; ` +
      'only store backups prune --cluster deletes them',
  );
  return asLines([...removed.map((id) => `${verb} backup ${id}`), data, ...others]);
}
