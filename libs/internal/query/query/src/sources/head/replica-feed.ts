/** Turns the applied entries of one replica into the feed. It runs on the main thread and only copies. */
import { isFromFuture, SKEW_MS_MAX } from '@ringwatch/kernel';
import type { Block, Schema } from '@ringwatch/metrics';
import { ReportStatus, type HostRecord, type SampleGroup, type SeriesTable } from '@ringwatch/partition';
import { acceptedGroups, deletedHosts, type RetainedEntry, type ChangeReader } from '@ringwatch/replica';
import { lagMsOf, pastOf } from '../../model/past.ts';
import type { RetentionHistory } from '../../port/local/retention-history.ts';
import { newestOf } from '../../port/local/scan-batcher.ts';
import { Operation, type OriginEvent } from './feed-protocol.ts';
import type { FeedWriter } from './feed-writer.ts';

const HOSTS_PER_STEP = 128;
/** As in a scan: the first samples of a new host usually reach the log within this time. */
const SENDER_DELAY_MS = 60_000;

interface FedReports {
  readonly origin: number;
  readonly labelledIndex: number;
  newestMs: number;
  /** Describes the past that the query thread has. */
  past: { revision: number; isDormant: boolean; lagMs: number } | undefined;
  /** The schema of the host's previous report, which the query thread keeps for the origin. */
  schemaHash: string;
  schema: number;
}

interface FedSamples {
  readonly origin: number;
  readonly omitsFuture: boolean;
  oldestMs: number;
  /** By series number: 1 if the query thread has its current key. */
  hasKey: Uint8Array;
}

let codes = new Int32Array(4_096);

export class ReplicaFeed {
  readonly #reports = new Map<string, FedReports>();
  readonly #samples = new Map<string, FedSamples>();
  /** The hosts that may still need an introduction. Undefined once the feed is ready. */
  #remaining: Iterator<HostRecord> | undefined;

  constructor(
    readonly replica: ChangeReader,
    private readonly partition: number,
    private readonly writer: FeedWriter,
    private readonly retention: RetentionHistory,
  ) {
    this.#remaining = [...replica.state.hosts.values()].values();
    writer.event({ type: 'attach', partition });
  }

  /** Introduces some of the hosts that the replica already had. @returns true after the last. */
  introduceHosts(): boolean {
    for (let i = 0; i < HOSTS_PER_STEP && this.#remaining !== undefined; i++) {
      const next = this.#remaining.next();
      if (next.done === true) {
        this.#remaining = undefined;
        this.writer.event({ type: 'ready', partition: this.partition });
      } else if (this.replica.state.hosts.get(next.value.hostId) === next.value) {
        if (next.value.latestSchema !== undefined) this.#reportsOf(next.value);
        if (next.value.samples !== undefined) this.#samplesOf(next.value);
      }
    }
    return this.#remaining === undefined;
  }

  /** Call it directly after the entry was applied. Copies of earlier entries add no data. */
  add(applied: RetainedEntry): void {
    const { entry } = applied;
    if (entry.kind === 'reports') this.#addReports(entry.block, applied);
    else if (entry.kind === 'samples' && entry.block.copiedFrom === 0)
      for (const group of acceptedGroups(applied)) this.#addSamples(group);
    else if (entry.kind === 'retire' || entry.kind === 'past') this.#updatePast(entry.body.hostId);
    else if (entry.kind === 'clock' || entry.kind === 'settings')
      for (const hostId of this.#reports.keys()) this.#updatePast(hostId);
    else
      for (const hostId of deletedHosts(applied)) {
        this.#remove(this.#reports, hostId);
        this.#remove(this.#samples, hostId);
      }
  }

  #addReports(block: Block, { statuses, schemas }: RetainedEntry): void {
    const { writer } = this;
    const hosts = this.replica.state.lastReporters.values();
    for (let at = block.start, i = 0; at < block.end; at = block.next(at), i++) {
      if (statuses[i] !== ReportStatus.accepted && statuses[i] !== ReportStatus.late) continue;
      const host = hosts.next().value as HostRecord;
      const timestamp = block.timestampAt(at);
      const timeMs = Math.round(timestamp * 1_000);
      const fed = this.#reportsOf(host, timeMs);
      this.#writePast(fed, host);
      const schema = schemas[block.schemaAt(at)] as Schema;
      if (fed.schemaHash !== schema.hash) fed.schema = writer.schemaNumber(schema);
      fed.schemaHash = schema.hash;

      const isNewest = statuses[i] === ReportStatus.accepted && timeMs > fed.newestMs;
      const cell = writer.reserve(isNewest ? Operation.report : Operation.late, 3 + schema.keys.length);
      writer.cells[cell] = fed.origin;
      writer.cells[cell + 1] = fed.schema;
      writer.cells[cell + 2] = timestamp;
      block.bytes.copy(writer.bytes, 8 * (cell + 3), block.valuesAt(at), block.next(at));
      if (isNewest) fed.newestMs = timeMs;
    }
  }

