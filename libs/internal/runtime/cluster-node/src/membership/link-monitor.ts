/** Compares this broker's connections with the views of the other brokers, and acts on broken links. */
import { BrokenLinks, type MovedGroup } from '@ringwatch/cluster';
import { alignedDelayMs, sleep, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import type { NodeId } from '@ringwatch/raft';
import type { Peers } from '../routing/peers.ts';
import { ForwardingLinks } from './forwarding-links.ts';
import type { PeerSilences } from './greeting-protocol.ts';
import type { OtherBrokers } from './other-brokers.ts';

export interface LinkMonitorOptions {
  readonly nodeId: NodeId;
  readonly raft: {
    stats(options: { hasGroups: boolean }): Promise<{ readonly peerSilences?: PeerSilences }>;
  };
  readonly others: Pick<OtherBrokers, 'linkViews' | 'raftAddresses' | 'serving'>;
  readonly peers: Pick<Peers, 'isDisconnected' | 'connect'>;
  /** Returns the open Raft groups, including the control group. */
  readonly groups: () => readonly MovedGroup[];
  readonly isSlow?: (node: NodeId) => boolean;
  readonly clock: Clock;
  readonly logger: Logger;
}

const PASS_EVERY_MS = 1_000;
/** The silence that a view reports for a peer whose gRPC port is cut. */
const CUT_SILENCE_MS = 60_000;

export class LinkMonitor {
  readonly #links = new BrokenLinks();
  readonly #forwarding: ForwardingLinks;
  readonly #stop = new AbortController();
  #silences: PeerSilences = [];

  constructor(private readonly options: LinkMonitorOptions) {
    this.#forwarding = new ForwardingLinks(options.peers);
  }

  /** This broker's view, which its heartbeats carry. */
  get silences(): PeerSilences {
    return this.#silences;
  }

  /** The running brokers to which the link of this broker is broken. */
  get cutPeers(): readonly NodeId[] {
    return this.#links.peersCutFrom(this.options.nodeId);
  }

  /** The brokers that must get neither a vote nor leadership until their links work again. */
  get poorlyConnected(): ReadonlySet<NodeId> {
    return this.#links.findPoorlyConnected();
  }

  /** False if the node runs, but this broker cannot connect to its gRPC port. */
  canForwardTo(node: NodeId): boolean {
    return !this.#forwarding.isCut(node);
  }

  /** Runs until {@link stop}. Never rejects. */
  async run(): Promise<void> {
    const { clock, logger } = this.options;
    const { signal } = this.#stop;
    while (!signal.aborted) {
      await this.#pass().catch((error: unknown) =>
        logger.debug({ fault: toFault(error).message }, 'cannot check the links to other brokers'),
      );
      await sleep(clock, alignedDelayMs(clock, PASS_EVERY_MS), signal);
    }
  }

  stop(): void {
    this.#stop.abort();
  }

  async #pass(): Promise<void> {
    const { nodeId, raft, others, groups, clock } = this.options;
    // The Raft thread of a single broker may rest.
    if (others.raftAddresses.size === 0 && this.#silences.length === 0) return;
    const stats = await raft.stats({ hasGroups: false });
    if (this.#stop.signal.aborted) return;
    this.#forwarding.update(others.serving);
    const raftSilences = stats.peerSilences ?? [];
    this.#silences = raftSilences.map(([node, ms]) => [node, this.canForwardTo(node) ? ms : CUT_SILENCE_MS]);
    const nowMs = clock.monotonicMs();
    const views = new Map(others.linkViews);
    views.set(nodeId, { atMs: nowMs, silentMs: new Map(this.#silences) });
    const cutBefore = this.cutPeers;
    this.#links.update(views, nowMs, this.options.isSlow);
    this.#logNewCuts(cutBefore);
    await Promise.all(groups().map((group) => this.#links.routeAround(group)));
  }

  #logNewCuts(cutBefore: readonly NodeId[]): void {
    for (const peer of this.cutPeers) {
      if (cutBefore.includes(peer)) continue;
      this.options.logger.warn({ peer }, 'the link to a running broker is broken; check firewalls and MTUs');
    }
  }
}
