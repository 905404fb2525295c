/**
 * Passes a group's outgoing messages to the transport.
 *
 * 1. A leader with a stalled disk sends no heartbeats, so that another node can take over.
 * 2. Snapshot data is streamed from its file over a separate connection.
 * 3. An append that carries only a commit index is delayed briefly. Under load the next entries follow at
 *    once and carry that index too, so each entry costs a follower one message instead of two.
 * 4. A heartbeat that carries no read and no new commit index to a follower that has the whole log waits for
 *    the next beat of the process. Only the latest is sent, together with those of the other groups.
 */
import type { Message, NodeId } from '@ringwatch/raft';
import type { GroupContext } from './group-context.ts';
import type { GroupSnapshots } from './group-snapshots.ts';
import type { GroupId, SnapshotSource } from '../peers/peer-transport.ts';

/** The parts of its group that the sender uses. */
export interface SenderContext {
  readonly group: GroupId;
  readonly process: Pick<GroupContext, 'transport' | 'diskStalled' | 'soon'>;
  readonly snapshots: GroupSnapshots;
  readonly lastIndex: () => number;
  /** Reports whether `peer` accepted a snapshot. */
  readonly reportSnapshot: (peer: NodeId, accepted: boolean) => void;
}

export class GroupSender {
  readonly #context: SenderContext;
  /** Delayed commit-only appends. Only the latest is kept per follower, because it supersedes the others. */
  readonly #delayedCommits = new Map<NodeId, Message>();
  #isFlushScheduled = false;
  readonly #quietHeartbeats = new Map<NodeId, Message>();
  /** By follower: the commit index of the last append or heartbeat. */
  readonly #sentCommits = new Map<NodeId, number>();

  constructor(context: SenderContext) {
    this.#context = context;
  }

  send(message: Message): void {
    switch (message.type) {
      case 'MsgHeartbeat':
        this.#heartbeat(message);
        return;
      case 'MsgApp':
        this.#sentCommits.set(message.to, message.commit);
        this.#append(message);
        return;
      case 'MsgSnap':
        this.#sendSnapshot(message);
        return;
      default:
        this.#sendNow(message);
    }
  }

  /** Sends the waiting heartbeats, or drops them if this node no longer leads. */
  beat(isLeader: boolean): void {
    if (this.#quietHeartbeats.size === 0) return;
    if (isLeader && !this.#context.process.diskStalled)
      for (const heartbeat of this.#quietHeartbeats.values()) this.#sendNow(heartbeat);
    this.#quietHeartbeats.clear();
  }

  #heartbeat(message: Message): void {
    const { to, commit, readRound } = message;
    if (this.#context.process.diskStalled) return;
    if (readRound === 0 && commit === this.#sentCommits.get(to) && commit === this.#context.lastIndex()) {
      this.#quietHeartbeats.set(to, message);
      return;
    }
    this.#quietHeartbeats.delete(to);
    this.#sentCommits.set(to, commit);
    this.#sendNow(message);
  }

  #sendNow(message: Message): void {
    const { process, group } = this.#context;
    process.transport.send(message.to, group, message);
  }

  #append(message: Message): void {
    const delayed = this.#delayedCommits;
    if (message.entries.length > 0) {
      delayed.delete(message.to);
      this.#sendNow(message);
      return;
    }
    delayed.set(message.to, message);
    if (this.#isFlushScheduled) return;
    this.#isFlushScheduled = true;
    this.#context.process.soon(() => {
      this.#isFlushScheduled = false;
      for (const commit of delayed.values()) this.#sendNow(commit);
      delayed.clear();
    });
  }

  #sendSnapshot(message: Message): void {
    const { group, process, snapshots, reportSnapshot } = this.#context;
    const { to, snapshot } = message;
    if (snapshot === undefined) return;
    let source: SnapshotSource;
    try {
      source = snapshots.openToSend(snapshot);
    } catch {
      // A newer snapshot has replaced this one, or will. The next attempt sends the newer snapshot.
      reportSnapshot(to, false);
      return;
    }
    process.transport.sendSnapshot(to, { group, message }, source, (accepted) =>
      reportSnapshot(to, accepted),
    );
  }
}
