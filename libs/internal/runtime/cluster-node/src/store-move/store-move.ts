/**
 * One broker's part in `ringwatch store move --from embedded` and `store delete-embedded` (decision 0069).
 * The command drives every member through these operations.
 *
 * 1. A pass is valid only for the Redis servers, the members and the replica's conditions that it began with.
 * 2. A restore bypasses the log, so it voids all passes.
 * 3. The cut-over follows the receipts, and the deletion of the source requires them.
 *
 * Tested by apps/e2e/src/storage/store-move.e2e.spec.ts.
 */
import { createHash } from 'node:crypto';
import { SINCE_VERSION, type MovedGap } from '@ringwatch/cluster';
import { Fault, Semaphore, toFault, type Logger } from '@ringwatch/kernel';
import type { PrimaryFacts, StorageClusters } from '@ringwatch/metrics-store';
import { MAIN_CLUSTER } from '@ringwatch/partition';
import type { HostCopy, SealedHistory, SealedStore } from '@ringwatch/sealing';
import type { HistoryMover } from '../history/history-mover.ts';
import type { ReadIndex } from '../hosting/read-index.ts';
import type { ReplicaSet } from '../hosting/replica-set.ts';
import type { ControlGroup } from '../membership/control-group.ts';
import type { SettingsHolder } from '../settings/settings-holder.ts';
import type { StoreSwitch } from '../store-switch/store-switch.ts';
import { MovePasses, type MovePass } from './move-passes.ts';
import { findLoss, readDestination, writeReceipts, type Destination } from './move-receipts.ts';
import { ReplicaMove } from './replica-move.ts';

/** A step begins no further part after this time. */
const STEP_MS = 1_000;
const REFRESH_AFTER_MS_MIN = 600_000;

export interface StoreMoveOptions {
  readonly dataDir: string;
  readonly partitions: ReplicaSet;
  readonly readIndex: Pick<ReadIndex, 'catchUp'>;
  readonly control: Pick<ControlGroup, 'state' | 'group'>;
  readonly storeSwitch: Pick<StoreSwitch, 'phase' | 'describe' | 'advance'>;
  readonly settings: Pick<SettingsHolder, 'isRestoring' | 'keptMsMin' | 'onChange'>;
  readonly clusters: StorageClusters | undefined;
  readonly sealed: Pick<SealedStore, 'maintain'> | undefined;
  readonly blocks: SealedHistory;
  readonly history: Pick<HistoryMover, 'historyBytes' | 'keptSince'>;
  readonly logger: Logger;
}

export interface ReplicaProgress extends MovedGap {
  readonly hosts: number;
  readonly remainingHosts: number;
  /** The size in the embedded store, by the storage cluster that receives it. */
  readonly bytes: Record<string, number>;
  readonly isVerified: boolean;
  readonly problem?: string | undefined;
}

export interface MoveStatus {
  /** A digest of the Redis servers and the members. All brokers must have verified the same. */
  readonly basis: string;
  readonly partitionCount: number;
  readonly hasBegun: boolean;
  /** True if Redis has the history that the embedded store lacks, as after a start without Redis. */
  readonly hasEarlierHistory: boolean;
  readonly replicas: ReplicaProgress[];
  readonly destinations: { cluster: string; primaries: PrimaryFacts[] }[];
}

export type MoveStep = HostCopy['copied'] & { work: number };

interface Survey {
  readonly basis: string;
  readonly clusters: StorageClusters;
  readonly destinations: readonly Destination[];
  readonly replicas: readonly { readonly move: ReplicaMove; readonly basis: string }[];
}

export class StoreMove {
  readonly #steps = new Semaphore(1);

  private constructor(
    private readonly options: StoreMoveOptions,
    private readonly passes: MovePasses,
  ) {
    options.settings.onChange(() => {
      if (!options.settings.isRestoring || passes.byPartition.size === 0) return;
      for (const pass of passes.byPartition.values()) pass.basis = '';
      passes
        .save()
        .catch((error: unknown) =>
          options.logger.error({ error: toFault(error).message }, 'cannot reset the progress of the move'),
        );
    });
  }

  static async open(options: StoreMoveOptions): Promise<StoreMove> {
    return new StoreMove(options, await MovePasses.open(options.dataDir));
  }

