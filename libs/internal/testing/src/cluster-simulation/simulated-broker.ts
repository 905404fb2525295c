/**
 * One broker of a simulated cluster: its machine, which outlives processes, and its calls to other brokers.
 */
import type { ControlState, InitialCluster, MemberProfile } from '@ringwatch/cluster';
import { Fault, type Random, type Clock } from '@ringwatch/kernel';
import type { NodeId } from '@ringwatch/raft';
import type { GroupId } from '@ringwatch/raft-node';
import type { RaftInvariants } from '../raft-simulation/raft-invariants.ts';
import type { SimulatedNetwork } from '../raft-simulation/simulated-network.ts';
import type { SimulatedNode } from '../raft-simulation/simulated-node.ts';
import type { ProcessLife } from '../raft-simulation/simulated-process.ts';
import type { VirtualTime } from '../raft-simulation/virtual-time.ts';
import type { ClusterInvariants, ClusterSettings } from './cluster-invariants.ts';
import type { CopyInvariants } from './copy-invariants.ts';
import type { HistoryCopy } from './simulated-history.ts';

/** The members of a process that deliver its calls. Each caller adds the members that it uses on a peer. */
export interface RunningProcess {
  readonly life: ProcessLife;
  readonly clock: Clock;
}

/** State shared by all brokers of a run. */
export interface BrokerWorld<Process extends RunningProcess> {
  readonly founding: InitialCluster;
  readonly settings: ClusterSettings;
  readonly time: VirtualTime;
  readonly random: Random;
  readonly network: SimulatedNetwork;
  readonly brokers: ReadonlyMap<NodeId, SimulatedBroker<Process>>;
  readonly raftInvariants: ReadonlyMap<GroupId, RaftInvariants>;
  readonly rules: ClusterInvariants;
  readonly copies: CopyInvariants;
  /** Decides whether a proposal arrives a second time, later. */
  readonly isRepeated: () => boolean;
}

const CONTACTS_MAX = 10;
const CALL_DELAY_MS_MAX = 20;
const CALL_TIMEOUT_MS = 3_000;

export class SimulatedBroker<Process extends RunningProcess> {
  /** The embedded store, by partition. */
  readonly copies = new Map<number, HistoryCopy>();
  /** Returns the control state of the current or the last process. */
  state: (() => ControlState) | undefined;
  /** The virtual times of the latest heartbeats from each other broker, by id. */
  readonly contacts = new Map<string, number[]>();
  /** Undefined until a process has opened its replicas, and after it has exited. */
  process: Process | undefined;

  constructor(
    readonly node: SimulatedNode,
    readonly member: MemberProfile,
    readonly world: BrokerWorld<Process>,
  ) {}

  recordContact(id: string): void {
    const times = this.contacts.get(id) ?? [];
    if (times.push(this.world.time.nowMs) > CONTACTS_MAX) times.shift();
    this.contacts.set(id, times);
  }

  /** Whether a request to `other` would get a response now. */
  reaches({ node }: SimulatedBroker<Process>): boolean {
    const { network } = this.world;
    if (!node.isUp || node.isPaused || !this.node.isUp || this.node.isPaused) return false;
    return (
      node === this.node || !(network.isCut(this.node.id, node.id) || network.isCut(node.id, this.node.id))
    );
  }

  /** Returns the broker that has a `host:port`. The host is its id. */
  at(address: string): SimulatedBroker<Process> | undefined {
    const id = address.slice(0, address.indexOf(':'));
    return [...this.world.brokers.values()].find(({ member }) => member.id === id);
  }

  /**
   * Runs `handle` in the process of another broker. The request and the response are delayed, and either
   * may be lost.
   * @throws {Fault} the handler's fault, `unavailable` if no process listens, or `deadline_exceeded`.
   */
  call<T>(to: SimulatedBroker<Process> | undefined, handle: (process: Process) => Promise<T>): Promise<T> {
    const { time, random } = this.world;
    const [own, target] = [this.process, to?.process];
    if (to === undefined || target === undefined)
      return Promise.reject(new Fault('unavailable', 'the connection was refused'));
    const send = (receiver: Process | undefined, arrive: () => void): void => {
      const isLost = !this.reaches(to) || to.process !== target;
      if (!isLost) time.after(random.next() * CALL_DELAY_MS_MAX, () => receiver?.life.enter(arrive));
    };
    return new Promise((resolve, reject) => {
      const cancel = own?.clock.after(CALL_TIMEOUT_MS, () => {
        reject(new Fault('deadline_exceeded', 'the broker did not respond'));
      });
      send(target, () => {
        const response = handle(target);
        const respond = (): void =>
          send(own, () => {
            cancel?.();
            resolve(response);
          });
        response.then(respond, respond);
      });
    });
  }
}

/** Ignores faults, because the operation is retried. Any other error is a bug. */
export function ignoreFault(error: unknown): void {
  if (!(error instanceof Fault)) throw error;
}
