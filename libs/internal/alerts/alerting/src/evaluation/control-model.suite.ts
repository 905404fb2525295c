/**
 * A control group for tests: the production `ControlState` on every replica, over a model of Raft. Replicas
 * apply late, a deposed leader keeps its belief, and a commit may time out and still take effect.
 */
import {
  CLUSTER_VERSION,
  ControlState,
  encodeControl,
  type AlertsChange,
  type ControlEntry,
  type ControlSnapshot,
  type DeliveriesChange,
  type DeliveriesSnapshot,
  type RuleAlerts,
  type Silence,
} from '@ringwatch/cluster';
import { Fault, sleep, type Clock } from '@ringwatch/kernel';
import type { DeliveryLog } from '../delivery/delivery-ledger.ts';
import type { AlertLog } from './ports.ts';

export type CommitOutcome = 'ok' | 'lost' | 'late';

const COMMIT_MS = 10;
const TIMEOUT_MS = 2_000;

function initialState(): ControlState {
  const addresses = { cluster: '', raft: '', grpc: '', http: '' };
  const members = [{ id: 'a', addresses, zone: '', weight: 1, version: CLUSTER_VERSION }];
  return ControlState.founded({ clusterId: 'test', partitions: 1, members, replicas: [['a']] });
}

export class ControlModel {
  readonly entries: Buffer[] = [];
  /** The state after all committed entries. */
  readonly state = initialState();
  term = 0;
  outcome = (): CommitOutcome => 'ok';
  onCommit = (_rule: string, _before: RuleAlerts | undefined): void => undefined;

  constructor(readonly clock: Clock) {}

  /** The previous leader does not learn of the election. */
  elect(replica: ControlReplica | undefined): void {
    this.term++;
    if (replica !== undefined) replica.leaderTerm = this.term;
  }

  async proposeHere(change: ControlEntry): Promise<void> {
    const entry = encodeControl(change, this.clock.nowMs());
    const refusal = this.state.apply(this.entries.push(entry), entry);
    if (refusal !== undefined) throw refusal;
  }

  append(change: AlertsChange): Fault | undefined {
    const entry = encodeControl({ kind: 'alerts', ...change }, this.clock.nowMs());
    const before = this.state.alerts.get(change.rule);
    const refusal = this.state.apply(this.entries.push(entry), entry);
    this.onCommit(change.rule, before);
    return refusal;
  }
}

export class ControlReplica implements AlertLog, DeliveryLog {
  leaderTerm: number | undefined;
  #state = initialState();

  constructor(private readonly group: ControlModel) {}

  get committed(): ReadonlyMap<string, RuleAlerts> {
    return this.#state.alerts;
  }

  get silences(): readonly Silence[] {
    return this.#state.silences;
  }

  async catchUp(): Promise<void> {
    await sleep(this.group.clock, COMMIT_MS);
    if (this.leaderTerm !== this.group.term) throw new Fault('unavailable', 'no quorum');
    this.#apply();
  }

  readDeliveries(): DeliveriesSnapshot {
    return this.#state.deliveries.snapshot();
  }

  commit(change: AlertsChange): Promise<void> {
    return this.#propose(() => this.group.append(change));
  }

  commitDeliveries(change: DeliveriesChange): Promise<void> {
    return this.#propose(() => void this.group.proposeHere({ kind: 'deliveries', ...change }));
  }

  async #propose(appendEntry: () => Fault | undefined): Promise<void> {
    const { group, leaderTerm: term } = this;
    const outcome = group.outcome();
    const append = (): Fault | undefined => {
      if (term !== group.term) return new Fault('unavailable', 'not the leader');
      const refusal = appendEntry();
      this.#apply();
      return refusal;
    };
    if (outcome === 'late') group.clock.after(3 * TIMEOUT_MS, append);
    await sleep(group.clock, outcome === 'ok' ? COMMIT_MS : TIMEOUT_MS);
    const fault = outcome === 'ok' ? append() : new Fault('deadline_exceeded', 'the outcome is unknown');
    if (fault !== undefined) throw fault;
  }

  /** Returns the replica after a restart from a snapshot. */
  restarted(): ControlReplica {
    this.leaderTerm = undefined;
    const next = new ControlReplica(this.group);
    next.#state = new ControlState(JSON.parse(JSON.stringify(this.#state.snapshot())) as ControlSnapshot);
    return next;
  }

  #apply(): void {
    const { entries } = this.group;
    for (let index = this.#state.appliedIndex + 1; index <= entries.length; index++)
      this.#state.apply(index, entries[index - 1] as Buffer);
  }
}
