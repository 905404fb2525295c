import type { ClusterLosses } from '@ringwatch/cluster-node';
import type { Metrics } from '@ringwatch/service';
import { samplePeriodically, type SamplingContext } from './sample-periodically.ts';

/** Exports the losses that no operator has accepted, and starts the checks that read stores. */
export function publishLosses(losses: ClusterLosses, metrics: Metrics, context: SamplingContext): void {
  metrics.gauges(
    'ringwatch_history_loss_timestamp_seconds',
    'The end of lost, corrupt or stranded history, until an operator accepts the loss',
    ['cause', 'storage'],
    () => {
      const open = losses.list().filter(({ isAccepted }) => !isAccepted);
      return open.map(({ cause, storage, until }) => [{ cause, storage }, until]);
    },
  );
  void samplePeriodically(context, () => losses.inspectStores());
}
