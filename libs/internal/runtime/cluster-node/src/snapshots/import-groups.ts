/** Copies Raft groups between the closed logs of two brokers. It blocks the event loop. */
import { copyFileSync, existsSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { Fault } from '@ringwatch/kernel';
import { systemClock, systemRandom } from '@ringwatch/kernel/system';
import { confStateOf, NO_DATA, type Entry, type NodeId } from '@ringwatch/raft';
import { nodeLogDisk, Wal, type GroupLog } from '@ringwatch/raft-node';
import { segmentBytesOf } from '../hosting/open-raft.ts';

export interface GroupImport {
  /** The `raft` folders of the two brokers. The target is created if it is missing. */
  readonly from: string;
  readonly to: string;
  readonly groups: readonly number[];
  /** This node becomes the only member of each group. */
  readonly nodeId: NodeId;
  readonly logBytesMax: number;
}

/** The entries of one flush, which bounds the memory of an import. */
const BATCH_BYTES = 4 * 1024 * 1024;

/**
 * @returns the size of the target log in bytes.
 * @throws {Fault} `data_loss` if the source is corrupt or lacks a group, `unavailable` on a full disk.
 */
export async function importGroups({ from, to, groups, nodeId, logBytesMax }: GroupImport): Promise<number> {
  mkdirSync(join(to, 'snapshots'), { recursive: true });
  const snapshots = existsSync(join(from, 'snapshots')) ? readdirSync(join(from, 'snapshots')) : [];
  for (const name of snapshots)
    if (groups.includes(Number.parseInt(name, 10)))
      copyFileSync(join(from, 'snapshots', name), join(to, 'snapshots', name));
  const source = openWal(from, logBytesMax);
  try {
    const target = openWal(to, logBytesMax);
    try {
      const batchBytes = Math.min(BATCH_BYTES, segmentBytesOf(logBytesMax) / 2);
      for (const id of groups) await copyGroup(source.group(id), target, nodeId, batchBytes);
      return target.sizeBytes;
    } finally {
      target.close();
    }
  } finally {
    source.close();
  }
}

async function copyGroup(from: GroupLog, wal: Wal, nodeId: NodeId, batchBytes: number): Promise<void> {
  const { id, lastIndex, hardState } = from;
  if (lastIndex === 0) throw new Fault('data_loss', `the copied log has no group ${id}`);
  // A group that restarted empty may have no snapshot. Its first entry is empty, like a bootstrap snapshot.
  const firstIndex = Math.max(from.firstIndex, 2);
  const start = { index: firstIndex - 1, term: from.term(firstIndex - 1) ?? 0 };
  const confState = confStateOf([nodeId], []);
  const to = wal.group(id);
  to.applySnapshot({ ...start, confState });
  to.setHardState({ ...hardState, commit: start.index }, true);
  await flush(wal);
  while (to.lastIndex < lastIndex) {
    const entries = from.entries(to.lastIndex + 1, lastIndex + 1, batchBytes) ?? [];
    if (entries.length === 0) throw new Fault('data_loss', `the copied log of group ${id} is incomplete`);
    to.append(entries.map(withoutMemberChange), true);
    await flush(wal);
  }
  to.saveSnapshotMeta({ ...(from.snapshotMeta ?? start), confState });
  // A sole voter commits its whole log.
  to.setHardState({ ...hardState, commit: lastIndex }, true);
  await flush(wal);
}

/** Replaces a membership change with an empty entry, so that replay cannot bring back a former member. */
function withoutMemberChange(entry: Entry): Entry {
  return entry.type === 'EntryNormal' ? entry : { ...entry, type: 'EntryNormal', data: NO_DATA };
}

function openWal(folder: string, logBytesMax: number): Wal {
  return Wal.open({
    disk: nodeLogDisk,
    folder: join(folder, 'wal'),
    segmentBytes: segmentBytesOf(logBytesMax),
    limitBytes: logBytesMax,
    random: systemRandom,
    clock: systemClock,
    onBroken: () => undefined, // The failed read or flush reports the fault.
  });
}

function flush(wal: Wal): Promise<void> {
  return new Promise((resolve, reject) => {
    wal.flush((fault) => (fault === undefined ? resolve() : reject(fault)));
  });
}
