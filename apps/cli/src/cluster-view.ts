/** Formats the state of a cluster as text. The functions are pure. */
import { isReplaced } from '@ringwatch/cluster';
import type { Cluster, ClusterLoad, ClusterMember } from '@ringwatch/contracts';
import { nameOf as nameOfMember } from '@ringwatch/health';
import { Failure, tableCell, type Recovery, formatBytes, type MovePlan } from '@ringwatch/operator-client';
import type { Build } from '@ringwatch/service';
import { displayWidth } from './display-width.ts';

type Members = readonly ClusterMember[];

/** Returns a broker's name, or a prefix of its id if the cluster has no name for it. */
export function nameOf(members: Members, id: string | undefined): string {
  return tableCell(nameOfMember(members, id));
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
  const rows = members.map(
    ({ id, state, sinceMs, zone, weight, inMaintenance, holdsVersion, addresses, problem }) => [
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
      [
        id === leader && 'control leader',
        inMaintenance && 'maintenance',
        holdsVersion && 'holds the version',
        problem,
      ]
        .filter(Boolean)
        .join(', '),
    ],
  );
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

export function planText({ changes, limits, bytes, unmeasured }: MovePlan, members: Members = []): string {
  const rows = changes.map(({ partition, add, remove, lead, bytes: size }) => [
    String(partition),
    [...add.map((id) => `+${nameOf(members, id)}`), ...remove.map((id) => `-${nameOf(members, id)}`)].join(
      ' ',
    ),
    lead === undefined ? '' : nameOf(members, lead),
    size === 0 ? '' : formatBytes(size),
  ]);
  const head = [['partition', 'moves', 'leader', 'size']];
  const isEmpty = rows.length === 0 && bytes === 0;
  const notes = [
    ...(isEmpty ? [] : [`${bytes === 0 ? 'no data' : `about ${formatBytes(bytes)}`} would be copied`]),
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
      problem ?? waitReason ?? '',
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

/** Formats rows as left-aligned columns. Cells may be untrusted text. */
export function table(cells: readonly (readonly string[])[]): string {
  const rows = cells.map((row) => row.map(tableCell));
  const widths = (rows[0] ?? []).map((_, column) =>
    rows.reduce((width, row) => Math.max(width, displayWidth(row[column] ?? '')), 0),
  );
  const lines = rows.map((row) =>
    row
      .map((cell, column) => cell + ' '.repeat(Math.max(0, (widths[column] ?? 0) - displayWidth(cell))))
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
