/**
 * A tombstone records a node's term, vote and last log position in a group whose data it has deleted. The
 * node can then rejoin the group under the same id without breaking the promises of its earlier replica.
 *
 * A tombstone is stored in the write-ahead log as a group without entries, so one flush deletes the data and
 * writes the tombstone atomically.
 *
 * Tested by tombstone.spec.ts.
 */
import { EMPTY_CONF_STATE } from '@ringwatch/raft';
import type { GroupId } from '../peers/peer-transport.ts';
import type { Wal } from '../wal/wal.ts';
import type { LogPosition } from './proposals.ts';

/** The tombstone of group `id` has the id `TOMBSTONE_BASE + id`. */
export const TOMBSTONE_BASE = 2 ** 31;

/** The groups of which a node has durable state. */
export interface StoredGroups {
  /** The groups that have a log. */
  readonly logs: readonly GroupId[];
  /** The groups that were retired at some time. They may have a log again. */
  readonly retired: readonly GroupId[];
}

export function storedGroups(wal: Wal): StoredGroups {
  const ids = wal.groupIds();
  const logs = ids.filter((id) => id <= TOMBSTONE_BASE || !isTombstone(wal, id));
  return { logs, retired: ids.filter((id) => !logs.includes(id)).map((id) => id - TOMBSTONE_BASE) };
}

/** A running group with such an id has voters, which a tombstone never has. */
function isTombstone(wal: Wal, id: GroupId): boolean {
  return wal.group(id).snapshotMeta?.confState.voters.length === 0;
}

/** Stages the tombstone of a group. An earlier tombstone's log position is kept if it is the later one. */
export function writeTombstone(wal: Wal, id: GroupId): void {
  const log = wal.group(id);
  if (!log.exists) return;
  const tombstone = wal.group(TOMBSTONE_BASE + id);
  const last = { index: Math.max(log.lastIndex, 1), term: log.term(log.lastIndex) ?? 0 };
  const earlier = tombstone.snapshotMeta;
  if (earlier === undefined || (last.term - earlier.term || last.index - earlier.index) > 0)
    tombstone.applySnapshot({ ...last, confState: EMPTY_CONF_STATE });
  tombstone.setHardState({ ...log.hardState, commit: tombstone.lastIndex }, true);
}

/**
 * Gives a retired group's new log the term and vote of its tombstone.
 * @returns the end of the deleted log, or undefined if the group was never retired.
 */
export function resumeFromTombstone(wal: Wal, id: GroupId): LogPosition | undefined {
  if (id >= TOMBSTONE_BASE) return undefined;
  const { snapshotMeta: end, hardState } = wal.group(TOMBSTONE_BASE + id);
  if (end === undefined || !isTombstone(wal, TOMBSTONE_BASE + id)) return undefined;
  const log = wal.group(id);
  if (!log.exists) log.setHardState({ ...hardState, commit: 0 }, true);
  return { index: end.index, term: end.term };
}
