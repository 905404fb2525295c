/**
 * Makes queries find the history of blocks that were listed without passing through the log.
 *
 * A query reads only the hosts that the partition knows, and imported series only within their host's time
 * span. So the leader logs a few rows of each host again. The stores drop them as duplicates.
 */
import {
  ALL_TIME,
  BlockScan,
  REPORTS_KEY,
  toReports,
  type LiveBlock,
  type SpanMs,
} from '@ringwatch/history-blocks';
import { Fault, isSystemHost, TimeSlices } from '@ringwatch/kernel';
import { Block, encodeBlock, type Labels, type Report } from '@ringwatch/metrics';
import { isReadable, type PartitionReplica } from '@ringwatch/replica';
import { HOUR_MS, hourStartMs } from '@ringwatch/samples';
import type { SealedHistory } from '@ringwatch/sealing';
import { readAnchors } from './block-anchors.ts';

type AdoptingReplica = Pick<PartitionReplica, 'state' | 'isLeading' | 'targets' | 'writer' | 'backfill'>;

type History = Pick<SealedHistory, 'reader' | 'clock' | 'hold'>;

/**
 * Call it on every replica of the partition, the leader first, with blocks that are listed now. Idempotent.
 * @throws {Fault} if a block is unreadable, a quota refuses a host, or the leadership ends meanwhile.
 */
export async function adoptBlocks(
  replica: AdoptingReplica,
  history: History,
  blocks: readonly LiveBlock[],
): Promise<void> {
  const intact = blocks.filter(({ corruption }) => corruption === undefined);
  const oldestFirst = intact.toSorted((a, b) => a.startMs - b.startMs);
  const raw = oldestFirst.filter(({ resolution }) => resolution === 'raw');
  const adoption = new Adoption(replica, history);
  const release = history.hold();
  try {
    if (replica.isLeading) {
      await adoption.addReportingHosts(raw.toReversed());
      for (const block of oldestFirst) await adoption.addImportingHosts(block);
    }
    for (const block of oldestFirst) await adoption.markPastsUnread(block);
    await replica.backfill.adopted(await adoption.findReportedHours(raw));
  } finally {
    release();
  }
}

class Adoption {
  readonly #pause: () => Promise<void>;

  constructor(
    private readonly replica: AdoptingReplica,
    private readonly history: History,
  ) {
    const slices = new TimeSlices(history.clock, () => true);
    this.#pause = () => slices.pause();
  }

  /** Logs the newest report of each host whose latest report is older, or absent. */
  async addReportingHosts(newestFirst: readonly LiveBlock[]): Promise<void> {
    const { replica, history } = this;
    const { hosts } = replica.state;
    const isNewer = (hostId: string, timestamp: number): boolean =>
      timestamp > (hosts.get(hostId)?.latestTimestamp ?? -Infinity) && this.#isWanted(hostId);
    const hostIds = new Set<string>();
    for (const block of newestFirst) {
      // The index rounds timestamps up.
      for (const [hostId, { lastMs }] of (await history.reader.hosts(block)).reported)
        if (isNewer(hostId, (lastMs - 1) / 1_000)) hostIds.add(hostId);
      await this.#pause();
    }
    for (const hostId of hostIds) {
      const latest = await this.#readLatest(hostId, newestFirst);
      if (latest === undefined || !isNewer(hostId, latest.timestamp)) continue;
      const block = new Block(encodeBlock([latest]));
      await replica.writer.submit({ block, schemas: [latest.schema], records: [block.start] });
      if (hosts.get(hostId)?.latestSchema !== undefined) continue;
      const detail = `cannot add the host ${JSON.stringify(hostId)}: a quota refuses it; raise the limits`;
      throw new Fault('resource_exhausted', detail);
    }
  }

  /** Extends the time spans of the block's hosts. */
  async addImportingHosts(block: LiveBlock): Promise<void> {
    const { replica, history } = this;
    const { imported } = await history.reader.hosts(block);
    const hostNames = new Map(await history.reader.postings(block, 'host_name'));
    const isKnown = (hostId: string, { firstMs, lastMs }: SpanMs): boolean => {
      const known = replica.state.hosts.get(hostId)?.samples;
      if (known === undefined || (hostNames.has(hostId) && known.hasHostName === undefined)) return false;
      // The oldest sample is always logged again, which records the restore: see `firstResentMs`.
      return known.firstMs < firstMs && lastMs <= known.lastMs;
    };
    const hostIds = new Set<string>();
    for (const [hostId, span] of imported) if (!isKnown(hostId, span)) hostIds.add(hostId);
    await this.#pause();
    if (hostIds.size === 0) return;
    const anchors = await readAnchors(this.#openScan([block]), block, hostIds);
    const hosts = anchors.filter(({ hostId }) => this.#isWanted(hostId));
    if (hosts.length === 0) return;
    const [refusal] = (await replica.writer.submitSamples({ hosts, metadata: [] })).refusals;
    if (refusal !== undefined) throw refusal.fault;
  }

  /** See `PastReader`. */
  async markPastsUnread(block: LiveBlock): Promise<void> {
    const { state } = this.replica;
    for (const hostId of (await this.history.reader.hosts(block)).reported.keys()) {
      const host = state.hosts.get(hostId);
      if (host?.latestSchema === undefined) continue;
      state.beforeChange?.(host);
      host.past.stored = 'has';
    }
    await this.#pause();
  }

  /** Returns the starts of the hours that may have reports, in Unix seconds. */
  async findReportedHours(raw: readonly LiveBlock[]): Promise<number[]> {
    const hours = new Set<number>();
    for (const block of raw) {
      await this.#pause();
      if ((await this.history.reader.hosts(block)).reported.size === 0) continue;
      for (let ms = hourStartMs(block.startMs); ms < block.endMs; ms += HOUR_MS) hours.add(ms / 1_000);
    }
    return [...hours];
  }

  /** The report gets the host's last labels. */
  async #readLatest(hostId: string, newestFirst: readonly LiveBlock[]): Promise<Report | undefined> {
    const hostIds = { reported: [hostId] };
    let newest = -Infinity;
    let labels: Labels | undefined;
    for (const block of newestFirst) {
      if (labels !== undefined && block.endMs <= newest * 1_000) continue;
      const scan = this.#openScan([block]);
      const rows = [...toReports(await scan.readAll(await scan.find({ hostIds, names: [REPORTS_KEY] })))];
      newest = Math.max(newest, rows.at(-1)?.timestamp ?? newest);
      labels ??= rows.findLast((row) => row.labels !== undefined)?.labels;
    }
    if (newest === -Infinity) return undefined;
    const scan = this.#openScan(newestFirst, newest);
    const [latest] = toReports(await scan.readAll(await scan.find({ hostIds })));
    return latest && { ...latest, labels, late: false };
  }

  /** The processes of another cluster would look failed. A pending deletion has no tombstone yet. */
  #isWanted(hostId: string): boolean {
    const { state, targets } = this.replica;
    if (isSystemHost(hostId)) return false;
    const pending = state.seriesDeletions.pendingTombstones(targets.deletedIndex, hostId);
    if (pending.some(({ isRefill }) => !isRefill)) return false;
    return targets.historiesOf(hostId).every((history) => isReadable(hostId, history, state));
  }

  #openScan(blocks: readonly LiveBlock[], start = ALL_TIME.start): BlockScan {
    return new BlockScan(this.history.reader, blocks, { ...ALL_TIME, start, pause: this.#pause });
  }
}
