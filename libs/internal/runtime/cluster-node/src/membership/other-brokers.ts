/**
 * Tracks the address and last heartbeat of every other member. Brokers greet each other once per second, and
 * both requests and responses count as heartbeats.
 *
 * 1. The addresses that a member reports override those in the control group, because it may have moved.
 * 2. The control log assigns node ids. A member cannot claim another member's id.
 * 3. A removed member no longer receives the control log, so it learns of its removal from a greeting.
 * 4. An outdated broker gets no Raft traffic, and its greetings are no heartbeats, so it counts as down.
 */
import type {
  ClusterMember,
  LinkView,
  LivenessReport,
  MemberAddresses,
  MemberProfile,
} from '@ringwatch/cluster';
import { alignedDelayMs, type Clock } from '@ringwatch/kernel';
import type { NodeId } from '@ringwatch/raft';
import { nameIn } from './cluster-file.ts';
import type {
  Answer,
  BrokerCondition,
  GreetingClient,
  GreetingRequest,
  TimeExchange,
} from './greeting-protocol.ts';
import { isOutdated } from './outdated-peer.ts';
import type { RollbackGuard } from './rollback-guard.ts';

export interface OtherBrokersOptions {
  readonly clusterId: string;
  readonly self: { readonly nodeId: NodeId; readonly member: MemberProfile };
  readonly greeter: GreetingClient;
  /** Returns addresses to greet in addition to those of known members. */
  readonly peers: () => readonly string[];
  /** True if brokers have certificates. Raft addresses then include the certificate name. */
  readonly areCertified?: boolean;
  readonly guard: Pick<RollbackGuard, 'generation' | 'isRolledBack' | 'checkGeneration'>;
  readonly clock: Clock;
}

interface OtherBroker {
  readonly profile: MemberProfile;
  readonly heardMs: number;
  /** The offset of its clock from ours, in milliseconds; NaN until its first response. */
  readonly offsetMs: number;
  readonly lacksUntil?: number | undefined;
  readonly condition?: BrokerCondition | undefined;
  readonly hasStarted?: boolean | undefined;
}

/** Called with the Raft address of each other node when an address changes. */
type OnMoved = (addresses: ReadonlyMap<NodeId, string>) => void;

const HEARTBEAT_EVERY_MS = 1_000;
/** The condition of a silent broker is ignored after this time. */
const CONDITION_VALID_MS = 15_000;

export class OtherBrokers {
  timeExchange: TimeExchange | undefined;
  /** Whether this broker reads its embedded store, for its responses. */
  readsEmbedded: boolean | undefined;
  /** Whether any of the latest responses came from a broker that reads its embedded store. */
  hasEmbeddedPeer = false;
  readonly #others = new Map<NodeId, OtherBroker>();
  readonly #sights = new Map<string, LivenessReport>();
  /** The highest generation that each member has reported, by id. */
  readonly #generations = new Map<string, number>();
  readonly #rolledBack = new Set<string>();
  readonly #forgotten = new AbortController();
  /** The node ids in the control log; undefined until that log is read. */
  #numbers: ReadonlySet<NodeId> | undefined;
  #onMoved: OnMoved = () => undefined;
  readonly #outdatedListeners: ((member: MemberProfile) => void)[] = [];
  #ownGap: () => number | undefined;
  #ownCondition = (): BrokerCondition | undefined => undefined;
  #cancel = (): void => undefined;
  #hasStarted = false;
  #isClosed = false;

  constructor(private readonly options: OtherBrokersOptions) {
    this.#ownGap = this.#unknownGap;
  }

  /** Until a broker reports its gap, all history up to now is assumed to be missing from its store. */
  readonly #unknownGap = (): number => this.options.clock.nowMs() / 1_000;

  /** Starts the heartbeats. */
  watch(onMoved: OnMoved): void {
    this.#onMoved = onMoved;
    onMoved(this.raftAddresses);
    void this.#sendHeartbeats();
  }

