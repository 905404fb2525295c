/**
 * One broker's part in the cluster's switch from the embedded store to Redis (decision 0069).
 *
 * 1. The control leader commits the switch once every member reports the same Redis.
 * 2. A broker reports its Redis only after its logs have shown that its embedded store is not stale.
 * 3. A broker never runs without a store that the committed phase, or its logs, need.
 * 4. The embedded store is deleted only in the phase `redis`, and after that phase is saved.
 *
 * Tested by store-switch.spec.ts.
 */
import type { ControlState, MovedGap, StoreEntry, StorePhase } from '@ringwatch/cluster';
import { Fault, sleep, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import type { PartitionState, StoreIdentity } from '@ringwatch/partition';
import { redisRequired, type StoreRecord } from './store-record.ts';
import { findRedisObstacle, findSwitchObstacle, type RedisReport } from './switch-obstacles.ts';

const STEP_EVERY_MS = 1_000;
const STARTING = 'is still reading its log';

export interface SwitchedStores {
  readonly record: Pick<StoreRecord, 'phase' | 'save'>;
  readonly readsEmbedded: () => boolean;
  /** Why the embedded store did not open. The broker may run without it only if it is stale. */
  readonly embeddedFault?: Fault | undefined;
  /** Undefined if the broker has no address of a Redis. */
  readonly identifyRedis: (() => Promise<StoreIdentity>) | undefined;
  /** Uses only Redis from this call on. Resolves after the last write to the embedded store. */
  readonly cutOver: () => Promise<unknown>;
  readonly deleteEmbedded: () => Promise<void>;
}

export interface StoreSwitchOptions extends SwitchedStores {
  /** This broker's member id. */
  readonly self: string;
  readonly control: {
    readonly state: ControlState;
    readonly leaderTerm: number | undefined;
    readonly group: { readIndex(): Promise<unknown> };
    readonly propose: (entry: StoreEntry) => Promise<void>;
    onChange(listener: () => void): void;
  };
  /** The reports of the other running brokers. */
  readonly peerReports: () => readonly RedisReport[];
  /** The broker lacks a store that it needs, so the process must exit at once. */
  readonly onFatal: (fault: Fault) => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface SwitchStatus {
  readonly phase: StorePhase;
  /** The pending step, with the next command. */
  readonly detail: string;
}

export class StoreSwitch {
  readonly #stop = new AbortController();
  #probe: Omit<RedisReport, 'id'> = { problem: STARTING };
  /** Undefined until the start. */
  #hasCaughtUp: (() => boolean) | undefined;
  #cutOver: Promise<unknown> | undefined;
  #saved: Promise<void> | undefined;
  #failure: string | undefined;
  #isStale = false;
  #isDeleted = false;
  #isRunning = false;

  /** Create it before any replica opens. @throws {Fault} without Redis after the switch. */
  constructor(private readonly options: StoreSwitchOptions) {
    const refusal = this.#findRefusal();
    if (refusal !== undefined) throw refusal;
    this.#follow();
    options.control.onChange(() => this.#follow());
  }

  /** A cluster that uses Redis without a switch is in the phase `redis`. */
  get phase(): StorePhase {
    const committed = this.#committed;
    if (this.options.readsEmbedded()) return committed ?? 'embedded';
    return committed === undefined || committed === 'redis' ? 'redis' : 'moved';
  }

  /** The report for this broker's heartbeats. */
  get report(): RedisReport | undefined {
    const { self, readsEmbedded, identifyRedis } = this.options;
    return readsEmbedded() && identifyRedis !== undefined ? { id: self, ...this.#probe } : undefined;
  }

  /** Returns undefined if no step is pending. */
  describe(): SwitchStatus | undefined {
    const detail = this.#describeStep();
    if (detail === undefined) return undefined;
    return {
      phase: this.phase,
      detail: this.#failure === undefined ? detail : `${detail} (${this.#failure})`,
    };
  }

  /**
   * Commits the next phase. The caller must have verified that Redis has all history.
   * @throws {Fault} `failed_precondition` if it skips a phase, or a running broker does not reach that Redis.
   */
  async advance(phase: 'moved' | 'redis', by?: string, gaps: readonly MovedGap[] = []): Promise<void> {
    const { control } = this.options;
    const obstacle = this.phase === 'both' ? findRedisObstacle(control.state, this.#reports) : undefined;
    if (obstacle !== undefined)
      throw new Fault('failed_precondition', `cannot read from Redis yet: ${obstacle}`, {
        reason: 'store_phase',
      });
    await control.propose({ kind: 'store', phase, by, ...(gaps.length > 0 && { gaps }) });
  }

  /**
   * Call it when a replica has caught up, before it writes. A cluster may have used Redis without a switch
   * or a record. Only its logs show that: the latest leader has written Redis.
   */
  checkLog(state: PartitionState): void {
    const { readsEmbedded, embeddedFault, identifyRedis, cutOver, onFatal, logger } = this.options;
    const hasEmbedded = readsEmbedded() || embeddedFault !== undefined;
    if (!hasEmbedded || this.#isStale || this.#committed !== undefined || state.storeSwitch !== undefined)
      return;
    const isLedLocally = state.settings.storage?.layout === undefined;
    if (state.targets.size === 0 || isLedLocally) {
      if (embeddedFault !== undefined) onFatal(embeddedFault);
      return;
    }
    if (identifyRedis === undefined) {
      onFatal(redisRequired('stale'));
      return;
    }
    logger.info({}, 'the cluster already uses Redis; ignoring the embedded store');
    this.#isStale = true;
    if (readsEmbedded()) this.#cutOver = cutOver();
    void this.#run();
  }

  /** @param hasCaughtUp whether all replicas of this broker have applied their logs. */
  start(hasCaughtUp: () => boolean): void {
    this.#hasCaughtUp = hasCaughtUp;
    void this.#run();
  }

  /** It does not wait for a step, because Redis may hang. The next start repeats an interrupted step. */
  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#saved;
    await this.#cutOver;
  }

  get #committed(): StorePhase | undefined {
    return this.options.control.state.storePhase;
  }

  get #reports(): readonly RedisReport[] {
    const { report } = this;
    return [...this.options.peerReports(), ...(report === undefined ? [] : [report])];
  }

  get #hasWork(): boolean {
    const { record, readsEmbedded, embeddedFault } = this.options;
    const { phase: saved } = record;
    const usesOnlyRedis = this.#isStale || (!readsEmbedded() && embeddedFault === undefined);
    if (this.#stop.signal.aborted) return false;
    if (this.report !== undefined) return true;
    if (this.#committed === undefined) return usesOnlyRedis && saved !== 'stale';
    if (this.#committed === 'redis') return !this.#isDeleted;
    return saved !== 'moved' && saved !== 'redis';
  }

  #findRefusal(): Fault | undefined {
    const committed = this.#committed;
    const lacksRedis = committed !== undefined && this.options.identifyRedis === undefined;
    return lacksRedis ? redisRequired(committed) : undefined;
  }

  #follow(): void {
    const { readsEmbedded, cutOver, record, onFatal, logger } = this.options;
    if (this.#stop.signal.aborted) return;
    const refusal = this.#findRefusal();
    if (refusal !== undefined) return onFatal(refusal);
    // The log flushes its commit index lazily, so only the record reveals the switch at the next start.
    // `#approachRedis` retries a failed save.
    if (this.#committed === 'both' && readsEmbedded())
      this.#saved = record.save('both').catch(() => undefined);
    const hasMoved = this.#committed === 'moved' || this.#committed === 'redis';
    if (hasMoved && readsEmbedded()) {
      logger.info({}, 'the history has moved; reading from Redis');
      this.#cutOver = cutOver();
    }
    void this.#run();
  }

  async #run(): Promise<void> {
    const { clock } = this.options;
    if (this.#isRunning || this.#hasCaughtUp === undefined) return;
    this.#isRunning = true;
    while (this.#hasWork) {
      try {
        await (this.report === undefined ? this.#leaveEmbedded() : this.#approachRedis());
        this.#failure = undefined;
      } catch (error) {
        this.#failure = `retrying after an error: ${toFault(error).detail}`;
      }
      await sleep(clock, STEP_EVERY_MS, this.#stop.signal);
    }
    this.#isRunning = false;
  }

  /** Invariants 1 and 2. */
  async #approachRedis(): Promise<void> {
    const { control, record, logger } = this.options;
    if (this.#committed === 'both') await record.save('both');
    const isCurrent = this.#committed !== undefined || (this.#hasCaughtUp?.() ?? false);
    this.#probe = isCurrent ? await this.#probeRedis() : { problem: STARTING };
    if (this.phase !== 'embedded' || control.leaderTerm === undefined || this.#stop.signal.aborted) return;
    if (findSwitchObstacle(control.state, this.#reports) !== undefined) return;
    await control.propose({ kind: 'store', phase: 'both' });
    logger.info({}, 'every broker reaches Redis; writing to both stores');
  }

  async #probeRedis(): Promise<Omit<RedisReport, 'id'>> {
    try {
      const identity = await this.options.identifyRedis?.();
      return { identity: `${identity?.server} ${identity?.data}` };
    } catch (error) {
      return { problem: `cannot reach Redis: ${toFault(error).detail}` };
    }
  }

  /** Invariant 4. */
  async #leaveEmbedded(): Promise<void> {
    const { record, deleteEmbedded } = this.options;
    const committed = this.#committed;
    if (committed === undefined) return this.#recordRedis();
    if (committed !== 'moved' && committed !== 'redis') return this.#requireEmbedded();
    await record.save(committed);
    if (committed === 'moved') return;
    await this.#cutOver;
    await deleteEmbedded();
    this.#isDeleted = true;
  }

  /** A Redis that was never reached has no history, so its flag may still be removed. */
  async #recordRedis(): Promise<void> {
    const { identifyRedis, record } = this.options;
    if (!this.#isStale) await identifyRedis?.();
    if (this.#committed === undefined && !this.#stop.signal.aborted) await record.save('stale');
  }

  /** Invariant 3, for a broker that has started without its embedded store while no peer responded. */
  async #requireEmbedded(): Promise<void> {
    const { control, record, onFatal } = this.options;
    // A new broker replays the earlier phases.
    await control.group.readIndex();
    if (this.#committed !== 'both') return;
    await record.save('both');
    onFatal(
      new Fault(
        'failed_precondition',
        'the cluster still reads its embedded stores; start this broker again',
      ),
    );
  }

  #describeStep(): string | undefined {
    const { state } = this.options.control;
    const reports = this.#reports;
    switch (this.phase) {
      case 'embedded':
        if (reports.length === 0) return undefined;
        return `the switch to Redis is pending: ${findSwitchObstacle(state, reports) ?? 'committing it'}`;
      case 'both': {
        const next = findRedisObstacle(state, reports) ?? 'run `ringwatch store move --from embedded`';
        return `Redis receives new data, and the embedded store still serves all queries; ${next}`;
      }
      case 'moved':
        return 'Redis has all history; run `ringwatch store delete-embedded` to free the disk space';
      case 'redis':
        return this.#committed === 'redis' && !this.#isDeleted ? 'deleting the embedded store' : undefined;
    }
  }
}
