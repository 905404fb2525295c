/**
 * Takes what clients report, each in its turn and within its limits, so that none keeps the others waiting.
 *
 * Who reports faster than its limit is held back: its reports wait for up to WAIT_MS_MAX, then they are
 * refused with the time after which there is room.
 *
 * Tested by fair-ingest.spec.ts.
 */
import type { Batch, BatchAck } from '@ringwatch/contracts';
import { CLIENT_QUEUE_FULL, FairQueue, Fault, sleep, toFault, type Clock } from '@ringwatch/kernel';
import { Block, BLOCK_HEADER_BYTES, RECORD_HEADER_BYTES } from '@ringwatch/metrics';
import type { HostFault, Ingest, IngestResult } from './ingest.ts';
import { toItemFault } from './item-fault.ts';
import type { Amounts, Reporter, ReporterLimits } from './reporter-limits.ts';

export interface FairIngestOptions {
  readonly ingest: Pick<Ingest, 'storeBatch' | 'storeJson' | 'checkCount'>;
  readonly limits: ReporterLimits;
  readonly clock: Clock;
}

const MIB = 1024 * 1024;
const TURNS = { capacity: 8 * MIB, turn: 256 * 1024, waitingMax: 32 * MIB };
/** Half of what clients wait for an answer. */
const WAIT_MS_MAX = 5_000;
/** Of a report as JSON that was not read for its size. */
const JSON_REPORT_BYTES = 1_024;

export class FairIngest {
  readonly #options: FairIngestOptions;
  readonly #queue = new FairQueue(TURNS);
  #heldBack = 0;

  constructor(options: FairIngestOptions) {
    this.#options = options;
  }

  /** Reports that waited, or were refused, because their client has a limit. */
  get heldBack(): number {
    return this.#heldBack;
  }

  /** As {@link Ingest.storeBatch}. */
  async storeBatch(batch: Batch, reporter: Reporter): Promise<BatchAck> {
    const count = countOf(batch);
    const { ingest } = this.#options;
    ingest.checkCount(count);
    const surplus = await this.#holdBack(reporter, { reports: count, samples: () => samplesIn(batch) });
    if (surplus !== undefined) return refused(batch, count, surplus);
    try {
      const store = (): Promise<BatchAck> => ingest.storeBatch(batch, this.#hostFaultFor(reporter));
      return told(await this.#queue.run(reporter.id, bytesOf(batch), store), reporter);
    } catch (error) {
      const fault = toFault(error);
      if (fault.reason === CLIENT_QUEUE_FULL) return refused(batch, count, fault);
      throw error;
    }
  }

  /** As {@link Ingest.storeJson}. @throws {Fault} `resource_exhausted` / `too_many_reports_per_second`. */
  async storeJson(body: unknown, reporter: Reporter): Promise<IngestResult> {
    const count = Array.isArray(body) ? body.length : 1;
    const { ingest } = this.#options;
    ingest.checkCount(count);
    const surplus = await this.#holdBack(reporter, { reports: count, samples: () => samplesInJson(body) });
    if (surplus !== undefined) throw surplus;
    const work = (): Promise<IngestResult> => ingest.storeJson(body, this.#hostFaultFor(reporter));
    return told(await this.#queue.run(reporter.id, count * JSON_REPORT_BYTES, work), reporter);
  }

  /** Waits as long as the client's limits say. @returns the fault when that would be too long. */
  async #holdBack(reporter: Reporter, amounts: Amounts): Promise<Fault | undefined> {
    const { clock, limits } = this.#options;
    const waitMs = limits.take(reporter, amounts, WAIT_MS_MAX);
    if (waitMs === 0) return undefined;
    this.#heldBack += amounts.reports;
    await sleep(clock, Math.min(waitMs, WAIT_MS_MAX));
    if (waitMs <= WAIT_MS_MAX) return undefined;
    const { reportsPerSecond, samplesPerSecond } = reporter.limits;
    const allowed = [
      ...(reportsPerSecond === undefined ? [] : [`${reportsPerSecond} reports`]),
      ...(samplesPerSecond === undefined ? [] : [`${samplesPerSecond} values`]),
    ];
    return new Fault('resource_exhausted', `this client may send ${allowed.join(' and ')} a second`, {
      reason: 'too_many_reports_per_second',
      retryAfterMs: Math.ceil(waitMs),
    });
  }

  /** Undefined: it may report for all hosts, and begin as many as it likes. */
  #hostFaultFor(reporter: Reporter): HostFault | undefined {
    const { scope, limits } = reporter;
    if (scope.isAll && limits.newHostsPerHour === undefined) return undefined;
    return (hostId, { hosts }) =>
      scope.faultOf(hostId) ??
      (hosts.get(hostId) === undefined ? this.#options.limits.newHostFault(reporter, hostId) : undefined);
  }
}

/** Places in the log tell how much others report: who may do so for some hosts only is not told of them. */
function told<T extends IngestResult | BatchAck>(result: T, { scope }: Reporter): T {
  if (scope.isAll) return result;
  return { ...result, applied: [], ...('logIndex' in result ? { logIndex: 0 } : { index: 0 }) };
}

/** What a block says of itself is checked later: it has no more reports than there is room for. */
function countOf({ block, reports }: Batch): number {
  if (block === undefined) return reports.length;
  if (block.length < BLOCK_HEADER_BYTES) return 0;
  return Math.min(block.readUInt32LE(4), Math.floor(block.length / RECORD_HEADER_BYTES));
}

/** Values in a batch. @throws {Fault} for a block that cannot be read. */
function samplesIn({ block, reports }: Batch): number {
  if (block === undefined) return reports.reduce((sum, { values }) => sum + values.length / 8, 0);
  const read = new Block(block);
  let samples = 0;
  for (let at = read.start; at < read.end; at = read.next(at))
    samples += (read.next(at) - read.valuesAt(at)) / 8;
  return samples;
}

function samplesInJson(body: unknown): number {
  const items = (Array.isArray(body) ? body : [body]) as readonly ({ readonly metrics?: unknown } | null)[];
  // A text has keys, too: one for each character.
  const isObject = (metrics: unknown): metrics is object => typeof metrics === 'object' && metrics !== null;
  return items.reduce(
    (sum, item) => sum + (isObject(item?.metrics) ? Object.keys(item.metrics).length : 0),
    0,
  );
}

/** Each report by itself: the stream goes on. */
function refused({ sequence }: Batch, count: number, fault: Fault): BatchAck {
  const faults = Array.from({ length: count }, (_, index) => toItemFault({ index, fault }));
  return { sequence, accepted: 0, duplicates: 0, late: 0, faults, applied: [] };
}

/** Returns the payload size of a batch: its block, or the values of its reports. */
export function bytesOf({ block, reports }: Batch): number {
  return block?.length ?? reports.reduce((sum, { values }) => sum + values.length, 0);
}
