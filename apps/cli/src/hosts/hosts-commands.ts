/** `ringwatch hosts`: lists, filters and deletes hosts. */
import {
  asLines,
  EXIT,
  Failure,
  pauseProgress,
  plural,
  showProgress,
  tableCell,
  type BrokerApi,
} from '@ringwatch/operator-client';
import { parseDuration } from '@ringwatch/promql';
import { InvalidArgumentError, type Command } from 'commander';
import { table } from '../cluster-view.ts';
import type { CommandContext } from '../command-context.ts';
import { confirmDeletion } from '../confirm.ts';
import { appendTo, gatewayOf, gatewayOption, type GatewayFlags } from '../query/gateway-flag.ts';
import { deleteHost, getHost, listHosts, type Host, type HostFilter } from './hosts-api.ts';

interface Flags extends GatewayFlags, HostFilter {
  readonly yes?: boolean;
  readonly dryRun?: boolean;
}

const PROMPT_HOSTS_MAX = 20;

export function addHostsCommands(program: Command, { api, print }: CommandContext): void {
  const hosts = program.command('hosts').description('list, filter and delete hosts');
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

  withFilterOptions(hosts.command('delete [patterns...]'))
    .description('delete hosts and all their reports; a * pattern or a filter needs confirmation')
    .option('-y, --yes', 'delete without confirmation')
    .option('--dry-run', 'list the hosts and delete nothing')
    .action(async (patterns: string[], _: unknown, command: Command) => {
      const flags = flagsOf(patterns, command);
      const gateway = await gatewayOf(flags, api);
      const ids = await selectForDeletion(gateway, flags);
      const { dryRun = false } = flags;
      const { deleted, failure } = dryRun ? { deleted: [] } : await deleteAll(gateway, ids);
      const lines = dryRun ? ids.map((id) => `would delete ${id}`) : deleted.map((id) => `deleted ${id}`);
      print({ dryRun, matched: ids, deleted }, ids.length === 0 ? 'no hosts match\n' : asLines(lines));
      if (failure !== undefined) throw failure;
    });
}

function withFilterOptions(command: Command): Command {
  return command
    .addOption(gatewayOption())
    .option('--label <name=value>', 'only hosts with this label; repeatable', appendTo)
    .option('--status <status>', 'only hosts that are online, late or offline')
    .option('--kind <kind>', 'only hosts of the kind machine, or other, such as pods')
    .option('--silent-for <duration>', 'only hosts without a report for this time, such as 7d', durationMs);
}

function durationMs(text: string): number {
  const ms = parseDuration(text);
  if (ms === undefined) throw new InvalidArgumentError('Expected a duration such as 30m or 7d.');
  return ms;
}

function tableOf(hosts: readonly Host[]): string {
  const rows = hosts.map(({ hostId, status, lastSeen, labels }) => {
    const time = new Date(lastSeen * 1_000).toISOString().replace(/\.\d+Z$/, 'Z');
    const pairs = Object.entries(labels).map(([name, value]) => `${name}=${value}`);
    return [hostId, status, time, pairs.join(', ')].map(tableCell);
  });
  return table([['host', 'status', 'last seen', 'labels'], ...rows]);
}

/** @returns the ids to delete. @throws {Failure} if the selection is incomplete or not confirmed. */
async function selectForDeletion(gateway: BrokerApi, flags: Flags): Promise<readonly string[]> {
  const { patterns, label, status, kind, silentFor } = flags;
  if (
    (label ?? status ?? kind ?? silentFor) === undefined &&
    !patterns.some((pattern) => pattern.includes('*'))
  ) {
    if (patterns.length === 0)
      throw new Failure("hosts delete needs host ids, a pattern such as 'web-*', or a filter", EXIT.usage);
    const ids = [...new Set(patterns)];
    // Every id is checked first, so that a typing error deletes nothing.
    for (const id of ids) await getHost(gateway, id);
    return ids;
  }
  const ids = await matchingIds(gateway, flags);
  if (ids.length === 0 || flags.yes === true || flags.dryRun === true) return ids;
  await confirm(ids);
  // Hosts may have appeared or resumed reporting while the prompt was open.
  const current = new Set(await matchingIds(gateway, flags));
  return ids.filter((id) => current.has(id));
}

async function matchingIds(gateway: BrokerApi, filter: HostFilter): Promise<readonly string[]> {
  const { hosts, partial, missing } = await listHosts(gateway, filter);
  if (!partial) return hosts.map(({ hostId }) => hostId);
  const detail = `the list of hosts is incomplete (${missing.join('; ')}), so nothing was deleted`;
  throw new Failure(`${detail}; retry when "ringwatch health" passes`, EXIT.unavailable);
}

async function confirm(ids: readonly string[]): Promise<void> {
  const count = plural(ids.length, 'host');
  if (!process.stdin.isTTY) {
    const detail = `deleting ${count} by filter needs confirmation, and standard input is not a terminal`;
    throw new Failure(`${detail}; check the list with --dry-run, then pass --yes`, EXIT.usage);
  }
  pauseProgress();
  const rest = ids.length > PROMPT_HOSTS_MAX ? [`and ${ids.length - PROMPT_HOSTS_MAX} more`] : [];
  process.stderr.write(asLines([...ids.slice(0, PROMPT_HOSTS_MAX), ...rest]));
  await confirmDeletion(`Delete ${count} with all reports?`);
}

/** Stops at the first error, and returns it with the ids that were deleted before it. */
async function deleteAll(
  gateway: BrokerApi,
  ids: readonly string[],
): Promise<{ deleted: readonly string[]; failure?: Failure }> {
  for (const [done, id] of ids.entries()) {
    const progress = `${done} of ${plural(ids.length, 'host')} deleted`;
    showProgress(progress);
    try {
      await deleteHost(gateway, id);
    } catch (error) {
      const { message, exitCode } = error as Failure;
      const failure = new Failure(`cannot delete ${id}: ${message}; ${progress}`, exitCode);
      return { deleted: ids.slice(0, done), failure };
    }
  }
  return { deleted: ids };
}
