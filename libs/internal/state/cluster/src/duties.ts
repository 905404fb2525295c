/**
 * Computes the entries that the control group's leader must propose. They depend only on the state, so a new
 * leader computes the same entries.
 *
 * 1. A silent member keeps its partitions for `holdDownMs`. A returning member gets none until it has been up
 *    for `holdDownMs`, if there are enough other members. A flapping member therefore moves nothing.
 * 2. A member that is leaving, or has been down for `forgetMs`, is removed once it holds no partition.
 * 3. A copy is released once it is no longer needed, unless moves are paused.
 * 4. The cluster version rises once every member supports the next: see cluster-version.ts.
 *
 * Tested by duties.spec.ts.
 */
import {
  changesBetween,
  nextMap,
  type MapLimit,
  type PartitionChange,
  type PartitionMap,
  type RingMember,
} from '@ringwatch/hash-ring';
import { Fault, isFromFuture } from '@ringwatch/kernel';
import type { ClusterMember } from './cluster-topology.ts';
import { CLUSTER_VERSION, isRaiseDue } from './cluster-version.ts';
import { encodeControl, type ControlEntry } from './control-entry.ts';
import { ControlState } from './control-state.ts';
import { memberNameOf } from './member-names.ts';
import { lastCopyRefusal } from './member-refusals.ts';

export interface DutyOptions {
  /** The replication factor, capped by the number of members. Default: 3. */
  readonly replicas?: number;
  /** How long a member's state must be stable before partitions move. Default: 60 s. */
  readonly holdDownMs?: number;
  /** How long a member may be down before it is removed. Default: 24 h. */
  readonly forgetMs?: number;
}

export const REPLICAS = 3;
export const HOLD_DOWN_MS = 60_000;
const FORGET_MS = 86_400_000;

/**
 * Returns the entries to propose now, in order.
 * @param silent the members that the failure detector reports as unreachable
 * @param timeMs the leader's time, as recorded in its entries
 */
export function dutiesOf(
  state: ControlState,
  silent: readonly string[],
  timeMs: number,
  options: DutyOptions = {},
): readonly ControlEntry[] {
  const { forgetMs = FORGET_MS } = options;
  const members = [...state.members.values()];
  const entries: ControlEntry[] = [];
  for (const { id, state: present } of members)
    if (present === 'active' && silent.includes(id)) entries.push({ kind: 'state', id, state: 'down' });
  if (isRaiseDue(state)) entries.push({ kind: 'version', version: CLUSTER_VERSION });
  // A map is computed from applied state, so the entries above must be applied first.
  if (entries.length > 0) return entries;
  const { map } = mapFor(state, timeMs, options);
  if (map !== state.map) return [{ kind: 'map', ...map }];
  const { holders } = state;
  for (const { id, state: present, sinceMs } of members) {
    const isRemovable = present === 'leaving' || (present === 'down' && timeMs - sinceMs >= forgetMs);
    const partitions = state.arePaused ? [] : (state.copies?.releasableOn(id) ?? []);
    if (partitions.length > 0) entries.push({ kind: 'release', id, partitions });
    else if (isRemovable && !holders.has(id) && !awaitsRelease(state, id))
      entries.push({ kind: 'forget', id });
  }
  return entries;
}

/** Whether a member has a copy that must be released before the member is removed. */
function awaitsRelease(state: ControlState, id: string): boolean {
  const isHeld = state.placements.some(({ learners }, partition) => {
    return learners !== undefined && state.copies?.of(partition).has(id) === true;
  });
  return isHeld || lastCopyRefusal(state, id) !== undefined;
}

/** The partition moves that a membership change would cause. */
export interface ClusterPlan {
  readonly changes: readonly PartitionChange[];
  /** The placement goals that the resulting map cannot meet. */
  readonly limits: readonly MapLimit[];
}

/**
 * Returns the moves that `entry` would cause once all hold-down periods have passed. `state` is unchanged.
 * @throws {Fault} the reason why the entry would be refused.
 */
export function planOf(state: ControlState, entry: ControlEntry, options: DutyOptions = {}): ClusterPlan {
  const next = new ControlState(state.snapshot());
  const refusal = next.apply(state.appliedIndex + 1, encodeControl(entry, 0));
  if (refusal !== undefined) throw refusal;
  const { map, limits } = mapFor(next, Infinity, options);
  return { changes: changesBetween(next.map, map), limits };
}

/**
 * Returns the map entry that makes a member the leader of a partition. If the member would then lead more
 * than its share, the previous leader takes over one of its other partitions.
 * @throws {Fault} `failed_precondition` if the member is not a voter of the partition, is in maintenance, or
 *   has no partition to swap, in which case the next map would undo the change.
 */
