/** The faults with which a group rejects a request. Each guarantees that the request had no effect. */
import { Fault } from '@ringwatch/kernel';
import { NONE, type NodeId } from '@ringwatch/raft';

/** Cached per leader, because clients often call followers and capturing a stack trace is expensive. */
const notLeaders = new Map<NodeId, Fault>();

/** This node is not the leader. The message names the leader, if one is known. */
export function notLeader(lead: NodeId): Fault {
  let fault = notLeaders.get(lead);
  if (fault === undefined) {
    const message = lead === NONE ? 'the group has no leader' : `the leader is node ${lead}`;
    fault = new Fault('unavailable', message, { reason: lead === NONE ? 'no_leader' : 'not_leader' });
    notLeaders.set(lead, fault);
  }
  return fault;
}

/** A concurrent membership change could produce quorums that do not intersect. */
export function changePending(): Fault {
  return new Fault(
    'failed_precondition',
    'cannot change the membership: another change is in progress; retry',
    {
      reason: 'change_pending',
    },
  );
}

/** The membership change would result in an invalid configuration. */
export function changeImpossible({ detail }: Fault): Fault {
  const message = `invalid membership change: ${detail}`;
  return new Fault('failed_precondition', message, { reason: 'change_impossible' });
}

/** The proposal is not a Uint8Array. Encoding is the caller's responsibility. */
export function notBytes(data: unknown): Fault {
  const given = data === null ? 'null' : typeof data;
  return new Fault('invalid_argument', `proposal data must be a Uint8Array, got ${given}`, {
    reason: 'entry_no_bytes',
  });
}

/** The log has reached its size limit. */
export function logFull(): Fault {
  return busy('the log is full; retry after it is compacted', 'log_full');
}

/** Too many proposals are waiting to be appended. */
export function queueFull(limit: string): Fault {
  return busy(`the proposal queue is full (limit ${limit}); retry`, 'log_queue_full');
}

export function tooManyReads(limit: number): Fault {
  return busy(`too many pending reads (limit ${limit}); retry`);
}

/** The entry would not fit into a peer message, or would take too large a share of the log. */
export function tooLarge(bytes: number, bytesMax: number): Fault {
  return new Fault('invalid_argument', `entry of ${bytes} bytes is too large (limit ${bytesMax}); split it`, {
    reason: 'entry_too_large',
  });
}

/** A temporary overload. The request may be retried after a short delay. */
export function busy(message: string, reason = 'raft_busy'): Fault {
  return new Fault('unavailable', message, { reason, retryAfterMs: 100 });
}

export function groupStopped(id: number): Fault {
  return new Fault('unavailable', `group ${id} was stopped`, { reason: 'group_stopped' });
}
