/**
 * What the leader of the control group has to propose, as a function of the state: the next leader finds the
 * same.
 *
 * 1. A member that went silent keeps its partitions for `holdDownMs`, and one that came back is given none
 *    before it has stayed for as long, if there are enough others: a member that flaps moves nothing.
 * 2. A member that leaves, or has been down for `forgetMs`, is forgotten once it holds nothing.
 *
 * Tested by duties.spec.ts.
 */
import { changesBetween, nextMap, type MapLimit, type PartitionChange } from '@ringwatch/hash-ring';
import type { PartitionMap, RingMember } from '@ringwatch/hash-ring';
import { Fault } from '@ringwatch/kernel';
import { encodeControl, type ControlEntry } from './control-entry.ts';
import { ControlState, type ClusterMember } from './control-state.ts';

export interface DutyOptions {
  /** Replicas of each partition, where there are so many members; default 3. */
  readonly replicas?: number;
  /** Default 60 s. */
  readonly holdDownMs?: number;
  /** Default 24 h. */
  readonly forgetMs?: number;
}

const REPLICAS = 3;
export const HOLD_DOWN_MS = 60_000;
const FORGET_MS = 86_400_000;

/**
 * What to propose now, in this order. `silent`: whom the failure detector found. `timeMs`: the leader's time,
 * as its entries carry it.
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
  // A map is made of what is applied: the entries above come first.
  if (entries.length > 0) return entries;
  const { map } = mapFor(state, timeMs, options);
  if (map !== state.map) return [{ kind: 'map', ...map }];
  const { holders } = state;
  for (const { id, state: present, sinceMs } of members) {
    const isOver = present === 'leaving' || (present === 'down' && timeMs - sinceMs >= forgetMs);
    if (isOver && !holders.has(id)) entries.push({ kind: 'forget', id });
  }
  return entries;
}

/** What a change of the members would move. */
export interface ClusterPlan {
  readonly changes: readonly PartitionChange[];
  /** What the map after it lacks. */
  readonly limits: readonly MapLimit[];
}

/**
 * What `entry` would move, after everyone has stayed for long enough; nothing is changed.
 * @throws {Fault} why the entry would change nothing.
 */
export function planOf(state: ControlState, entry: ControlEntry, options: DutyOptions = {}): ClusterPlan {
  const next = new ControlState(state.snapshot());
  const refusal = next.apply(state.appliedIndex + 1, encodeControl(entry, 0));
  if (refusal !== undefined) throw refusal;
  const { map, limits } = mapFor(next, Infinity, options);
  return { changes: changesBetween(next.map, map), limits };
}

/**
 * The entry by which a member leads a partition from now on; where it would lead more than its share then,
 * the one that led before gets another partition for it.
 * @throws {Fault} `failed_precondition` when the member does not decide for the partition, or there is none
 *   to give back: the next map would undo it.
 */
export function leadBy(
  state: ControlState,
  partition: number,
  id: string,
  options: DutyOptions = {},
): ControlEntry {
  const { epoch, replicas } = state.map;
  const [before] = replicas[partition] ?? [];
  if (before === undefined || replicas[partition]?.includes(id) !== true) {
    const detail = `${id} does not decide for partition ${partition}`;
    throw new Fault('failed_precondition', detail, { reason: 'no_replica' });
  }
  if (state.members.get(id)?.inMaintenance === true)
    throw new Fault('failed_precondition', `${id} is in maintenance`, { reason: 'in_maintenance' });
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
  const detail = `${id} would lead more than its share`;
  throw new Fault('failed_precondition', detail, { reason: 'uneven' });
}

/** The control group keeps this many voters even if some of them are down. */
const CONTROL_VOTERS_MIN = 3;
const CONTROL_VOTERS_MAX = 5;

/** Those that can lead first, then those in maintenance, then those that are down. */
export function readiestFirst(members: readonly ClusterMember[]): readonly ClusterMember[] {
  const lack = ({ state, inMaintenance }: ClusterMember): number =>
    state === 'down' ? 2 : Number(inMaintenance === true);
  return members.toSorted((a, b) => lack(a) - lack(b));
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

/** The map that the cluster should have now; that of `state` when nothing has to change. */
function mapFor(
  state: ControlState,
  timeMs: number,
  options: DutyOptions,
): { readonly map: PartitionMap; readonly limits: readonly MapLimit[] } {
  const { holdDownMs = HOLD_DOWN_MS, replicas = REPLICAS } = options;
  const placed = new Set(state.map.replicas.flat());
  const members = Array.from(state.members.values(), (member): RingMember => {
    const isSettled = timeMs - member.sinceMs >= holdDownMs;
    return { ...member, state: stateFor(member, placed.has(member.id), isSettled) };
  });
  // A newcomer that has not stayed for long is better than a replica less.
  const isShort = members.filter(canHold).length < replicas;
  const all = isShort ? members.map(taken) : members;
  return all.some(canHold) ? nextMap(state.map, all, { replicas }) : { map: state.map, limits: [] };
}

function canHold({ state, weight = 1 }: RingMember): boolean {
  return state === 'active' && weight > 0;
}

function taken(member: RingMember): RingMember {
  return member.state === 'joining' ? { ...member, state: 'active' } : member;
}

/** How the map has to take a member. */
function stateFor({ state }: ClusterMember, isPlaced: boolean, isSettled: boolean): ClusterMember['state'] {
  // Its partitions wait for it for a while; one that has none is given none.
  if (state === 'down') return isSettled || !isPlaced ? 'down' : 'active';
  if (state === 'active' && !isPlaced && !isSettled) return 'joining';
  return state;
}
