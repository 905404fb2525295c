/**
 * The background work that makes a broker's stores follow the applied retentions of its partitions (decision
 * 0066). It changes the windows, and supplies the policies for the blocks.
 *
 * 1. Only a replica that has caught up with its log applies a retention.
 * 2. The log records that the shared stores are done. A local store is checked again after each start.
 * 3. A store that has failed over, or has copied lost history, is checked again.
 */
import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { alignedDelayMs, Fault, sleep, toFault, type Logger } from '@ringwatch/kernel';
import type { StoredLifetimes } from '@ringwatch/metrics-store';
import {
  LATER_RULES_MAX,
  MAIN_CLUSTER,
  type RetentionEntry,
  type RetentionRules,
} from '@ringwatch/partition';
import type { FlushMark } from '@ringwatch/replica';
import type { RetentionReplica } from '../replica-ports.ts';
import type { SealedHistory } from '../sealed-history.ts';
import type { RetentionPolicies, RetentionPolicy } from './retention-policy.ts';
import { previewRetention, type RetentionEffect } from './retention-preview.ts';
import { WindowRetention } from './window-retention.ts';

const TICK_MS = 1_000;
const RETRY_MS = 10_000;
/** A preview waits this long for the flush of the log. A full store never completes it. */
const FLUSH_MS_MAX = 2_000;

export interface RetentionApplierOptions {
  readonly history: SealedHistory;
  readonly clusterId: string;
  readonly logger: Logger;
  readonly lifetimesOf: (tier: string) => StoredLifetimes;
  /** Returns the partition's replica, if this broker has one that has caught up with its log. */
  readonly replicaOf: (partition: number) => RetentionReplica | undefined;
  /** The same array until the rules change. */
  readonly inForce: () => RetentionRules;
  /** Resolves once this broker has applied all committed settings. */
  readonly awaitSettings: () => Promise<unknown>;
  /** Returns the entry that gives a led partition a longer retention, if that is due. */
  readonly planLengthening?: (partition: number) => RetentionEntry | undefined;
  readonly propose: (partition: number, entry: RetentionEntry) => Promise<unknown>;
}

export class RetentionApplier implements RetentionPolicies {
  /** The fingerprint with which a local store has completed the work. */
  readonly #done = new WeakMap<RetentionReplica, string>();
  readonly #stop = new AbortController();
  #running: Promise<unknown> | undefined;

  constructor(private readonly options: RetentionApplierOptions) {
    options.history.retention = this;
  }

  policyOf(partition: number): RetentionPolicy | undefined {
    const replica = this.options.replicaOf(partition);
    const applied = replica && replica.state.appliedRetentions.at(-1);
    return applied && { applied, inForce: this.options.inForce() };
  }

