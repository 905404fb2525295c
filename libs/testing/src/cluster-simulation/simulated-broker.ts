/**
 * One broker of a simulated cluster: the production cluster-management code over a simulated node's Raft
 * groups. Messages between brokers outside Raft arrive instantly or not at all.
 */
import {
  ClusterReconciler,
  ControlMachine,
  encodeControl,
  type ControlEntry,
  type Founding,
  type MemberProfile,
  type MovedGroup,
  type LivenessReport,
} from '@ringwatch/cluster';
import { Fault, type Clock } from '@ringwatch/kernel';
import type { GroupId, RaftGroup } from '@ringwatch/raft-node';
import type { ClusterInvariants, ClusterSettings } from './cluster-invariants.ts';
import type { SimulatedNode } from '../raft-simulation/simulated-node.ts';
import type { ProcessLife } from '../raft-simulation/simulated-process.ts';

/** State shared by all brokers of a run. */
export interface BrokerWorld {
  readonly founding: Founding;
  readonly control: GroupId;
  readonly partitions: readonly GroupId[];
  readonly settings: ClusterSettings;
  readonly nowMs: () => number;
  /** Returns the brokers that `from` can currently reach in both directions, including itself. */
  readonly heardBy: (from: SimulatedBroker) => readonly SimulatedBroker[];
  readonly rules: ClusterInvariants;
  /** Decides whether a new map is proposed again later. */
  readonly isRepeated: () => boolean;
}

const TURN_EVERY_MS = 500;
const ANSWER_TIMEOUT_MS = 10_000;
const REPEATED_MS = 15_000;

export class SimulatedBroker {
  machine: ControlMachine | undefined;
  /** Virtual time of the last contact with each other broker, by ID. */
  readonly heardMs = new Map<string, number>();
  #clock: Clock | undefined;

  constructor(
    readonly node: SimulatedNode,
    readonly member: MemberProfile,
    private readonly world: BrokerWorld,
  ) {}

  /** Creates the control group's state machine for the next process. */
  newMachine(onApplied: (index: number, hash: number) => void): ControlMachine {
    const fail = (fault: Fault): void => {
      throw fault;
    };
    const machine = new ControlMachine(this.world.founding, () => undefined, fail);
    this.machine = machine;
    const apply = machine.apply.bind(machine);
    machine.apply = (entries, done) => {
      const before = machine.state.members;
      const known = [...before.values()];
      apply(entries, () => {
        onApplied(machine.state.appliedIndex, hashOf(JSON.stringify(machine.state.snapshot())));
        for (const was of known) {
          const member = machine.state.members.get(was.id);
          if (member === undefined) this.world.rules.isForgotten(was);
          else if (member.state === 'down' && was.state !== 'down') this.world.rules.isDown(member);
        }
        this.world.rules.isMapped(machine.state.map);
        done();
      });
    };
    return machine;
  }

  /** Runs cluster management in a newly started process, until that process exits. */
  start(life: ProcessLife, clock: Clock): void {
    this.#clock = clock;
    this.heardMs.clear();
    this.silentMs = new Map();
    const { control, partitions, settings } = this.world;
    const machine = this.machine as ControlMachine;
    const work = new ClusterReconciler({
      ...settings,
      member: this.member,
      control: {
        get state() {
          return machine.state;
        },
        group: this.#port(control),
        timeMs: this.world.nowMs,
        propose: (entry) => this.propose(entry),
      },
      partitions: partitions.map((id) => this.#port(id)),
      sights: () => this.#sights(),
      clock,
    });
    const schedule = (): void => {
      clock.after(TURN_EVERY_MS, () => {
        void work
          .turn()
          .catch(giveUpFaults)
          .then(() => life.enter(schedule));
      });
    };
    schedule();
  }

  /** Forwards a proposal to the control group's leader, as a real broker does. */
  async propose(entry: ControlEntry): Promise<void> {
    if (entry.kind === 'map') this.world.rules.isPlanned(entry, (this.machine as ControlMachine).state);
    const lead = this.node.group(this.world.control)?.lead;
    const leader = this.world.heardBy(this).find(({ node }) => node.id === lead);
    if (leader === undefined) throw new Fault('unavailable', 'no known leader');
    await new Promise<void>((resolve, reject) => {
      this.#clock?.after(ANSWER_TIMEOUT_MS, () => reject(new Fault('deadline_exceeded', 'no answer')));
      leader.node.enter(() => void leader.#proposeHere(entry).then(resolve, reject));
    });
  }

  async #proposeHere(entry: ControlEntry): Promise<void> {
    const group = this.node.group(this.world.control) as RaftGroup;
    const machine = this.machine as ControlMachine;
    const { index } = await group.propose(encodeControl(entry, this.world.nowMs()));
    if (entry.kind === 'map' && this.world.isRepeated())
      this.#clock?.after(REPEATED_MS, () => void this.#repeat(entry));
    const refusal = machine.refusalOf(index);
    if (refusal !== undefined) throw refusal;
  }

  /** Repeats a proposal, as a leader does after a timeout. */
  async #repeat(entry: ControlEntry): Promise<void> {
    const group = this.node.group(this.world.control);
    await group?.propose(encodeControl(entry, this.world.nowMs())).catch(giveUpFaults);
  }

  #sights(): ReadonlyMap<string, LivenessReport> {
    const atMs = (this.#clock as Clock).monotonicMs();
    return new Map(this.world.heardBy(this).map(({ member, silentMs }) => [member.id, { atMs, silentMs }]));
  }

  /** Time since the last contact with each other broker. The simulation keeps it current. */
  silentMs: ReadonlyMap<string, number> = new Map();

  /** Binds to the current process's group, so that code of an exited process gets no response. */
  #port(id: GroupId): MovedGroup {
    const group = this.node.group(id) as RaftGroup;
    const { rules } = this.world;
    return {
      get isLeader() {
        return group.isLeader;
      },
      get lead() {
        return group.lead;
      },
      get term() {
        return group.term;
      },
      get members() {
        return group.status().confState;
      },
      status: async () => {
        const { hardState, progress } = group.status();
        const members = Array.from(progress, ([member, { match, state, recentActive }]) => {
          return { id: member, match, state, isActive: recentActive };
        });
        return { hardState, progress: members };
      },
      changeMembers: (change) => {
        rules.changes(group, change);
        return group.changeMembers({ ...change, context: new Uint8Array(0) });
      },
      transferLeadership: async (to) => group.transferLeadership(to),
    };
  }
}

/** Ignores faults, because the operation is retried. Any other error is a bug. */
function giveUpFaults(error: unknown): void {
  if (!(error instanceof Fault)) throw error;
}

function hashOf(text: string): number {
  let hash = 0;
  for (let i = 0; i < text.length; i++) hash = (Math.imul(hash, 31) + text.charCodeAt(i)) >>> 0;
  return hash;
}
