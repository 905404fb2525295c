/** Formats the state of a cluster as text. The functions are pure. */
import type { ClusterPlan } from '@ringwatch/cluster';
import { isReplaced } from '@ringwatch/cluster/internal';
import type { Cluster, ClusterLoad, ClusterMember, ClusterPartition } from '@ringwatch/contracts';
import { Failure, shortId, tableCell, type Recovery, formatBytes } from '@ringwatch/operator-client';
import type { Build } from '@ringwatch/service/internal';

type Members = readonly ClusterMember[];

/** Brokers exchange heartbeats every second. */
export const SILENT_MS = 3_000;

/** Returns a broker's name, or its {@link shortId} if the cluster has no name for it. */
export function nameOf(members: Members, id: string | undefined): string {
  return tableCell(members.find((member) => member.id === id)?.name ?? shortId(id));
}

/** Finds the member whose id starts with `given`, or whose HTTP address is `given`. */
export function memberOf({ members }: Cluster, given: string): ClusterMember {
  const matches = members.filter((member) => {
    return (
      member.id.startsWith(given) || (member.addresses['http'] === given && !isReplaced(member, members))
    );
  });
  const [member] = matches;
  if (member === undefined) throw new Failure(`no broker ${given}; see ringwatch members`);
  if (matches.length > 1)
    throw new Failure(`${given} matches ${matches.length} broker ids; use a longer prefix`);
  return member;
}

/** @param builds by member id; adds the columns `version` and `commit`. */
export function memberRows(
  { members, partitions, leader, load }: Cluster,
  nowMs: number,
  builds?: ReadonlyMap<string, Build | undefined>,
): readonly string[][] {
  const rows = members.map(({ id, state, sinceMs, zone, weight, inMaintenance, addresses, problem }) => [
    nameOf(members, id),
    addresses['http'] ?? '-',
    state,
    sinceMs === 0 ? 'bootstrap' : ago(nowMs - sinceMs),
    zone || '-',
    String(weight),
    String(partitions.filter(({ replicas }) => replicas.includes(id)).length),
    String(partitions.filter((partition) => partition.leader === id).length),
    ...(builds === undefined ? [] : [builds.get(id)?.version ?? '-', builds.get(id)?.commit ?? '-']),
    ...(load === undefined ? [] : loadCells(load, id)),
    [id === leader && 'control leader', inMaintenance && 'maintenance', problem].filter(Boolean).join(', '),
  ]);
  const head = ['broker', 'address', 'state', 'since', 'zone', 'weight', 'votes', 'leads'];
  if (builds !== undefined) head.push('version', 'commit');
  if (load !== undefined) head.push('replicas', 'disk', 'cpu');
  return [[...head, ''], ...rows];
}

export function partitionRows({ members, partitions }: Cluster): readonly string[][] {
  const rows = partitions.map(({ leader, replicas, wanted }, partition) => {
    const coming = wanted.filter((id) => !replicas.includes(id));
    const going = replicas.filter((id) => !wanted.includes(id));
    const moves = [
      ...coming.map((id) => `+${nameOf(members, id)}`),
      ...going.map((id) => `-${nameOf(members, id)}`),
    ];
    return [
      String(partition),
      nameOf(members, leader),
      replicas.map((id) => nameOf(members, id)).join(' '),
      moves.join(' '),
    ];
  });
  return [['partition', 'leader', 'voters', 'moves'], ...rows];
}

const LIMITS = {
  few_members: 'some partitions have too few voters',
  few_zones: 'some partitions have several voters in one zone',
  uneven: 'the shares of the brokers do not match their weights',
} as const;

/** A broker of an older release reports no sizes. */
export interface Plan extends ClusterPlan {
  readonly changes: readonly (ClusterPlan['changes'][number] & { readonly bytes?: number })[];
  readonly bytes?: number;
  readonly unmeasured?: readonly number[];
}

