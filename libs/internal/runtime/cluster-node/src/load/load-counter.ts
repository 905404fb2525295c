/**
 * This broker's part of the load ranking: the writes and queries that it has received, and the series of its
 * replicas. Rows outside the viewer's rights never leave it.
 *
 * Tested by load-ranker.spec.ts.
 */
import type {
  CountLoadRequest,
  HostLoad,
  LoadCounts,
  LoadRows,
  LoadView,
  QueryLoad,
} from '@ringwatch/contracts/internal/load';
import type { WriteCounts } from '@ringwatch/ingest';
import { WINDOW_MS_MAX, type Clock } from '@ringwatch/kernel';
import type { PartitionState } from '@ringwatch/partition';
import { countRows, selectCandidates, selectHeaviestRows } from './load-rows.ts';

/** The rows of each kind that a broker proposes for the ranking. */
export const CANDIDATES_MAX = 100;
/** The requests of this period share one pass over the tables and the hosts. */
const SNAPSHOT_MS = 1_000;
/** A host is offline after this many intervals without a report. */
const OFFLINE_INTERVALS = 3;
/** A request without a view gets no rows. */
const NO_VIEW: LoadView = { hosts: [], showsClients: false };

export interface LoadCounterOptions {
  /** This broker's member id. */
  readonly self: string;
  readonly clock: Clock;
  readonly writes: { read(): WriteCounts };
  readonly queries: { read(): { readonly hasEvicted: boolean; readonly queries: readonly QueryLoad[] } };
  readonly replicas: () => Iterable<readonly [partition: number, state: ReplicaState]>;
  readonly scopeOf: (patterns: readonly string[]) => Scope;
}

type ReplicaState = Pick<PartitionState, 'hosts' | 'series' | 'timeMs'>;

interface Scope {
  readonly isAll: boolean;
  has(hostId: string): boolean;
}

interface CountedHost extends HostLoad {
  /** Undefined if this broker has no replica of the host. */
  readonly partition?: number;
}

interface Snapshot extends LoadRows {
  readonly hosts: readonly CountedHost[];
  readonly windowMs: number;
  readonly hasEvicted: boolean;
}

export class LoadCounter {
  #snapshot: Snapshot | undefined;

  constructor(private readonly options: LoadCounterOptions) {}

  count({ view = NO_VIEW, candidates }: CountLoadRequest): LoadCounts {
    const snapshot = this.#readSnapshot();
    const scope = this.options.scopeOf(view.hosts);
    const hosts = scope.isAll ? snapshot.hosts : snapshot.hosts.filter(({ hostId }) => scope.has(hostId));
    const showsClients = view.showsClients && scope.isAll;
    const visible = showsClients ? snapshot : { senders: [], hosts, queries: [] };
    const rows =
      candidates === undefined
        ? selectHeaviestRows(visible, CANDIDATES_MAX)
        : selectCandidates(visible, candidates);
    const seriesByPartition: Record<number, number> = {};
    for (const { partition, series } of hosts)
      if (partition !== undefined)
        seriesByPartition[partition] = (seriesByPartition[partition] ?? 0) + series;
    // Only the senders' rows include refused samples.
    const writers: readonly Pick<HostLoad, 'samplesPerSecond'>[] = scope.isAll ? snapshot.senders : hosts;
    return {
      id: this.options.self,
      windowMs: snapshot.windowMs,
      samplesPerSecond: writers.reduce((sum, { samplesPerSecond }) => sum + samplesPerSecond, 0),
      seriesByPartition,
      rows: { ...rows, hosts: rows.hosts.map((host) => toVisibleHost(host, showsClients)) },
      isTruncated: countRows(rows) >= CANDIDATES_MAX && countRows(rows) < countRows(visible),
      hasEvicted: snapshot.hasEvicted,
    };
  }

  #readSnapshot(): Snapshot {
    if (this.#snapshot !== undefined) return this.#snapshot;
    const writes = this.options.writes.read();
    const { queries, hasEvicted } = this.options.queries.read();
    this.#snapshot = {
      windowMs: writes.windowMs,
      hasEvicted: writes.hasEvicted || hasEvicted,
      senders: writes.senders,
      hosts: this.#addSeries(writes.hosts),
      queries,
    };
    this.options.clock.after(SNAPSHOT_MS, () => {
      this.#snapshot = undefined;
    });
    return this.#snapshot;
  }

  #addSeries(written: readonly HostLoad[]): CountedHost[] {
    const hosts = new Map<string, CountedHost>();
    for (const host of written) hosts.set(host.hostId, host);
    for (const [partition, state] of this.options.replicas()) {
      for (const record of state.hosts.values()) {
        const { hostId, intervalMs, lastSeenMs, latestSchema } = record;
        if (state.timeMs - lastSeenMs > Math.max(WINDOW_MS_MAX, OFFLINE_INTERVALS * intervalMs)) continue;
        const series = (latestSchema?.keys.length ?? 0) + (state.series.tableOf(record)?.size ?? 0);
        const { samplesPerSecond = 0, sender = '', protocol = '' } = hosts.get(hostId) ?? {};
        hosts.set(hostId, { hostId, series, samplesPerSecond, sender, protocol, partition });
      }
    }
    return [...hosts.values()];
  }
}

function toVisibleHost(host: HostLoad, showsClients: boolean): HostLoad {
  const { hostId, series, samplesPerSecond } = host;
  const { sender = '', protocol = '' } = showsClients ? host : {};
  return { hostId, series, samplesPerSecond, sender, protocol };
}