  async status(): Promise<MoveStatus> {
    const { partitions, history } = this.options;
    const survey = await this.#survey();
    const gapsInRedis = await Promise.all(survey.replicas.map(({ move }) => move.isGapInRedis()));
    // A start without Redis affects all partitions, also those that have only imported series.
    const hasEarlierHistory = gapsInRedis.includes(true);
    const replicas = survey.replicas.map((replica): ReplicaProgress => {
      const { partition, hostClusters, gap } = replica.move;
      const pass = this.#passOf(replica);
      const hostBytes = history.historyBytes(partition) / hostClusters.length;
      const bytes = new Map<string, number>();
      for (const cluster of hostClusters) bytes.set(cluster, (bytes.get(cluster) ?? 0) + hostBytes);
      // The range of a problem is unknown, but later data reaches Redis through the log.
      const problemUntil = pass?.problem === undefined ? 0 : pass.begunMs / 1_000;
      const { lostUntil = 0 } = hasEarlierHistory ? {} : partitions.replica(partition).flush;
      return {
        partition,
        lostUntil: Math.max(problemUntil, lostUntil) || undefined,
        keptSince: history.keptSince,
        hosts: hostClusters.length,
        remainingHosts: replica.move.listRemaining(pass).length,
        bytes: Object.fromEntries(bytes),
        isVerified: pass?.isDone ?? false,
        problem: pass?.problem ?? (hasEarlierHistory ? undefined : gap),
      };
    });
    const destinations = survey.destinations.map(({ cluster, primaries }) => ({ cluster, primaries }));
    return {
      basis: survey.basis,
      partitionCount: partitions.count,
      hasBegun: this.passes.byPartition.size > 0,
      hasEarlierHistory,
      replicas,
      destinations,
    };
  }

  /** Makes Redis apply the pending deletions. @param retriesProblems repeats the passes that had one. */
  async prepare(retriesProblems: boolean): Promise<void> {
    for (const { move } of (await this.#survey()).replicas) await move.flushMirror();
    for (const pass of this.passes.byPartition.values())
      if (retriesProblems && pass.isDone && pass.problem !== undefined) pass.basis = '';
  }

  /** Copies and verifies about `workMax` reports, and saves the progress. */
  step(workMax: number): Promise<MoveStep> {
    return this.#steps.run(async () => {
      const survey = await this.#survey();
      await this.#beginPasses(survey);
      try {
        return await this.#copy(survey, workMax);
      } catch (error) {
        // A fenced or contended write succeeds when its part is read again.
        if (!(error instanceof Fault) || error.code === 'failed_precondition') throw error;
        throw new Fault('unavailable', error.detail, { cause: error });
      } finally {
        await this.passes.save();
      }
    });
  }

  /** Call it on every member, after all of them have verified their replicas. */
  async confirm(basis: string): Promise<void> {
    const { replicas } = await this.#surveyVerified(basis);
    await Promise.all(replicas.map(({ move }) => move.clearLosses()));
  }

  /** Call it on one member, after all of them have confirmed `basis`. Queries keep reporting `gaps`. */
  async cutOver(basis: string, gaps: readonly MovedGap[], by?: string): Promise<void> {
    const { partitions, control, storeSwitch } = this.options;
    if (gaps.length > 0 && control.state.clusterVersion < SINCE_VERSION.movedGaps) {
      const detail = 'cannot move a history with gaps while the version is held; run ringwatch finalise';
      throw new Fault('failed_precondition', detail, { reason: 'store_phase' });
    }
    const { clusters, destinations } = await this.#surveyVerified(basis);
    await writeReceipts(clusters, partitions, destinations);
    await this.#surveyVerified(basis);
    await storeSwitch.advance('moved', by, gaps).catch((error: unknown) => {
      // The heartbeats report a new identity of Redis with a delay.
      throw new Fault('unavailable', toFault(error).detail, { cause: error });
    });
  }

  /** @throws {Fault} `failed_precondition` before the cut-over, or if Redis has lost data since. */
  async deleteSource(
    { isDryRun, acceptsLoss }: { isDryRun: boolean; acceptsLoss: boolean },
    by?: string,
  ): Promise<void> {
    const { partitions, storeSwitch } = this.options;
    const clusters = await this.#requirePhase('moved', 'delete the embedded store');
    const loss = acceptsLoss ? undefined : await findLoss(clusters, partitions);
    if (loss !== undefined) {
      const detail =
        `cannot delete the embedded store: ${loss} since the move was verified; ` +
        'restore Redis from its files, or restore a backup and then pass --accept-loss';
      throw new Fault('failed_precondition', detail, { reason: 'moved_history_lost' });
    }
    if (!isDryRun) await storeSwitch.advance('redis', by);
  }

