/**
 * The write path that HTTP and gRPC share: validates each report, submits valid reports to their partitions,
 * and returns an outcome per report.
 *
 * 1. An invalid report does not affect the other reports of its request.
 * 2. A report counts as accepted only after it is durable.
 * 3. A jump of the local wall clock does not reject a correct report: see {@link Ingest.#limits}.
 * 4. An accepted report is stored: a report older than its host's retention is rejected. Restore mode is the
 *    exception, since a host may have no newer report to create it.
 * 5. Reports for system hosts are rejected. They have their own write path, `SystemIngest`.
 *
 * Tested by ingest.spec.ts.
 */
import { Fault, SYSTEM_HOST_PREFIX, type Clock, type Logger } from '@ringwatch/kernel';
import type { Batch, BatchAck } from '@ringwatch/contracts';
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
  validateReport,
  type Limits,
  type Report,
} from '@ringwatch/metrics';
import { CLOCK_JUMP_MS, LeaderClock } from '@ringwatch/replica';
import type { SampleRequest } from '@ringwatch/samples';
import type { DropRules } from './drop-rules.ts';
import type { IngestResult } from './ingest-result.ts';
import { toItemFault, type ItemRefusal } from './item-fault.ts';
import type { IngestPartitions, IngestSettings } from './ports.ts';
import type { RecentDrops } from './recent-drops.ts';
import { isJoinable, ReportJoiner, type StoredRequest } from './report-joiner.ts';
import {
  policyIndexAt,
  RequestWriter,
  reservedHostFault,
  senderOf,
  type Checked,
  type HostPolicy,
  type Policies,
  type WriteProtocol,
} from './request-writer.ts';
import { refuseReportsWithParts } from './reserved-label.ts';
import type { SampleCheckOptions } from './sample-checks.ts';
import { SampleWriter, type SampleResult } from './sample-writer.ts';
import type { WriteMeter } from './write-meter.ts';

export interface IngestOptions {
  readonly partitions: IngestPartitions;
  readonly settings: IngestSettings;
  readonly clock: Clock;
  /** Receives the internal errors of single reports, which do not fail their request. */
  readonly logger?: Logger;
  /** Called with the outcome of each request. */
  readonly onResult: (result: IngestResult) => void;
  /** Called with the outcome of each request with samples. */
  readonly onSamples?: (result: SampleResult, request: SampleRequest) => void;
  readonly drops?: RecentDrops;
  readonly dropRules?: DropRules;
  readonly meter?: WriteMeter | undefined;
  readonly acceptsSystemHosts?: boolean;
}

export interface SampleOrigin {
  readonly protocol?: WriteProtocol;
  /** Results of rules, which do not make their hosts count as alive. */
  readonly isDerived?: boolean;
  /** History of any age. An expired sample is accepted, because it may have to create its host. */
  readonly isBackfill?: boolean;
  /** The series of a backup or an export of ringwatch, which may be parts of histograms. */
  readonly isExported?: boolean;
}

export const SURPLUS_FACTOR = 2;
/** Size of the cache of schemas from requests, which is separate from the schemas in the log. */
const REQUEST_SCHEMAS_MAX = 20_000;
const SYSTEM_PREFIX_BYTES = Buffer.from(SYSTEM_HOST_PREFIX);

export class Ingest {
  readonly #schemas = new SchemaTable(REQUEST_SCHEMAS_MAX, undefined, { sharesKeys: true });
  readonly #json: JsonReportDecoder;
  /** A clock that ignores wall clock jumps unless the senders' timestamps confirm them. */
  readonly #steady: LeaderClock;
  readonly #samples: SampleWriter;
  readonly #joiner: ReportJoiner;

  constructor(private readonly options: IngestOptions) {
    const { clock, partitions } = options;
    const times = Array.from(
      { length: partitions.count },
      (_, i) => partitions.writes.stateOf(i)?.timeMs ?? 0,
    );
    this.#steady = new LeaderClock(clock, Math.max(...times));
    this.#samples = new SampleWriter(partitions, clock, options.dropRules, options.meter);
    this.#joiner = new ReportJoiner(partitions, (block, policies) => this.#storeBlock(block, policies));
    this.#json = new JsonReportDecoder(this.#schemas, () => options.settings.current.limits);
  }