  get hasPendingWindows(): boolean {
    return this.options.history.partitions.some((partition) => this.#isDue(partition));
  }

  async preview(
    partition: number,
    replica: RetentionReplica,
    rules: RetentionRules,
    rollupMs?: number,
  ): Promise<RetentionEffect[]> {
    const { history, lifetimesOf } = this.options;
    const tiers = listTiers(replica);
    await Promise.all(tiers.map(async (tier) => replica.targets.flusherOf(tier)?.flushNow(FLUSH_MS_MAX)));
    return previewRetention({ history, partition, replica, stores: tiers.map(lifetimesOf) }, rules, rollupMs);
  }

  /** Changes of the rules have a loop of their own, because the work on windows may take long. */
  start(): void {
    void this.#repeat((partition) => this.logChangedRules(partition));
    void this.#repeat((partition) => this.lengthen(partition));
    this.#running = this.#repeat((partition) => this.applyToWindows(partition));
  }

  async stop(): Promise<void> {
    const { history, replicaOf } = this.options;
    this.#stop.abort();
    // Only the embedded store must not be used after it has closed, and Redis may hang.
    if (history.partitions.some((partition) => !(replicaOf(partition)?.targets.isShared ?? true)))
      await this.#running;
  }

  /** As the leader, records the rules that have come into force since the application. */
  async logChangedRules(partition: number): Promise<void> {
    const { replicaOf, awaitSettings, propose } = this.options;
    if (!replicaOf(partition)?.isLeading || !hasNewRules(this.policyOf(partition))) return;
    await awaitSettings();
    const policy = this.policyOf(partition);
    if (hasNewRules(policy))
      await propose(partition, { kind: 'changed', index: policy.applied.index, rules: policy.inForce });
  }

  /** As the leader, applies a longer retention without an operator. */
  async lengthen(partition: number): Promise<void> {
    const { replicaOf, planLengthening, awaitSettings, propose } = this.options;
    if (!replicaOf(partition)?.isLeading || planLengthening?.(partition) === undefined) return;
    await awaitSettings();
    const entry = planLengthening(partition);
    if (entry !== undefined) await propose(partition, entry);
  }

  /** @throws {Fault} if work remains. */
  async applyToWindows(partition: number): Promise<void> {
    if (!this.#isDue(partition)) return;
    const { replicaOf, awaitSettings, propose } = this.options;
    const replica = replicaOf(partition) as RetentionReplica;
    const { index } = (this.policyOf(partition) as RetentionPolicy).applied;
    const stores = fingerprintStores(replica, index);
    // Outdated settings with a longer retention would make the work seem complete.
    await awaitSettings();
    const policy = (): RetentionPolicy => {
      const current = this.policyOf(partition);
      const isActive =
        !this.#stop.signal.aborted && replicaOf(partition) === replica && replica.flush.isFlushing;
      if (isActive && current?.applied.index === index) return current;
      throw new Fault('cancelled', 'the replica, its leader or its applied retention has changed');
    };
    const outcomes = await Promise.allSettled(
      listTiers(replica).map((tier) => this.#applyToTier(replica, tier, policy)),
    );
    for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
    if (replica.targets.isShared) await propose(partition, { kind: 'done', index, stores });
    else this.#done.set(replica, stores);
    // Caches have the windows with their former retention.
    replica.reader.revisions.adopted();
  }

  async #applyToTier(replica: RetentionReplica, tier: string, policy: () => RetentionPolicy): Promise<void> {
    const {
      clusterId,
      lifetimesOf,
      history: { clock },
    } = this.options;
    const mark = (): FlushMark => {
      policy();
      const known = replica.targets.flusherOf(tier)?.mark;
      if (known === undefined)
        throw new Fault('unavailable', `the identity of the store "${tier}" is not verified yet`);
      return known;
    };
    const target = replica.targets.targetOf(tier);
    await new WindowRetention({
      replica,
      target,
      mark,
      clusterId,
      clock,
      policy,
      lifetimes: lifetimesOf(tier),
    }).run();
  }

  #isDue(partition: number): boolean {
    const replica = this.options.replicaOf(partition);
    const applied = this.policyOf(partition)?.applied;
    if (replica === undefined || applied === undefined || !replica.flush.isFlushing) return false;
    const done = replica.targets.isShared ? applied.done?.stores : this.#done.get(replica);
    return done !== fingerprintStores(replica, applied.index);
  }

  async #repeat(work: (partition: number) => Promise<void>): Promise<void> {
    const {
      history: { clock, partitions },
      logger,
    } = this.options;
    const { signal } = this.#stop;
    while (!signal.aborted) {
      let failure: object | undefined;
      for (const partition of partitions) {
        if (signal.aborted) break;
        await work(partition).catch((error: unknown) => {
          if (toFault(error).code !== 'cancelled') failure = { partition, error: toFault(error).message };
        });
      }
      if (failure !== undefined && !signal.aborted)
        logger.warn(failure, 'cannot apply the retention to stored history; retrying');
      await sleep(clock, failure === undefined ? alignedDelayMs(clock, TICK_MS) : RETRY_MS, signal);
    }
  }
}

function hasNewRules(policy: RetentionPolicy | undefined): policy is RetentionPolicy {
  if (policy === undefined) return false;
  const { rules, laterRules, isAutomatic } = policy.applied;
  if (isAutomatic || laterRules.length === LATER_RULES_MAX) return false;
  return ![rules, ...laterRules].some((known) => isDeepStrictEqual(known, policy.inForce));
}

function listTiers({ targets, state }: RetentionReplica): readonly string[] {
  return targets.isShared ? state.routes.tiers : [MAIN_CLUSTER];
}

/** Invariant 3. A replica that catches up may also write earlier entries with outdated settings. */
function fingerprintStores(replica: RetentionReplica, index: number): string {
  const marks = listTiers(replica).map((tier) => {
    const { identity, lostUntil, flushed = 0 } = replica.targets.markOf(tier) ?? {};
    return [identity?.server, identity?.data, lostUntil, replica.targets.isShared || flushed >= index];
  });
  return createHash('sha1')
    .update(JSON.stringify([index, marks]))
    .digest('base64url');
}
