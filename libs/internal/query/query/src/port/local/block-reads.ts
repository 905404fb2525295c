/** Describes the history blocks of local partitions. A replica that is not up to date is left to a scan. */
import {
  blockViewOf,
  settledUntilMs,
  type BlockOrigin,
  type BlockView,
  type Tombstone,
} from '@ringwatch/history-blocks';
import { isFirstDeleted, type HostRecord } from '@ringwatch/partition';
import { findKnownGapEnd, type ReplicaView } from '@ringwatch/replica';
import { expiredUntil } from '../../model/expiry.ts';
import { ceilHour } from '../../model/hours.ts';
import { sortHosts } from '../../model/scan-order.ts';
import { SeriesFilter } from '../../model/series-filter.ts';
import type {
  BlocksBatch,
  BlocksRequest,
  ExpiredHost,
  ReportingHost,
  SealedPartition,
} from '../blocks-batch.ts';
import type { LocalRead } from './local-read.ts';
import { newestOf } from './scan-batcher.ts';
import { HOSTS_PER_STEP, ScanHosts } from './scan-hosts.ts';

interface SelectedHosts extends Omit<SealedPartition, 'blocks'> {
  readonly replica: ReplicaView;
  /** True if the blocks are not all there is to read of a host's settled history. */
  readonly hasUnsealedHost: boolean;
  /** No selected sample has expired from this time on. Unix seconds. */
  readonly keptSince: number;
}

export async function* readBlocks(request: BlocksRequest, read: LocalRead): AsyncGenerator<BlocksBatch> {
  if (read.gaps.length > 0) return;
  const hosts = new ScanHosts(request, new SeriesFilter(request.matchers), read.pause);
  const selected: SelectedHosts[] = [];
  for (const [partition, replica] of read.byPartition)
    if (usableViewOf(replica, request) !== undefined)
      selected.push({ partition, replica, ...(await selectHosts(replica, hosts, request, read)) });
  yield { gaps: [], stalenessMs: 0, ...describeBlocks(selected, request, read.clock.nowMs()) };
}

/** Synchronous, so that the catalogues, the windows and the logs are seen at one moment. */
function describeBlocks(
  selected: readonly SelectedHosts[],
  request: BlocksRequest,
  nowMs: number,
): Pick<BlocksBatch, 'view'> {
  const { start, generations } = request;
  const covered: number[] = [];
  const partitions: SealedPartition[] = [];
  let sealedUntil = settledUntilMs(nowMs) / 1_000;
  let rolledUntil = 0;
  let store: BlockView | undefined;
  for (const { replica, hasUnsealedHost, keptSince, ...hosts } of selected) {
    const view = usableViewOf(replica, request);
    if (view === undefined) continue;
    // A scan reports the history that the store has lost.
    const needsScan = hasUnsealedHost || hasLossFrom(replica, start);
    store = view;
    covered.push(hosts.partition);
    if (!needsScan && hosts.importing.length + hosts.reporting.length === 0) continue;
    const isKnown = generations[hosts.partition] === view.mark.generation;
    partitions.push({ ...hosts, blocks: isKnown ? undefined : view.blocks });
    const logged = replica.targets.isShared ? view.unsealedFrom('raw') : replica.flush.unflushedFrom;
    sealedUntil = Math.min(sealedUntil, needsScan ? 0 : logged, view.unrolledFrom);
    rolledUntil = Math.max(rolledUntil, ceilHour(keptSince));
  }
  if (store === undefined) return {};
  // The partitions of an embedded store have their windows in one table.
  if (store.isSealed === undefined) sealedUntil = Math.min(sealedUntil, store.unsealedFrom('raw'));
  const unsealedDay = rolledUntil > start ? store.unsealedFrom('hourly') : Infinity;
  if (unsealedDay < rolledUntil) sealedUntil = Math.min(sealedUntil, unsealedDay);
  const { buckets, mark } = store;
  const evictedUntil = Math.max(0, store.keptSince);
  return { view: { buckets, mark, covered, partitions, sealedUntil, evictedUntil, nowMs } };
}

