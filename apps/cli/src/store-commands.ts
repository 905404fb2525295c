/** The commands that inspect and change stored data. */
import { HISTORY_RETENTION_MAX_MS } from '@ringwatch/config-store/internal';
import { toFault } from '@ringwatch/kernel';
import {
  EXIT,
  Failure,
  logProgress,
  plural,
  estimateBroker,
  estimateRedis,
  formatRedisNeeds,
  formatBrokerNeeds,
  overloadWarning,
} from '@ringwatch/operator-client';
import { DEFAULT_RETENTION } from '@ringwatch/redis-keyspace';
import { DAY_MS } from '@ringwatch/samples';
import { Option, type Command } from 'commander';
import { table } from './cluster-view.ts';
import type { CommandContext } from './command-context.ts';
import { addBackupCommands } from './backup-commands.ts';
import { addBucketCommands } from './bucket-commands.ts';
import { addDetachCommand } from './detach-command.ts';
import { credentialsDirOption, loginUrl } from './redis-login.ts';
import { addReportCommands } from './report-commands.ts';
import type { MoveOptions } from './store-move.ts';
import { confirmHostDeletion } from './hosts/host-actions.ts';
import {
  addDeleteEmbedded,
  checkMoveFlags,
  moveEmbedded,
  parseIgnoredChecks,
} from './move/embedded-commands.ts';

const DEFAULT_HISTORY_DAYS = DEFAULT_RETENTION.historyMs / DAY_MS;
const ROLLUP_DAYS_MAX = 400;
const HISTORY_DAYS_MAX = HISTORY_RETENTION_MAX_MS / DAY_MS;

interface PlanFlags {
  readonly imported?: boolean;
  readonly days: string;
  readonly rollupDays: string;
}

type MoveFlags = Omit<MoveOptions, 'broker' | 'ignoredChecks' | 'onProgress' | 'rate' | 'windowSeconds'> & {
  readonly ignoreChecks?: string;
  readonly rate: string;
  readonly window: string;
  readonly credentialsDir?: string;
  readonly fromCredentials?: string;
  readonly toCredentials?: string;
};

interface AuditFlags {
  readonly redis?: string;
  readonly prefix?: string;
  readonly credentialsDir?: string;
  readonly credentials?: string;
}

const redisUrl = (): Option =>
  new Option('-r, --redis <url>', 'the Redis that stores the reports').env('RINGWATCH_REDIS_URL');

async function auditedUrl({ redis, credentialsDir, credentials }: AuditFlags): Promise<string> {
  if (redis !== undefined) return loginUrl(redis, credentialsDir, credentials);
  throw new Failure(
    'this command inspects Redis: pass --redis URL. ' +
      'For the size of the embedded store, run: ringwatch query ringwatch_store_bytes',
    EXIT.usage,
  );
}

export function addStoreCommands(program: Command, context: CommandContext): void {
  const { api, print } = context;
  program
    .command('forget-host <host>')
    .description('delete a host and all its reports')
    .option('-y, --yes', 'delete without confirmation')
    .action(async (host: string, flags: { readonly yes?: boolean }) => {
      await confirmHostDeletion([host], flags);
      await api().deleteHost(host);
      print({ deleted: [host] }, '');
    });

  program
    .command('keys')
    .description('inspect Redis keys')
    .command('explain <key>')
    .description('explain a Redis key')
    .option('--prefix <prefix>', 'the key prefix of the deployment')
    .action(async (key: string, { prefix }: { readonly prefix?: string }) => {
      const { explainKey } = await import('./redis-commands.ts');
      const meaning = explainKey(key, prefix);
      if (meaning === undefined) throw new Failure(`${key} is not a ringwatch key`);
      print(meaning, table(Object.entries(meaning).map(([name, value]) => [name, String(value)])));
    });

  const store = program
    .command('store')
    .description('export, import, back up, restore and check stored data');
  addReportCommands(store, context);
  addBackupCommands(store, context);
  addBucketCommands(store, context);
  addDetachCommand(store, context);
  addAuditCommands(store, context);
  addMoveAndPlanCommands(store, context);
  addDeleteEmbedded(store, context);
}

function addAuditCommands(store: Command, { print }: CommandContext): void {
  store
    .command('stats')
    .description('show the number and size of Redis keys by kind')
    .addOption(redisUrl())
    .option('--prefix <prefix>', 'the key prefix of the deployment')
    .option('--credentials <name>', 'the credentials of the storage cluster')
    .addOption(credentialsDirOption())
    .action(async (flags: AuditFlags) => {
      const { scanRedis, statsText } = await import('./redis-commands.ts');
      const audit = await scanRedis(await auditedUrl(flags), false, flags.prefix);
      print(audit, statsText(audit));
    });

  for (const [name, isRepairing, description] of [
    ['verify', false, `list inconsistencies in Redis, and exit with ${EXIT.failed} if there are any`],
    ['repair', true, 'repair the Redis indices so that they match the stored data'],
  ] as const) {
    store
      .command(name)
      .description(description)
      .addOption(redisUrl())
      .option('--prefix <prefix>', 'the key prefix of the deployment')
      .option('--credentials <name>', 'the credentials of the storage cluster')
      .addOption(credentialsDirOption())
      .action(async (flags: AuditFlags) => {
        const { findingsText, scanRedis } = await import('./redis-commands.ts');
        const audit = await scanRedis(await auditedUrl(flags), isRepairing, flags.prefix);
        print(audit, findingsText(audit));
        const left = Object.values(audit.found).reduce((sum, count) => sum + count, 0) - audit.mended;
        if (left > 0) process.exitCode = EXIT.failed;
      });
  }
}

