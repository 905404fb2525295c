import type { Clock } from '@ringwatch/kernel';
import { ReplayBuffer, type LiveViewOptions } from '@ringwatch/live';
import type { Metrics } from '@ringwatch/service';

/** Creates the replay buffer that all views share, and publishes the metrics of resuming subscriptions. */
export function openReplay(
  bytesMax: number,
  metrics: Metrics,
  clock: Clock,
): Pick<LiveViewOptions, 'replay' | 'observer'> {
  const replay = new ReplayBuffer(clock, bytesMax);
  metrics.gauge('ringwatch_live_replay_bytes', 'Estimated size of the replay buffer', [], () => replay.bytes);
  const resumes = metrics.counter('ringwatch_live_resumes_total', 'Subscriptions resumed from a position');
  const resets = metrics.counter('ringwatch_live_resets_total', 'Resets of resumable subscriptions', [
    'reason',
  ]);
  return { replay, observer: { onResume: () => resumes.inc(), onReset: (reason) => resets.inc({ reason }) } };
}
