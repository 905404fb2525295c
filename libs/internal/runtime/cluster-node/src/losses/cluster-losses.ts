/**
 * The permanent losses of the cluster. Each broker detects the losses of its own replicas and reports them in
 * its heartbeats. Only their acceptance is replicated, so a loss ends by itself when its data returns.
 */
import { isAccepted, mergeLosses } from '@ringwatch/cluster';
import type { PartitionHistory } from '../hosting/partition-history.ts';
import type { ReplicaSet } from '../hosting/replica-set.ts';
import type { ControlGroup } from '../membership/control-group.ts';
import type { CorruptionLog } from './corruption-log.ts';
import type { FoundLoss } from './found-loss.ts';
import { findLostHistory } from './lost-history.ts';
import { StrandedHistory } from './stranded-history.ts';

export interface ClusterLossesOptions {
  readonly partitions: Pick<ReplicaSet, 'local'>;
  readonly history: Pick<PartitionHistory, 'isComplete'>;
  readonly control: Pick<ControlGroup, 'state' | 'propose'>;
  readonly corruption: CorruptionLog;
  /** The losses in the latest heartbeats of the other brokers. */
  readonly peerLosses: () => readonly FoundLoss[];
}

export interface ListedLoss extends FoundLoss {
  readonly isAccepted: boolean;
}

export class ClusterLosses {
  readonly #strandedHistory = new StrandedHistory();
  #stranded: readonly FoundLoss[] = [];

  constructor(private readonly options: ClusterLossesOptions) {}

  /** The losses that this broker detects. */
  get own(): FoundLoss[] {
    const { partitions, history, corruption } = this.options;
    const losses = [...corruption.list(), ...this.#stranded];
    for (const [partition, { replica }] of partitions.local)
      losses.push(...findLostHistory(replica, history.isComplete(partition)));
    return mergeLosses(losses);
  }

  list(): ListedLoss[] {
    const { control, peerLosses } = this.options;
    const losses = mergeLosses([...this.own, ...peerLosses()]);
    return losses.map((loss) => ({ ...loss, isAccepted: isAccepted(loss, control.state.acceptedLosses) }));
  }

  /**
   * Accepts the current losses, and no later loss. It is idempotent.
   * @param filter selects the losses by cause. Default: all.
   * @returns the newly accepted losses.
   */
  async accept(filter: FoundLoss['cause'] | undefined, by: string | undefined): Promise<ListedLoss[]> {
    const open = this.list().filter((loss) => !loss.isAccepted && loss.cause === (filter ?? loss.cause));
    const losses = open.map(({ cause, storage, until }) => ({ cause, storage, until }));
    if (losses.length > 0) await this.options.control.propose({ kind: 'accept', losses, by });
    return open.map((loss) => ({ ...loss, isAccepted: true }));
  }

  /** Runs the checks that read stores; call it periodically. A failure keeps the previous findings. */
  async inspectStores(): Promise<void> {
    const stranded: FoundLoss[] = [];
    for (const { replica } of this.options.partitions.local.values())
      if (replica.isLeading) stranded.push(...(await this.#strandedHistory.find(replica)));
    this.#stranded = stranded;
  }
}
