/** Compares the progress of all brokers every second, and takes over the groups of a slow broker. */
import {
  DelayMeter,
  HUNG_MS,
  SlowBrokers,
  type BrokerProgress,
  type MovedGroup,
  type SlowResource,
} from '@ringwatch/cluster';
import { alignedDelayMs, sleep, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import type { NodeId } from '@ringwatch/raft';
import type { Peers } from '../routing/peers.ts';
import type { BrokerCondition, PeerSilences } from './greeting-protocol.ts';
import type { OtherBrokers } from './other-brokers.ts';

export interface ProgressMonitorOptions {
  readonly nodeId: NodeId;
  readonly raft: { readonly silentMs: number };
  readonly others: Pick<OtherBrokers, 'hasStarted' | 'started' | 'conditionOf' | 'cold'>;
  /** `probe` resolves when the main thread of a broker has responded on its gRPC port. */
  readonly peers: Pick<Peers, 'probe'>;
  readonly raftSilences: () => PeerSilences;
  /** Returns the open Raft groups, including the control group. */
  readonly groups: () => readonly (Pick<MovedGroup, 'lead' | 'members' | 'transferLeadership'> & {
    readonly id: number;
  })[];
  readonly clock: Clock;
  readonly logger: Logger;
}

const PASS_EVERY_MS = 500;
/** A single broker has nothing to compare. */
const ALONE_EVERY_MS = 5_000;
const RAFT_REACHED_MS = 1_000;
/**
 * A firewall on the cluster port also stops heartbeats, so a broker that is silent for this long is probed.
 */
const PROBE_AFTER_MS = 1_250;

export class ProgressMonitor {
  /** Whether this broker still loads the data that makes its queries fast. The read path replaces it. */
  isCold = (): boolean => true;
  readonly #meter: DelayMeter;
  readonly #brokers: SlowBrokers;
  readonly #logged = new Set<NodeId>();
  readonly #probing = new Set<NodeId>();
  readonly #probedMs = new Map<NodeId, number>();
  readonly #stop = new AbortController();

  constructor(private readonly options: ProgressMonitorOptions) {
    this.#meter = new DelayMeter(options.clock, () => options.raft.silentMs);
    this.#brokers = new SlowBrokers(options.nodeId);
  }

  /** This broker's report, which its heartbeats carry. */
  get condition(): Pick<BrokerCondition, 'delay' | 'isCold'> {
    return { delay: this.#meter.read(), isCold: this.isCold() };
  }

  get isSlow(): boolean {
    return this.slowResourceOf(this.options.nodeId) !== undefined;
  }

  /** The brokers that must get neither a vote nor leadership for now. A cold one may still apply its log. */
  get unfit(): readonly NodeId[] {
    return [...this.#brokers.unfit, ...this.options.others.cold];
  }

  slowResourceOf(node: NodeId): SlowResource | undefined {
    return this.#brokers.slowResourceOf(node);
  }

  /** See `SlowBrokers.isSuspect`. */
  isSuspect(node: NodeId): boolean {
    return this.#brokers.isSuspect(node);
  }

  /** False if a broker is slow, cold or silent, so that other replicas should serve its reads. */
  servesQuickly(node: NodeId): boolean {
    const { nodeId, others } = this.options;
    const isCold = node === nodeId ? this.isCold() : others.conditionOf(node)?.isCold === true;
    return this.#brokers.isFast(node) && !isCold;
  }

  /** Runs until {@link stop}. Never rejects. */
  async run(): Promise<void> {
    const { clock, logger, others } = this.options;
    const { signal } = this.#stop;
    while (!signal.aborted) {
      const isAlone = others.hasStarted && others.started.size === 0;
      // The stalls of the start say nothing about the broker's speed.
      if (isAlone || !others.hasStarted) this.#meter.stop();
      else this.#meter.start();
      // A stalled Raft thread must not delay the next pass.
      this.#pass().catch((error: unknown) =>
        logger.debug({ fault: toFault(error).message }, 'cannot take over from a slow broker'),
      );
      await sleep(clock, alignedDelayMs(clock, isAlone ? ALONE_EVERY_MS : PASS_EVERY_MS), signal);
    }
    this.#meter.stop();
  }

  stop(): void {
    this.#stop.abort();
  }

  async #pass(): Promise<void> {
    const { groups, clock } = this.options;
    const brokers = this.#readProgress();
    this.#brokers.update(brokers, clock.monotonicMs());
    for (const node of brokers.keys()) this.#logChange(node);
    await Promise.all(groups().map((group) => this.#brokers.takeOver(group, group.id)));
  }

  #readProgress(): Map<NodeId, BrokerProgress> {
    const { nodeId, others, raftSilences, clock } = this.options;
    const raftSilentMs = new Map(raftSilences());
    const brokers = new Map<NodeId, BrokerProgress>();
    if (others.hasStarted)
      brokers.set(nodeId, { silentMs: 0, isOnlyRaftRunning: false, delay: this.#meter.read() });
    for (const [node, { silentMs, reportAgeMs }] of others.started) {
      const isRaftRunning = (raftSilentMs.get(node) ?? Infinity) <= RAFT_REACHED_MS;
      const delay = reportAgeMs < HUNG_MS ? others.conditionOf(node)?.delay : undefined;
      if (isRaftRunning && silentMs >= PROBE_AFTER_MS) void this.#probe(node);
      const hasResponded = clock.monotonicMs() - (this.#probedMs.get(node) ?? -Infinity) < HUNG_MS;
      brokers.set(node, { silentMs, isOnlyRaftRunning: isRaftRunning && !hasResponded, delay });
    }
    return brokers;
  }

  async #probe(node: NodeId): Promise<void> {
    const { peers, clock } = this.options;
    if (this.#probing.has(node)) return;
    this.#probing.add(node);
    await peers.probe(node).then(
      () => this.#probedMs.set(node, clock.monotonicMs()),
      () => undefined,
    );
    this.#probing.delete(node);
  }

  #logChange(peer: NodeId): void {
    const { logger } = this.options;
    const resource = this.slowResourceOf(peer);
    if ((resource !== undefined) === this.#logged.has(peer)) return;
    if (resource === undefined) {
      this.#logged.delete(peer);
      return logger.info({ peer }, 'a slow broker has recovered or stopped');
    }
    this.#logged.add(peer);
    logger.warn({ peer, resource }, 'a broker is far slower than its peers, which take over its work');
  }
}
