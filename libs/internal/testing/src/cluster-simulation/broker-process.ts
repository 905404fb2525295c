/**
 * One process of a simulated broker. It runs the production heartbeats, control group, reconciliation,
 * directory and leader search. Heartbeats arrive instantly or not at all.
 */
import type { ControlEntry, ControlPort, ControlState, Greeting } from '@ringwatch/cluster';
import {
  checkProposal,
  ControlGroup,
  initialPartitions,
  LeaderFinder,
  OtherBrokers,
  PartitionDirectory,
  Redirect,
  startReconciliation,
  type GreetingClient,
  type GreetingRequest,
} from '@ringwatch/cluster-node';
import { Fault, silentLogger, sleep, type Clock } from '@ringwatch/kernel';
import type { StateMachine, ThreadGroupOptions } from '@ringwatch/raft-node';
import { encodeCommand } from '../raft-simulation/key-value-machine.ts';
import { SimulatedClock, type ProcessLife } from '../raft-simulation/simulated-process.ts';
import { ignoreFault, type SimulatedBroker } from './simulated-broker.ts';
import { SimulatedReads } from './simulated-reads.ts';
import { SimulatedReplicas } from './simulated-replicas.ts';
import { SimulatedThread } from './simulated-thread.ts';

const GREETING_TIMEOUT_MS = 1_000;
const REPEATED_MS_MAX = 15_000;
const WRITE = encodeCommand({ kind: 'put', key: 'report', value: '1' });
/** No simulated disk is rolled back. */
const GUARD = { generation: 0, isRolledBack: false, checkGeneration: () => {}, checkFault: () => {} };

export class BrokerProcess {
  readonly clock: Clock;
  readonly replicas: SimulatedReplicas;
  readonly reads: SimulatedReads;
  readonly #thread: SimulatedThread;
  readonly #others: OtherBrokers;
  readonly #leaders: LeaderFinder;
  #control!: ControlGroup;