  async #beginPasses({ replicas }: Survey): Promise<void> {
    const { sealed, blocks } = this.options;
    const due = replicas.filter((replica) => this.#passOf(replica) === undefined);
    if (due.length === 0) return;
    await Promise.all(due.map(({ move }) => move.prepare()));
    // Rows that were written after their expiry become readable only as rollups.
    await sealed?.maintain();
    this.#checkNoRestore();
    for (const { move, basis } of due)
      this.passes.byPartition.set(move.partition, { basis, begunMs: blocks.clock.nowMs(), isDone: false });
  }

  async #copy({ replicas }: Survey, workMax: number): Promise<MoveStep> {
    const { clock } = this.options.blocks;
    const untilMs = clock.monotonicMs() + STEP_MS;
    const step = { reports: 0, samples: 0, rollupDays: 0, work: 0 };
    for (const replica of replicas) {
      const pass = this.#passOf(replica);
      if (pass === undefined || pass.isDone) continue;
      for await (const { copied, work } of replica.move.copy(pass)) {
        step.reports += copied.reports;
        step.samples += copied.samples;
        step.rollupDays += copied.rollupDays;
        step.work += work;
        if (step.work >= workMax || clock.monotonicMs() >= untilMs) return step;
      }
    }
    return step;
  }

  /**
   * Returns the valid pass. Redis builds no rollups before the cut-over, so a pass is reopened before the
   * rows that have arrived since its start can expire.
   */
  #passOf({ move, basis }: Survey['replicas'][number]): MovePass | undefined {
    const { blocks, settings } = this.options;
    const pass = this.passes.byPartition.get(move.partition);
    if (pass?.basis !== basis) return undefined;
    const nowMs = blocks.clock.nowMs();
    const ageMs = nowMs - (pass.refreshedMs ?? pass.begunMs);
    if (pass.isDone && ageMs > Math.max(REFRESH_AFTER_MS_MIN, settings.keptMsMin / 2))
      Object.assign(pass, { isDone: false, after: undefined, refreshedMs: nowMs });
    return pass;
  }

  async #surveyVerified(basis: string): Promise<Survey> {
    const survey = await this.#survey();
    if (survey.basis === basis && survey.replicas.every((replica) => this.#passOf(replica)?.isDone))
      return survey;
    throw new Fault('unavailable', 'the copy is not verified for the current Redis servers and members');
  }

  async #survey(): Promise<Survey> {
    const { partitions, control, blocks: history } = this.options;
    const { clusterId } = partitions;
    const clusters = await this.#requirePhase('both', 'move the embedded history');
    this.#checkNoRestore();
    const served = [...partitions.local.keys()].filter((partition) => partitions.serves(partition));
    const moves = served.map(
      (partition) =>
        new ReplicaMove({ partition, replica: partitions.replica(partition), clusterId, history, clusters }),
    );
    const names = [...new Set([MAIN_CLUSTER, ...moves.flatMap((move) => move.clusters)])].sort();
    const destinations = await Promise.all(names.map((name) => readDestination(clusters, name)));
    const servers = destinations.map(({ cluster, identity, evictedKeys }) => [
      cluster,
      identity,
      evictedKeys,
    ]);
    const basis = digest([clusterId, servers, [...control.state.members.keys()].sort()]);
    const replicas = moves.map((move) => ({ move, basis: digest([basis, move.conditions]) }));
    return { basis, clusters, destinations, replicas };
  }

  #checkNoRestore(): void {
    if (this.options.settings.isRestoring) throw new Fault('unavailable', 'a restore is running');
  }

  async #requirePhase(phase: StoreSwitch['phase'], operation: string): Promise<StorageClusters> {
    const { control, storeSwitch, clusters, readIndex } = this.options;
    await control.group.readIndex();
    if (storeSwitch.phase !== phase || clusters === undefined) {
      const idle =
        clusters === undefined ? 'restart the brokers with Redis first' : 'the brokers use only Redis';
      const detail = `cannot ${operation}: ${storeSwitch.describe()?.detail ?? idle}`;
      throw new Fault('failed_precondition', detail, { reason: 'store_phase' });
    }
    const [gap] = await readIndex.catchUp();
    if (gap !== undefined) throw new Fault('unavailable', gap.why);
    return clusters;
  }
}

function digest(value: unknown): string {
  return createHash('sha256').update(JSON.stringify(value)).digest('hex');
}
