/**
 * Stamps each write and deletion with its log position and with the identity that the target must have. A
 * delayed write from a previous leader therefore cannot restore deleted data.
 */
import type { FlusherOptions } from './flusher-options.ts';
import type { StoreIdentity } from '@ringwatch/partition';
import { logNameOf, type LogPosition, type TargetWrite } from '../ports.ts';

export class WriteFence {
  /** How many times the log may have lost its tail, as known to the target. */
  ends = 0;

  constructor(
    private readonly options: Pick<FlusherOptions, 'logId' | 'target' | 'nowMs'>,
    readonly isUrgent: () => boolean,
  ) {}

  /** The name under which the target knows the log. */
  get log(): string {
    return logNameOf(this.options.logId, this.ends);
  }

  positionOf(index: number): LogPosition {
    return { log: this.log, index };
  }

  writeOptions(logged: LogPosition, to: StoreIdentity): TargetWrite {
    const { target, nowMs } = this.options;
    return { retentionMs: target.retentionMs, nowMs: nowMs(), logged, to, isUrgent: this.isUrgent };
  }
}
