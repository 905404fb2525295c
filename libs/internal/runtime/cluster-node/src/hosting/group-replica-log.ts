import { assert } from '@ringwatch/kernel';
import type { ThreadGroup } from '@ringwatch/raft-node';
import type { LogEntry, ReplicaLog } from '@ringwatch/replica';

/** Adapts a Raft group to the log interface of a replica. */
export class GroupReplicaLog implements ReplicaLog {
  /** Set when the group is open. Until then only `hold` is called, for entries that are already held. */
  group: ThreadGroup | undefined;

  /** @param logId the cluster id. Log indexes of different clusters are not comparable. */
  constructor(readonly logId: string) {}

  async propose(data: Buffer, relieves = false): Promise<number> {
    return (await this.#open.propose(data, relieves)).index;
  }

  async read(from: number, bytesMax: number): Promise<readonly LogEntry[]> {
    const entries = await this.#open.read(from, bytesMax);
    return entries.map(({ index, data }) => {
      return { index, data: Buffer.from(data.buffer, data.byteOffset, data.length) };
    });
  }

  hold(index: number): void {
    this.group?.hold(index);
  }

  get #open(): ThreadGroup {
    assert(this.group !== undefined, 'the replica used its log before the group was open');
    return this.group;
  }
}