export function planText({ changes, limits, bytes, unmeasured = [] }: Plan, members: Members = []): string {
  const rows = changes.map(({ partition, add, remove, lead, bytes: size = 0 }) => [
    String(partition),
    [...add.map((id) => `+${nameOf(members, id)}`), ...remove.map((id) => `-${nameOf(members, id)}`)].join(
      ' ',
    ),
    lead === undefined ? '' : nameOf(members, lead),
    size === 0 ? '' : formatBytes(size),
  ]);
  const head = [['partition', 'moves', 'leader', ...(bytes === undefined ? [] : ['size'])]];
  const isEmpty = rows.length === 0 && (bytes ?? 0) === 0;
  const notes = [
    ...(bytes === undefined || isEmpty
      ? []
      : [`${bytes === 0 ? 'no data' : `about ${formatBytes(bytes)}`} would be copied`]),
    ...(unmeasured.length === 0
      ? []
      : [`not counted, because no replica responded: ${unmeasured.join(', ')}`]),
    ...limits.map((limit) => `afterwards, ${LIMITS[limit]}`),
  ];
  const listing = isEmpty ? 'nothing moves\n' : table([...head, ...rows]);
  return `${listing}${notes.map((note) => `${note}\n`).join('')}`;
}

/** Lists the moves with their progress, after an empty line. Returns '' if there are none. */
export function movesText({ members, load }: Cluster): string {
  const rows = (load?.moves ?? []).map(
    ({ partition, source, target, phase, bytesDone, bytesTotal, problem, waitReason }) => [
      String(partition),
      nameOf(members, source),
      nameOf(members, target),
      phase,
      bytesTotal === 0 ? '-' : `${formatBytes(bytesDone)} of ${formatBytes(bytesTotal)}`,
      tableCell(problem ?? waitReason ?? ''),
    ],
  );
  return rows.length === 0 ? '' : `\n${table([['partition', 'from', 'to', 'phase', 'copied', ''], ...rows])}`;
}

/** The cells `replicas`, `disk` and `cpu`. */
function loadCells({ brokers }: ClusterLoad, id: string): readonly string[] {
  const load = brokers.find((broker) => broker.id === id);
  if (load === undefined) return ['-', '-', '-'];
  const bytes = load.replicas.reduce((sum, { historyBytes }) => sum + historyBytes, load.logBytes);
  return [String(load.replicas.length), formatBytes(bytes), load.cpuCores.toFixed(2)];
}

/** Describes the data that a recovery from quorum loss discards, or would discard. */
export function recoveryText(recovery: Recovery, members: Members, isDone = false): string {
  const { gone, isOpen, isClusterStuck, partitions, withoutReplica = [], unreachable = [] } = recovery;
  if (!isClusterStuck && partitions.length === 0 && withoutReplica.length === 0) {
    const silent =
      unreachable.length === 0
        ? ''
        : `no response from ${unreachable.map((id) => nameOf(members, id)).join(', ')}\n`;
    return isOpen
      ? `too early to tell which brokers are lost; retry shortly\n${silent}`
      : 'every group has a quorum: nothing to recover\n';
  }
  const rows = partitions.map(({ partition, term, lastIndex, lastMs, broker }) => {
    const where = broker === undefined ? 'this broker' : nameOf(members, broker);
    return [String(partition), String(lastIndex), String(term), new Date(lastMs).toISOString(), where];
  });
  const lines = [`lost brokers: ${gone.map((id) => nameOf(members, id)).join(', ')}\n`];
  if (isClusterStuck) lines.push(`the control group ${isDone ? 'was recovered' : 'has lost its quorum'}\n`);
  if (rows.length > 0)
    lines.push(
      'reports after these log positions are lost if only those brokers had them:\n',
      table([['partition', 'last index', 'term', 'written at', 'recovers on'], ...rows]),
    );
  const list = withoutReplica.join(',');
  const outcome = isDone ? 'restarted empty' : `to restart them empty, add --unsafe --restart-empty ${list}`;
  if (list !== '') lines.push(`partitions without a surviving replica: ${list}; ${outcome}\n`);
  return lines.join('');
}

/** Lists the cluster's problems, including the groups that would lose their quorum without `stopped`. */
export function listProblems(
  cluster: Cluster,
  stopped: readonly ClusterMember[],
  brokenLinks: readonly string[] = [],
): readonly string[] {
  const formation = describeFormation(cluster);
  if (formation === undefined)
    return [...brokenLinks, ...listOutages(cluster, stopped, brokenLinks.length > 0)];
  return [formation];
}

