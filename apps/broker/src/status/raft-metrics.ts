import { ID_PREFIX_CHARS, memberNameOf, type ControlState } from '@ringwatch/cluster';
import type { ReplicaSet } from '@ringwatch/cluster-node';
import type { RaftThread, ThreadGroup, ThreadStats, ThreadStatus } from '@ringwatch/raft-node';
import { NO_SYNCS } from '@ringwatch/raft-node/internal';
import { publishDurations, type Metrics } from '@ringwatch/service';
import { samplePeriodically, type SamplingContext } from './sample-periodically.ts';

export interface RaftParts {
  readonly raft: RaftThread;
  readonly control: { readonly group: ThreadGroup; readonly state: ControlState };
  readonly partitions: Pick<ReplicaSet, 'count' | 'local'>;
}

/** Exports leadership, elections, replica lag and fsync latency. */
export function publishRaft(
  { raft, control, partitions }: RaftParts,
  metrics: Metrics,
  context: SamplingContext,
): void {
  let stats: Pick<ThreadStats, 'groups' | 'syncs'> = { groups: [], syncs: NO_SYNCS };
  let statuses: readonly ThreadStatus[] = [];
  let elections = 0;
  const led = (): readonly ThreadGroup[] =>
    Array.from(partitions.local.values(), ({ group }) => group).filter(({ isLeader }) => isLeader);
  const gauge = (name: string, help: string, read: () => number): unknown =>
    metrics.gauge(name, help, [], read);
  gauge('ringwatch_partitions', 'Partitions of the cluster', () => partitions.count);
  gauge(
    'ringwatch_partitions_hosted',
    'Partitions of which this broker has a replica',
    () => partitions.local.size,
  );
  gauge('ringwatch_partitions_led', 'Partitions that this broker leads', () => led().length);
  gauge('ringwatch_control_leader', 'Whether this broker leads the control group', () =>
    Number(control.group.isLeader),
  );
  metrics.gauges(
    'ringwatch_replica_lag_entries',
    'The most committed entries that a broker lacks, in the partitions that this broker leads',
    ['follower'],
    () => listLags(statuses, control.state),
  );
  gauge(
    'ringwatch_snapshots_failing',
    'Raft groups whose latest snapshot could not be written',
    () => stats.groups.filter(([, { isSnapshotFailing }]) => isSnapshotFailing).length,
  );
  metrics.counter('ringwatch_elections_total', 'Elections that this broker started', [], () => elections);
  const fsync = 'Duration of an fsync of the log';
  publishDurations(metrics, 'ringwatch_fsync_duration_seconds', fsync, () => stats.syncs);
  void samplePeriodically(context, async () => {
    const before = new Map(stats.groups);
    stats = await raft.stats();
    // Adds the increases, so that the counter does not fall when a replica is dropped.
    for (const [id, group] of stats.groups)
      elections += Math.max(0, group.elections - (before.get(id)?.elections ?? 0));
    statuses = await Promise.all(led().map((group) => group.status()));
  });
}

/** Every member has a series, so that an election does not change the schema of the self-reports. */
function* listLags(
  statuses: readonly ThreadStatus[],
  { members }: ControlState,
): Generator<[labels: { follower: string }, entries: number]> {
  for (const { id, nodeId } of members.values()) {
    const lags = statuses.flatMap(({ hardState, progress }) =>
      progress.filter((replica) => replica.id === nodeId).map(({ match }) => hardState.commit - match),
    );
    yield [{ follower: memberNameOf(members, id) ?? id.slice(0, ID_PREFIX_CHARS) }, Math.max(0, ...lags)];
  }
}