export function withPreferredLeader(
  state: ControlState,
  partition: number,
  id: string,
  options: DutyOptions = {},
): ControlEntry {
  const { epoch, replicas } = state.map;
  const name = memberNameOf(state.members, id) ?? id;
  const [before] = replicas[partition] ?? [];
  if (before === undefined || replicas[partition]?.includes(id) !== true) {
    const detail = `${name} is not a voter of partition ${partition}`;
    throw new Fault('failed_precondition', detail, { reason: 'no_replica' });
  }
  if (state.members.get(id)?.inMaintenance === true)
    throw new Fault('failed_precondition', `${name} is in maintenance`, { reason: 'in_maintenance' });
  const first = (ids: readonly string[], lead: string): readonly string[] => [
    lead,
    ...ids.filter((other) => other !== lead),
  ];
  const given = replicas.with(partition, first(replicas[partition], id));
  const swapped = replicas.flatMap((ids, other) =>
    ids[0] === id && ids.includes(before) && other !== partition
      ? [given.with(other, first(ids, before))]
      : [],
  );
  for (const next of [given, ...swapped]) {
    const entry: ControlEntry = { kind: 'map', epoch: epoch + 1, replicas: next };
    if (planOf(state, entry, options).changes.length === 0) return entry;
  }
  const detail = `${name} would lead more than its share`;
  throw new Fault('failed_precondition', detail, { reason: 'uneven' });
}

/** The control group keeps this many voters even if some of them are down. */
const CONTROL_VOTERS_MIN = 3;
const CONTROL_VOTERS_MAX = 5;

/** Sorts members by fitness to lead: available, then in maintenance, then down. */
export function readiestFirst(members: readonly ClusterMember[]): readonly ClusterMember[] {
  const rank = ({ state, inMaintenance }: ClusterMember): number =>
    state === 'down' ? 2 : Number(inMaintenance === true);
  return members.toSorted((a, b) => rank(a) - rank(b));
}

/**
 * The nodes that should be voters of the control group, the preferred leader first. Among equally ready
 * members, the earliest to join comes first.
 *
 * A member that is down raises the quorum without counting towards it, so it keeps its vote only while fewer
 * than {@link CONTROL_VOTERS_MIN} members are up. The member that went down last is the likeliest to return.
 */
export function controlVotersOf(state: ControlState): readonly number[] {
  const members = Array.from(state.members.values()).toSorted((a, b) => a.nodeId - b.nodeId);
  const up = readiestFirst(members.filter((member) => member.state !== 'leaving' && member.state !== 'down'));
  const down = members.filter((member) => member.state === 'down').toSorted((a, b) => b.sinceMs - a.sinceMs);
  const count = Math.min(Math.max(up.length, CONTROL_VOTERS_MIN), CONTROL_VOTERS_MAX);
  return [...up, ...down].slice(0, count).map(({ nodeId }) => nodeId);
}

/** Returns the map that the cluster should have now, which is `state.map` itself if nothing must change. */
function mapFor(
  state: ControlState,
  timeMs: number,
  options: DutyOptions,
): { readonly map: PartitionMap; readonly limits: readonly MapLimit[] } {
  const { holdDownMs = HOLD_DOWN_MS, replicas = REPLICAS } = options;
  const placed = new Set(state.map.replicas.flat());
  const members = Array.from(state.members.values(), (member): RingMember => {
    const isSettled = timeMs - member.sinceMs >= holdDownMs || isFromFuture(member.sinceMs, timeMs);
    return { ...member, state: stateFor(member, placed.has(member.id), isSettled) };
  });
  // Using a member that is still in its hold-down period is better than missing a replica.
  const isShort = members.filter(canHold).length < replicas;
  const all = isShort ? members.map(activateIfJoining) : members;
  if (!all.some(canHold)) return { map: state.map, limits: [] };
  const inputs = JSON.stringify([replicas, all.map((one) => [one.id, one.state, one.zone, one.weight])]);
  const known = successors.get(state.map);
  const next = known?.inputs === inputs ? known.next : nextMap(state.map, all, { replicas });
  successors.set(state.map, { inputs, next });
  return next;
}

/** The last computed successor of each map. Every pass needs it, and it is costly with many members. */
const successors = new WeakMap<PartitionMap, { inputs: string; next: ReturnType<typeof nextMap> }>();

function canHold({ state, weight = 1 }: RingMember): boolean {
  return state === 'active' && weight > 0;
}

function activateIfJoining(member: RingMember): RingMember {
  return member.state === 'joining' ? { ...member, state: 'active' } : member;
}

/** Returns the state with which a member enters the map computation. */
function stateFor({ state }: ClusterMember, isPlaced: boolean, isSettled: boolean): ClusterMember['state'] {
  // A down member keeps its partitions during the hold-down period, but gets none if it has none.
  if (state === 'down') return isSettled || !isPlaced ? 'down' : 'active';
  if (state === 'active' && !isPlaced && !isSettled) return 'joining';
  return state;
}
