/** A broker for the snapshot specs, with a real embedded store and a real log, but no running Raft. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { InitialCluster } from '@ringwatch/cluster';
import { xxh32 } from '@ringwatch/hash-ring';
import { systemClock, systemRandom } from '@ringwatch/kernel/system';
import { EmbeddedStore } from '@ringwatch/metrics-store';
import { confStateOf, type Entry } from '@ringwatch/raft';
import { nodeLogDisk, Wal } from '@ringwatch/raft-node';
import { reportOf } from '@ringwatch/broker-client';
import type { HostedPartition } from '../hosting/hosted-partition.ts';
import { saveClusterFile } from '../membership/cluster-file.ts';
import { CONTROL_GROUP_ID } from '../membership/control-group.ts';
import { Snapshots, type SnapshotSources } from './snapshots.ts';

export const PARTITIONS = 3;
export const HOSTS = Array.from({ length: 12 }, (_, i) => `host-${i}`);
export const TIMESTAMP = Math.floor(Date.now() / 1_000) - 60;
export const partitionOf = (hostId: string): number => xxh32(hostId) % PARTITIONS;

export function openWal(raftFolder: string): Wal {
  const folder = join(raftFolder, 'wal');
  const sizes = { segmentBytes: 65_536 };
  return Wal.open({
    ...sizes,
    folder,
    disk: nodeLogDisk,
    random: systemRandom,
    clock: systemClock,
    onBroken() {},
  });
}

/** Each log is truncated up to 4, has a snapshot at 5 and a membership change at 6, and ends at 7. */
async function writeLog(folder: string, groups: readonly number[], name: string): Promise<void> {
  const wal = openWal(folder);
  const confState = confStateOf([1, 2, 3], []);
  for (const id of groups) {
    const log = wal.group(id);
    const entryAt = (index: number): Entry => {
      return {
        index,
        term: 2,
        type: index === 6 ? 'EntryConfChange' : 'EntryNormal',
        data: Buffer.from(name),
      };
    };
    log.applySnapshot({ index: 4, term: 1, confState });
    log.append([5, 6, 7].map(entryAt));
    log.saveSnapshotMeta({ index: 5, term: 2, confState });
    log.setHardState({ term: 2, vote: 2, commit: 6 }, true);
  }
  await new Promise((resolve) => wal.flush(resolve));
  wal.close();
}

/**
 * Opens a broker that serves the partitions `served`. Its store also has stale reports of all other
 * partitions. Every report has the value `nodeId`, and every log entry the broker's name.
 */
export async function openBroker(
  dataDir: string,
  nodeId: number,
  served: readonly number[],
  sources: SnapshotSources,
): Promise<{ readonly snapshots: Snapshots; readonly store: EmbeddedStore }> {
  for (const name of ['store', 'raft/wal']) mkdirSync(join(dataDir, name), { recursive: true });
  const founding = { clusterId: 'old', replicas: [] } as unknown as InitialCluster;
  await saveClusterFile(dataDir, { version: 1, brokerId: `b${nodeId}`, nodeId, founding });
  const store = await EmbeddedStore.open({ folder: join(dataDir, 'store') });
  const reports = HOSTS.map((hostId) => reportOf({ hostId, timestamp: TIMESTAMP, metrics: { nodeId } }));
  await store.write(reports, { retentionMs: 3_600_000 });
  const identity = await store.identity();
  for (let partition = 0; partition < PARTITIONS; partition++)
    store.remember(`flushed/old/${partition}`, JSON.stringify({ identity, flushed: nodeId }));
  const groups = [...served.map((partition) => partition + 1), CONTROL_GROUP_ID];
  const snapshots = await Snapshots.open({
    dataDir,
    clusterId: 'old',
    sources,
    store,
    partitions: {
      count: PARTITIONS,
      local: new Map(served.map((partition) => [partition, { replica: { flush: {} } } as HostedPartition])),
      serves: (partition) => served.includes(partition),
    },
    readIndex: { catchUp: async () => [] },
    host: { handOver: async () => undefined },
    raft: {
      copyTo: async (folder) => {
        await writeLog(folder, groups, `b${nodeId}`);
        return new Map(groups.map((id) => [id, 7]));
      },
    },
  });
  return { snapshots, store };
}
