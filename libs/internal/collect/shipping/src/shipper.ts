/**
 * Sends buffered reports to the brokers, oldest first, with a few batches in flight.
 *
 * 1. A report is deleted from disk only when its outcome is known: stored, duplicate, or permanently refused.
 *    Refusals are counted and logged.
 * 2. A report refused for its new series is resent without them (name-quota.ts). If that is impossible, it is
 *    parked for a retry and does not block later reports.
 * 3. A batch that is refused whole because of a clock or a token is held on disk. It is sent once more when
 *    the brokers store reports again.
 */
import { NAME_QUOTAS, type BatchResult } from '@ringwatch/broker-client';
import { toFault, type Clock, type Fault, type Logger } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { schemaOf, type Report } from '@ringwatch/metrics';
import type { DiskBuffer } from './buffer/disk-buffer.ts';
import { isInvalidSchema, NameQuota, REDUCTIONS_MAX } from './name-quota.ts';
import { RefusalLog, type LabelsOfStored } from './refusal-log.ts';
import { isRepairable } from './repairable-refusals.ts';
import { SendLoop } from './send-loop.ts';

/** The destination of reports, such as an `IngestStream`. */
export interface ReportSink {
  send(reports: readonly Report[]): Promise<BatchResult>;
}

/** Report outcomes since startup. */
export interface ShipCounts {
  stored: number;
  duplicates: number;
  /** Keyed by the broker's refusal reason. */
  readonly refused: Record<string, number>;
}

/** Maximum reports per batch, so that a backlog is sent in few large batches. */
const BATCH_REPORTS = 500;
/** Maximum batches in flight. Further batches would only queue in memory. */
const SENDING_MAX = 4;
/** Maximum attempts for a report that exceeds a quota and cannot be reduced. */
const ATTEMPTS_MAX = 5;
/** Maximum reports parked in memory for a retry. Further reports count as refused. */
export const PARKED_MAX = 1_000;
const PARKED_MS = 60_000;

interface Batch {
  readonly reports: readonly Report[];
  readonly attempt: number;
  readonly done: () => void;
  /** Undefined if the batch cannot be held, or if this is its last attempt. */
  readonly hold?: (() => void) | undefined;
}

export interface ShipperOptions {
  readonly clock?: Clock;
  readonly labelsOfStored?: LabelsOfStored;
  readonly keysOfLatest?: KeysOfLatest;
}

/** Returns the series keys of a host's newest stored report, if there is one. */
export type KeysOfLatest = (hostId: string) => Promise<readonly string[] | undefined>;

export class Shipper {
  readonly counts: ShipCounts = { stored: 0, duplicates: 0, refused: {} };
  readonly quota: NameQuota;
  readonly refusals: RefusalLog;
  readonly #buffer: DiskBuffer;
  readonly #sink: ReportSink;
  readonly #logger: Logger;
  readonly #keysOfLatest: KeysOfLatest;
  readonly #loop: SendLoop<Batch>;
  #unbuffered: Batch | undefined;

