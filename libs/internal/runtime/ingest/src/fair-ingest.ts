/**
 * Applies per-client rate limits and fair queueing in front of ingest, so that one client cannot delay
 * others.
 *
 * A client over its rate limit is delayed for up to WAIT_MS_MAX. If that is not enough, its reports are
 * rejected with a retry delay.
 *
 * Tested by fair-ingest.spec.ts.
 */
import type { Batch, BatchAck } from '@ringwatch/contracts';
import { CLIENT_QUEUE_FULL, FairQueue, Fault, sleep, toFault, type Clock } from '@ringwatch/kernel';
import { Block, BLOCK_HEADER_BYTES, RECORD_HEADER_BYTES } from '@ringwatch/metrics';
import { SampleBatch, type SampleRequest } from '@ringwatch/samples';
import type { IngestResult } from './ingest-result.ts';
import type { Ingest, SampleOrigin } from './ingest.ts';
import { toItemFault } from './item-fault.ts';
import { senderNameOf, type Amounts, type Reporter, type ReporterLimits } from './reporter-limits.ts';
import type { HostPolicy, WriteProtocol } from './request-writer.ts';
import { RetrySchedule } from './retry-schedule.ts';
import { toUnavailable, type SampleResult } from './sample-writer.ts';
import { countValues } from './write-meter.ts';

export interface FairIngestOptions {
  readonly ingest: Pick<Ingest, 'storeBatch' | 'storeJson' | 'storeSamples' | 'checkCount'>;
  readonly limits: ReporterLimits;
  readonly clock: Clock;
  /** Called with the time that each request spent in the queue and in storage, without throttling. */
  readonly onAcknowledged?: ((ms: number) => void) | undefined;
}

const MIB = 1024 * 1024;
const QUEUE_LIMITS = { capacity: 8 * MIB, turn: 256 * 1024, waitingMax: 32 * MIB };
/** Half of the clients' acknowledgement timeout. */
const WAIT_MS_MAX = 5_000;
/** The assumed size of a JSON report in the fair queue. */
const JSON_REPORT_BYTES = 1_024;
/** The assumed size of a sample with its key. */
const SAMPLE_BYTES = 64;
/** The assumed size of a histogram's cell, which shares its key with those of other requests. */
const CELL_BYTES = 24;

export class FairIngest {
  readonly #options: FairIngestOptions;
  readonly #queue = new FairQueue(QUEUE_LIMITS);
  readonly #retries: RetrySchedule;
  #heldBack = 0;

  constructor(options: FairIngestOptions) {
    this.#options = options;
    this.#retries = new RetrySchedule(options.clock);
  }

  /** The number of reports that a client rate limit delayed or rejected. */
  get heldBack(): number {
    return this.#heldBack;
  }