  /** Calls `listener` for each greeting of an outdated member. */
  onOutdated(listener: (member: MemberProfile) => void): void {
    this.#outdatedListeners.push(listener);
  }

  /** This broker's heartbeat. */
  get asker(): GreetingRequest {
    const { clusterId, self, guard } = this.options;
    const { generation, isRolledBack } = guard;
    return {
      clusterId,
      ...self,
      silentMs: this.silentMs,
      lacksUntil: this.#ownGap(),
      condition: this.#ownCondition(),
      generation,
      isRolledBack,
      hasStarted: this.#hasStarted,
    };
  }

  /** Reports to the other members at once that this broker serves requests. */
  announceStart(): void {
    this.#hasStarted = true;
    void this.greetAll();
  }

  /** Reports with the next heartbeat that this broker closes its listeners. */
  announceStop(): void {
    this.#hasStarted = false;
  }

  /** The arrival time of the last heartbeat request of each other member that serves requests. */
  get serving(): ReadonlyMap<NodeId, number> {
    const serving = new Map<NodeId, number>();
    for (const [node, { profile, hasStarted = false }] of this.#others) {
      const atMs = this.#sights.get(profile.id)?.atMs;
      if (hasStarted && atMs !== undefined) serving.set(node, atMs);
    }
    return serving;
  }

  /** Whether this broker serves requests. */
  get hasStarted(): boolean {
    return this.#hasStarted;
  }

