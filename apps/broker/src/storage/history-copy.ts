/**
 * Brings from other brokers what this one's own store lacks: reports that the log had let go before it
 * joined, or that went with its disk.
 *
 * 1. It works for half of the time at most, and no faster than the operator allows: what comes in goes first.
 * 2. What is there already stays, so it can begin anew at any moment; hosts that it has go on counting.
 * 3. What does not arrive as it was sent is not written.
 * 4. The newest day comes first, of all hosts, then the one before.
 * 5. A partition lacks nothing more once one broker has answered for each host, and lacked nothing itself. A
 *    report that a broker cannot read is no reason to ask for ever. For what it had no room the others are
 *    asked.
 * 6. If all others lack something, too, what each of them has is taken. Whether that is everything is not
 *    known: answers go on telling that something may be missing.
 * 7. Hourly rollups follow the reports, which they outlive.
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
import { encodeBlock, unpackAnswer, type Report } from '@ringwatch/metrics';
import type { HostRecord } from '@ringwatch/partition';
import type { Replica } from '@ringwatch/replica';

export interface HistoryCopyOptions {
  readonly replicas: () => readonly Replica[];
  /** gRPC of the other brokers, `host:port`. */
  readonly others: () => readonly string[];
  readonly credentials: ChannelCredentials;
  /** How much to copy at most; 0: no limit. */
  readonly bytesPerSecond: () => number;
  /** How long reports are kept, milliseconds. */
  readonly clock: Clock;
  readonly logger: Logger;
}

/** What a partition lacks, up to `until`, Unix seconds. */
interface Lack {
  readonly until: number;
  /** What begins then is there by now. */
  since: number;
  /** Hosts whose reports of the day before are there, too. */
  readonly done: Set<string>;
  /** Hosts whose rollups are copied. */
  readonly rolledUp: Set<HostRecord>;
  /** The broker that is asked had no room for what is dated up to this, Unix seconds. */
  droppedUntil?: number;
  /** Nor had the others that were asked. */
  readonly noRoomUntil?: number;
  /** What a broker has is taken, although it has lost something. */
  readonly takesParts?: boolean;
}

const LACKS_TOO = 'history_lost';
const LOOK_EVERY_MS = 5_000;
const DAY_SECONDS = 86_400;
const ANSWER_MS = 10_000;
/** The rate is looked at this often while it is waited for. */
const REST_MS_MAX = 1_000;

export class HistoryCopy {
  readonly #over = new AbortController();
  readonly #lacks = new Map<number, Lack>();
  /** Of a partition up to when no other broker has its reports any more. */
  readonly #gone = new Map<number, number>();
  /** By partition and broker up to when its part was taken. */
  readonly #parts = new Map<string, number>();
  #running: Promise<void> = Promise.resolve();

  constructor(private readonly options: HistoryCopyOptions) {}

  start(): void {
    this.#running = this.#run();
  }

  /** Resolves when nothing is written any more. */
  async stop(): Promise<void> {
    this.#over.abort();
    await this.#running;
  }

  async #run(): Promise<void> {
    const { clock, replicas } = this.options;
    while (!this.#over.signal.aborted) {
      for (const [partition, replica] of replicas().entries()) await this.#fill(partition, replica);
      await sleep(clock, LOOK_EVERY_MS, this.#over.signal);
    }
  }

