/** Chooses the sources of a history copy, and decides whether the copy may evict history. */
import type { ControlState } from '@ringwatch/cluster';

export type CopyPlacement = Pick<ControlState, 'copiesOf' | 'members' | 'map'>;

export interface CopySources {
  /** The gRPC addresses of the sources. Their order varies by partition, to spread load. */
  readonly addresses: readonly string[];
  /** True if the replica is the only copy, apart from new ones. No broker can then fill its gap. */
  readonly isOnlyCopy: boolean;
}

/** A broker that is down for this long has failed. A reboot must not cost the other brokers history. */
export const FAILED_AFTER_MS = 30 * 60_000;

/** Returns the other complete copies, those on down brokers last. */
export function sourcesOf(state: CopyPlacement, partition: number, self: string): CopySources {
  const copies = state.copiesOf(partition);
  const holders = [...copies].flatMap(([id, copy]) =>
    id !== self && copy === 'complete' ? (state.members.get(id) ?? []) : [],
  );
  holders.push(...holders.splice(0, partition % holders.length));
  holders.sort((a, b) => Number(a.state === 'down') - Number(b.state === 'down'));
  const isOnlyCopy = holders.length === 0 && copies.get(self) === 'complete';
  return { addresses: holders.map(({ addresses }) => addresses.grpc), isOnlyCopy };
}

/**
 * Whether a new copy restores the replication factor, while an assigned broker keeps a complete copy. Such a
 * copy may make its store evict the oldest history, as ingest does.
 */
export function isRebuild(state: CopyPlacement, partition: number, self: string, nowMs: number): boolean {
  const wanted = state.map.replicas[partition] ?? [];
  const surviving = [...state.copiesOf(partition)].filter(([id, copy]) => {
    const member = state.members.get(id);
    if (id === self || copy === 'copying' || member === undefined || member.isForcedOut === true)
      return false;
    return member.state !== 'down' || nowMs - member.sinceMs < FAILED_AFTER_MS;
  });
  const isKept = surviving.some(([id]) => wanted.includes(id));
  return isKept && surviving.length < wanted.length;
}
