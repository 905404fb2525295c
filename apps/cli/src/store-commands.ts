/** The commands that inspect and change stored data. */
import { toFault } from '@ringwatch/kernel';
import { Option, type Command } from 'commander';
import { Failure } from './broker-api.ts';
import { table } from './cluster-view.ts';
import type { CommandContext } from './command-context.ts';
import { EXIT } from './exit-codes.ts';
import { addBackupCommands } from './backup/backup-commands.ts';
import { addReportCommands } from './report-commands.ts';
import type { MoveOptions } from './store-move.ts';

type MoveFlags = Omit<MoveOptions, 'broker' | 'onProgress' | 'rate' | 'windowSeconds'> & {
  readonly rate: string;
  readonly window: string;
};

const redisUrl = (): Option =>
  new Option('-r, --redis <url>', 'the Redis that has the reports')
    .env('RINGWATCH_REDIS_URL')
    .makeOptionMandatory();

export function addStoreCommands(program: Command, context: CommandContext): void {
  const { api, print } = context;
  program
    .command('forget-host <host>')
    .description('deletes a host with all its reports')
    .action(async (host: string) => {
      await api().deleteHost(host);
    });

  program
    .command('keys')
    .description('the keys in Redis')
    .command('explain <key>')
    .description('says what a key means')
    .option('--prefix <prefix>', 'that of the deployment')
    .action(async (key: string, { prefix }: { readonly prefix?: string }) => {
      const { explainKey } = await import('./redis-commands.ts');
      const meaning = explainKey(key, prefix);
      if (meaning === undefined) throw new Failure(`${key} is no key of ringwatch`);
      print(meaning, table(Object.entries(meaning).map(([name, value]) => [name, String(value)])));
    });

  const store = program.command('store').description('what is kept: reports of the brokers, keys in Redis');
  addReportCommands(store, context);
  addBackupCommands(store, context);
  addAuditCommands(store, context);
  addMoveAndPlanCommands(store, context);
}

function addAuditCommands(store: Command, { print }: CommandContext): void {
  store
    .command('stats')
    .description('how many keys there are of each kind, and what they take')
    .addOption(redisUrl())
    .option('--prefix <prefix>', 'that of the deployment')
    .action(async ({ redis, prefix }: { readonly redis: string; readonly prefix?: string }) => {
      const { lookThrough, statsText } = await import('./redis-commands.ts');
      const audit = await lookThrough(redis, false, prefix);
      print(audit, statsText(audit));
    });

  for (const [name, isRepairing, description] of [
    ['verify', false, `says what does not fit together; ends with ${EXIT.failed} when anything does not`],
    ['repair', true, 'makes the indices name what is there'],
  ] as const) {
    store
      .command(name)
      .description(description)
      .addOption(redisUrl())
      .option('--prefix <prefix>', 'that of the deployment')
      .action(async ({ redis, prefix }: { readonly redis: string; readonly prefix?: string }) => {
        const { findingsText, lookThrough } = await import('./redis-commands.ts');
        const audit = await lookThrough(redis, isRepairing, prefix);
        print(audit, findingsText(audit));
        const left = Object.values(audit.found).reduce((sum, count) => sum + count, 0) - audit.mended;
        if (left > 0) process.exitCode = EXIT.failed;
      });
  }
}

function addMoveAndPlanCommands(store: Command, { api, print }: CommandContext): void {
  store
    .command('move')
    .description('hosts whose route leads to another storage cluster now take their reports with them')
    .requiredOption('--from <url>', 'the Redis that they are in')
    .requiredOption('--to <url>', 'the Redis that the route leads to')
    .requiredOption('--cluster <name>', 'what configuration calls that one')
    .option('--from-prefix <prefix>', 'that of the keys there')
    .option('--to-prefix <prefix>', 'that of the keys here')
    .option('--hosts <glob>', 'only these', '*')
    .option('--rate <reports>', 'how many a second at most', '10000')
    .option('--window <seconds>', '--history-window-seconds of the brokers', '600')
    .action(async (given: MoveFlags) => {
      const [rate, windowSeconds] = [Number(given.rate), Number(given.window)];
      if (!(rate > 0 && windowSeconds > 0))
        throw new Failure('--rate and --window are numbers above 0', EXIT.usage);
      const { moveHosts } = await import('./store-move.ts');
      const onProgress = (line: string): unknown => process.stderr.write(`${line}\n`);
      const moved = await moveHosts({ ...given, rate, windowSeconds, broker: api(), onProgress }).catch(
        (error: unknown) => {
          throw error instanceof Failure ? error : new Failure(toFault(error).detail);
        },
      );
      const { hosts, reports, staying, passedOver } = moved;
      const stay =
        staying.length === 0
          ? ''
          : `, ${staying.length} stay, for they have reports that the other does not take`;
      print(moved, `${hosts} hosts moved with ${reports} reports, ${passedOver} belong elsewhere${stay}\n`);
      if (staying.length > 0) process.exitCode = EXIT.failed;
    });

  store
    .command('plan <hosts> <metrics> <seconds>')
    .description('what Redis will need for so many hosts with so many metrics each, that report so often')
    .action(async (...given: readonly string[]) => {
      const [hosts = 0, metrics = 0, seconds = 0] = given.slice(0, 3).map(Number);
      if (!(hosts > 0 && metrics > 0 && seconds > 0)) throw new Failure('three numbers above 0', EXIT.usage);
      const { needsText } = await import('./redis-commands.ts');
      process.stdout.write(needsText(hosts, metrics, seconds));
    });
}
