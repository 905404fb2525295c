import { assert } from '@ringwatch/kernel';
import type { ThreadGroup } from '@ringwatch/raft-node';
import type { LogEntry, ReplicaLog } from '@ringwatch/replica';

/** The log of a Raft group, as its replica uses it. */
export class GroupReplicaLog implements ReplicaLog {
  /** Set when the group is open; until then nothing is asked but to hold what is held anyway. */
  group: ThreadGroup | undefined;

  /** @param logId of the cluster: the groups of another one have other entries at the same indices. */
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
    assert(this.group !== undefined, 'a replica works when its group is open');
    return this.group;
  }
}
