/** The scan of partitions that this broker hosts. It runs on the main thread and only copies bytes. */
import { HostScope } from '@ringwatch/access';
import type { HostRecord } from '@ringwatch/partition';
import { MissingParts, type Missing, type Replica } from '@ringwatch/replica';
import type { Scan, ScanPart } from '@ringwatch/replica/internal';
import { expiredGaps } from '../retention/expiry.ts';
import { cachedLabelsOf, targetLabels } from './host-labels.ts';
import { hostsOf } from './host-reads.ts';
import type { LocalRead } from './local-reader.ts';
import type { ScanBatch, ScanRequest } from './scan-batch.ts';
import { newestOf, ScanBatcher } from './scan-batcher.ts';
import { SeriesFilter } from './series-filter.ts';

/** Partitions that are started ahead of their turn, to hide the latency of a shared store. */
const PARTITIONS_AHEAD = 3;
const HOSTS_PER_STEP = 64;

export async function* scanLocally(request: ScanRequest, read: LocalRead): AsyncGenerator<ScanBatch> {
  const { byPartition, pause, clock } = read;
  const filter = new SeriesFilter(request.matchers);
  const batcher = new ScanBatcher(filter, request.content);
  batcher.addGaps(read.gaps);
  const chunkCache = { hits: 0, misses: 0 };
  const partsOf = async function* (replica: Replica): AsyncGenerator<ScanPart> {
    const hosts = await selectHosts(replica, request, filter, pause);
    if (request.content === 'latest') return yield* latestParts(hosts, request);
    if (request.content !== 'schemas' && request.ignoresExpiry !== true)
      batcher.addGaps(await expiredRanges(replica, hosts, request, read));
    const columnsOf: Scan['columnsOf'] =
      request.content === 'schemas' ? () => [] : (schema) => filter.columnsOf(schema);
    const { start, end, steps } = request;
    // `up` needs the hosts that went silent before the range, too.
    const active = request.content === 'samples' ? hosts.filter((host) => newestOf(host) >= start) : hosts;
    const cached = read.chunkCache?.begin(replica, chunkCache);
    const wants = steps && isTouchedBy(steps);
    const parts = replica.scan({
      hosts: active,
      start,
      end,
      wants,
      columnsOf,
      pause,
      cacheOf: cached?.cacheOf,
    });
    yield* cached?.confirming(parts) ?? parts;
  };
  const sources = Array.from(byPartition, async function* ([partition, replica]) {
    yield* partsOf(replica);
    if (read.isRouted) yield { kind: 'partition', partition } as const;
  });
  for await (const part of concatAhead(sources)) {
    if (part.kind === 'partition') {
      const isLast = part.partition === read.partitions.at(-1);
      yield { ...batcher.take(clock.nowMs()), completes: part.partition, ...(isLast && { chunkCache }) };
    } else if (part.kind === 'end') batcher.addGaps(part.gaps, part.stalenessMs);
    else if (request.content === 'latest') batcher.addSchemas(part.host, part.schemas, true);
    else batcher.add(part);
    if (batcher.isFull) yield batcher.take(clock.nowMs());
    await pause();
  }
  if (!read.isRouted) yield { ...batcher.take(clock.nowMs()), chunkCache };
}

async function selectHosts(
  replica: Replica,
  { hostIds, exceptHostIds, scope: patterns }: ScanRequest,
  filter: SeriesFilter,
  pause: Scan['pause'],
): Promise<HostRecord[]> {
  const scope = patterns === undefined ? HostScope.ALL : new HostScope(patterns);
  const delivered = new Set(exceptHostIds);
  const candidates = hostIds === undefined ? [...replica.state.hosts.values()] : hostsOf(replica, hostIds);
  const hosts: HostRecord[] = [];
  for (const [i, host] of candidates.entries()) {
    if (i % HOSTS_PER_STEP === 0) await pause();
    if (delivered.has(host.hostId) || !scope.has(host.hostId)) continue;
    if (!filter.hasLabelMatchers || filter.mayMatchHost(targetLabels(host.hostId, cachedLabelsOf(host))))
      hosts.push(host);
  }
  return hosts;
}

function* latestParts(hosts: readonly HostRecord[], { start, end }: ScanRequest): Generator<ScanPart> {
  for (const host of hosts) {
    const { latestSchema, latestTimestamp } = host;
    const schemas = latestSchema && latestTimestamp >= start && latestTimestamp < end ? [latestSchema] : [];
    yield {
      kind: 'host',
      host,
      schemas,
      chunks: [],
      runs: [],
      storeEnd: 0,
      mayConflict: false,
      isLast: true,
    };
  }
}

/** The parts of the scanned range in which reports of any of the hosts may have expired. */
async function expiredRanges(
  replica: Replica,
  hosts: readonly HostRecord[],
  range: ScanRequest,
  { expiryOf, pause }: LocalRead,
): Promise<readonly Missing[]> {
  const { nowMs } = replica;
  const gaps = new MissingParts();
  for (const [i, host] of hosts.entries()) {
    if (i % HOSTS_PER_STEP === 0) await pause();
    gaps.add(expiredGaps(expiryOf(replica, host, nowMs), range));
  }
  return gaps.all;
}

/** Returns whether any step needs data of the window [from, to). */
function isTouchedBy({ last, every, width }: NonNullable<ScanRequest['steps']>): Scan['wants'] {
  // A millisecond covers the rounding of timestamps.
  return (from, to) => last - Math.floor((last - from + 0.001) / every) * every - width <= to + 0.001;
}

/** Yields the items of all sources in order, while the next few sources produce their first item. */
async function* concatAhead<T>(sources: readonly AsyncGenerator<T>[]): AsyncGenerator<T> {
  const firsts: Promise<IteratorResult<T>>[] = [];
  for (const [i, source] of sources.entries()) {
    for (const ahead of sources.slice(firsts.length, i + 1 + PARTITIONS_AHEAD)) {
      const first = ahead.next();
      first.catch(() => undefined); // It is awaited below, unless the scan is cancelled first.
      firsts.push(first);
    }
    const first = await (firsts[i] as Promise<IteratorResult<T>>);
    firsts[i] = DONE;
    if (first.done === true) continue;
    yield first.value;
    yield* source;
  }
}

const DONE = Promise.resolve({ done: true, value: undefined } as const);
