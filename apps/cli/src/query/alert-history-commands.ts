/** `ringwatch alerts history` and `ringwatch alerts deliveries`. */
import type { GatewayResponses } from '@ringwatch/contracts/internal/http';
import { asLines } from '@ringwatch/operator-client';
import type { Command } from 'commander';
import { table } from '../cluster-view.ts';
import type { CommandContext } from '../command-context.ts';
import { withTimeRange } from '../time-range.ts';
import { gatewayOf, requestGateway, type GatewayFlags } from './gateway-flag.ts';
import { joinMatchers, timeText } from './silence-commands.ts';

type History = GatewayResponses['getAlertHistory'];
type Deliveries = GatewayResponses['listDeliveries'];

interface HistoryFlags {
  readonly start?: string;
  readonly end?: string;
  readonly limit: string;
}

export function addAlertHistoryCommands(parent: Command, { api, print }: CommandContext): void {
  const get = async <T extends { readonly warnings: readonly string[] }>(
    command: Command,
    path: string,
  ): Promise<T> => {
    const gateway = await gatewayOf(command.optsWithGlobals<GatewayFlags>(), api);
    const response = await requestGateway<T>(gateway, 'GET', path);
    process.stderr.write(asLines(response.warnings.map((warning) => `warning: ${warning}`)));
    return response;
  };

  const historyCommand = parent
    .command('history [matchers...]')
    .description('list the periods in which alerts fired, latest first; matchers are as in a silence');
  withTimeRange(historyCommand, { start: 'default: one day before --end', end: 'default: now' })
    .option('--limit <count>', 'the number of periods at most', '100')
    .configureHelp({ showGlobalOptions: true })
    .action(async (words: string[], { start, end, limit }: HistoryFlags, command: Command) => {
      const given = Object.entries({ start, end, limit, matchers: joinMatchers(words) }).filter(
        ([, value]) => value,
      );
      const query = new URLSearchParams(given as [string, string][]);
      const all = await get<History>(command, `alerts/history?${query.toString()}`);
      const { firing = false } = command.optsWithGlobals<{ readonly firing?: boolean }>();
      const history = { ...all, periods: all.periods.filter(({ isFiring }) => isFiring || !firing) };
      print(history, history.periods.length === 0 ? 'no alert fired in this time\n' : formatHistory(history));
    });

  parent
    .command('deliveries')
    .description('list the latest messages to receivers, with their outcome')
    .configureHelp({ showGlobalOptions: true })
    .action(async (_flags: unknown, command: Command) => {
      const listing = await get<Deliveries>(command, 'deliveries');
      print(listing, listing.deliveries.length === 0 ? 'no deliveries\n' : formatDeliveries(listing));
    });
}

function formatHistory({ periods, stepSeconds }: History): string {
  const rows = periods.map(({ labels, start, end, isFiring }) => {
    const { alertname = '-', severity = '-', instance = '-', ...others } = labels;
    const pairs = Object.entries(others).map((pair) => pair.join('='));
    const cells = [timeText(start), isFiring ? 'firing' : timeText(end), severity, alertname, instance];
    return [...cells, pairs.join(' ')];
  });
  const heading = ['start', 'end', 'severity', 'alert', 'host', 'labels'];
  return `${table([heading, ...rows])}times are accurate to ${stepSeconds} s\n`;
}

function formatDeliveries({ deliveries }: Deliveries): string {
  const rows = deliveries.map(
    ({ time, receiver, group, firing, resolved, isDelivered, problem, attempts }) => {
      const verdict = isDelivered ? 'sent' : `failed${attempts > 1 ? ` ${attempts} times` : ''}`;
      const outcome = problem === undefined ? verdict : `${verdict}: ${problem}`;
      return [timeText(time), receiver, group, String(firing), String(resolved), outcome];
    },
  );
  return table([['time', 'receiver', 'group', 'firing', 'resolved', 'outcome'], ...rows]);
}
