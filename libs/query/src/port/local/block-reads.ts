/** Describes the history blocks of local partitions. A partition with any gap is left to a scan. */
import { blockViewOf, settledUntilMs, type BlockView } from '@ringwatch/history-blocks';
import { intervalOf, type HostRecord } from '@ringwatch/partition';
import type { Replica } from '@ringwatch/replica';
import { expiredUntil } from '../../model/expiry.ts';
import { cachedLabelsOf } from '../../model/host-labels.ts';
import { sortHosts } from '../../model/scan-order.ts';
import { SeriesFilter } from '../../model/series-filter.ts';
import type { BlocksBatch, BlocksRequest, ReportingHost, SealedPartition } from '../blocks-batch.ts';
import type { LocalRead } from './local-reader.ts';
import { latestUpOf, newestOf } from './scan-batcher.ts';
import { HOSTS_PER_STEP, ScanHosts } from './scan-hosts.ts';

interface SelectedHosts extends Omit<SealedPartition, 'blocks'> {
  readonly replica: Replica;
  /** Only a scan finds the rollups and gaps of an expired range, and the hosts that are left out. */
  readonly needsScan: boolean;
}

export async function* readBlocks(request: BlocksRequest, read: LocalRead): AsyncGenerator<BlocksBatch> {
  if (read.gaps.length > 0) return;
  const hosts = new ScanHosts(request, new SeriesFilter(request.matchers), read.pause);
  const selected: SelectedHosts[] = [];
  for (const [partition, replica] of read.byPartition)
    selected.push({ partition, replica, ...(await selectHosts(replica, hosts, request.start, read)) });
  yield { gaps: [], stalenessMs: 0, ...describeBlocks(selected, request, read.clock.nowMs()) };
}

/** Synchronous, so that the catalogues, the windows and the logs are seen at one moment. */
function describeBlocks(
  selected: readonly SelectedHosts[],
  { start, generations }: BlocksRequest,
  nowMs: number,
): Pick<BlocksBatch, 'view'> {
  const covered: number[] = [];
  const partitions: SealedPartition[] = [];
  let sealedUntil = settledUntilMs(nowMs) / 1_000;
  let store: BlockView | undefined;
  for (const { replica, needsScan, ...hosts } of selected) {
    const view = completeViewOf(replica, start);
    if (view === undefined) continue;
    store = view;
    covered.push(hosts.partition);
    if (!needsScan && hosts.importing.length + hosts.reporting.length === 0) continue;
    const isKnown = generations[hosts.partition] === view.mark.generation;
    const blocks = isKnown ? undefined : view.blocks.filter(({ resolution }) => resolution === 'raw');
    partitions.push({ ...hosts, blocks });
    const loggedFrom = replica.revisions.oldestAfter(replica.flusher.flushed);
    sealedUntil = Math.min(sealedUntil, needsScan || view.keptSince > start ? 0 : loggedFrom);
  }
  if (store === undefined) return {};
  sealedUntil = Math.min(sealedUntil, store.unsealedFrom('raw'));
  return { view: { bucket: store.bucket, mark: store.mark, covered, partitions, sealedUntil, nowMs } };
}

function completeViewOf(replica: Replica, start: number): BlockView | undefined {
  const [history, other] = replica.targets.histories;
  const hasGap = !replica.knowsTarget || replica.isTargetBehind || start <= (replica.lostUntil ?? -Infinity);
  return history === undefined || other !== undefined || hasGap ? undefined : blockViewOf(history.target);
}

async function selectHosts(
  replica: Replica,
  hosts: ScanHosts,
  start: number,
  read: LocalRead,
): Promise<Omit<SelectedHosts, 'partition' | 'replica'>> {
  const { state, flusher, nowMs } = replica;
  let needsScan = false;
  const describe = async <T>(
    all: HostRecord[],
    oldestOf: (host: HostRecord) => number,
    convert: (host: HostRecord) => T,
  ): Promise<T[]> => {
    const described: T[] = [];
    sortHosts(all);
    for (const [i, host] of all.entries()) {
      if (i % HOSTS_PER_STEP === 0) await read.pause();
      needsScan ||= Math.max(start, oldestOf(host)) < expiredUntil(read.expiryOf(replica, host, nowMs));
      // Until a deletion is flushed, the blocks have the host's former history.
      if ((state.forgotten.get(host.hostId) ?? 0) <= flusher.flushed) described.push(convert(host));
      else needsScan = true;
    }
    return described;
  };
  const reporting = await describe(await hosts.withReports(replica), () => 0, toReportingHost);
  const importing = await describe(
    await hosts.withSamples(replica),
    ({ samples }) => (samples?.firstMs ?? 0) / 1_000,
    ({ hostId }) => hostId,
  );
  return { importing, reporting, needsScan };
}

function toReportingHost(host: HostRecord): ReportingHost {
  return {
    hostId: host.hostId,
    labels: cachedLabelsOf(host),
    intervalMs: intervalOf(host),
    newest: newestOf(host),
    latestUp: latestUpOf(host),
  };
}