  constructor(buffer: DiskBuffer, sink: ReportSink, logger: Logger, options: ShipperOptions = {}) {
    this.#buffer = buffer;
    this.#sink = sink;
    this.#logger = logger;
    const clock = options.clock ?? systemClock;
    this.#keysOfLatest = options.keysOfLatest ?? (async () => undefined);
    this.quota = new NameQuota(clock);
    this.refusals = new RefusalLog(clock, logger, options.labelsOfStored);
    this.#loop = new SendLoop({
      clock,
      inFlightMax: SENDING_MAX,
      pausesForRetry: false,
      take: () => this.#take(),
      onUnreadable: (error) => logger.error({ error }, 'buffered reports cannot be read and are lost'),
      send: (batch) => this.#send(batch),
    });
  }

  /** Sends waiting reports. Call it after every append. */
  pump(): void {
    this.#loop.pump();
  }

  /**
   * Queues reports that the disk did not accept, so that the brokers learn of that fault.
   * @returns false if such a batch is waiting already.
   */
  offerUnbuffered(reports: readonly Report[]): boolean {
    if (this.#unbuffered !== undefined) return false;
    this.#unbuffered = { reports, attempt: 1, done: () => undefined };
    return true;
  }

  /** Resolves when no batch is in flight. Parked batches do not count. */
  settled(): Promise<void> {
    return this.#loop.settled();
  }

  /** Sends the waiting reports before a stop, within the limits of {@link SendLoop.drain}. */
  drain(): Promise<void> {
    return this.#loop.drain(() => this.#buffer.waiting);
  }

  /** Stops reading from the buffer. Parked reports stay on disk. */
  close(): void {
    this.#loop.close();
  }

  #take(): Batch | undefined {
    const taken = this.#buffer.take(BATCH_REPORTS);
    if (taken !== undefined) {
      const { reports, done, hold, isLastAttempt } = taken;
      return { reports, attempt: 1, done, hold: isLastAttempt ? undefined : hold };
    }
    const unbuffered = this.#unbuffered;
    this.#unbuffered = undefined;
    return unbuffered;
  }

  async #send({ reports, attempt, done, hold }: Batch): Promise<void> {
    try {
      const later: { report: Report; fault: Fault }[] = [];
      const fitted = reports.map((each) => this.quota.fitted(each));
      const result = await this.#sink.send(fitted);
      await this.#fetchAcceptedSchemas(result);
      let reduced = this.#settle(fitted, result, later, true);
      for (let round = 1; reduced.length > 0; round++)
        reduced = this.#settle(reduced, await this.#sink.send(reduced), later, round < REDUCTIONS_MAX);
      if (result.accepted + result.late > 0) this.#buffer.release();
      const repairable = result.refusals.filter(({ fault }) => isRepairable(fault));
      if (hold !== undefined && repairable.length === reports.length) hold();
      else if (later.length === 0) done();
      else this.#park(later, attempt, done);
    } catch (error) {
      // The stream was closed. Reports in flight stay on disk for the next process.
      this.#loop.close();
      const fault = toFault(error);
      if (fault.code !== 'cancelled') this.#logger.error({ error: fault }, 'cannot send until restarted');
    }
  }

  /** Queries the stored schema of each host that hit a quota before this process had a report accepted. */
  async #fetchAcceptedSchemas({ refusals }: BatchResult): Promise<void> {
    const isOfSeries = ({ reason }: Fault): boolean =>
      NAME_QUOTAS.has(reason) && reason !== 'new_hosts_quota';
    const limited = refusals.filter(({ fault }) => isOfSeries(fault));
    const hostIds = new Set(limited.map(({ report }) => report.hostId));
    try {
      for (const hostId of hostIds) {
        const keys = this.quota.knows(hostId) ? undefined : await this.#keysOfLatest(hostId);
        if (keys !== undefined) this.quota.accept({ hostId, schema: schemaOf(keys) });
      }
    } catch (error) {
      this.#logger.debug({ error }, 'cannot query the last accepted schema');
    }
  }

  /** Counts the outcomes of `sent`, and returns the reduced reports to send in place of refused ones. */
  #settle(
    sent: readonly Report[],
    { accepted, duplicates, refusals }: BatchResult,
    later: { report: Report; fault: Fault }[],
    mayReduce: boolean,
  ): Report[] {
    this.counts.stored += accepted;
    this.counts.duplicates += duplicates;
    const refused = new Set(refusals.map(({ report }) => report));
    for (const report of sent) if (!refused.has(report)) this.quota.accept(report);
    const instead: Report[] = [];
    const final: { report: Report; fault: Fault }[] = [];
    for (const { report, fault } of refusals) {
      const limited = NAME_QUOTAS.has(fault.reason);
      const reduced = limited || isInvalidSchema(fault) ? this.quota.refuse(report, fault) : undefined;
      if (mayReduce && reduced !== undefined) instead.push(reduced);
      else (limited ? later : final).push({ report, fault });
    }
    this.refusals.noteBatch(sent.length, final);
    this.#refuse(final);
    return instead;
  }

  #park(refusals: readonly { report: Report; fault: Fault }[], attempt: number, done: () => void): void {
    const parked = this.#loop.parked.reduce((sum, { reports }) => sum + reports.length, 0);
    if (attempt >= ATTEMPTS_MAX || parked + refusals.length > PARKED_MAX) {
      this.#refuse(refusals);
      done();
      return;
    }
    const delayMs = Math.max(...refusals.map(({ fault }) => fault.retryAfterMs || PARKED_MS));
    const reports = refusals.map(({ report }) => report);
    this.#loop.retry({ reports, attempt: attempt + 1, done }, delayMs);
  }

  #refuse(refusals: readonly { report: Report; fault: Fault }[]): void {
    const byReason = new Map<string, { fault: Fault; reports: Report[] }>();
    for (const { report, fault } of refusals) {
      this.counts.refused[fault.reason] = (this.counts.refused[fault.reason] ?? 0) + 1;
      const same = byReason.getOrInsertComputed(fault.reason, () => ({ fault, reports: [] }));
      same.reports.push(report);
    }
    for (const { fault, reports } of byReason.values()) this.refusals.note(fault, reports);
  }
}
