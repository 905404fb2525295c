/**
 * The other members of the cluster: where each is reached, and when it was last heard of. They are asked each
 * second, and say it when they ask.
 *
 * 1. What a member says of itself counts more than what the control group has of it: it may have moved.
 * 2. Who has a number is told by the control log: no other member can claim it.
 * 3. The control log tells a member nothing of its own end: the others do, when it asks.
 */
import type { ClusterMember, MemberAddresses, MemberProfile, Sight } from '@ringwatch/cluster';
import type { Clock } from '@ringwatch/kernel';
import type { NodeId } from '@ringwatch/raft';
import { nameIn } from './cluster-file.ts';
import type { Answer, Asker, Greeter } from './greetings.ts';

export interface OtherBrokersOptions {
  readonly clusterId: string;
  readonly self: { readonly nodeId: NodeId; readonly member: MemberProfile };
  readonly greeter: Greeter;
  /** Addresses that are asked besides those of the members, as they are now. */
  readonly peers: () => readonly string[];
  /** Brokers have certificates, and are reached by the names in there. */
  readonly areCertified?: boolean;
  readonly clock: Clock;
}

interface OtherBroker {
  readonly profile: MemberProfile;
  readonly heardMs: number;
  /** Of its clock, milliseconds; NaN before it has answered. */
  readonly offsetMs: number;
  readonly lacksUntil?: number | undefined;
}

/** Told where the Raft of the others is reached, by node. */
type OnMoved = (addresses: ReadonlyMap<NodeId, string>) => void;

const ASK_EVERY_MS = 1_000;

export class OtherBrokers {
  readonly #others = new Map<NodeId, OtherBroker>();
  readonly #sights = new Map<string, Sight>();
  readonly #forgotten = new AbortController();
  /** Numbers of members by the control log; undefined before that was read. */
  #numbers: ReadonlySet<NodeId> | undefined;
  #onMoved: OnMoved = () => undefined;
  #ownLack: () => number | undefined;
  #cancel = (): void => undefined;
  #isClosed = false;

  constructor(private readonly options: OtherBrokersOptions) {
    this.#ownLack = this.#unknownLack;
  }

  /** Until a broker has said what its store lacks, that may be all up to now. */
  readonly #unknownLack = (): number => this.options.clock.nowMs() / 1_000;

  /** Begins to ask. */
  watch(onMoved: OnMoved): void {
    this.#onMoved = onMoved;
    onMoved(this.raftAddresses);
    void this.#look();
  }

