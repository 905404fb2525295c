/** The role of a replica, and its time, which depends on the role. */
import { Fault } from '@ringwatch/kernel';
import type { Leader } from './leader.ts';
import type { ReplicaOptions } from './replica-options.ts';

export class Leadership {
  /** Undefined on a follower. */
  leader: Leader | undefined;
  /** Set when the replica stops. Later submissions are rejected with this fault. */
  stopFault: Fault | undefined;

  constructor(private readonly options: Pick<ReplicaOptions, 'clock' | 'guardedClock' | 'state'>) {}

  /** The fault of a write while there is no {@link leader}. */
  get refusal(): Fault {
    return this.stopFault ?? notLeader();
  }

  get isLeading(): boolean {
    return this.leader !== undefined;
  }

  /** The time against which hosts' last-seen times are compared, in Unix ms. On a leader it does not jump. */
  get nowMs(): number {
    return this.leader?.nowMs ?? this.options.clock.nowMs();
  }

  /** The time by which stored reports expire. A clock that has jumped ahead cannot advance it. */
  get certainMs(): number {
    return this.guard(this.agreedMs);
  }

  /** Limits a time by which data is deleted. */
  guard(timeMs: number): number {
    return Math.min(timeMs, this.options.guardedClock?.nowMs() ?? Infinity);
  }

  /** This broker's time, unless that is ahead of the senders or of the log. */
  get agreedMs(): number {
    return this.leader?.certainMs ?? Math.min(this.options.clock.nowMs(), this.options.state.timeMs);
  }
}

export function notLeader(): Fault {
  return new Fault('unavailable', 'this node does not lead the partition', { reason: 'not_leader' });
}
