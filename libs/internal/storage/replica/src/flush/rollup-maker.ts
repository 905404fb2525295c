/**
 * Plans the hourly rollups of imported series in the storage targets that this replica writes.
 *
 * 1. The schedule is only a cache. After a start, a leader change, a history copy or a clock correction,
 *    every stored day is checked, which also covers samples that were stored without rollups.
 * 2. A pass builds one day of each host, oldest first, so a backlog saves the samples that expire next.
 *
 * Tested by rollup-maker.spec.ts.
 */
import { TimeSlices, type Clock, type Logger } from '@ringwatch/kernel';
import type { HostRecord, PartitionState } from '@ringwatch/partition';
import { HOUR_MS, ROLLUP_RETENTION_MS } from '@ringwatch/samples';
import { logNameOf } from '../ports.ts';
import { isReadable } from '../read/history-check.ts';
import type { History, HistoryTarget, SampleRollupStore } from '../target.ts';
import { BuildScheduler, type Build, type BuildStep } from './build-scheduler.ts';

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
  /** True while this replica flushes. */
  readonly isActive: () => boolean;
  /** Unix milliseconds. */
  readonly nowMs: () => number;
}

/** Returns the rollups of a target's samples, unless it cannot have any. */
export function sampleRollupsOf({ sampleRollups }: HistoryTarget): SampleRollupStore | undefined {
  return sampleRollups && HOUR_MS % (sampleRollups.windowSeconds * 1_000) === 0 ? sampleRollups : undefined;
}

interface HostBuild extends Build {
  readonly host: HostRecord;
}

export class RollupMaker {
  readonly #scheduler: BuildScheduler<HostBuild>;
  /** The hosts that were scheduled from their first sample on. Undefined until a pass schedules them all. */
  #known: WeakSet<HostRecord> | undefined;
  /** The last failure of the running pass. */
  #failure: object | undefined;
  /** The latest time at which the schedule was in use. */
  #ranAtMs = 0;

  constructor(private readonly options: RollupMakerOptions) {
    this.#scheduler = new BuildScheduler({
      nowMs: options.nowMs,
      retryMs: RETRY_MS,
      retryMsMax: RETRY_MS,
      onError: ({ host, targetId }, error) => {
        this.#failure = { hostId: host.hostId, target: targetId, error: String(error) };
      },
    });
  }

  /** Schedules a host whose samples from `firstMs` on were written to a target. */
  written(target: HistoryTarget, host: HostRecord, firstMs: number): void {
    const rollups = sampleRollupsOf(target);
    if (rollups === undefined || this.#known === undefined) return;
    if (!this.#known.has(host)) return this.#scheduleHost(host);
    const cadence = cadenceOf(rollups, target.retentionMs(host.hostId), host.hostId);
    const dueMs = Math.max(dueMsOf(cadence, firstMs), this.#earliestMs(target, host));
    this.#scheduler.schedule(hostBuild(target, host, firstMs), dueMs);
  }

  /** Drops the schedule, because the targets were written by another replica or by a copy. */
  reset(): void {
    this.#known = undefined;
    this.#failure = undefined;
    this.#scheduler.drop();
  }

  /** Builds the rollups that are due. Never rejects. */
  run(): Promise<void> {
    return this.#scheduler.run(this.#steps());
  }

  async *#steps(): AsyncGenerator<BuildStep> {
    const { clock, logger, isActive, nowMs } = this.options;
    if (nowMs() < this.#ranAtMs - RETRY_MS) this.reset();
    this.#ranAtMs = nowMs();
    while (isActive()) {
      if (this.#known === undefined) this.#scheduleAll();
      const due = this.#scheduler.due();
      if (due.length === 0) return;
      const slices = new TimeSlices(clock);
      for (const build of due) {
        if (!isActive()) return this.reset();
        yield [build.id, (fromMs) => this.#build({ ...build, fromMs }).then(() => true)];
        await slices.pause();
      }
      if (this.#failure !== undefined && isActive())
        logger.warn(this.#failure, 'cannot build the rollups of imported series; retrying');
      this.#failure = undefined;
    }
  }

  async #build(build: HostBuild): Promise<void> {
    const { state, logId, isActive, historiesOf } = this.options;
    const { host, fromMs } = build;
    const { hostId } = host;
    const history = historiesOf(hostId).find(({ target }) => target.id === build.targetId);
    if (history === undefined || state.hosts.get(hostId) !== host) return;
    const rollups = history.target.sampleRollups as SampleRollupStore;
    const nowMs = this.options.nowMs();
    const { ends = 0, flushed = 0 } = history.mark() ?? {};
    // A build reads the stored samples without a mask, so it must not overlap a step of a series deletion.
    const hasStep = (): boolean => state.seriesDeletions.hasStepAfter(flushed, hostId);
    if (history.mark() === undefined || !isReadable(hostId, history, state) || hasStep())
      return this.#scheduler.schedule(build, nowMs + WAIT_MS);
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
      this.#scheduler.schedule({ ...build, fromMs: startMs }, dueMsOf(cadence, startMs));
  }

  #scheduleAll(): void {
    this.#known = new WeakSet();
    for (const host of this.options.state.hosts.values())
      if (host.samples !== undefined) this.#scheduleHost(host);
  }

  #scheduleHost(host: HostRecord): void {
    this.#known?.add(host);
    for (const { target } of this.options.historiesOf(host.hostId))
      if (sampleRollupsOf(target))
        this.#scheduler.schedule(hostBuild(target, host, 0), this.#earliestMs(target, host));
  }

  #earliestMs(target: HistoryTarget, { hostId }: HostRecord): number {
    const postponedMs = target.sampleRollups?.postponedMs(target.retentionMs(hostId), hostId) ?? 0;
    return postponedMs === 0 ? 0 : this.options.nowMs() + postponedMs;
  }
}

function hostBuild({ id: targetId }: HistoryTarget, host: HostRecord, fromMs: number): HostBuild {
  return { id: `${targetId} ${host.sinceIndex} ${host.hostId}`, targetId, host, fromMs };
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
