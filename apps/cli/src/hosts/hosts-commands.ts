/** `ringwatch hosts`: lists, filters, retires and deletes hosts. */
import { asLines, tableCell } from '@ringwatch/operator-client';
import { parseDuration } from '@ringwatch/promql';
import { InvalidArgumentError, type Command } from 'commander';
import { table } from '../cluster-view.ts';
import type { CommandContext } from '../command-context.ts';
import { appendTo, gatewayOf, gatewayOption, type GatewayFlags } from '../query/gateway-flag.ts';
import {
  applyToHosts,
  DELETE,
  RETIRE,
  selectHosts,
  type HostAction,
  type Selection,
} from './host-actions.ts';
import { listHosts, type Host } from './hosts-api.ts';

type Flags = GatewayFlags & Selection;

export function addHostsCommands(program: Command, { api, print }: CommandContext): void {
  const hosts = program.command('hosts').description('list, filter, retire and delete hosts');
  const flagsOf = (patterns: string[], command: Command): Flags => ({
    ...command.optsWithGlobals<Flags>(),
    patterns,
  });

  withFilterOptions(hosts.command('list [patterns...]', { isDefault: true }))
    .description('list hosts, also as "ringwatch hosts"; * in a pattern matches any text')
    .action(async (patterns: string[], _: unknown, command: Command) => {
      const flags = flagsOf(patterns, command);
      const listing = await listHosts(await gatewayOf(flags, api), flags);
      process.stderr.write(asLines(listing.missing.map((gap) => `warning: partial response: ${gap}`)));
      print(listing, listing.hosts.length === 0 ? 'no hosts\n' : tableOf(listing.hosts));
    });

  const addAction = (action: HostAction, description: string): void => {
    const { verb, done } = action;
    withFilterOptions(hosts.command(`${verb} [patterns...]`))
      .description(`${description}; a * pattern or a filter needs confirmation`)
      .option('-y, --yes', `${verb} without confirmation`)
      .option('--dry-run', `list the hosts and ${verb} nothing`)
      .action(async (patterns: string[], _: unknown, command: Command) => {
        const flags = flagsOf(patterns, command);
        const gateway = await gatewayOf(flags, api);
        const selected = await selectHosts(gateway, flags, action);
        const ids = selected.map(({ hostId }) => hostId);
        const { dryRun = false } = flags;
        const { changed, failure } = dryRun ? { changed: [] } : await applyToHosts(gateway, ids, action);
        const lines = dryRun ? ids.map((id) => `would ${verb} ${id}`) : changed.map((id) => `${done} ${id}`);
        print(
          { dryRun, matched: ids, [done]: changed },
          ids.length === 0 ? 'no hosts match\n' : asLines(lines),
        );
        if (failure !== undefined) throw failure;
        for (const warning of action.listWarnings?.(selected) ?? [])
          process.stderr.write(`warning: ${tableCell(warning)}\n`);
      });
  };
  addAction(RETIRE, 'end the built-in alerts of removed hosts, and keep their history');
  addAction(DELETE, 'delete hosts and all their reports');
}

function withFilterOptions(command: Command): Command {
  return command
    .addOption(gatewayOption())
    .option('--label <name=value>', 'only hosts with this label; repeatable', appendTo)
    .option('--status <status>', 'only hosts that are online, late or offline')
    .option('--kind <kind>', 'only hosts of the kind machine, or other, such as pods')
    .option('--retired', 'only retired hosts')
    .option('--silent-for <duration>', 'only hosts without a report for this time, such as 7d', durationMs);
}

function durationMs(text: string): number {
  const ms = parseDuration(text);
  if (ms === undefined) throw new InvalidArgumentError('Expected a duration such as 30m or 7d.');
  return ms;
}

/** The arrival of restored or imported data says nothing about the host, so its newest timestamp counts. */
function findLastSeen({ status, firstSeen, lastSeen, latestTimestamp }: Host): number {
  const hasOnlyEarlierData = latestTimestamp > 0 && latestTimestamp < firstSeen - 1;
  return status === 'offline' && hasOnlyEarlierData ? latestTimestamp : lastSeen;
}

function tableOf(hosts: readonly Host[]): string {
  const rows = hosts.map((host) => {
    const { hostId, status, labels, retiredAt } = host;
    const time = new Date(findLastSeen(host) * 1_000).toISOString().replace(/\.\d+Z$/, 'Z');
    const pairs = Object.entries(labels).map(([name, value]) => `${name}=${value}`);
    const state = retiredAt === undefined ? status : `${status}, retired`;
    return [hostId, state, time, pairs.join(', ')];
  });
  return table([['host', 'status', 'last seen', 'labels'], ...rows]);
}
