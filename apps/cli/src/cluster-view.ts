/** A cluster in words: pure. */
import type { ClusterPlan } from '@ringwatch/cluster';
import type { Cluster, ClusterMember, ClusterPartition } from '@ringwatch/contracts';
import type { Build } from '@ringwatch/service/internal';
import { Failure, type Recovery } from './broker-api.ts';

const SHORT_CHARS = 8;
/** Brokers hear of each other each second. */
const SILENT_MS = 3_000;

/** The first characters of an id: enough to tell brokers apart, and taken in place of it. */
export function shortId(id: string | undefined): string {
  return id === undefined ? '-' : id.slice(0, SHORT_CHARS);
}

/** The member that `given` means: its id, the beginning of it, or where it is reached. */
export function memberOf({ members }: Cluster, given: string): ClusterMember {
  const fitting = members.filter((member) => {
    return (
      member.id.startsWith(given) || (member.addresses['http'] === given && !isReplaced(member, members))
    );
  });
  const [member] = fitting;
  if (member === undefined) throw new Failure(`no broker ${given}; see ringwatch members`);
  if (fitting.length > 1) throw new Failure(`${given} is the beginning of ${fitting.length} ids`);
  return member;
}

/** True for a member that is down and whose address belongs to a member that joined later. */
export function isReplaced(member: ClusterMember, members: readonly ClusterMember[]): boolean {
  const later = members.slice(members.indexOf(member) + 1);
  return (
    member.state === 'down' && later.some(({ addresses }) => addresses['http'] === member.addresses['http'])
  );
}

/** All members of the zone that `given` names, or the one that {@link memberOf} finds. */
export function membersOf(cluster: Cluster, given: string): readonly ClusterMember[] {
  const zone = cluster.members.filter((member) => member.zone === given);
  return given !== '' && zone.length > 0 ? zone : [memberOf(cluster, given)];
}

/** @param builds by member id; adds the columns `version` and `commit`. */
export function memberRows(
  { members, partitions, leader }: Cluster,
  nowMs: number,
  builds?: ReadonlyMap<string, Build | undefined>,
): readonly string[][] {
  const rows = members.map(({ id, state, sinceMs, zone, weight, inMaintenance, addresses }) => [
    shortId(id),
    addresses['http'] ?? '-',
    state,
    sinceMs === 0 ? 'the start' : ago(nowMs - sinceMs),
    zone || '-',
    String(weight),
    String(partitions.filter(({ replicas }) => replicas.includes(id)).length),
    String(partitions.filter((partition) => partition.leader === id).length),
    ...(builds === undefined ? [] : [builds.get(id)?.version ?? '-', builds.get(id)?.commit ?? '-']),
    [...(id === leader ? ['looks after the cluster'] : []), ...(inMaintenance ? ['maintenance'] : [])].join(
      ', ',
    ),
  ]);
  const head = ['broker', 'address', 'state', 'since', 'zone', 'weight', 'votes', 'leads'];
  return [[...head, ...(builds === undefined ? [] : ['version', 'commit']), ''], ...rows];
}

export function partitionRows({ partitions }: Cluster): readonly string[][] {
  const rows = partitions.map(({ leader, replicas, wanted }, partition) => {
    const coming = wanted.filter((id) => !replicas.includes(id));
    const going = replicas.filter((id) => !wanted.includes(id));
    const moves = [...coming.map((id) => `+${shortId(id)}`), ...going.map((id) => `-${shortId(id)}`)];
    return [String(partition), shortId(leader), replicas.map(shortId).join(' '), moves.join(' ')];
  });
  return [['partition', 'leader', 'decide', 'moves'], ...rows];
}

const LIMITS = {
  few_members: 'partitions have fewer brokers than they should',
  few_zones: 'partitions have several brokers in one zone',
  uneven: 'brokers do not get the share that their weight says',
} as const;

export function planText({ changes, limits }: ClusterPlan): string {
  const rows = changes.map(({ partition, add, remove, lead }) => [
    String(partition),
    [...add.map((id) => `+${shortId(id)}`), ...remove.map((id) => `-${shortId(id)}`)].join(' '),
    lead === undefined ? '' : shortId(lead),
  ]);
  const head = [['partition', 'moves', 'leader']];
  const notes = limits.map((limit) => `then ${LIMITS[limit]}\n`);
  return `${rows.length === 0 ? 'nothing moves\n' : table([...head, ...rows])}${notes.join('')}`;
}