/** Returns undefined if the replica has no blocks, or if the request must not read them. */
export function usableViewOf(
  replica: ReplicaView,
  { start, avoidsLosses = false }: Pick<BlocksRequest, 'start' | 'avoidsLosses'>,
): BlockView | undefined {
  const { isShared, histories } = replica.targets;
  if (isShared) {
    // The packed tiers of Redis have the same blocks, whose catalogue applies a deletion with its log entry.
    // The pending tombstones of a tier that lags would also hide the rows that were sealed since.
    const [view] = histories.flatMap(({ target }) => blockViewOf(target) ?? []);
    if (view === undefined) return undefined;
    const { pendingTombstones: _pending, ...shared } = view;
    return shared;
  }
  if (!replica.flush.knowsTarget || replica.flush.isTargetBehind) return undefined;
  if (avoidsLosses && hasLossFrom(replica, start)) return undefined;
  const [history, other] = histories;
  return history === undefined || other !== undefined ? undefined : blockViewOf(history.target);
}

function hasLossFrom(replica: ReplicaView, start: number): boolean {
  const { isShared, histories } = replica.targets;
  const ends = isShared ? histories.map(({ mark }) => mark()?.lostUntil) : [replica.flush.lostUntil];
  const knownEnds = histories.map(({ target }) => findKnownGapEnd(target));
  return [...ends, ...knownEnds].some((end) => end !== undefined && start <= end);
}

async function selectHosts(
  replica: ReplicaView,
  hosts: ScanHosts,
  request: BlocksRequest,
  read: LocalRead,
): Promise<Omit<SelectedHosts, 'partition' | 'replica'>> {
  const { state, flush, nowMs, targets } = replica;
  const {
    keptSince: evictedUntil = 0,
    isSealed = () => true,
    pendingTombstones,
  } = usableViewOf(replica, request) ?? {};
  const expired: ExpiredHost[] = [];
  let hasUnsealedHost = false;
  let keptSince = 0;
  const keepReadable = async (all: HostRecord[], origin: BlockOrigin): Promise<HostRecord[]> => {
    const readable: HostRecord[] = [];
    sortHosts(all);
    for (const [i, host] of all.entries()) {
      if (i % HOSTS_PER_STEP === HOSTS_PER_STEP - 1) await read.pause();
      const { hostId } = host;
      // Until a deletion is flushed, local blocks have the host's former history.
      if (!targets.isShared && (state.forgotten.get(hostId) ?? 0) > flush.flusher.flushed) {
        hasUnsealedHost = true;
        continue;
      }
      readable.push(host);
      hasUnsealedHost ||= !isSealed(hostId);
      const expiry = read.expiryOf(replica, host, nowMs);
      const until = Math.max(expiredUntil(expiry), evictedUntil);
      const span = spanOf(host, origin);
      if (Math.max(request.start, span.firstMs / 1_000) >= until) continue;
      expired.push({ hostId, origin, expiry, ...span });
      keptSince = Math.max(keptSince, until);
    }
    return readable;
  };
  const reporting = await keepReadable(await hosts.withReports(replica), 'reported');
  const importing = await keepReadable(await hosts.withSamples(replica), 'imported');
  return {
    importing: importing.map(({ hostId }) => hostId),
    reporting: reporting.map(toReportingHost),
    expired,
    pendingTombstones:
      pendingTombstones && (await collectTombstones(pendingTombstones, [...reporting, ...importing], read)),
    hasUnsealedHost,
    keptSince,
  };
}

/** Runs before the catalogue is read, so a deletion step that ends meanwhile is in one of the two. */
async function collectTombstones(
  pendingOf: NonNullable<BlockView['pendingTombstones']>,
  hosts: readonly HostRecord[],
  read: LocalRead,
): Promise<Map<string, Tombstone[]>> {
  const byHost = new Map<string, Tombstone[]>();
  for (const { hostId } of new Set(hosts)) {
    const own = pendingOf(hostId)
      .filter(({ hostIds }) => hostIds?.includes(hostId) ?? true)
      .map((tombstone) => ({ ...tombstone, hostIds: [hostId] }));
    if (own.length > 0) byHost.set(hostId, own);
    await read.pause();
  }
  return byHost;
}

function spanOf(host: HostRecord, origin: BlockOrigin): Omit<ExpiredHost, 'hostId' | 'origin' | 'expiry'> {
  if (origin === 'reported') return { firstMs: 0, lastMs: newestOf(host) * 1_000, isFirstDeleted: false };
  const { firstMs = 0, lastMs = 0 } = host.samples ?? {};
  return { firstMs, lastMs, isFirstDeleted: isFirstDeleted(host) };
}

function toReportingHost({ hostId, labels = {} }: HostRecord): ReportingHost {
  return { hostId, labels };
}
