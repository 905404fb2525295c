/**
 * What HTTP and gRPC share for reports: check each report, hand what is good to its partition, answer the
 * outcome of each.
 *
 * 1. One bad report never costs another its place.
 * 2. Nothing is counted as accepted before it is durable.
 * 3. A clock of this machine that leaps refuses no report that was right before: see {@link Ingest.#limits}.
 * 4. What is accepted is stored: a report is refused when its host's store would not keep it any more.
 *    Restore mode is the exception, since a host may have no newer report to create it.
 *
 * Tested by broker-services.spec.ts (1 to 3) and ingest.spec.ts (4).
 */
import { Fault, toFault, type Clock } from '@ringwatch/kernel';
import type { Batch, BatchAck, LogPosition } from '@ringwatch/contracts';
import {
  Block,
  checkRecords,
  encodeBlock,
  fromWire,
  JsonReportDecoder,
  RecordCheck,
  recordFault,
  resolveSchemas,
  SchemaTable,
  selectRecords,
  validateReport,
  type Limits,
  type Report,
  type Schema,
} from '@ringwatch/metrics';
import { ReportStatus, statusFault, type PartitionState } from '@ringwatch/partition';
import { LEAP_MS, LeaderClock } from '@ringwatch/replica';
import { toItemFault, type ItemRefusal } from './item-fault.ts';
import type { IngestPartitions, IngestSettings, IngestState } from './ports.ts';

export interface IngestResult {
  /** Reports stored for the first time. */
  readonly accepted: number;
  /** Reports that were stored already with equal content. */
  readonly duplicates: number;
  /** Reports that go to the history only, which keeps the first of each time. */
  readonly late: number;
  /** In the order of the items. */
  readonly refusals: readonly ItemRefusal[];
  /** Where in the logs the reports were applied. */
  readonly applied: readonly LogPosition[];
  /** For the deprecated fields: the sum of all partitions' applied indexes; 0 if `applied` is empty. */
  readonly logIndex: number;
}

export interface IngestOptions {
  readonly partitions: IngestPartitions;
  readonly settings: IngestSettings;
  readonly clock: Clock;
  /** Told of each request's outcome. */
  readonly onResult: (result: IngestResult) => void;
}

/** Records of a request with what is wrong with some. */
interface Checked {
  readonly block: Block;
  readonly schemas: readonly (Schema | Fault)[];
  /** Of each record, its item in the request; undefined: the same place. */
  readonly positions: readonly number[] | undefined;
  /** Of each item; those of good records are written when they are known. */
  readonly outcomes: (Fault | undefined)[];
  readonly hostFault: HostFault | undefined;
}

/** Why a client may not report for a host. @param state of its partition. */
export type HostFault = (hostId: string, state: Pick<PartitionState, 'hosts'>) => Fault | undefined;

type Selected = ReturnType<typeof selectRecords> extends Map<number, infer S> ? S : never;

export const SURPLUS_FACTOR = 2;
/** Schemas that are remembered from requests, besides those in the log. */
const REQUEST_SCHEMAS_MAX = 20_000;
/** Records that are submitted together: the smallest log takes entries of 2 MiB, and others gather beside. */
const SUBMITTED_BYTES_MAX = 1024 * 1024;

export class Ingest {
  readonly #schemas = new SchemaTable(REQUEST_SCHEMAS_MAX);
  readonly #json: JsonReportDecoder;
  /** Goes on without the leaps of the wall clock that senders do not confirm. */
  readonly #steady: LeaderClock;

  constructor(private readonly options: IngestOptions) {
    const { clock, partitions } = options;
    this.#steady = new LeaderClock(clock, Math.max(...partitions.replicas.map(({ state }) => state.timeMs)));
    this.#json = new JsonReportDecoder(this.#schemas, () => options.settings.current.limits);
  }

  /**
   * A request may have a few reports too many, which are refused each by itself; to look at millions would
   * take all the time and memory that there is.
   * @throws {Fault} `invalid_argument` / `too_many_reports`.
   */
  checkCount(reports: number): void {
    const { reportsPerRequestMax } = this.options.settings.current.limits;
    if (reports > SURPLUS_FACTOR * reportsPerRequestMax) throw surplusFault(reportsPerRequestMax);
  }

