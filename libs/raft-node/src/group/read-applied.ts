import { Fault } from '@ringwatch/kernel';
import type { Entry } from '@ringwatch/raft';
import type { GroupLog } from '../wal/group-log.ts';

/**
 * Returns the non-empty normal entries from `from` to `applied`, limited to about `bytesMax`. The result has
 * at least one entry, unless the range has none.
 */
export function readApplied(
  log: GroupLog,
  from: number,
  applied: number,
  bytesMax: number,
): readonly Entry[] {
  for (let next = from; next <= applied;) {
    const entries = log.entries(next, applied + 1, bytesMax);
    if (entries === undefined)
      throw new Fault(
        'out_of_range',
        `cannot read entry ${next}: it is compacted, and the log starts at ${log.firstIndex}`,
      );
    const withData = entries.filter(({ type, data }) => type === 'EntryNormal' && data.length > 0);
    if (withData.length > 0) return withData;
    next += entries.length;
  }
  return [];
}