  /**
   * Rejects a request with far too many reports, which would be too expensive to validate. A smaller excess
   * is rejected report by report.
   * @throws {Fault} `invalid_argument` / `too_many_reports`.
   */
  checkCount(reports: number): void {
    const { reportsPerRequestMax } = this.options.settings.current.limits;
    if (reports > SURPLUS_FACTOR * reportsPerRequestMax) throw surplusFault(reportsPerRequestMax);
  }

  /**
   * Stores a gRPC batch and returns an outcome per report.
   * @throws {Fault} if the block is malformed.
   */
  async storeBatch(batch: Batch, policy?: HostPolicy): Promise<BatchAck> {
    const { accepted, duplicates, late, refusals, applied } = await this.#storeMessages(batch, policy);
    const { writes } = this.options.partitions;
    const isForwarded = applied.some(({ partition }) => writes.leads?.(partition) === false);
    return {
      sequence: batch.sequence,
      accepted,
      duplicates,
      late,
      faults: refusals.map(toItemFault),
      applied: [...applied],
      ...(isForwarded && { forwarded: true }),
    };
  }

  /**
   * Stores a parsed JSON body: one report or an array of reports.
   * @throws {Fault} the first report's fault if all reports were rejected.
   */
  async storeJson(body: unknown, policy?: HostPolicy): Promise<IngestResult> {
    const items = Array.isArray(body) ? body : [body];
    const nowSeconds = this.options.clock.nowMs() / 1_000;
    const reports = items.map((item) => this.#decode(item, nowSeconds));
    const { statuses: _, ...result } = await this.#storeReports(reports, policy);
    const first = result.refusals[0];
    if (first !== undefined && result.refusals.length === items.length) throw first.fault;
    return result;
  }

  /**
   * Stores the valid samples of a request.
   * @throws {Fault} as {@link SampleWriter.write}.
   */
  async storeSamples(
    request: SampleRequest,
    policy?: HostPolicy,
    { isDerived = false, isBackfill = false, isExported = false }: SampleOrigin = {},
  ): Promise<SampleResult> {
    const { settings, clock, onSamples } = this.options;
    const nowMs = clock.nowMs();
    const retentionNowMs = Math.min(nowMs, this.#steady.nowMs());
    const sampleMs = request.batch.hosts[0]?.timesMs[0];
    if (sampleMs !== undefined) this.#steady.heard(undefined, sampleMs);
    const options = {
      limits: this.#limits(nowMs, policy),
      settings,
      nowMs,
      retentionNowMs,
      policy,
      isDerived,
      refusesParts: !isExported,
    };
    const result = await this.#samples.write(request, isBackfill ? withoutAgeLimit(options) : options);
    onSamples?.(result, request);
    this.options.drops?.recordSamples(result, request, senderOf(policy));
    return result;
  }

  #storeMessages({ block: bytes, schemas, reports }: Batch, policy?: HostPolicy): Promise<IngestResult> {
    const block = bytes && new Block(bytes);
    if (block !== undefined && isJoinable(block, policy)) return this.#joiner.add(block, policy);
    this.#joiner.flush();
    if (block !== undefined) return this.#storeBlock(block, [policy]);
    const { limits } = this.options.settings.current;
    const resolved = resolveSchemas(schemas, this.#schemas, limits);
    const items = reports.map((report) => fromWire(report, resolved));
    return this.#storeReports(items, policy);
  }

  /**
   * Returns the limits at wall clock time `nowMs`. After a clock jump, either the old or the new time may be
   * correct, so a timestamp is accepted if it is valid by either.
   */
  #limits(nowMs: number, policy: HostPolicy | undefined): Limits {
    const configured = this.options.settings.current.limits;
    const isImporting = policy?.isImporting ?? false;
    const limits = isImporting ? { ...configured, pastMaxMs: Number.MAX_SAFE_INTEGER } : configured;
    const aheadMs = nowMs - this.#steady.nowMs();
    if (Math.abs(aheadMs) <= CLOCK_JUMP_MS) return limits;
    const { pastMaxMs, futureMaxMs } = limits;
    return {
      ...limits,
      pastMaxMs: pastMaxMs + Math.max(aheadMs, 0),
      futureMaxMs: futureMaxMs + Math.max(-aheadMs, 0),
    };
  }

  /** Validates decoded reports, encodes the valid ones as a block, and stores it. */
  #storeReports(items: readonly (Report | Fault)[], policy?: HostPolicy): Promise<StoredRequest> {
    const nowMs = this.options.clock.nowMs();
    const limits = this.#limits(nowMs, policy);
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
    return this.#store({ block, schemas, positions, outcomes, policies: [policy] });
  }