  /** A batch of the protocol; every item has its own answer. @throws {Fault} for a block that is damaged. */
  async storeBatch(batch: Batch, hostFault?: HostFault): Promise<BatchAck> {
    const { refusals, applied, logIndex: index, ...counts } = await this.#storeMessages(batch, hostFault);
    return {
      sequence: batch.sequence,
      ...counts,
      faults: refusals.map(toItemFault),
      applied: [...applied],
      index,
    };
  }

  /**
   * A parsed JSON body: one report or an array of them.
   * @throws {Fault} the first refusal when nothing was stored.
   */
  async storeJson(body: unknown, hostFault?: HostFault): Promise<IngestResult> {
    const items = Array.isArray(body) ? body : [body];
    const nowSeconds = this.options.clock.nowMs() / 1_000;
    const reports = items.map((item) => this.#decode(item, nowSeconds));
    const result = await this.#storeReports(reports, hostFault);
    const first = result.refusals[0];
    if (first !== undefined && result.refusals.length === items.length) throw first.fault;
    return result;
  }

  #storeMessages({ block, schemas, reports }: Batch, hostFault?: HostFault): Promise<IngestResult> {
    const { limits } = this.options.settings.current;
    if (block !== undefined) return this.#storeBlock(new Block(block), hostFault);
    const resolved = resolveSchemas(schemas, this.#schemas, limits);
    const items = reports.map((report) => fromWire(report, resolved));
    return this.#storeReports(items, hostFault);
  }

  /**
   * The limits at `nowMs` of the wall clock. While that has leapt, either time may be the right one, so a
   * report may have the age that either allows.
   */
  #limits(nowMs: number): Limits {
    const { limits } = this.options.settings.current;
    const aheadMs = nowMs - this.#steady.nowMs();
    if (Math.abs(aheadMs) <= LEAP_MS) return limits;
    const { pastMaxMs, futureMaxMs } = limits;
    return {
      ...limits,
      pastMaxMs: pastMaxMs + Math.max(aheadMs, 0),
      futureMaxMs: futureMaxMs + Math.max(-aheadMs, 0),
    };
  }

