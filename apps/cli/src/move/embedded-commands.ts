/** The commands that move the embedded history to Redis, and delete it afterwards. */
import { EXIT, Failure, formatBytes, plural } from '@ringwatch/operator-client';
import type { Command } from 'commander';
import type { CommandContext } from '../command-context.ts';
import { confirmPreview } from '../confirm.ts';
import { awaitSwitch } from './await-switch.ts';
import { OutageWait } from './outage-wait.ts';

const CHECKS = ['capacity', 'persistence', 'eviction'];
const EMBEDDED_FLAGS = ['dryRun', 'acceptLoss'];
const COMMON_FLAGS = ['from', 'rate', 'ignoreChecks'];
const REQUIRED_REDIS_FLAGS = ['to', 'cluster'];
const DELETION_WAIT_MS = 60_000;

interface Flags {
  readonly dryRun?: boolean;
  readonly acceptLoss?: boolean;
  readonly ignoreChecks?: string;
  readonly yes?: boolean;
}

/** Each kind of source has flags of its own. */
export function checkMoveFlags(command: Command, isEmbedded: boolean): void {
  for (const option of command.options) {
    const name = option.attributeName();
    const isGiven = command.getOptionValueSource(name) === 'cli';
    if (!isGiven && !isEmbedded && REQUIRED_REDIS_FLAGS.includes(name))
      command.error(`error: required option '${option.flags}' not specified`, {
        code: 'commander.missingMandatoryOptionValue',
      });
    if (!isGiven || COMMON_FLAGS.includes(name) || EMBEDDED_FLAGS.includes(name) === isEmbedded) continue;
    const rule = isEmbedded
      ? "does not apply to --from embedded, which moves all hosts to the brokers' Redis"
      : 'applies only to --from embedded';
    throw new Failure(`${option.long} ${rule}`, EXIT.usage);
  }
}

export function parseIgnoredChecks(text: string | undefined): string[] {
  const names = text?.split(',') ?? [];
  const unknown = names.find((name) => !CHECKS.includes(name));
  if (unknown === undefined) return names;
  throw new Failure(`--ignore-checks: "${unknown}" is not one of ${CHECKS.join(', ')}`, EXIT.usage);
}

export async function moveEmbedded(
  { api, print }: CommandContext,
  { dryRun = false, acceptLoss = false, ignoreChecks }: Flags,
  rate: number,
): Promise<void> {
  const ignoredChecks = parseIgnoredChecks(ignoreChecks);
  const broker = api();
  const { describeCopied, EmbeddedMove } = await import('./embedded-move.ts');
  await awaitSwitch(broker);
  const move = new EmbeddedMove(broker, { rate, ignoredChecks, acceptsLoss: acceptLoss });
  if ((await broker.status()).store === 'redis')
    return print({ dryRun, ...move.copied }, 'nothing to move: the brokers already read from Redis\n');
  if (dryRun) {
    const preview = await move.preview();
    return print(
      { dryRun, ...preview },
      `${plural(preview.hosts, 'host')} would take about ${formatBytes(preview.redisBytes)} in Redis\n`,
    );
  }
  await move.run();
  const next =
    'the brokers now read from Redis; run `ringwatch store delete-embedded` to free the disk space';
  print({ dryRun, ...move.copied }, `copied ${describeCopied(move.copied)}\n${next}\n`);
}

export function addDeleteEmbedded(store: Command, { api, print }: CommandContext): void {
  store
    .command('delete-embedded')
    .description('delete the embedded store of every broker, after its history has moved to Redis')
    .option('-y, --yes', 'delete without confirmation')
    .option('--dry-run', 'check that Redis has lost no data, and delete nothing')
    .option('--accept-loss', 'delete even if Redis has lost data since the move')
    .action(async ({ dryRun = false, acceptLoss = false, yes = false }: Flags) => {
      const broker = api();
      const isDeleted = async (): Promise<boolean> => {
        const status = await broker.status();
        return status.store === 'redis' && status.storeSwitch?.phase !== 'moved';
      };
      const request = (isDryRun: boolean): Promise<void> =>
        new OutageWait(DELETION_WAIT_MS).run(async () => {
          if (!(await isDeleted()))
            await broker.request('DELETE', `store/embedded?dryRun=${isDryRun}&acceptLoss=${acceptLoss}`);
        });
      if (await isDeleted())
        return print({ dryRun, deleted: false }, 'nothing to delete: the brokers use only Redis\n');
      await request(true);
      const preview = acceptLoss
        ? 'Redis was not checked for losses.\n'
        : 'Redis shows no loss since the move was verified.\n';
      if (dryRun) return print({ dryRun, deleted: false }, preview);
      if (!yes)
        await confirmPreview(
          'deleting the embedded store',
          preview,
          'Delete the embedded store of every broker?',
        );
      await request(false);
      print(
        { dryRun, deleted: true },
        'the brokers are deleting their embedded stores; a broker that is down follows when it returns\n',
      );
    });
}
