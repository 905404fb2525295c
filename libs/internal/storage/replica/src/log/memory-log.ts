import { Fault } from '@ringwatch/kernel';
import type { LogEntry, ReplicaLog } from '../ports.ts';

export interface Applier {
  apply(index: number, data: Buffer): unknown;
}

/** An in-memory log whose entries are applied as soon as they are proposed. */
export class MemoryLog implements ReplicaLog {
  readonly logId = 'memory';
  readonly entries: LogEntry[] = [];
  /** The first index that the log keeps. */
  heldFrom = 0;
  /** If set, every call is rejected with this fault. */
  fault: Fault | undefined;
  replica: Applier | undefined;

  async propose(data: Buffer): Promise<number> {
    if (this.fault !== undefined) throw this.fault;
    const index = this.entries.length + 1;
    this.entries.push({ index, data });
    this.replica?.apply(index, data);
    return index;
  }

  async read(from: number, bytesMax: number): Promise<readonly LogEntry[]> {
    if (this.fault !== undefined) throw this.fault;
    if (from < this.heldFrom) throw new Fault('out_of_range', `entry ${from} is gone`);
    let bytes = 0;
    return this.entries
      .slice(from - 1)
      .filter(({ data }, i) => i === 0 || (bytes += data.length) <= bytesMax);
  }

  hold(index: number): void {
    this.heldFrom = index;
  }
}