  #addSamples(group: SampleGroup): void {
    const { state } = this.replica;
    const { count } = group;
    const host = state.hosts.get(group.hostId) as HostRecord;
    const fed = this.#samplesOf(host, group.lastMs);
    this.#updatePast(host.hostId);
    if (group.firstMs < fed.oldestMs) {
      fed.oldestMs = group.firstMs;
      this.writer.event({ type: 'older', origin: fed.origin, oldestMs: fed.oldestMs });
    }
    this.#readCodes(fed, group, state.series.tableOf(host) as SeriesTable);
    const first = this.writer.reserve(Operation.samples, 2 + 3 * count);
    const { cells } = this.writer;
    cells[first] = fed.origin;
    cells[first + 1] = count;
    for (let i = 0, cell = first + 2; i < count; i++, cell += 3) {
      cells[cell] = codes[i] as number;
      cells[cell + 1] = group.timeAt(i);
      cells[cell + 2] = group.valueAt(i);
    }
  }

  /** Fills `codes`, and sends the keys that the query thread lacks. */
  #readCodes(fed: FedSamples, group: SampleGroup, table: SeriesTable): void {
    if (codes.length < group.count) codes = new Int32Array(group.count);
    if (fed.hasKey.length < table.capacity) {
      const grown = new Uint8Array(2 * table.capacity);
      grown.set(fed.hasKey);
      fed.hasKey = grown;
    }
    const { hasKey } = fed;
    // A number changes its series only in a group that lists the new key.
    for (const number of table.readCodes(group, codes, 0)) hasKey[number] = 0;
    const numbers: number[] = [];
    for (let i = 0; i < group.count; i++) {
      const number = (codes[i] as number) >> 1;
      if (hasKey[number] === 1) continue;
      hasKey[number] = 1;
      numbers.push(number);
    }
    if (numbers.length === 0) return;
    const keys = numbers.map((number) => table.keyOf(number) as string);
    this.writer.event({ type: 'keys', origin: fed.origin, numbers, keys });
  }

  /** The series of reports carry the host's current labels, so new labels begin a new origin. */
  #reportsOf(host: HostRecord, timeMs = -Infinity): FedReports {
    const known = this.#reports.get(host.hostId);
    const labelledIndex = this.replica.state.labelledIndexOf(host);
    if (known?.labelledIndex === labelledIndex && !this.#hasReturned(known.newestMs, timeMs)) return known;
    this.#remove(this.#reports, host.hostId);
    const isNew = known === undefined && this.#remaining === undefined;
    const newestMs = isNew ? -Infinity : Math.round(newestOf(host) * 1_000);
    const future = this.#findFuture(newestMs);
    const fields = { labels: host.labels ?? {}, oldestMs: -Infinity, future };
    const origin = this.#introduce(host, newestMs, fields, isNew ? timeMs : -Infinity);
    const unused = { schemaHash: '', schema: 0, past: undefined };
    const fed = { origin, labelledIndex, newestMs: future?.startMs ?? newestMs, ...unused };
    this.#reports.set(host.hostId, fed);
    this.#writePast(fed, host);
    return fed;
  }

  #samplesOf(host: HostRecord, timeMs = -Infinity): FedSamples {
    const known = this.#samples.get(host.hostId);
    const { firstMs: oldestMs, lastMs } = host.samples as NonNullable<HostRecord['samples']>;
    if (known !== undefined && (known.omitsFuture || !this.#hasReturned(lastMs, timeMs))) return known;
    this.#remove(this.#samples, host.hostId);
    const isNew = known === undefined && this.#remaining === undefined;
    const missedMs = isNew ? -Infinity : lastMs;
    const future = this.#findFuture(missedMs);
    const origin = this.#introduce(host, missedMs, { labels: undefined, oldestMs, future });
    const fed = { origin, oldestMs, omitsFuture: future !== undefined, hasKey: new Uint8Array(0) };
    this.#samples.set(host.hostId, fed);
    return fed;
  }

  /**
   * @param missedMs the time of the newest data that was applied before.
   * @param firstMs the time of the host's first report or sample, if it is known.
   */
  #introduce(
    host: HostRecord,
    missedMs: number,
    fields: Pick<OriginEvent, 'labels' | 'oldestMs' | 'future'>,
    firstMs = fields.oldestMs,
  ): number {
    const { hostId, firstSeenMs } = host;
    const origin = this.writer.nextNumber();
    // A store may have history from before the host's record, if an earlier log was lost.
    // That history precedes a recent first sample, so the load need not read the sample back from the log.
    const isRecent = firstMs >= firstSeenMs - SENDER_DELAY_MS;
    const storedUntilMs = isRecent ? Math.min(firstMs - 1, firstSeenMs) : firstSeenMs;
    const fromMs = Math.floor(Math.max(missedMs, storedUntilMs)) + 1;
    const retentionMs = this.replica.retentionMsOf(hostId);
    const retention = { firstSeenMs, retentionMs, past: this.retention.storedOf(this.replica, hostId) };
    this.writer.event({
      type: 'origin',
      origin,
      partition: this.partition,
      hostId,
      fromMs,
      retention,
      ...fields,
    });
    return origin;
  }

  /** Whether data at `timeMs` follows data from the future. It then begins an origin that omits that data. */
  #hasReturned(newestMs: number, timeMs: number): boolean {
    return isFromFuture(newestMs, timeMs) && isFromFuture(newestMs, this.writer.clock.nowMs());
  }

  #findFuture(newestMs: number): OriginEvent['future'] {
    const nowMs = Math.floor(this.writer.clock.nowMs());
    return isFromFuture(newestMs, nowMs) ? { startMs: nowMs + SKEW_MS_MAX, endMs: newestMs } : undefined;
  }

  #updatePast(hostId: string): void {
    const fed = this.#reports.get(hostId);
    if (fed !== undefined) this.#writePast(fed, this.replica.state.hosts.get(hostId) as HostRecord);
  }

  /** Hot path. The lists are copied, because the batch is sent after later entries. */
  #writePast(fed: FedReports, host: HostRecord): void {
    const { revision, isDormant } = host.past;
    const lagMs = lagMsOf(host);
    if (fed.past?.revision === revision && fed.past.isDormant === isDormant && fed.past.lagMs === lagMs)
      return;
    fed.past = { revision, isDormant, lagMs };
    const past = pastOf(host);
    const runs = past.runs.map((run) => ({ ...run }));
    this.writer.event({ type: 'past', origin: fed.origin, past: { ...past, runs } });
  }

  #remove(fed: Map<string, { readonly origin: number }>, hostId: string): void {
    const origin = fed.get(hostId)?.origin;
    if (origin === undefined) return;
    fed.delete(hostId);
    this.writer.event({ type: 'remove', origin });
  }
}
