/** Selects the hosts that a command deletes or retires, and applies the command to each. */
import {
  asLines,
  EXIT,
  Failure,
  pauseProgress,
  plural,
  showProgress,
  type BrokerApi,
} from '@ringwatch/operator-client';
import { confirmChange, confirmDeletion, warnBeforeDeletion } from '../confirm.ts';
import { deleteHost, getHost, listHosts, retireHost, type Host, type HostFilter } from './hosts-api.ts';

export interface Selection extends HostFilter {
  readonly yes?: boolean;
  readonly dryRun?: boolean;
}

export interface HostAction {
  /** The forms of the command's verb. */
  readonly verb: string;
  readonly doing: string;
  readonly done: string;
  /** @param count such as `2 hosts`. */
  readonly confirm: (count: string) => Promise<void>;
  /** Precedes the change of hosts that are named by id. */
  readonly confirmNamed?: typeof confirmHostDeletion;
  readonly apply: (gateway: BrokerApi, id: string) => Promise<void>;
  readonly listWarnings?: (hosts: readonly Host[]) => string[];
}

export const DELETE: HostAction = {
  verb: 'delete',
  doing: 'deleting',
  done: 'deleted',
  confirm: (count) => confirmDeletion(`Delete ${count} with all reports?`),
  confirmNamed: confirmHostDeletion,
  apply: deleteHost,
};

export const RETIRE: HostAction = {
  verb: 'retire',
  doing: 'retiring',
  done: 'retired',
  confirm: (count) => confirmChange(`Retire ${count}?`, 'nothing was retired'),
  apply: retireHost,
  listWarnings: (hosts) =>
    hosts
      .filter(({ status }) => status === 'online')
      .map(({ hostId }) => `${hostId} is online, and new data ends its retirement; stop it first`),
};

const PROMPT_HOSTS_MAX = 20;

/** @throws {Failure} on a terminal, unless the answer is yes. */
export function confirmHostDeletion(ids: readonly string[], flags: Pick<Selection, 'yes'>): Promise<void> {
  const count = plural(ids.length, 'host');
  const warning =
    `this deletes all history of ${ids.length > PROMPT_HOSTS_MAX ? count : ids.join(', ')}; ` +
    'only "ringwatch store restore" of an earlier backup undoes that; ' +
    '"ringwatch hosts retire" ends the alerts of a host and keeps its history';
  return warnBeforeDeletion([warning], `Delete ${count}?`, flags);
}

/** @throws {Failure} if the selection is incomplete or not confirmed. */
export async function selectHosts(
  gateway: BrokerApi,
  flags: Selection,
  action: HostAction,
): Promise<readonly Host[]> {
  const { patterns, label, status, kind, retired, silentFor } = flags;
  const hasFilter = (label ?? status ?? kind ?? retired ?? silentFor) !== undefined;
  if (!hasFilter && !patterns.some((pattern) => pattern.includes('*'))) {
    if (patterns.length === 0)
      throw new Failure(
        `hosts ${action.verb} needs host ids, a pattern such as 'web-*', or a filter`,
        EXIT.usage,
      );
    // Every id is checked first, so that a typing error changes nothing.
    const named: Host[] = [];
    for (const id of new Set(patterns)) named.push(await getHost(gateway, id));
    if (flags.dryRun !== true) await action.confirmNamed?.([...new Set(patterns)], flags);
    return named;
  }
  const hosts = await listCompletely(gateway, flags, action);
  if (hosts.length === 0 || flags.yes === true || flags.dryRun === true) return hosts;
  const confirmed = new Set(hosts.map(({ hostId }) => hostId));
  await confirm([...confirmed], action);
  // Hosts may have appeared or resumed reporting while the prompt was open.
  const current = await listCompletely(gateway, flags, action);
  return current.filter(({ hostId }) => confirmed.has(hostId));
}

async function listCompletely(
  gateway: BrokerApi,
  filter: HostFilter,
  { done }: HostAction,
): Promise<readonly Host[]> {
  const { hosts, partial, missing } = await listHosts(gateway, filter);
  if (!partial) return hosts;
  const detail = `the list of hosts is incomplete (${missing.join('; ')}), so nothing was ${done}`;
  throw new Failure(`${detail}; retry when "ringwatch health" passes`, EXIT.unavailable);
}

async function confirm(ids: readonly string[], action: HostAction): Promise<void> {
  const count = plural(ids.length, 'host');
  if (!process.stdin.isTTY) {
    const operation = `${action.doing} ${count} by filter`;
    const detail = `${operation} needs confirmation, and standard input is not a terminal`;
    throw new Failure(`${detail}; check the list with --dry-run, then pass --yes`, EXIT.usage);
  }
  pauseProgress();
  const rest = ids.length > PROMPT_HOSTS_MAX ? [`and ${ids.length - PROMPT_HOSTS_MAX} more`] : [];
  process.stderr.write(asLines([...ids.slice(0, PROMPT_HOSTS_MAX), ...rest]));
  await action.confirm(count);
}

/** Stops at the first error, and returns it with the ids that were changed before it. */
export async function applyToHosts(
  gateway: BrokerApi,
  ids: readonly string[],
  { verb, done, apply }: HostAction,
): Promise<{ changed: readonly string[]; failure?: Failure }> {
  for (const [count, id] of ids.entries()) {
    const progress = `${count} of ${plural(ids.length, 'host')} ${done}`;
    showProgress(progress);
    try {
      await apply(gateway, id);
    } catch (error) {
      const { message, exitCode } = error as Failure;
      const failure = new Failure(`cannot ${verb} ${id}: ${message}; ${progress}`, exitCode);
      return { changed: ids.slice(0, count), failure };
    }
  }
  return { changed: ids };
}