  /** As {@link serving}: the time since any broker heard from the member, and the age of its condition. */
  get started(): ReadonlyMap<NodeId, { readonly silentMs: number; readonly reportAgeMs: number }> {
    const nowMs = this.options.clock.monotonicMs();
    const sights = [...this.sights.values()];
    const entries = Array.from(this.serving, ([node, reportedMs]) => {
      const { id } = (this.#others.get(node) as OtherBroker).profile;
      const heardMs = Math.max(...sights.map(({ atMs, silentMs }) => atMs - (silentMs.get(id) ?? Infinity)));
      return [node, { silentMs: nowMs - heardMs, reportAgeMs: nowMs - reportedMs }] as const;
    });
    return new Map(entries);
  }

  /** The number of other members on this broker's host. */
  get neighbours(): number {
    const hostOf = ({ addresses }: MemberProfile): string => addresses.cluster.replace(/:\d+$/, '');
    const own = hostOf(this.options.self.member);
    return [...this.#others.values()].filter(({ profile }) => hostOf(profile) === own).length;
  }

  /** The other brokers that have reported that they are cold. */
  get cold(): NodeId[] {
    return [...this.#others].flatMap(([node, { condition }]) => (condition?.isCold === true ? [node] : []));
  }

  conditionOf(node: NodeId): BrokerCondition | undefined {
    return this.#others.get(node)?.condition;
  }

  /** Whether the latest request of each other member reported that it serves requests. */
  get haveStarted(): boolean {
    return [...this.#others.values()].every(({ hasStarted = false }) => hasStarted);
  }

  /** Returns the highest generation that a member has reported since this broker started. */
  generationOf(id: string): number | undefined {
    return this.#generations.get(id);
  }

  /** True if the latest request of a member reported that its data directory was rolled back. */
  isRolledBack(id: string): boolean {
    return this.#rolledBack.has(id);
  }

  /** Sets the source of the end of this broker's gap (Unix seconds), which heartbeats carry. */
  setGapSource(until: () => number | undefined): void {
    this.#ownGap = until;
  }

  /** Sets the source of this broker's condition, which heartbeats carry. */
  setConditionSource(read: () => BrokerCondition): void {
    this.#ownCondition = read;
  }

  /** The condition of the other running brokers. */
  get conditions(): BrokerCondition[] {
    const sinceMs = this.options.clock.monotonicMs() - CONDITION_VALID_MS;
    const running = [...this.#others.values()].filter(({ heardMs }) => heardMs >= sinceMs);
    return running.flatMap(({ condition }) => condition ?? []);
  }

  /** Each other broker's latest view of its links. */
  get linkViews(): ReadonlyMap<NodeId, LinkView> {
    const views = new Map<NodeId, LinkView>();
    for (const [node, { profile, condition }] of this.#others) {
      const atMs = this.#sights.get(profile.id)?.atMs;
      if (atMs === undefined || condition === undefined) continue;
      views.set(node, { atMs, silentMs: new Map(condition.peerSilences) });
    }
    return views;
  }

  /** The end of each member's gap in Unix seconds, by id, including this broker. */
  get lacksUntil(): Readonly<Record<string, number | undefined>> {
    const others = Array.from(this.#others.values(), ({ profile, lacksUntil }) => [profile.id, lacksUntil]);
    return Object.fromEntries([...others, [this.options.self.member.id, this.#ownGap()]]);
  }

  /** Aborted when another member reports that the cluster has removed this broker. */
  get forgotten(): AbortSignal {
    return this.#forgotten.signal;
  }

  get raftAddresses(): ReadonlyMap<NodeId, string> {
    const addressOf = ({ id, addresses }: MemberProfile): string =>
      this.options.areCertified === true ? `${nameIn(id)}@${addresses.raft}` : addresses.raft;
    const current = this.#others.entries().filter(([, { profile }]) => !isOutdated(profile));
    return new Map(current.map(([node, { profile }]) => [node, addressOf(profile)]));
  }

  /** Returns a node's `host:port`, or undefined if it is not known yet. */
  addressOf(node: NodeId, of: keyof MemberAddresses): string | undefined {
    return this.#others.get(node)?.profile.addresses[of];
  }

  /** Each member's latest liveness report about the others, by id, including this broker's. */
  get sights(): ReadonlyMap<string, LivenessReport> {
    const nowMs = this.options.clock.monotonicMs();
    const own = new Map(Object.entries(this.silentMs));
    return new Map([...this.#sights, [this.options.self.member.id, { atMs: nowMs, silentMs: own }]]);
  }

  /** Applies the control group's member list. An absent node id below `nextNodeId` was removed. */
  know(members: ReadonlyMap<string, ClusterMember>, nextNodeId: NodeId): void {
    const nodes = new Set(Array.from(members.values(), ({ nodeId }) => nodeId));
    this.#numbers = nodes;
    let hasChanged = false;
    for (const [node, { profile }] of this.#others) {
      if (node >= nextNodeId || nodes.has(node)) continue;
      this.#others.delete(node);
      this.#sights.delete(profile.id);
      this.#generations.delete(profile.id);
      this.#rolledBack.delete(profile.id);
      hasChanged = true;
    }
    for (const { nodeId, state: _state, sinceMs: _since, ...profile } of members.values()) {
      if (nodeId === this.options.self.nodeId) continue;
      if (this.#others.get(nodeId)?.profile.id === profile.id) continue;
      this.#others.set(nodeId, {
        profile,
        heardMs: this.options.clock.monotonicMs(),
        offsetMs: Number.NaN,
        lacksUntil: this.#unknownGap(),
      });
      hasChanged = true;
    }
    if (hasChanged) this.#onMoved(this.raftAddresses);
  }

  /** Records a heartbeat request from a member. */
  asked(request: GreetingRequest): void {
    const { member, nodeId, silentMs = {}, lacksUntil, condition, generation = 0, isRolledBack } = request;
    if (nodeId === undefined) return;
    if (isOutdated(member)) return this.#recordOutdated(nodeId, member);
    // Not a heartbeat: a supervisor that keeps restarting the broker must not keep it active.
    if (isRolledBack === true) return void this.#rolledBack.add(member.id);
    const highest = this.generationOf(member.id) ?? 0;
    if (generation >= highest) {
      this.#generations.set(member.id, generation);
      this.#rolledBack.delete(member.id);
    }
    this.#sights.set(member.id, {
      atMs: this.options.clock.monotonicMs(),
      silentMs: new Map(Object.entries(silentMs)),
    });
    this.#recordHeartbeat(nodeId, member, { lacksUntil, condition, hasStarted: request.hasStarted });
  }

  /** Records heartbeat responses. It ignores other clusters, which may have taken over an address. */
  answered(answers: Iterable<Answer | undefined>): void {
    const peers: Answer[] = [];
    for (const answer of answers) {
      const { founding, nodeId, member, offsetMs, yours, yourGeneration } = answer ?? {};
      if (founding?.clusterId !== this.options.clusterId || nodeId === undefined) continue;
      if (isOutdated(member as MemberProfile)) {
        this.#recordOutdated(nodeId, member as MemberProfile);
        continue;
      }
      if (yours === 0) this.#forgotten.abort();
      this.options.guard.checkGeneration(yourGeneration);
      this.#recordHeartbeat(nodeId, member as MemberProfile, { offsetMs });
      if (nodeId !== this.options.self.nodeId) peers.push(answer as Answer);
    }
    this.hasEmbeddedPeer = peers.some(({ readsEmbedded = false }) => readsEmbedded);
    this.timeExchange?.compare(peers);
  }

  close(): void {
    this.#isClosed = true;
    this.#cancel();
  }

  #recordHeartbeat(node: NodeId, profile: MemberProfile, update: Partial<OtherBroker>): void {
    if (node === this.options.self.nodeId) return;
    const known = this.#others.get(node);
    const isClaimed =
      known === undefined ? this.#numbers?.has(node) === false : known.profile.id !== profile.id;
    if (isClaimed) return;
    const heardMs = this.options.clock.monotonicMs();
    const unknown = { offsetMs: Number.NaN, lacksUntil: this.#unknownGap() };
    this.#others.set(node, { ...unknown, ...known, ...update, profile, heardMs });
    const hasMoved = known?.profile.addresses.raft !== profile.addresses.raft;
    if (hasMoved || known?.profile.version !== profile.version) this.#onMoved(this.raftAddresses);
  }

  #recordOutdated(node: NodeId, profile: MemberProfile): void {
    const known = this.#others.get(node);
    if (known?.profile.id === profile.id && !isOutdated(known.profile)) {
      this.#others.set(node, { ...known, profile });
      this.#onMoved(this.raftAddresses);
    }
    for (const listener of this.#outdatedListeners) listener(profile);
  }

  /** Milliseconds since the last heartbeat of each other member, by id. */
  get silentMs(): Readonly<Record<string, number>> {
    const nowMs = this.options.clock.monotonicMs();
    const silences = Array.from(this.#others.values(), ({ profile, heardMs }) => {
      return [profile.id, Math.round(nowMs - heardMs)] as const;
    });
    return Object.fromEntries(silences);
  }

  /**
   * The offset of the median broker clock from ours, in milliseconds. With two brokers it is the other
   * broker's offset. It is 0 if unknown.
   */
  get clockOffsetMs(): number {
    const others = Array.from(this.#others.values(), ({ offsetMs }) => offsetMs).filter(Number.isFinite);
    if (others.length <= 1) return others[0] ?? 0;
    const all = [0, ...others].toSorted((a, b) => a - b);
    const [low, high] = [(all.length - 1) >> 1, all.length >> 1].map((at) => all[at] as number);
    return Math.abs(low as number) < Math.abs(high as number) ? (low as number) : (high as number);
  }

  /** Sends one heartbeat to every known address, and records the responses. */
  async greetAll(): Promise<void> {
    const { greeter, peers } = this.options;
    const known = Array.from(this.#others.values(), ({ profile }) => profile.addresses.cluster);
    this.answered((await greeter.ask(this.asker, [...peers(), ...known])).values());
  }

  async #sendHeartbeats(): Promise<void> {
    const { clock } = this.options;
    const dueMs = clock.monotonicMs() + alignedDelayMs(clock, HEARTBEAT_EVERY_MS);
    await this.greetAll();
    // A silent member must not delay the heartbeats to the others.
    const delayMs = Math.max(0, dueMs - clock.monotonicMs());
    if (!this.#isClosed) this.#cancel = clock.after(delayMs, () => void this.#sendHeartbeats());
  }
}
