/** Finds the problems in a broker's view of the cluster. */
import { ID_PREFIX_CHARS, isReplaced } from '@ringwatch/cluster';

/** Brokers exchange heartbeats every second. */
export const SILENT_MS = 3_000;

export interface MemberState {
  readonly id: string;
  readonly name?: string | undefined;
  readonly state: string;
  readonly addresses: Readonly<Record<string, string>>;
  readonly silentMs: number;
  readonly problem?: string | undefined;
  readonly slowResource?: string | undefined;
  readonly isLinkBroken?: boolean | undefined;
  readonly lacksUntil?: number | undefined;
}

interface PartitionState {
  readonly leader?: string | undefined;
  readonly replicas: readonly string[];
  readonly wanted: readonly string[];
}

interface MoveState {
  readonly partition: number;
  readonly target: string;
  readonly problem?: string | undefined;
}

/** The fields of `GET /api/v1/cluster` that the checks read. */
export interface ClusterState {
  readonly id: string;
  readonly members: readonly MemberState[];
  readonly partitions: readonly PartitionState[];
  readonly voters: readonly string[];
  readonly movesPaused: boolean;
  readonly isForming?: boolean | undefined;
  readonly load?: { readonly moves: readonly MoveState[] } | undefined;
}

/** Returns a broker's name, or a prefix of its id if the cluster has no name for it. */
export function nameOf(members: readonly MemberState[], id: string | undefined): string {
  return members.find((member) => member.id === id)?.name ?? id?.slice(0, ID_PREFIX_CHARS) ?? '-';
}

/** Describes the main problem in a few words, such as `2 of 3 brokers`. */
export function summarizeCluster({ members, partitions, movesPaused }: ClusterState): string | undefined {
  const responding = members.filter(({ state, silentMs }) => state !== 'down' && silentMs <= SILENT_MS);
  if (responding.length < members.length) return `${responding.length} of ${members.length} brokers`;
  const leaderless = partitions.filter(({ leader }) => leader === undefined);
  if (leaderless.length > 0)
    return `${leaderless.length} of ${partitions.length} partitions without a leader`;
  if (members.some(({ slowResource }) => slowResource !== undefined)) return 'slow broker';
  if (members.some(({ isLinkBroken }) => isLinkBroken)) return 'broken link';
  if (members.some(({ lacksUntil }) => lacksUntil !== undefined)) return 'copying history';
  return movesPaused ? 'moves paused' : undefined;
}

/** Lists the cluster's problems, including the groups that would lose their quorum without `stopped`. */
export function listProblems(
  cluster: ClusterState,
  stopped: readonly MemberState[],
  brokenLinks: readonly string[] = [],
): readonly string[] {
  const formation = describeFormation(cluster);
  if (formation === undefined)
    return [...brokenLinks, ...listOutages(cluster, stopped, brokenLinks.length > 0)];
  return [formation];
}

/** Returns undefined unless the problems of the cluster are those of its first start. */
export function describeFormation(cluster: ClusterState): string | undefined {
  const { isForming = false, members } = cluster;
  if (!isForming || listOutages(cluster, []).length === 0) return undefined;
  const awaited = members
    .filter(({ silentMs }) => silentMs > SILENT_MS)
    .map(({ id, addresses }) => `${nameOf(members, id)} (${addresses['http']})`);
  const cause = awaited.length === 0 ? 'its brokers are starting' : `it waits for ${awaited.join(', ')}`;
  return `the cluster is forming: ${cause}; retry in a few seconds`;
}

function describeSlow(
  { id, addresses, slowResource }: MemberState,
  members: readonly MemberState[],
): string | undefined {
  if (slowResource === undefined) return undefined;
  const cause =
    slowResource === 'disk'
      ? 'its disk stalls; check the latency of its data directory'
      : 'its main thread stalls; check its swapping, its CPU limit and its memory';
  return `${nameOf(members, id)} (${addresses['http']}) is far slower than its peers: ${cause}`;
}

function listOutages(
  { members, partitions, movesPaused, voters, load }: ClusterState,
  stopped: readonly MemberState[],
  hasBrokenLinks = false,
): readonly string[] {
  // Without a quorum no member can be marked down, so silence is checked as well.
  const silent = members.filter(({ state, silentMs }) => state === 'down' || silentMs > SILENT_MS);
  const away = [...stopped, ...silent].map(({ id }) => id);
  const numbers = (isMeant: (partition: PartitionState) => boolean): string =>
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
      return problem === undefined ? [] : [`${move} has stopped: ${problem}`];
    }),
    ...(movesPaused ? ['partition moves are paused: run ringwatch moves resume'] : []),
  ];
}