/** What is lost, or would be, where too few brokers are left. */
export function recoveryText({ gone, isOpen, isClusterStuck, partitions }: Recovery): string {
  if (!isClusterStuck && partitions.length === 0)
    return isOpen ? 'it is too early to say who is gone\n' : 'a majority is there: nothing to recover\n';
  const rows = partitions.map(({ partition, term, lastIndex, lastMs }) => {
    return [String(partition), String(lastIndex), String(term), new Date(lastMs).toISOString()];
  });
  return [
    `gone for good: ${gone.map(shortId).join(', ')}\n`,
    'reports that came after this, and that only those had, are lost:\n',
    table([['partition', 'last index', 'term', 'written at'], ...rows]),
  ].join('');
}

/**
 * What is wrong, and what would be if `stopped` stopped now: partitions that no majority of brokers could
 * decide for.
 */
export function troubles(
  { members, partitions, movesPaused, voters }: Cluster,
  stopped: readonly ClusterMember[],
): readonly string[] {
  // Without a majority none is found to be down.
  const silent = members.filter(({ state, silentMs }) => state === 'down' || silentMs > SILENT_MS);
  const away = [...stopped, ...silent].map(({ id }) => id);
  const numbers = (isMeant: (partition: ClusterPartition) => boolean): string =>
    partitions.flatMap((partition, number) => (isMeant(partition) ? [number] : [])).join(', ');
  const isStuck = (ids: readonly string[]): boolean =>
    ids.filter((id) => away.includes(id)).length >= ids.length / 2;
  const stuck = numbers(({ replicas }) => isStuck(replicas));
  const left = stopped.length > 0 ? 'would be left' : 'is left';
  const leaderless = numbers(({ leader }) => leader === undefined);
  const copying = members.filter(({ id, lacksUntil }) => lacksUntil !== undefined && !away.includes(id));
  const isOver = stopped.length === 0 && isStuck(voters);
  // A member without a vote does not affect whether another may stop, and a replaced one will not return.
  const voting = new Set([
    ...voters,
    ...partitions.flatMap(({ replicas, wanted }) => [...replicas, ...wanted]),
  ]);
  const missed = silent.filter((member) => {
    const isExpected = member.state === 'down' && (stopped.length > 0 || isReplaced(member, members));
    return voting.has(member.id) || !isExpected;
  });
  return [
    ...missed.map(({ addresses, id, silentMs }) => {
      return `${addresses['http']} (${shortId(id)}) has been silent for ${Math.round(silentMs / 1_000)} s`;
    }),
    ...(leaderless === '' ? [] : [`no broker leads the partitions ${leaderless}`]),
    ...(isStuck(voters) ? [`no majority ${left} to look after the cluster`] : []),
    ...(stuck === '' ? [] : [`no majority ${left} of the partitions ${stuck}`]),
    ...(isOver ? ['start them again; if they are gone for good: ringwatch recover'] : []),
    ...copying.map(({ addresses, id }) => {
      return `${addresses['http']} (${shortId(id)}) still copies history from the others`;
    }),
    ...(movesPaused ? ['partitions do not move: ringwatch moves resume'] : []),
  ];
}

/** Columns as wide as what stands in them. */
export function table(rows: readonly string[][]): string {
  const widths = (rows[0] ?? []).map((_, column) =>
    rows.reduce((width, row) => Math.max(width, row[column]?.length ?? 0), 0),
  );
  const lines = rows.map((row) =>
    row
      .map((cell, column) => cell.padEnd(widths[column] ?? 0))
      .join('  ')
      .trimEnd(),
  );
  return `${lines.join('\n')}\n`;
}

const UNITS = [
  { name: 'd', ms: 86_400_000 },
  { name: 'h', ms: 3_600_000 },
  { name: 'min', ms: 60_000 },
] as const;

function ago(ms: number): string {
  const unit = UNITS.find((candidate) => ms >= candidate.ms) ?? { name: 's', ms: 1_000 };
  return `${Math.max(0, Math.floor(ms / unit.ms))} ${unit.name}`;
}