  constructor(
    private readonly broker: SimulatedBroker<BrokerProcess>,
    readonly life: ProcessLife,
  ) {
    const { node, member, world } = broker;
    const { time, founding, rules } = world;
    const clock = (this.clock = new SimulatedClock(time, life, 1, () => undefined));
    const thread = new SimulatedThread({ node, life, time, onChange: rules.changes.bind(rules) });
    this.#thread = thread;
    const self = { nodeId: node.id, member };
    // A new broker greets its contacts until the control log tells it about the members.
    const peers = (): string[] => (this.#state.members.has(member.id) ? [] : this.#contacts);
    const greeter = this.#greeter;
    this.#others = new OtherBrokers({
      clusterId: founding.clusterId,
      self,
      greeter,
      peers,
      guard: GUARD,
      clock,
    });
    const state = (): ControlState => this.#state;
    const replicas = (this.replicas = new SimulatedReplicas({ broker, founding, thread, state, clock }));
    const locator = {
      state,
      nodeId: node.id,
      addressOf: (other: number) => this.#others.addressOf(other, 'grpc'),
      localLeaderOf: (partition: number) => replicas.local.get(partition)?.group.lead ?? 0,
      serves: (partition: number) => replicas.serves(partition),
    };
    const directory = new PartitionDirectory(locator);
    const probe = (other: number): Promise<void> => broker.call(world.brokers.get(other), async () => {});
    this.#leaders = new LeaderFinder({ ...locator, directory, probe, clock });
    this.reads = new SimulatedReads({ broker, replicas, directory, clock });
  }

  /** Opens the control group and the replicas, in the order of a real broker. */
  async start(): Promise<void> {
    const { broker, clock, replicas } = this;
    const { node, member, world } = broker;
    const membership = {
      founding: world.founding,
      nodeId: node.id,
      member,
      others: this.#others,
      greeter: this.#greeter,
      guard: GUARD,
      attach: () => undefined,
    };
    const open = (options: ThreadGroupOptions) => this.#thread.open(this.#observed(options));
    const control = await ControlGroup.open({ open }, { membership, clock, logger: silentLogger });
    this.#control = control;
    broker.state = () => control.state;
    const partitions = initialPartitions(control.state, member.id, node.logs);
    await Promise.all(partitions.map((partition) => replicas.openReplica(partition)));
    await this.#thread.run(() => (broker.process = this));
    this.#others.know(control.state.members, control.state.nextNodeId);
    this.#others.watch(() => undefined);
    // The operator forgets the flag at every restart after the hold has been recorded.
    const hasFlag =
      world.rules.isHeld && node.id === 1 && !control.state.members.get(member.id)?.holdsVersion;
    startReconciliation({
      ...world.settings,
      member: () => (hasFlag ? { ...member, holdsVersion: true } : member),
      control: this.#controlPort(),
      onControlChange: (listener) => this.#control.onChange(listener),
      host: replicas,
      history: replicas,
      sights: () => this.#others.sights,
      clock,
      logger: silentLogger,
    });
  }

  /** Proposes a control entry. Some entries arrive a second time, as after a timeout. */
  async propose(entry: ControlEntry): Promise<void> {
    const { rules, random, isRepeated } = this.broker.world;
    if (entry.kind === 'map') rules.isPlanned(entry, this.#state);
    if (['map', 'moved', 'copy', 'release'].includes(entry.kind) && isRepeated()) {
      const repeat = (): void => void this.#control.propose(entry).catch(ignoreFault);
      this.clock.after(random.next() * REPEATED_MS_MAX, repeat);
    }
    await this.#control.propose(entry);
  }

  /** Writes a record through the partition's leader. Resolves with its log index. */
  write(partition: number): Promise<number> {
    const { broker } = this;
    return this.#leaders.run(partition, (node) =>
      broker.call(broker.world.brokers.get(node), (process) => process.#writeHere(partition)),
    );
  }

  async #writeHere(partition: number): Promise<number> {
    const group = this.replicas.local.get(partition)?.group;
    if (group === undefined) throw new Fault('unavailable', 'no replica', { reason: 'partition_not_hosted' });
    if (!group.isLeader && group.lead !== 0) throw new Redirect('not the leader', group.lead);
    return (await group.propose(WRITE)).index;
  }

  get #state(): ControlState {
    return this.#control.state;
  }

  get #contacts(): string[] {
    const others = [...this.broker.world.brokers.values()].filter((other) => other !== this.broker);
    return others.flatMap(({ node, member }) => (node.isUp ? [member.addresses.cluster] : []));
  }

  #controlPort(): ControlPort {
    const control = this.#control;
    return {
      get state() {
        return control.state;
      },
      group: control.group,
      timeMs: control.timeMs,
      propose: (entry) => this.propose(entry),
    };
  }

  /** Lets the invariants observe each batch that the control group applies. */
  #observed(options: ThreadGroupOptions): ThreadGroupOptions {
    const { node, world } = this.broker;
    const machine = options.machine as StateMachine & { readonly state: ControlState };
    const apply = machine.apply.bind(machine);
    machine.apply = (entries, done) => {
      const before = { members: [...machine.state.members.values()], map: machine.state.map };
      apply(entries, () => {
        world.rules.applied(node.id, before, machine.state);
        done();
      });
    };
    return options;
  }

  readonly #greeter: GreetingClient = {
    ask: async (asker, addresses) => {
      const answers = new Map(
        addresses.map((address) => {
          const other = this.broker.at(address);
          const process = other !== undefined && this.broker.reaches(other) ? other.process : undefined;
          if (process === undefined || this.life.isOver) return [address, undefined];
          this.broker.recordContact(process.broker.member.id);
          return [address, { ...process.#greet(asker), offsetMs: 0 }];
        }),
      );
      if ([...answers.values()].includes(undefined)) await sleep(this.clock, GREETING_TIMEOUT_MS);
      return answers;
    },
    propose: (address, proposal) => {
      const message: unknown = JSON.parse(JSON.stringify(proposal));
      return this.broker.call(this.broker.at(address), async (process) => {
        await process.#control.proposed(checkProposal(message));
      });
    },
    close: () => undefined,
  };

  #greet(asker: GreetingRequest): Greeting {
    const { member, node, world } = this.broker;
    const yours = this.#control.numberOf(asker);
    if (yours !== 0) this.#others.asked(asker);
    this.broker.recordContact(asker.member.id);
    return { member, sees: [], founding: world.founding, nodeId: node.id, yours };
  }
}