  /** What this broker says of itself. */
  get asker(): Asker {
    const { clusterId, self } = this.options;
    return { clusterId, ...self, silentMs: this.silentMs, lacksUntil: this.#ownLack() };
  }

  /** Up to when this broker's own store lacks reports, Unix seconds: the others are told. */
  tellLack(until: () => number | undefined): void {
    this.#ownLack = until;
  }

  /** As {@link tellLack}, of each member that lacks anything, by id; this one included. */
  get lacksUntil(): Readonly<Record<string, number | undefined>> {
    const others = Array.from(this.#others.values(), ({ profile, lacksUntil }) => [profile.id, lacksUntil]);
    return Object.fromEntries([...others, [this.options.self.member.id, this.#ownLack()]]);
  }

  /** Aborted once another member says that the cluster has forgotten this one. */
  get forgotten(): AbortSignal {
    return this.#forgotten.signal;
  }

  get raftAddresses(): ReadonlyMap<NodeId, string> {
    const addressOf = ({ id, addresses }: MemberProfile): string =>
      this.options.areCertified === true ? `${nameIn(id)}@${addresses.raft}` : addresses.raft;
    return new Map(Array.from(this.#others, ([node, { profile }]) => [node, addressOf(profile)]));
  }

  /** Where a node is reached, `host:port`; undefined before that is known. */
  addressOf(node: NodeId, of: keyof MemberAddresses): string | undefined {
    return this.#others.get(node)?.profile.addresses[of];
  }

  /** What the members said of each other when they last asked, by their ids; this one included. */
  get sights(): ReadonlyMap<string, Sight> {
    const nowMs = this.options.clock.monotonicMs();
    const own = new Map(Object.entries(this.silentMs));
    return new Map([...this.#sights, [this.options.self.member.id, { atMs: nowMs, silentMs: own }]]);
  }

  /** Takes in whom the control group knows; numbers below `nextNodeId` that are not there were forgotten. */
  know(members: ReadonlyMap<string, ClusterMember>, nextNodeId: NodeId): void {
    const nodes = new Set(Array.from(members.values(), ({ nodeId }) => nodeId));
    this.#numbers = nodes;
    let hasChanged = false;
    for (const [node, { profile }] of this.#others) {
      if (node >= nextNodeId || nodes.has(node)) continue;
      this.#others.delete(node);
      this.#sights.delete(profile.id);
      hasChanged = true;
    }
    for (const { nodeId, state: _state, sinceMs: _since, ...profile } of members.values()) {
      if (nodeId === this.options.self.nodeId) continue;
      if (this.#others.get(nodeId)?.profile.id === profile.id) continue;
      this.#others.set(nodeId, {
        profile,
        heardMs: this.options.clock.monotonicMs(),
        offsetMs: Number.NaN,
        lacksUntil: this.#unknownLack(),
      });
      hasChanged = true;
    }
    if (hasChanged) this.#onMoved(this.raftAddresses);
  }

  /** A member has asked this broker. */
  asked({ member, nodeId, silentMs = {}, lacksUntil }: Asker): void {
    if (nodeId === undefined) return;
    this.#sights.set(member.id, {
      atMs: this.options.clock.monotonicMs(),
      silentMs: new Map(Object.entries(silentMs)),
    });
    this.#heard(nodeId, member, { lacksUntil });
  }

  /** Those that were asked have answered. Another cluster may answer at an address by now. */
  answered(answers: Iterable<Answer | undefined>): void {
    for (const answer of answers) {
      const { founding, nodeId, member, offsetMs, yours } = answer ?? {};
      if (founding?.clusterId !== this.options.clusterId || nodeId === undefined) continue;
      if (yours === 0) this.#forgotten.abort();
      this.#heard(nodeId, member as MemberProfile, { offsetMs });
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#cancel();
  }

  #heard(node: NodeId, profile: MemberProfile, told: Partial<OtherBroker>): void {
    if (node === this.options.self.nodeId) return;
    const known = this.#others.get(node);
    const isClaimed =
      known === undefined ? this.#numbers?.has(node) === false : known.profile.id !== profile.id;
    if (isClaimed) return;
    const heardMs = this.options.clock.monotonicMs();
    const unknown = { offsetMs: Number.NaN, lacksUntil: this.#unknownLack() };
    this.#others.set(node, { ...unknown, ...known, ...told, profile, heardMs });
    if (known?.profile.addresses.raft !== profile.addresses.raft) this.#onMoved(this.raftAddresses);
  }

  /** For how long each other member has not been heard of, by id, milliseconds. */
  get silentMs(): Readonly<Record<string, number>> {
    const nowMs = this.options.clock.monotonicMs();
    const silences = Array.from(this.#others.values(), ({ profile, heardMs }) => {
      return [profile.id, Math.round(nowMs - heardMs)] as const;
    });
    return Object.fromEntries(silences);
  }

  /**
   * How far the clocks of most brokers are ahead of this one's, milliseconds; that of the other one, where
   * there are two; 0 where that is open.
   */
  get clockOffsetMs(): number {
    const others = Array.from(this.#others.values(), ({ offsetMs }) => offsetMs).filter(Number.isFinite);
    if (others.length <= 1) return others[0] ?? 0;
    const all = [0, ...others].toSorted((a, b) => a - b);
    const [low, high] = [(all.length - 1) >> 1, all.length >> 1].map((at) => all[at] as number);
    return Math.abs(low as number) < Math.abs(high as number) ? (low as number) : (high as number);
  }

  async #look(): Promise<void> {
    const { greeter, peers, clock } = this.options;
    const known = Array.from(this.#others.values(), ({ profile }) => profile.addresses.cluster);
    this.answered((await greeter.ask(this.asker, [...peers(), ...known])).values());
    if (!this.#isClosed) this.#cancel = clock.after(ASK_EVERY_MS, () => void this.#look());
  }
}