/** Returns undefined unless the problems of the cluster are those of its first start. */
export function describeFormation(cluster: Cluster): string | undefined {
  const { isForming = false, members } = cluster;
  if (!isForming || listOutages(cluster, []).length === 0) return undefined;
  const awaited = members
    .filter(({ silentMs }) => silentMs > SILENT_MS)
    .map(({ id, addresses }) => `${nameOf(members, id)} (${addresses['http']})`);
  const cause = awaited.length === 0 ? 'its brokers are starting' : `it waits for ${awaited.join(', ')}`;
  return `the cluster is forming: ${cause}; retry in a few seconds`;
}

function describeSlow(
  { id, addresses, slowResource }: ClusterMember,
  members: readonly ClusterMember[],
): string | undefined {
  if (slowResource === undefined) return undefined;
  const cause =
    slowResource === 'disk'
      ? 'its disk stalls; check the latency of its data directory'
      : 'its main thread stalls; check its swapping, its CPU limit and its memory';
  return `${nameOf(members, id)} (${addresses['http']}) is far slower than its peers: ${cause}`;
}

function listOutages(
  { members, partitions, movesPaused, voters, load }: Cluster,
  stopped: readonly ClusterMember[],
  hasBrokenLinks = false,
): readonly string[] {
  // Without a quorum no member can be marked down, so silence is checked as well.
  const silent = members.filter(({ state, silentMs }) => state === 'down' || silentMs > SILENT_MS);
  const away = [...stopped, ...silent].map(({ id }) => id);
  const numbers = (isMeant: (partition: ClusterPartition) => boolean): string =>
    partitions.flatMap((partition, number) => (isMeant(partition) ? [number] : [])).join(', ');
  const lacksQuorum = (ids: readonly string[]): boolean =>
    ids.filter((id) => away.includes(id)).length >= ids.length / 2;
  const stuck = numbers(({ replicas }) => lacksQuorum(replicas));
  const verdict = stopped.length > 0 ? 'would have no quorum' : 'has no quorum';
  const leaderless = numbers(({ leader }) => leader === undefined);
  const copying = members.filter(({ id, lacksUntil }) => lacksUntil !== undefined && !away.includes(id));
  // A recovery beside running brokers would split the cluster.
  const needsRecovery = stopped.length === 0 && lacksQuorum(voters) && !hasBrokenLinks;
  // A member without a vote does not affect whether another may stop, and a replaced one will not return.
  const voting = new Set([
    ...voters,
    ...partitions.flatMap(({ replicas, wanted }) => [...replicas, ...wanted]),
  ]);
  const missed = silent.filter((member) => {
    const isExpected = member.state === 'down' && (stopped.length > 0 || isReplaced(member, members));
    return member.slowResource === undefined && (voting.has(member.id) || !isExpected);
  });
  return [
    ...members.flatMap((member) => describeSlow(member, members) ?? []),
    ...missed.map(({ addresses, id, silentMs, problem }) => {
      const cause = problem === undefined ? '' : `: ${problem}`;
      const seconds = Math.round(silentMs / 1_000);
      return `${nameOf(members, id)} (${addresses['http']}) has been silent for ${seconds} s${cause}`;
    }),
    ...(leaderless === '' ? [] : [`partitions without a leader: ${leaderless}`]),
    ...(lacksQuorum(voters) ? [`the control group ${verdict}`] : []),
    ...(stuck === '' ? [] : [`each of these partitions ${verdict}: ${stuck}`]),
    ...(needsRecovery
      ? ['restart the silent brokers; if they are permanently lost, run ringwatch recover']
      : []),
    ...copying.map(({ addresses, id }) => {
      return `${nameOf(members, id)} (${addresses['http']}) is still copying history`;
    }),
    ...(load?.moves ?? []).flatMap(({ partition, target, problem }) => {
      const move = `the move of partition ${partition} to ${nameOf(members, target)}`;
      return problem === undefined ? [] : [`${move} has stopped: ${tableCell(problem)}`];
    }),
    ...(movesPaused ? ['partition moves are paused: run ringwatch moves resume'] : []),
  ];
}

/** Formats rows as left-aligned columns. */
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

export function ago(ms: number): string {
  const unit = UNITS.find((candidate) => ms >= candidate.ms) ?? { name: 's', ms: 1_000 };
  return `${Math.max(0, Math.floor(ms / unit.ms))} ${unit.name}`;
}
