/** Connects the deletion of series to the query thread, the partitions and the metrics. */
import { SeriesAdmin, type OpenedPartitions } from '@ringwatch/cluster-node';
import type { ServiceProcess } from '@ringwatch/service';
import type { ReadPath } from './read-path.ts';

export function openSeriesAdmin(
  { metrics }: Pick<ServiceProcess, 'metrics'>,
  opened: OpenedPartitions,
  { readPath, nodeId }: { readonly readPath: ReadPath; readonly nodeId: number },
): SeriesAdmin {
  const { partitions, routing, shared, control } = opened;
  const admin = new SeriesAdmin({
    plan: (request, signal) => readPath.monitor.planDeletion(request, signal),
    writes: routing.writes,
    channels: routing.channels,
    state: () => control.state,
    partitions,
    sealed: { rewriteDeleted: () => (opened.sealed?.rewriteDeleted() ?? 0) + shared.rewriteDeleted() },
    nodeId,
  });
  metrics.gauge(
    'ringwatch_series_deletion_pending_partitions',
    'Replicas of this broker whose store has yet to apply a series deletion',
    [],
    () => admin.pendingPartitions,
  );
  return admin;
}
