/** Returns the memory of deleted hosts and series to the operating system. */
import { BroadcastChannel } from 'node:worker_threads';
import type { ReplicaSet } from '@ringwatch/cluster-node';
import { systemClock } from '@ringwatch/kernel/system';
import type { QueryThread } from '@ringwatch/query';
import { releaseMemory, watchShrinking } from '@ringwatch/service';

const CHANNEL = 'release the memory of the head';
/** Estimated sizes in the main thread. */
const BYTES = { host: 2_400, series: 300 };

/** @returns a function that stops it. */
export function releaseAfterDeletions(
  partitions: Pick<ReplicaSet, 'local'>,
  thread: QueryThread,
): () => void {
  const channel = new BroadcastChannel(CHANNEL);
  const stateBytes = (): number => {
    let bytes = 0;
    for (const {
      replica: { state },
    } of partitions.local.values())
      bytes += state.hosts.size * BYTES.host + state.series.size * BYTES.series;
    return bytes;
  };
  const stopMain = watchShrinking(systemClock, stateBytes, releaseMemory);
  const stopHead = watchShrinking(
    systemClock,
    () => thread.headUsage.bytes,
    () => channel.postMessage(null),
  );
  return () => {
    stopMain();
    stopHead();
    channel.close();
  };
}

/** Call it in the query thread. */
export function releaseHeadOnRequest(): void {
  new BroadcastChannel(CHANNEL).unref().addEventListener('message', releaseMemory);
}
