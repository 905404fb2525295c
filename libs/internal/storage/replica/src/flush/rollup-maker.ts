/**
 * Schedules the hourly rollups of imported series in the storage targets that this replica writes.
 *
 * 1. The schedule is only a cache. After a start, a leader change, a history copy or a clock correction,
 *    every stored day is checked, which also covers the samples of earlier releases.
 * 2. A pass builds one day of each host, oldest first, so a backlog saves the samples that expire next.
 * 3. While nothing is due, a pass costs one comparison.
 *
 * Tested by rollup-maker.spec.ts.
 */
import { TimeSlices, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import type { HostRecord, PartitionState } from '@ringwatch/partition';
import { HOUR_MS, ROLLUP_RETENTION_MS } from '@ringwatch/samples/internal';
import { logNameOf } from '../ports.ts';
import { isReadable } from '../read/history-check.ts';
import type { History, HistoryTarget, SampleRollupStore } from '../target.ts';

/**
 * With a shorter retention, rollups are extended after each window, because an hour may expire as it fills.
 */
const HOURLY_RETENTION_MS_MIN = 4 * HOUR_MS;
/** The last samples of an hour are flushed within this many windows. */
const SETTLED_WINDOWS = 2;
const RETRY_MS = 30_000;
/** The delay for a target that has not been reached yet, or has a deletion of the host to apply. */
const WAIT_MS = 2_000;

export interface RollupMakerOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly state: PartitionState;
  readonly logId: string;
  readonly historiesOf: (hostId: string) => readonly History[];
  /** True while this replica flushes, and the cluster version allows the rollups. */
  readonly isActive: () => boolean;
  /** Unix milliseconds. */
  readonly nowMs: () => number;
}

/** Returns the rollups of a target's samples, unless it cannot have any. */
export function sampleRollupsOf({ sampleRollups }: HistoryTarget): SampleRollupStore | undefined {
  return sampleRollups && HOUR_MS % (sampleRollups.windowSeconds * 1_000) === 0 ? sampleRollups : undefined;
}

interface Task {
  readonly host: HostRecord;
  readonly target: HistoryTarget;
  readonly fromMs: number;
  /** Unix milliseconds. */
  readonly dueMs: number;
}

export class RollupMaker {
  /**
   * By host and target: the time from which the rollups may be outdated. Undefined: all, from the beginning.
   */
  #pending: Map<string, Task> | undefined;
  /** The hosts that were scheduled from their first sample on. */
  #known = new WeakSet<HostRecord>();
  /** The time of the next pass, in Unix milliseconds. */
  #dueMs = 0;
  #isRunning = false;
  /** The latest time at which the schedule was in use. */
  #ranAtMs = 0;

  constructor(private readonly options: RollupMakerOptions) {}

