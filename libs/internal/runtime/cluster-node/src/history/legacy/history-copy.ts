/**
 * Fills gaps in this broker's embedded store below cluster version 7, where every broker holds every
 * partition and may lack `ReadHistory`. A gap arises when the log was truncated before the broker joined, or
 * when its disk was lost.
 *
 * 1. The copy runs at most half of the time and within the operator's rate limit, so ingest has priority.
 * 2. Stored reports are kept, so the copy can restart at any time. Completed hosts are not copied again.
 * 3. Data that fails its checksum is not written.
 * 4. Days are copied newest first, each day for all hosts.
 * 5. A partition's gap is closed once a broker without a gap has responded for every host. An unreadable
 *    report is skipped. A range that the source dropped for lack of space is requested from the other
 *    brokers.
 * 6. If all other brokers have gaps too, the data of each is copied. The result may be incomplete, so queries
 *    keep reporting the gap.
 * 7. Hourly rollups, which outlive reports, are copied after the reports.
 *
 * Tested by history-copy.spec.ts.
 */
import { crc32 } from 'node:zlib';
import { Metadata, status, type ChannelCredentials } from '@grpc/grpc-js';
import { BrokerQueries, CHANNEL_OPTIONS, faultOfGrpc } from '@ringwatch/broker-client';
import { Fault, sleep, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import {
  PeerServiceClient,
  type GetMetricsReply,
  type GetRollupsReply,
  type GetRollupsRequest,
} from '@ringwatch/contracts';
import { causeOfGap, encodeBlock, unpackResponse, type Report } from '@ringwatch/metrics';
import type { HostRecord } from '@ringwatch/partition';
import type { PartitionReplica } from '@ringwatch/replica';
import { pace } from '../copy-pace.ts';

type FilledReplica = Pick<PartitionReplica, 'state' | 'flush' | 'reader' | 'backfill'>;

export interface HistoryCopyOptions {
  /** Returns the replicas to fill, each with its partition. */
  readonly replicas: () => Iterable<readonly [number, FilledReplica]>;
  /** Returns the gRPC `host:port` of each other broker. */
  readonly others: () => readonly string[];
  readonly credentials: ChannelCredentials;
  /** Returns the rate limit; 0 means no limit. */
  readonly bytesPerSecond: () => number;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The progress of filling a partition's gap, which ends at `until` (Unix seconds). */
interface Gap {
  readonly until: number;
  /** Reports from this time on are copied. */
  since: number;
  /** Hosts whose reports of the day before `since` are copied too. */
  readonly done: Set<string>;
  /** Hosts whose rollups are copied. */
  readonly rolledUp: Set<HostRecord>;
  /** The current source dropped reports up to this time for lack of space, in Unix seconds. */
  droppedUntil?: number;
  /** All previous sources dropped reports up to this time. */
  readonly noRoomUntil?: number;
  /** Accept a source's data even if that source has a gap. */
  readonly acceptsPartial?: boolean;
}

const SOURCE_HAS_GAP = 'history_lost';
const POLL_EVERY_MS = 5_000;
const DAY_SECONDS = 86_400;
const REQUEST_TIMEOUT_MS = 10_000;

export class HistoryCopy {
  readonly #over = new AbortController();
  readonly #gaps = new Map<number, Gap>();
  /** By partition, the time up to which no other broker has reports any more. */
  readonly #gone = new Map<number, number>();
  /** By partition and source broker, the end of the gap for which its partial data was copied. */
  readonly #parts = new Map<string, number>();
  #running: Promise<void> = Promise.resolve();

  constructor(private readonly options: HistoryCopyOptions) {}

  start(): void {
    this.#running = this.#run();
  }

  /** Resolves after the last write. */
  async stop(): Promise<void> {
    this.#over.abort();
    await this.#running;
  }

  async #run(): Promise<void> {
    const { clock, replicas } = this.options;
    while (!this.#over.signal.aborted) {
      for (const [partition, replica] of replicas()) await this.#fill(partition, replica);
      await sleep(clock, POLL_EVERY_MS, this.#over.signal);
    }
  }

  async #fill(partition: number, replica: FilledReplica): Promise<void> {
    const { others } = this.options;
    const { lostUntil } = replica.flush;
    if (lostUntil === undefined || lostUntil === this.#gone.get(partition)) return;
    const known = this.#gaps.get(partition);
    let gap = known?.until === lostUntil ? known : gapUntil(lostUntil);
    const lacking: string[] = [];
    const addresses = others();
    // With no other broker, nothing is known about the missing data.
    let haveAnswered = addresses.length > 0;
    for (const address of addresses) {
      this.#gaps.set(partition, gap);
      const fault = await this.#copyFrom(address, partition, replica, gap);
      if (this.#over.signal.aborted) return;
      if (fault?.reason === SOURCE_HAS_GAP) lacking.push(address);
      else if (fault !== undefined) haveAnswered = false;
      else if (gap.droppedUntil === undefined) {
        await this.#filled(partition, replica, lostUntil);
        return;
      }
      gap = remainingGap(gap, fault === undefined);
    }
    this.#gaps.set(partition, gap);
    const haveGiven = haveAnswered && (await this.#copyPartial(lacking, partition, replica, lostUntil));
    if (haveGiven && gap.noRoomUntil !== undefined)
      await this.#filled(partition, replica, lostUntil, gap.noRoomUntil);
  }

  /**
   * Records that a partition's history copy is complete.
   * @param stillUntil the end of the remaining gap, if no broker has the reports up to that time.
   */
  async #filled(
    partition: number,
    replica: FilledReplica,
    lostUntil: number,
    stillUntil?: number,
  ): Promise<void> {
    if (stillUntil !== undefined) this.#gone.set(partition, stillUntil);
    await replica.backfill.filled(lostUntil, stillUntil);
    this.#gaps.delete(partition);
    this.options.logger.info({ partition, stillUntil }, 'history copy is complete');
  }

  /**
   * Implements invariant 6.
   * @returns whether the data of every source was copied.
   */
  async #copyPartial(
    addresses: readonly string[],
    partition: number,
    replica: FilledReplica,
    lostUntil: number,
  ): Promise<boolean> {
    let haveGiven = true;
    for (const address of addresses) {
      const part = `${partition} ${address}`;
      if (this.#parts.get(part) === lostUntil) continue;
      const gap: Gap = { ...gapUntil(lostUntil), acceptsPartial: true };
      const fault = await this.#copyFrom(address, partition, replica, gap);
      if (this.#over.signal.aborted) return false;
      if (fault === undefined) this.#parts.set(part, lostUntil);
      else haveGiven = false;
    }
    return haveGiven;
  }

  /** @returns the fault that interrupted the copy, if any. */
  async #copyFrom(
    address: string,
    partition: number,
    replica: FilledReplica,
    gap: Gap,
  ): Promise<Fault | undefined> {
    const { logger, credentials } = this.options;
    const broker = new BrokerQueries({ brokers: [address], credentials, deadlineMs: REQUEST_TIMEOUT_MS });
    try {
      await this.#copyDays(broker, replica, gap);
      await this.#copyRollups(address, replica, gap);
      return undefined;
    } catch (error) {
      const fault = toFault(error);
      logger.debug(
        { partition, from: address, fault: fault.message },
        'cannot copy history from this broker',
      );
      return fault;
    } finally {
      broker.close();
    }
  }

  /** @throws {Fault} if the source has a gap too. */
  async #copyDays(broker: BrokerQueries, replica: FilledReplica, gap: Gap): Promise<void> {
    const { hosts } = replica.state;
    const oldestOf = ({ hostId }: HostRecord): number =>
      (this.options.clock.nowMs() - replica.reader.retentionMsOf(hostId)) / 1_000;
    for (let isMore = true; isMore && !this.#over.signal.aborted;) {
      isMore = false;
      for (const host of hosts.values()) {
        if (gap.since <= oldestOf(host)) continue;
        isMore = true;
        // A host that was deleted and created again counts as a different host.
        const name = `${host.sinceIndex} ${host.hostId}`;
        if (gap.done.has(name)) continue;
        await this.#copyDay(broker, replica, host, gap);
        if (this.#over.signal.aborted) return;
        gap.done.add(name);
      }
      gap.since -= DAY_SECONDS;
      gap.done.clear();
    }
  }

  /** Copies a host's reports of the day before `gap.since`. */
  async #copyDay(broker: BrokerQueries, replica: FilledReplica, host: HostRecord, gap: Gap): Promise<void> {
    const { clock } = this.options;
    const { hostId } = host;
    const end = gap.since;
    let start: number | undefined = Math.max(0, end - DAY_SECONDS);
    while (start !== undefined && start < end && !this.#over.signal.aborted) {
      const begunMs = clock.monotonicMs();
      const when = { $case: 'range', value: { start, end } } as const;
      const reply = await broker.getMetrics({
        hostId,
        when,
        metrics: [],
        limit: 0,
        checksum: true,
        packed: true,
      });
      for (const missing of reply.completeness?.missing ?? []) {
        const { what, to } = missing;
        const cause = causeOfGap(missing);
        const isLost = cause === 'lost' || cause === 'expired';
        if (cause === 'evicted') gap.droppedUntil = Math.max(gap.droppedUntil ?? 0, to ?? 0);
        else if (what !== 'report' && !(isLost && gap.acceptsPartial))
          throw new Fault(
            'unavailable',
            'the source broker has a gap too',
            isLost ? { reason: SOURCE_HAS_GAP } : {},
          );
      }
      const { reports, bytes } = reportsIn(hostId, reply);
      await replica.backfill.fill(host, reports);
      start = reply.nextStart;
      await pace(this.options, bytes, begunMs, this.#over.signal);
    }
  }

  /** Implements invariant 7. A broker whose release lacks `GetRollups` is skipped with a warning. */
  async #copyRollups(address: string, replica: FilledReplica, { rolledUp }: Gap): Promise<void> {
    const { clock, credentials, logger } = this.options;
    const { hosts } = replica.state;
    const peer = new PeerServiceClient(address, credentials, CHANNEL_OPTIONS);
    try {
      for (const host of Array.from(hosts.values()).filter((one) => !rolledUp.has(one))) {
        const { hostId, sinceIndex } = host;
        for (let start: number | undefined = 0; start !== undefined;) {
          if (this.#over.signal.aborted) return;
          const begunMs = clock.monotonicMs();
          const page = await getRollups(peer, address, { hostId, start });
          if (page === undefined)
            return logger.warn({ from: address }, 'hourly rollups are not copied: upgrade that broker');
          if (hosts.get(hostId)?.sinceIndex !== sinceIndex) break;
          await replica.reader.rollups.merge(hostId, page.records);
          start = page.next;
          const bytes = page.records.reduce((sum, { data }) => sum + data.length, 0);
          await pace(this.options, bytes, begunMs, this.#over.signal);
        }
        rolledUp.add(host);
      }
    } finally {
      peer.close();
    }
  }
}

/** @returns undefined when the peer does not implement the call. */
function getRollups(
  peer: PeerServiceClient,
  address: string,
  request: GetRollupsRequest,
): Promise<GetRollupsReply | undefined> {
  return new Promise((resolve, reject) => {
    const deadline = systemClock.nowMs() + REQUEST_TIMEOUT_MS;
    peer.getRollups(request, new Metadata(), { deadline }, (error, reply) => {
      if (error === null) resolve(reply);
      else if (error.code === status.UNIMPLEMENTED) resolve(undefined);
      else reject(faultOfGrpc(error, address));
    });
  });
}

/** @param noRoomUntil see {@link Gap}. */
function gapUntil(until: number, noRoomUntil?: number): Gap {
  // The end of a range is exclusive.
  const since = (noRoomUntil ?? until) + 1;
  return {
    until,
    since,
    done: new Set(),
    rolledUp: new Set(),
    ...(noRoomUntil !== undefined && { noRoomUntil }),
  };
}

/** Returns the range to request from the next source, after one that dropped data or was interrupted. */
function remainingGap(gap: Gap, hasEnded: boolean): Gap {
  const { until, droppedUntil, noRoomUntil } = gap;
  if (droppedUntil === undefined) return gap;
  return gapUntil(until, hasEnded ? Math.min(droppedUntil, noRoomUntil ?? Infinity) : noRoomUntil);
}

/** @throws {Fault} `data_loss` on a checksum mismatch. */
function reportsIn(
  hostId: string,
  reply: GetMetricsReply,
): { readonly reports: Report[]; readonly bytes: number } {
  const { chunks, checksum } = reply;
  const reports = unpackResponse(hostId, reply);
  if (chunks.length > 0) return { reports, bytes: chunks.reduce((sum, chunk) => sum + chunk.length, 0) };
  const block = encodeBlock(reports);
  if (checksum !== undefined && checksum !== crc32(block))
    throw new Fault('data_loss', 'copied reports do not match their checksum');
  return { reports, bytes: block.length };
}