  async #fill(partition: number, replica: Replica): Promise<void> {
    const { others } = this.options;
    const { lostUntil } = replica;
    if (lostUntil === undefined || lostUntil === this.#gone.get(partition)) return;
    const known = this.#lacks.get(partition);
    let lack = known?.until === lostUntil ? known : lackUntil(lostUntil);
    const lacking: string[] = [];
    const addresses = others();
    // Without any other nothing is told of what they have.
    let haveAnswered = addresses.length > 0;
    for (const address of addresses) {
      this.#lacks.set(partition, lack);
      const fault = await this.#copyFrom(address, partition, replica, lack);
      if (this.#over.signal.aborted) return;
      if (fault?.reason === LACKS_TOO) lacking.push(address);
      else if (fault !== undefined) haveAnswered = false;
      else if (lack.droppedUntil === undefined) {
        await this.#filled(partition, replica, lostUntil);
        return;
      }
      lack = restOf(lack, fault === undefined);
    }
    this.#lacks.set(partition, lack);
    const haveGiven = haveAnswered && (await this.#takeParts(lacking, partition, replica, lostUntil));
    if (haveGiven && lack.noRoomUntil !== undefined)
      await this.#filled(partition, replica, lostUntil, lack.noRoomUntil);
  }

  /** @param stillUntil what is dated up to this no broker had room for. */
  async #filled(partition: number, replica: Replica, lostUntil: number, stillUntil?: number): Promise<void> {
    if (stillUntil !== undefined) this.#gone.set(partition, stillUntil);
    await replica.filled(lostUntil, stillUntil);
    this.#lacks.delete(partition);
    this.options.logger.info({ partition, stillUntil }, 'the store has the history that it lacked');
  }

  /** Invariant 6. @returns whether all gave what they have. */
  async #takeParts(
    addresses: readonly string[],
    partition: number,
    replica: Replica,
    lostUntil: number,
  ): Promise<boolean> {
    let haveGiven = true;
    for (const address of addresses) {
      const part = `${partition} ${address}`;
      if (this.#parts.get(part) === lostUntil) continue;
      const lack: Lack = { ...lackUntil(lostUntil), takesParts: true };
      const fault = await this.#copyFrom(address, partition, replica, lack);
      if (this.#over.signal.aborted) return false;
      if (fault === undefined) this.#parts.set(part, lostUntil);
      else haveGiven = false;
    }
    return haveGiven;
  }

  /** @returns why not everything came. */
  async #copyFrom(
    address: string,
    partition: number,
    replica: Replica,
    lack: Lack,
  ): Promise<Fault | undefined> {
    const { logger, credentials } = this.options;
    const broker = new BrokerQueries({ brokers: [address], credentials, deadlineMs: ANSWER_MS });
    try {
      await this.#copyDays(broker, replica, lack);
      await this.#copyRollups(address, replica, lack);
      return undefined;
    } catch (error) {
      const fault = toFault(error);
      logger.debug({ partition, from: address, fault: fault.message }, 'no history from there');
      return fault;
    } finally {
      broker.close();
    }
  }

  /** @throws {Fault} when the other broker lacks something, too. */
  async #copyDays(broker: BrokerQueries, replica: Replica, lack: Lack): Promise<void> {
    const { hosts } = replica.state;
    const oldestOf = ({ hostId }: HostRecord): number =>
      (this.options.clock.nowMs() - replica.retentionMsOf(hostId)) / 1_000;
    for (let isMore = true; isMore && !this.#over.signal.aborted;) {
      isMore = false;
      for (const host of hosts.values()) {
        if (lack.since <= oldestOf(host)) continue;
        isMore = true;
        // One that was forgotten and came again is another one.
        const name = `${host.sinceIndex} ${host.hostId}`;
        if (lack.done.has(name)) continue;
        await this.#copyDay(broker, replica, host, lack);
        if (this.#over.signal.aborted) return;
        lack.done.add(name);
      }
      lack.since -= DAY_SECONDS;
      lack.done.clear();
    }
  }

  /** What a host reported on the day before `lack.since`. */
  async #copyDay(broker: BrokerQueries, replica: Replica, host: HostRecord, lack: Lack): Promise<void> {
    const { clock } = this.options;
    const { hostId } = host;
    const end = lack.since;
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
      for (const { what, from, to } of reply.completeness?.missing ?? []) {
        // What a store has lost has an end only; else it cannot be read just now.
        const isLost = what === 'history' && from === undefined;
        if (what === 'dropped') lack.droppedUntil = Math.max(lack.droppedUntil ?? 0, to ?? 0);
        else if (what !== 'report' && !(isLost && lack.takesParts))
          throw new Fault('unavailable', 'it lacks something itself', isLost ? { reason: LACKS_TOO } : {});
      }
      const { reports, bytes } = reportsIn(hostId, reply);
      await replica.fill(host, reports);
      start = reply.nextStart;
      await this.#rest(bytes, begunMs);
    }
  }

  /** Invariant 7. A broker of a release without `GetRollups` is passed over with a warning. */
  async #copyRollups(address: string, replica: Replica, { rolledUp }: Lack): Promise<void> {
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
          await replica.rollups.merge(hostId, page.records);
          start = page.next;
          const bytes = page.records.reduce((sum, { data }) => sum + data.length, 0);
          await this.#rest(bytes, begunMs);
        }
        rolledUp.add(host);
      }
    } finally {
      peer.close();
    }
  }

  /** For as long as a page has taken, or until the rate allows the next one. */
  async #rest(bytes: number, begunMs: number): Promise<void> {
    const { clock, bytesPerSecond } = this.options;
    const doneMs = clock.monotonicMs();
    for (;;) {
      const rate = bytesPerSecond();
      const dueMs = Math.max(2 * doneMs - begunMs, rate === 0 ? 0 : begunMs + (bytes / rate) * 1_000);
      const leftMs = dueMs - clock.monotonicMs();
      if (leftMs <= 0 || this.#over.signal.aborted) return;
      await sleep(clock, Math.min(leftMs, REST_MS_MAX), this.#over.signal);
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
    const deadline = systemClock.nowMs() + ANSWER_MS;
    peer.getRollups(request, new Metadata(), { deadline }, (error, reply) => {
      if (error === null) resolve(reply);
      else if (error.code === status.UNIMPLEMENTED) resolve(undefined);
      else reject(faultOfGrpc(error, address));
    });
  });
}

/** @param noRoomUntil see {@link Lack}. */
function lackUntil(until: number, noRoomUntil?: number): Lack {
  // Its end is not in a range.
  const since = (noRoomUntil ?? until) + 1;
  return {
    until,
    since,
    done: new Set(),
    rolledUp: new Set(),
    ...(noRoomUntil !== undefined && { noRoomUntil }),
  };
}

/** What the next broker is asked for after one that may have had no room for all, and may have broken off. */
function restOf(lack: Lack, hasEnded: boolean): Lack {
  const { until, droppedUntil, noRoomUntil } = lack;
  if (droppedUntil === undefined) return lack;
  return lackUntil(until, hasEnded ? Math.min(droppedUntil, noRoomUntil ?? Infinity) : noRoomUntil);
}

/** @throws {Fault} `data_loss` when it did not arrive as it was sent. */
function reportsIn(
  hostId: string,
  reply: GetMetricsReply,
): { readonly reports: Report[]; readonly bytes: number } {
  const { chunks, checksum } = reply;
  const reports = unpackAnswer(hostId, reply);
  if (chunks.length > 0) return { reports, bytes: chunks.reduce((sum, chunk) => sum + chunk.length, 0) };
  const block = encodeBlock(reports);
  if (checksum !== undefined && checksum !== crc32(block))
    throw new Fault('data_loss', 'it did not arrive as it was sent');
  return { reports, bytes: block.length };
}
