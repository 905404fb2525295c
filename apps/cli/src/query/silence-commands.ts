/** `ringwatch silence`: adds, lists and expires silences through a gateway. */
import { HOST_LABEL, LabelFilter, withHostLabel } from '@ringwatch/alerting';
import type { GatewayResponses } from '@ringwatch/contracts/internal/http';
import { parseTime } from '@ringwatch/kernel/text';
import { EXIT, Failure, tableCell, type BrokerApi } from '@ringwatch/operator-client';
import { parseDuration } from '@ringwatch/promql';
import { Option, type Command } from 'commander';
import { table } from '../cluster-view.ts';
import type { CommandContext } from '../command-context.ts';
import { withTimeRange } from '../time-range.ts';
import { printWarnings } from '../confirm.ts';
import { gatewayOf, gatewayOption, requestGateway, type GatewayFlags } from './gateway-flag.ts';

const ARBITRARY_VALUE = '?';

type Silence = GatewayResponses['createSilence'];

interface AddFlags {
  readonly for: string;
  readonly start?: string;
  readonly end?: string;
  readonly author: string;
  readonly comment: string;
}

export function addSilenceCommands(program: Command, { api, print }: CommandContext): void {
  const parent = program
    .command('silence')
    .alias('silences')
    .description('withhold alerts from all receivers but Alertmanager for some time');
  const connect = (command: Command): Promise<BrokerApi> =>
    gatewayOf(command.optsWithGlobals<GatewayFlags>(), api);

  const add = parent
    .command('add <matchers...>')
    .description(
      "silence the alerts that match all matchers, such as alertname=HostOffline 'instance=~web-.*'",
    )
    .addOption(gatewayOption())
    .requiredOption('-c, --comment <text>', 'the reason for the silence');
  withTimeRange(add, { start: 'default: now', end: 'instead of --for' })
    .addOption(new Option('--for <duration>', 'the length of the silence').default('2h').conflicts('end'))
    .addOption(new Option('--author <name>', 'your name').env('USER').default('ringwatch CLI'))
    .action(async (words: string[], flags: AddFlags, command: Command) => {
      const matchers = joinMatchers(words);
      const filter = new LabelFilter(matchers);
      const { comment, author } = flags;
      const body = { matchers, ...periodOf(flags), author, comment };
      const gateway = await connect(command);
      const silence = await requestGateway<Silence>(gateway, 'POST', 'silences', body);
      const period = `from ${timeText(silence.start)} to ${timeText(silence.end)}`;
      print(silence, `added the silence ${silence.id} ${period}${await describeMatches(gateway, filter)}\n`);
      hintAtHost(filter);
      warnOfCatchAll(filter, silence);
    });

  parent
    .command('list', { isDefault: true })
    .description('list the active and scheduled silences')
    .addOption(gatewayOption())
    .option('--expired', 'also list the silences that expired within a day')
    .action(async ({ expired = false }: { readonly expired?: boolean }, command: Command) => {
      const listing = await requestGateway<GatewayResponses['listSilences']>(
        await connect(command),
        'GET',
        'silences',
      );
      for (const warning of listing.warnings) process.stderr.write(`warning: ${tableCell(warning)}\n`);
      const silences = listing.silences.filter(({ state }) => expired || state !== 'expired');
      print({ silences }, silences.length === 0 ? 'no silences\n' : tableOf(silences));
    });

  parent
    .command('expire <id>')
    .alias('delete')
    .description('end a silence now')
    .addOption(gatewayOption())
    .action(async (id: string, _flags: unknown, command: Command) => {
      const silence = await requestGateway<Silence>(
        await connect(command),
        'DELETE',
        `silences/${encodeURIComponent(id)}`,
      );
      print(silence, `expired the silence ${silence.id}\n`);
    });
}

export function joinMatchers(words: readonly string[]): string {
  return words.map(quoteValue).join(', ');
}

/** Restores the quotes that the shell has removed from `name="a b"`. */
function quoteValue(word: string): string {
  const [, head, value] = /^([\w.]+(?:=~|!~|!=|=))([^"'=~\u2018-\u201f]*)$/.exec(word) ?? [];
  return head === undefined ? word : `${head}${JSON.stringify(value)}`;
}

/** A silence that starts now is relative to the gateway's clock. */
function periodOf({ for: duration, start, end }: AddFlags): {
  start: string | undefined;
  end: string | number;
} {
  if (end !== undefined) return { start, end };
  const durationMs = parseDuration(duration);
  if (durationMs === undefined)
    throw new Failure(`--for "${duration}" is not a duration, such as 30m, 2h or 7d`, EXIT.usage);
  const startSeconds = start === undefined ? undefined : parseTime(start, Date.now());
  const seconds = Math.ceil(durationMs / 1_000);
  return { start, end: startSeconds === undefined ? `now+${seconds}s` : startSeconds + seconds };
}

/** A count of zero reveals a mistyped matcher. */
async function describeMatches(gateway: BrokerApi, filter: LabelFilter): Promise<string> {
  const overview = await requestGateway<GatewayResponses['getAlertOverview']>(gateway, 'GET', 'alerts').catch(
    () => undefined,
  );
  if (overview === undefined) return '';
  const alerts = overview.groups.flatMap(({ rules }) => rules.flatMap((rule) => rule.alerts ?? []));
  const current = alerts.filter(({ state }) => state !== 'resolved');
  const matching = current.filter(({ labels }) => filter.matches(withHostLabel({ labels })));
  const isForwarded = overview.hasAlertmanager === true || matching.some((alert) => alert.isForwarded);
  if (isForwarded)
    process.stderr.write('warning: Alertmanager still gets these alerts; add a silence there too\n');
  return `; it matches ${matching.length} of the ${current.length} current alerts`;
}

/** Matchers that accept an arbitrary name and host accept practically every alert. */
function warnOfCatchAll(filter: LabelFilter, { id, end }: Silence): void {
  const labels = { alertname: ARBITRARY_VALUE, instance: ARBITRARY_VALUE };
  if (!filter.matches(withHostLabel({ labels }))) return;
  printWarnings([
    `the silence matches alerts of any name and host until ${timeText(end)}; ` +
      `to undo it, run "ringwatch silence expire ${id}"`,
  ]);
}

/** `instance="db:9100"` names one target of a host, whose own alerts have `instance="db"`. */
function hintAtHost({ tests }: LabelFilter): void {
  const instance = tests.find(({ name, type }) => name === 'instance' && type === '=')?.value ?? '';
  const host = withHostLabel({ labels: { instance } })[HOST_LABEL];
  if (host === instance || tests.some(({ name }) => name === 'alertname')) return;
  const hint = `the silence does not cover HostOffline; to silence the whole host, use ${HOST_LABEL}=${host}`;
  process.stderr.write(`note: ${tableCell(hint)}\n`);
}

function tableOf(silences: readonly Silence[]): string {
  const rows = silences.map(({ id, state, matchers, hosts, start, end, author, comment }) => {
    const scope = hosts.includes('*') ? '' : ` on ${hosts.join(', ')}`;
    return [id, state, matchers + scope, timeText(start), timeText(end), author, comment];
  });
  return table([['id', 'state', 'matchers', 'start', 'end', 'author', 'comment'], ...rows]);
}

export function timeText(seconds: number): string {
  return new Date(seconds * 1_000).toISOString().replace(/\.\d+Z$/, 'Z');
}
