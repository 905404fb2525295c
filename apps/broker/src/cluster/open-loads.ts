/** Connects the collection of broker loads to this broker's process, partitions, peers and balancer. */
import { Metadata } from '@grpc/grpc-js';
import {
  ClusterLoads,
  LeaderBalancer,
  type OtherBrokers,
  type OpenedPartitions,
} from '@ringwatch/cluster-node';
import type { BrokerLoad } from '@ringwatch/contracts';
import { sleep, type Clock } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import type { ServiceProcess } from '@ringwatch/service';

const DISK_FULL = "the log's disk is full; free space or lower the broker's weight";
const CPU_WINDOW_MS = 5_000;

export function openLoads(
  { config, lifecycle, logger }: ServiceProcess<{ readonly leaderBalanceIntervalMs: number }>,
  { partitions, logSpace, routing, control, history }: OpenedPartitions,
  others: OtherBrokers,
): ClusterLoads {
  const clock = systemClock;
  const self = others.asker.member.id;
  const cpuCores = measureCpu(clock, lifecycle.signal);
  const loads = new ClusterLoads({
    self,
    clock,
    state: () => control.state,
    readOwn: () => ({
      id: self,
      cpuCores: cpuCores(),
      logBytes: logSpace.logBytes,
      replicas: Array.from(partitions.local, ([partition, { replica, snapshotBytes, appliedBytes }]) => ({
        partition,
        hosts: replica.reader.hostRetention.listedCount,
        logBytes: replica.flush.retainedBytes,
        snapshotBytes,
        appliedBytes,
        historyBytes: history.historyBytes(partition),
      })),
      moves: history.progress.map((progress) => ({ ...progress, target: self })),
      problem: logSpace.isDiskFull ? DISK_FULL : undefined,
    }),
    readPeer: ({ nodeId, addresses }, timeoutMs) =>
      new Promise<BrokerLoad>((resolve, reject) => {
        const client = routing.channels.clientOf(others.addressOf(nodeId, 'grpc') ?? addresses.grpc);
        const deadline = clock.nowMs() + timeoutMs;
        client.getLoad({}, new Metadata(), { deadline }, (error, load) =>
          error ? reject(error) : resolve(load),
        );
      }),
  });
  const balancer = new LeaderBalancer({ control, loads, clock, logger });
  void balancer.run(config.leaderBalanceIntervalMs, lifecycle.signal);
  return loads;
}

/** Returns a function that yields the CPU cores that this process used in the last complete window. */
function measureCpu(clock: Clock, signal: AbortSignal): () => number {
  let cores = 0;
  void (async () => {
    while (!signal.aborted) {
      const [before, sinceMs] = [process.cpuUsage(), clock.monotonicMs()];
      await sleep(clock, CPU_WINDOW_MS, signal);
      const { user, system } = process.cpuUsage(before);
      cores = (user + system) / 1_000 / Math.max(1, clock.monotonicMs() - sinceMs);
    }
  })();
  return () => cores;
}