  #storeBlock(block: Block, policies: Policies): Promise<StoredRequest> {
    const nowMs = this.options.clock.nowMs();
    const limits = this.#limits(nowMs, policies[0]);
    const reportsMax = limits.reportsPerRequestMax * policies.length;
    const schemas = resolveSchemas(block.schemas, this.#schemas, limits);
    const checks = checkRecords(block, schemas, limits, nowMs);
    const outcomes: (Fault | undefined)[] = [];
    for (let at = block.start, i = 0; at < block.end; at = block.next(at), i++) {
      if (i >= reportsMax) outcomes.push(surplusFault(reportsMax));
      else if (checks[i] === RecordCheck.good) outcomes.push(undefined);
      else outcomes.push(recordFault(block, at, schemas, limits, nowMs));
    }
    return this.#store({ block, schemas, positions: undefined, outcomes, policies });
  }

  /** Submits each record that has no fault yet to its partition. */
  async #store(checked: Checked): Promise<StoredRequest> {
    const { partitions, settings, onResult, dropRules, acceptsSystemHosts = false } = this.options;
    // A backup may have reports from before the label was reserved.
    if (settings.isRestoring !== true) refuseReportsWithParts(checked);
    const request = dropRules?.filterReports(checked) ?? checked;
    const { block, outcomes, policies } = request;
    // One report of each sender.
    for (let at = block.start, i = 0; at < block.end && i < policies.length; at = block.next(at), i++)
      this.#steady.heard(block.hostIdAt(at), block.timestampAt(at) * 1_000);
    const nowMs = Math.min(this.options.clock.nowMs(), this.#steady.nowMs());
    const writer = new RequestWriter(partitions, request);
    await writer.write((at, hostId, policy) =>
      !acceptsSystemHosts && hasSystemPrefix(hostId)
        ? reservedHostFault()
        : (policy?.hostFault?.(block.hostIdAt(at)) ?? this.#expiredFault(block, at, nowMs)),
    );
    const { duplicates, late, applied, statuses } = writer;
    const refusals: ItemRefusal[] = [];
    outcomes.forEach((fault, index) => fault !== undefined && refusals.push({ index, fault }));
    const accepted = outcomes.length - refusals.length - duplicates - late;
    const result = { accepted, duplicates, late, refusals, applied };
    const error = refusals.find(({ fault }) => fault.code === 'internal')?.fault;
    if (error !== undefined) this.options.logger?.error({ error }, 'reports failed with an internal error');
    onResult(result);
    this.options.meter?.countReports(checked.block, request);
    const bySender = Map.groupBy(refusals, ({ index }) => policies[policyIndexAt(policies, index)]);
    for (const [policy, own] of bySender)
      this.options.drops?.recordReports({ ...result, refusals: own }, senderOf(policy));
    return { ...result, statuses };
  }

  #expiredFault(block: Block, at: number, nowMs: number): Fault | undefined {
    const { settings } = this.options;
    const ageMs = nowMs - block.timestampAt(at) * 1_000;
    if (ageMs <= settings.keptMsMin) return undefined;
    const keptMs = settings.keptMsOf(block.hostIdAt(at));
    if (ageMs <= keptMs) return undefined;
    const message = `report is older than the retention of its host (${keptMs / 1_000} s)`;
    return new Fault('out_of_range', message, { reason: 'timestamp_too_old' });
  }

  #decode(item: unknown, nowSeconds: number): Report | Fault {
    try {
      // A client may resend a report from a query response. Ignore its `late` flag: the partition decides.
      return { ...this.#json.decode(item, nowSeconds), late: false };
    } catch (error) {
      if (error instanceof Fault) return error;
      throw error;
    }
  }
}

function withoutAgeLimit(options: SampleCheckOptions): SampleCheckOptions {
  return {
    ...options,
    limits: { ...options.limits, pastMaxMs: Infinity },
    settings: { keptMsMin: Infinity, keptMsOf: () => Infinity },
  };
}

/** Compares bytes, so that the common case decodes no host id. */
function hasSystemPrefix(hostId: Buffer): boolean {
  for (let i = 0; i < SYSTEM_PREFIX_BYTES.length; i++) if (hostId[i] !== SYSTEM_PREFIX_BYTES[i]) return false;
  return true;
}

export function surplusFault(reportsMax: number): Fault {
  const message = `request has more than ${reportsMax} reports; split it into smaller requests`;
  return new Fault('invalid_argument', message, { reason: 'too_many_reports' });
}