  /** Schedules a host whose samples from `firstMs` on were written to a target. */
  written(target: HistoryTarget, host: HostRecord, firstMs: number): void {
    const rollups = sampleRollupsOf(target);
    if (rollups === undefined || this.#pending === undefined) return;
    if (!this.#known.has(host)) return this.#scheduleHost(host);
    const cadence = cadenceOf(rollups, target.retentionMs(host.hostId), host.hostId);
    const dueMs = Math.max(dueMsOf(cadence, firstMs), this.#earliestMs(target, host));
    this.#schedule({ host, target, fromMs: firstMs, dueMs });
  }

  /** Drops the schedule, because the targets were written by another replica or by a copy. */
  reset(): void {
    this.#pending = undefined;
    this.#dueMs = 0;
  }

  /** Builds the rollups that are due. Never rejects. */
  async run(): Promise<void> {
    const { isActive, nowMs } = this.options;
    if (this.#isRunning) return;
    this.#isRunning = true;
    if (nowMs() < this.#ranAtMs - RETRY_MS) this.reset();
    this.#ranAtMs = nowMs();
    while (nowMs() >= this.#dueMs && isActive()) await this.#runPass();
    this.#isRunning = false;
  }

  async #runPass(): Promise<void> {
    const { clock, logger, isActive, nowMs } = this.options;
    const pending = this.#pending ?? this.#scheduleAll();
    const slices = new TimeSlices(clock);
    let failure: object | undefined;
    const unavailable = new Set<string>();
    this.#dueMs = Infinity;
    for (const id of Array.from(pending.keys())) {
      if (!isActive() || pending !== this.#pending) return this.reset();
      const task = pending.get(id) as Task;
      if (task.dueMs > nowMs()) {
        this.#dueMs = Math.min(this.#dueMs, task.dueMs);
        continue;
      }
      // A write from now on schedules the host again.
      pending.delete(id);
      if (unavailable.has(task.target.id)) {
        this.#schedule({ ...task, dueMs: nowMs() + RETRY_MS });
        continue;
      }
      try {
        await this.#build(task);
      } catch (error) {
        // Each further host would wait for the same timeout.
        if (['unavailable', 'deadline_exceeded'].includes(toFault(error).code))
          unavailable.add(task.target.id);
        failure = { hostId: task.host.hostId, target: task.target.id, error: String(error) };
        this.#schedule({ ...task, dueMs: nowMs() + RETRY_MS });
      }
      await slices.pause();
    }
    if (failure !== undefined && isActive())
      logger.warn(failure, 'cannot build the rollups of imported series; retrying');
  }

  async #build(task: Task): Promise<void> {
    const { state, logId, isActive, historiesOf } = this.options;
    const { host, fromMs } = task;
    const { hostId } = host;
    const history = historiesOf(hostId).find(({ target }) => target.id === task.target.id);
    if (history === undefined || state.hosts.get(hostId) !== host) return;
    const rollups = history.target.sampleRollups as SampleRollupStore;
    const nowMs = this.options.nowMs();
    const { ends = 0, flushed = 0 } = history.mark() ?? {};
    // A build reads the stored samples without a mask, so it must not overlap a step of a series deletion.
    const hasStep = (): boolean => state.seriesDeletions.hasStepAfter(flushed, hostId);
    if (history.mark() === undefined || !isReadable(hostId, history, state) || hasStep())
      return this.#schedule({ ...task, dueMs: nowMs + WAIT_MS });
    const retentionMs = history.target.retentionMs(hostId);
    const cadence = cadenceOf(rollups, retentionMs, hostId);
    const endMs = Math.floor((nowMs - cadence.delayMs) / cadence.periodMs) * cadence.periodMs;
    let startMs = Math.max(fromMs, nowMs - ROLLUP_RETENTION_MS);
    if (startMs < endMs) {
      const logged = { log: logNameOf(logId, ends), index: flushed };
      const isWanted = (): boolean => isActive() && state.hosts.get(hostId) === host && !hasStep();
      startMs = await rollups.build(hostId, { startMs, endMs, retentionMs, logged, isWanted });
    }
    if (startMs <= (host.samples?.lastMs ?? 0))
      this.#schedule({ ...task, fromMs: startMs, dueMs: dueMsOf(cadence, startMs) });
  }

  #scheduleAll(): Map<string, Task> {
    this.#pending = new Map();
    this.#known = new WeakSet();
    for (const host of this.options.state.hosts.values())
      if (host.samples !== undefined) this.#scheduleHost(host);
    return this.#pending;
  }

  #scheduleHost(host: HostRecord): void {
    this.#known.add(host);
    for (const { target } of this.options.historiesOf(host.hostId))
      if (sampleRollupsOf(target))
        this.#schedule({ host, target, fromMs: 0, dueMs: this.#earliestMs(target, host) });
  }

  #earliestMs(target: HistoryTarget, { hostId }: HostRecord): number {
    const postponedMs = target.sampleRollups?.postponedMs(target.retentionMs(hostId), hostId) ?? 0;
    return postponedMs === 0 ? 0 : this.options.nowMs() + postponedMs;
  }

  #schedule(task: Task): void {
    const id = `${task.target.id} ${task.host.sinceIndex} ${task.host.hostId}`;
    const { fromMs, dueMs } = this.#pending?.get(id) ?? task;
    this.#pending?.set(id, {
      ...task,
      fromMs: Math.min(fromMs, task.fromMs),
      dueMs: Math.min(dueMs, task.dueMs),
    });
    this.#dueMs = Math.min(this.#dueMs, task.dueMs);
  }
}

/** Rollups are built for whole periods, `delayMs` after their end. */
interface Cadence {
  readonly periodMs: number;
  readonly delayMs: number;
}

function cadenceOf(
  { windowSeconds, postponedMs }: SampleRollupStore,
  retentionMs: number,
  hostId: string,
): Cadence {
  const windowMs = windowSeconds * 1_000;
  if (retentionMs < HOURLY_RETENTION_MS_MIN) return { periodMs: windowMs, delayMs: 0 };
  return {
    periodMs: HOUR_MS,
    delayMs: Math.max(SETTLED_WINDOWS * windowMs, postponedMs(retentionMs, hostId)),
  };
}

function dueMsOf({ periodMs, delayMs }: Cadence, sampleMs: number): number {
  return (Math.floor(sampleMs / periodMs) + 1) * periodMs + delayMs;
}