  /** Stores a gRPC batch and returns an outcome per report. */
  async storeBatch(batch: Batch, reporter: Reporter): Promise<BatchAck> {
    const count = countReports(batch);
    const { ingest } = this.#options;
    ingest.checkCount(count);
    const overLimit = await this.#throttle(reporter, { reports: count, samples: () => samplesIn(batch) });
    if (overLimit !== undefined) return rejectBatch(batch, count, overLimit);
    try {
      const store = (): Promise<BatchAck> => ingest.storeBatch(batch, this.#policyOf(reporter, 'grpc'));
      return hidePositions(await this.#enqueue(reporter.id, bytesOf(batch), store), reporter);
    } catch (error) {
      const { code, detail, reason } = toFault(error);
      if (reason !== CLIENT_QUEUE_FULL) throw error;
      const retryAfterMs = this.#retries.reserve(bytesOf(batch));
      return rejectBatch(batch, count, new Fault(code, detail, { reason, retryAfterMs }));
    }
  }

  /** Stores a JSON body. @throws {Fault} `resource_exhausted` / `too_many_reports_per_second`. */
  async storeJson(body: unknown, reporter: Reporter): Promise<IngestResult> {
    const count = Array.isArray(body) ? body.length : 1;
    const { ingest } = this.#options;
    ingest.checkCount(count);
    const overLimit = await this.#throttle(reporter, { reports: count, samples: () => samplesInJson(body) });
    if (overLimit !== undefined) throw overLimit;
    const work = (): Promise<IngestResult> => ingest.storeJson(body, this.#policyOf(reporter, 'json'));
    return hidePositions(await this.#enqueue(reporter.id, count * JSON_REPORT_BYTES, work), reporter);
  }

  /**
   * Stores the valid samples of a request. For rate limits, each host of the request counts as one report.
   * @throws {Fault} `unavailable` for every temporary failure, including a rate limit. The sender must retry
   *   the whole request.
   */
  async storeSamples(sent: SampleRequest, reporter: Reporter, origin?: SampleOrigin): Promise<SampleResult> {
    const { hosts, size } = sent.batch;
    const overLimit = await this.#throttle(reporter, { reports: hosts.length, samples: () => size });
    if (overLimit !== undefined) throw toUnavailable(overLimit);
    const request = this.#limitHistograms(sent, reporter);
    const cellBytes = (request.histograms?.batch.size ?? 0) * CELL_BYTES;
    const store = (): Promise<SampleResult> =>
      this.#options.ingest.storeSamples(request, this.#policyOf(reporter, origin?.protocol), origin);
    try {
      return await this.#enqueue(
        reporter.id,
        (size + request.metadata.length + 1) * SAMPLE_BYTES + cellBytes,
        store,
      );
    } catch (error) {
      throw toUnavailable(toFault(error));
    }
  }

  /** Histograms beyond the rate limit are refused, because a delay or a retry would hold up floats too. */
  #limitHistograms(request: SampleRequest, reporter: Reporter): SampleRequest {
    const { histograms } = request;
    if (histograms === undefined || histograms.count === 0) return request;
    if (this.#options.limits.takeHistograms(reporter, histograms.count, WAIT_MS_MAX)) return request;
    const count = histograms.count + (histograms.invalid?.count ?? 0);
    const invalid = { count, first: histogramRateFault(reporter) };
    return { ...request, histograms: { batch: new SampleBatch(), count: 0, reduced: 0, invalid } };
  }

  async #enqueue<T>(client: string, bytes: number, store: () => Promise<T>): Promise<T> {
    const { clock, onAcknowledged } = this.#options;
    const startMs = clock.monotonicMs();
    try {
      return await this.#queue.run(client, bytes, store);
    } finally {
      onAcknowledged?.(clock.monotonicMs() - startMs);
    }
  }

  /**
   * Waits as long as the client's rate limits require.
   * @returns a fault if that exceeds WAIT_MS_MAX.
   */
  async #throttle(reporter: Reporter, amounts: Amounts): Promise<Fault | undefined> {
    const { clock, limits } = this.#options;
    const waitMs = limits.take(reporter, amounts, WAIT_MS_MAX);
    if (waitMs === 0) return undefined;
    this.#heldBack += amounts.reports;
    await sleep(clock, Math.min(waitMs, WAIT_MS_MAX));
    if (waitMs <= WAIT_MS_MAX) return undefined;
    const { reportsPerSecond, samplesPerSecond } = reporter.limits;
    const allowed = [
      ...(reportsPerSecond === undefined ? [] : [`${reportsPerSecond} reports`]),
      ...(samplesPerSecond === undefined ? [] : [`${samplesPerSecond} samples`]),
    ];
    return new Fault(
      'resource_exhausted',
      `client exceeds its rate limit of ${allowed.join(' and ')} per second`,
      {
        reason: 'too_many_reports_per_second',
        retryAfterMs: Math.ceil(waitMs),
      },
    );
  }

  /** Omits the per-host checks for a client that has no host scope or host quota. */
  #policyOf(reporter: Reporter, protocol: WriteProtocol | undefined): HostPolicy {
    const { scope, limits, isImporting } = reporter;
    const hasQuota = limits.newHostsPerHour !== undefined;
    const sender = senderNameOf(reporter);
    if (scope.isAll && !hasQuota) return { sender, protocol, isImporting };
    return {
      sender,
      protocol,
      isImporting,
      hostFault: (hostId) => scope.faultOf(hostId),
      isInScope: scope.isAll ? undefined : (hostId) => scope.has(hostId),
      newHostFault: hasQuota ? (hostId) => this.#options.limits.newHostFault(reporter, hostId) : undefined,
    };
  }
}

function histogramRateFault({ limits }: Reporter): Fault {
  const detail =
    `cannot store histograms: the client exceeds its rate limit of ${limits.samplesPerSecond ?? 0} samples ` +
    'per second; send fewer samples, or raise samplesPerSecond in its role';
  return new Fault('failed_precondition', detail, { reason: 'too_many_reports_per_second' });
}

/** Hides log positions from clients with a host scope, because they reveal other clients' traffic. */
function hidePositions<T extends IngestResult | BatchAck>(result: T, { scope }: Reporter): T {
  if (scope.isAll) return result;
  return { ...result, applied: [] };
}

/** Counts a batch's reports. A block's header is not validated yet, so its count is capped by its size. */
export function countReports({ block, reports }: Batch): number {
  if (block === undefined) return reports.length;
  if (block.length < BLOCK_HEADER_BYTES) return 0;
  return Math.min(block.readUInt32LE(4), Math.floor(block.length / RECORD_HEADER_BYTES));
}

/**
 * Counts a batch's samples.
 * @throws {Fault} if the block is malformed.
 */
function samplesIn({ block, reports }: Batch): number {
  if (block === undefined) return reports.reduce((sum, { values }) => sum + values.length / 8, 0);
  return countValues(new Block(block));
}

function samplesInJson(body: unknown): number {
  const items = (Array.isArray(body) ? body : [body]) as readonly ({ readonly metrics?: unknown } | null)[];
  // `Object.keys` of a string would count its characters.
  const isObject = (metrics: unknown): metrics is object => typeof metrics === 'object' && metrics !== null;
  return items.reduce(
    (sum, item) => sum + (isObject(item?.metrics) ? Object.keys(item.metrics).length : 0),
    0,
  );
}

/** Rejects each report of a batch individually, so that the stream stays open. */
function rejectBatch({ sequence }: Batch, count: number, fault: Fault): BatchAck {
  const faults = Array.from({ length: count }, (_, index) => toItemFault({ index, fault }));
  return { sequence, accepted: 0, duplicates: 0, late: 0, faults, applied: [] };
}

/** Returns the payload size of a batch: its block, or the values of its reports. */
export function bytesOf({ block, reports }: Batch): number {
  return block?.length ?? reports.reduce((sum, { values }) => sum + values.length, 0);
}