function addMoveAndPlanCommands(store: Command, context: CommandContext): void {
  const { api, print } = context;
  store
    .command('move')
    .description(
      'move history from the embedded store to Redis, or to the storage cluster that a route now names',
    )
    .requiredOption('--from <url>', 'the source Redis, or "embedded"')
    .option('--to <url>', 'the destination Redis, which the route names')
    .option('--cluster <name>', 'the name of the destination storage cluster in the configuration')
    .option('--from-prefix <prefix>', 'the key prefix in the source')
    .option('--to-prefix <prefix>', 'the key prefix in the destination')
    .option('--from-credentials <name>', 'the credentials of the source')
    .option('--to-credentials <name>', 'the credentials of the destination')
    .addOption(credentialsDirOption())
    .option('--hosts <glob>', 'include only hosts that match', '*')
    .option('--rate <reports>', 'maximum reports per second', '10000')
    .option('--window <seconds>', 'the --history-window-seconds value of the brokers', '600')
    .option('--dry-run', 'from embedded: check Redis, and copy nothing')
    .option('--ignore-checks <names>', "only warn of the destination's capacity, persistence or eviction")
    .option('--accept-loss', 'from embedded: complete the move without the history that cannot be copied')
    .action(async (given: MoveFlags, command: Command) => {
      const isEmbedded = given.from === 'embedded';
      checkMoveFlags(command, isEmbedded);
      const [rate, windowSeconds] = [Number(given.rate), Number(given.window)];
      if (!(rate > 0 && windowSeconds > 0))
        throw new Failure('--rate and --window must be positive numbers', EXIT.usage);
      if (isEmbedded) return moveEmbedded(context, command.opts(), rate);
      const from = await loginUrl(given.from, given.credentialsDir, given.fromCredentials);
      const to = await loginUrl(given.to, given.credentialsDir, given.toCredentials);
      const { moveHosts } = await import('./store-move.ts');
      const moved = await moveHosts({
        ...given,
        from,
        to,
        rate,
        windowSeconds,
        ignoredChecks: parseIgnoredChecks(given.ignoreChecks),
        broker: api(),
        onProgress: logProgress,
      }).catch((error: unknown) => {
        throw error instanceof Failure ? error : new Failure(toFault(error).detail);
      });
      const { hosts, reports, blocks, staying, passedOver } = moved;
      const stay =
        staying.length === 0
          ? ''
          : `, ${staying.length} not moved because the destination refused some of their reports`;
      const sealed = blocks === 0 ? '' : ` and ${plural(blocks, 'history block')}`;
      const counts = `${plural(hosts, 'host')} moved with ${plural(reports, 'report')}${sealed}`;
      print(moved, `${counts}, ${passedOver} routed elsewhere${stay}\n`);
      if (staying.length > 0) process.exitCode = EXIT.failed;
    });

  store
    .command('plan <hosts> <metrics> <seconds>')
    .description("estimate Redis memory and a broker's needs from the hosts, metrics per host and interval")
    .option('--imported', 'the series come from scraping, remote_write or OTLP instead of agents')
    .option('--days <days>', 'the retention of the history', String(DEFAULT_HISTORY_DAYS))
    .option('--rollup-days <days>', 'the retention of the hourly rollups', String(ROLLUP_DAYS_MAX))
    .action((first: string, second: string, third: string, flags: PlanFlags) => {
      const [hosts = 0, metrics = 0, seconds = 0] = [first, second, third].map(Number);
      if (!(hosts > 0 && metrics > 0 && seconds > 0))
        throw new Failure('hosts, metrics and seconds must be positive numbers', EXIT.usage);
      const historyDays = parseDays('--days', flags.days, HISTORY_DAYS_MAX);
      const rollupDays = parseDays('--rollup-days', flags.rollupDays, ROLLUP_DAYS_MAX);
      const kind = flags.imported === true ? 'imported' : 'reports';
      const fleet = {
        kind,
        hosts,
        seriesPerHost: metrics,
        everySeconds: seconds,
        historyDays,
        rollupDays,
      } as const;
      const [redis, broker] = [estimateRedis(fleet), estimateBroker(fleet)];
      print({ ...redis, broker }, formatRedisNeeds(redis) + formatBrokerNeeds(broker));
      const warning = overloadWarning(broker);
      if (warning !== undefined && process.stderr.isTTY) process.stderr.write(`${warning}\n`);
    });
}

function parseDays(flag: string, text: string, max: number): number {
  const days = Number(text);
  if (days > 0 && days <= max) return days;
  throw new Failure(`${flag} ${text} is invalid: pass a number above 0 and at most ${max}`, EXIT.usage);
}