  /** Reports of every other form become a block, but for those that are refused. */
  async #storeReports(items: readonly (Report | Fault)[], hostFault?: HostFault): Promise<IngestResult> {
    const nowMs = this.options.clock.nowMs();
    const limits = this.#limits(nowMs);
    const outcomes = items.map((item, i): Fault | undefined => {
      if (i >= limits.reportsPerRequestMax) return surplusFault(limits.reportsPerRequestMax);
      return item instanceof Fault ? item : validateReport(item, limits, nowMs);
    });
    const good = items.filter(
      (item, i): item is Report => outcomes[i] === undefined && !(item instanceof Fault),
    );
    const positions = outcomes.flatMap((fault, i) => (fault === undefined ? [i] : []));
    const block = new Block(encodeBlock(good, () => true));
    const schemas = [...new Map(good.map(({ schema }) => [schema.hash, schema])).values()];
    return this.#store({ block, schemas, positions, outcomes, hostFault });
  }

  async #storeBlock(block: Block, hostFault?: HostFault): Promise<IngestResult> {
    const nowMs = this.options.clock.nowMs();
    const limits = this.#limits(nowMs);
    const schemas = resolveSchemas(block.schemas, this.#schemas, limits);
    const checks = checkRecords(block, schemas, limits, nowMs);
    const outcomes: (Fault | undefined)[] = [];
    for (let at = block.start, i = 0; at < block.end; at = block.next(at), i++) {
      if (i >= limits.reportsPerRequestMax) outcomes.push(surplusFault(limits.reportsPerRequestMax));
      else if (checks[i] === RecordCheck.good) outcomes.push(undefined);
      else outcomes.push(recordFault(block, at, schemas, limits, nowMs));
    }
    return this.#store({ block, schemas, positions: undefined, outcomes, hostFault });
  }

  /** Hands each record that has no fault yet to its partition. */
  async #store({ block, schemas, positions, outcomes, hostFault }: Checked): Promise<IngestResult> {
    const { partitions, onResult } = this.options;
    const { replicas } = partitions;
    if (block.count > 0)
      this.#steady.heard(block.hostIdAt(block.start), block.timestampAt(block.start) * 1_000);
    const itemOf = (i: number): number => positions?.[i] ?? i;
    const nowMs = Math.min(this.options.clock.nowMs(), this.#steady.nowMs());
    const selected = selectRecords({ block, schemas }, (at, i) => {
      const partition = partitions.partitionOfBytes(block.hostIdBytesAt(at));
      const { state } = replicas[partition] as { state: IngestState };
      outcomes[itemOf(i)] ??= hostFault?.(block.hostIdAt(at), state) ?? this.#expiredFault(block, at, nowMs);
      if (outcomes[itemOf(i)] !== undefined) return undefined;
      if (state.schemas.hasRoomFor(schemas[block.schemaAt(at)] as Schema)) return partition;
      outcomes[itemOf(i)] = schemasFullFault();
      return undefined;
    });
    const counts = { duplicates: 0, late: 0 };
    const applied: LogPosition[] = [];
    const submit = async (partition: number, selection: Selected): Promise<void> => {
      try {
        const { index, statuses } = await partitions.submit(partition, selection);
        applied.push({ partition, index });
        statuses.forEach((status, i) => {
          if (status === ReportStatus.duplicate) counts.duplicates++;
          else if (status === ReportStatus.late) counts.late++;
          else if (status !== ReportStatus.accepted)
            outcomes[itemOf(selection.positions[i] as number)] = statusFault(status);
        });
      } catch (error) {
        const fault = refusalOf(toFault(error));
        for (const i of selection.positions) outcomes[itemOf(i)] = fault;
      }
    };
    const submitted: Promise<void>[] = [];
    for (const [partition, selection] of selected)
      for (const part of partsOf(selection)) submitted.push(submit(partition, part));
    await Promise.all(submitted);
    const refusals: ItemRefusal[] = [];
    outcomes.forEach((fault, index) => fault !== undefined && refusals.push({ index, fault }));
    const accepted = outcomes.length - refusals.length - counts.duplicates - counts.late;
    const result = { accepted, ...counts, refusals, applied, logIndex: summedIndex(partitions, applied) };
    onResult(result);
    return result;
  }

  #expiredFault(block: Block, at: number, nowMs: number): Fault | undefined {
    const { settings } = this.options;
    const ageMs = nowMs - block.timestampAt(at) * 1_000;
    if (ageMs <= settings.keptMsMin) return undefined;
    const keptMs = settings.keptMsOf(block.hostIdAt(at));
    if (ageMs <= keptMs) return undefined;
    const message = `reports of this host are kept for ${keptMs / 1_000} s, and this one is older`;
    return new Fault('out_of_range', message, { reason: 'timestamp_too_old' });
  }

  #decode(item: unknown, nowSeconds: number): Report | Fault {
    try {
      // What an answer says of a report may be sent back: whether it is late is found out here.
      return { ...this.#json.decode(item, nowSeconds), late: false };
    } catch (error) {
      if (error instanceof Fault) return error;
      throw error;
    }
  }
}

/** The records of a large request in their order, in parts that each fit an entry. */
function partsOf(selection: Selected): readonly Selected[] {
  const { block, records, positions } = selection;
  if (block.bytes.length <= SUBMITTED_BYTES_MAX) return [selection];
  const parts: Selected[] = [];
  for (let from = 0, to = 0; from < records.length; from = to) {
    for (let bytes = 0; to < records.length && bytes < SUBMITTED_BYTES_MAX; to++) {
      const at = records[to] as number;
      bytes += block.next(at) - at;
    }
    parts.push({ ...selection, records: records.slice(from, to), positions: positions.slice(from, to) });
  }
  return parts;
}

/** A broken log is our trouble; to the client it means: not stored, try again, perhaps elsewhere. */
function refusalOf(fault: Fault): Fault {
  if (fault.code !== 'data_loss') return fault;
  return new Fault('unavailable', 'the log cannot be written', { cause: fault, reason: 'log_broken' });
}

export function surplusFault(reportsMax: number): Fault {
  const message = `more than ${reportsMax} reports in a request`;
  return new Fault('invalid_argument', message, { reason: 'too_many_reports' });
}

/** Room comes back as old reports leave the retained log. */
function schemasFullFault(): Fault {
  const message = 'the series of too many different kinds of reports are at hand already';
  return new Fault('resource_exhausted', message, { reason: 'schemas_full', retryAfterMs: 60_000 });
}

/** The sum of all partitions' applied indexes. It includes `applied`, even if a local replica lags behind. */
function summedIndex({ replicas }: IngestPartitions, applied: readonly LogPosition[]): number {
  if (applied.length === 0) return 0;
  const indexes = replicas.map(({ state }) => state.appliedIndex);
  for (const { partition, index } of applied) indexes[partition] = Math.max(indexes[partition] ?? 0, index);
  return indexes.reduce((sum, index) => sum + index, 0);
}
