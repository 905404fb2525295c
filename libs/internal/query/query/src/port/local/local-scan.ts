/** The scan of partitions that this broker hosts. It runs on the main thread and only copies bytes. */
import type { HostRecord } from '@ringwatch/partition';
import {
  MissingParts,
  type HostPart,
  type ReplicaReader,
  type Scan,
  type ScanPart,
} from '@ringwatch/replica';
import { expiredGaps, expiredUntil, type Expiry } from '../../model/expiry.ts';
import { isNeeded, narrowPast, pastOf } from '../../model/past.ts';
import { isRollupUse, sizeOfRollups } from '../../model/rollup-request.ts';
import { sortHosts } from '../../model/scan-order.ts';
import { SeriesFilter } from '../../model/series-filter.ts';
import { sizeOfPart } from '../imported-part.ts';
import { isTouchedBy, type ScanBatch, type ScanRequest } from '../scan-batch.ts';
import { concatAhead } from './concat-ahead.ts';
import { ImportedRollups } from './imported-rollups.ts';
import { ImportedScan, type ImportedScanPart } from './imported-scan.ts';
import type { LocalRead } from './local-read.ts';
import { ReportRollups } from './report-rollups.ts';
import { evictedUntilOf, RollupScan, type RollupScanOptions, type RollupSource } from './rollup-scan.ts';
import { HOST_BYTES, newestOf, ScanBatcher } from './scan-batcher.ts';
import { HOSTS_PER_STEP, ScanHosts } from './scan-hosts.ts';

/** The scans of such partitions need too much memory to start before their turn. */
const HEAVY_LOG = { bytes: 4 * 1024 * 1024, series: 1_000 };

export async function* scanLocally(request: ScanRequest, read: LocalRead): AsyncGenerator<ScanBatch> {
  const { byPartition, pause, clock } = read;
  const scan = new LocalScan(request, read);
  const { batcher, chunkCache } = scan;
  batcher.addGaps(read.gaps);
  const sources = Array.from(byPartition, async function* ([partition, replica]) {
    yield* scan.partsOf(replica);
    if (read.isRouted) yield { kind: 'partition', partition } as const;
  });
  const isHeavy = request.content === 'samples' && read.replicas.some(hasHeavyLog);
  for await (const part of isHeavy ? concat(sources) : concatAhead(sources, estimateBytes)) {
    if (part.kind === 'partition') {
      const isLast = part.partition === read.partitions.at(-1);
      yield { ...batcher.take(clock.nowMs()), completes: part.partition, ...(isLast && { chunkCache }) };
    } else if (part.kind === 'end') batcher.addGaps(part.gaps, part.stalenessMs);
    else if (part.kind === 'imported') batcher.addImported(part.host, part.imported);
    else if (part.kind === 'rollups') batcher.addRollups(part.host, part.rollups);
    else if (part.kind === 'close') batcher.closeHost(part.host);
    else if (request.pasts !== undefined)
      batcher.addPast(part.host, narrowPast(pastOf(part.host), request.pasts));
    else if (request.content === 'latest') batcher.addSchemas(part.host, part.schemas, true);
    else batcher.add(part);
    if (batcher.isFull) yield batcher.take(clock.nowMs());
    await pause();
  }
  if (!read.isRouted) yield { ...batcher.take(clock.nowMs()), chunkCache };
}

class LocalScan {
  readonly batcher: ScanBatcher;
  readonly chunkCache = { hits: 0, misses: 0 };
  readonly #filter: SeriesFilter;
  readonly #hosts: ScanHosts;
  readonly #wants: Scan['wants'];

  constructor(
    private readonly request: ScanRequest,
    private readonly read: LocalRead,
  ) {
    this.#filter = new SeriesFilter(request.matchers);
    this.batcher = new ScanBatcher(this.#filter, request.content);
    this.#hosts = new ScanHosts(request, this.#filter, read.pause);
    this.#wants = request.steps && isTouchedBy(request.steps);
  }

  async *partsOf(replica: ReplicaReader): AsyncGenerator<ImportedScanPart> {
    const { request } = this;
    const { content, start } = request;
    const reporting = await this.#hosts.withReports(replica);
    if (request.sortsHosts === true) sortHosts(reporting);
    const ofReports = await this.#rollupScan(replica, reporting, ReportRollups);
    // `up` needs the hosts that went silent before the range, too.
    const active = content === 'samples' ? reporting.filter((host) => newestOf(host) >= start) : reporting;
    const reports = this.#reportParts(replica, active, ofReports);
    const importing = await this.#hosts.withSamples(replica);
    yield* importing.length === 0 ? reports : this.#withImported(replica, importing, active, reports);
    // A host that went silent before the range has no rollups in it.
    const hasRollups = ({ hostId }: HostRecord): boolean =>
      ofReports !== undefined && replica.targets.soleHistoryOf(hostId)?.target.summaries !== undefined;
    await this.#addExpiry(
      replica,
      reporting,
      ofReports,
      (host) => newestOf(host) >= start || !hasRollups(host),
    );
  }

  async *#withImported(
    replica: ReplicaReader,
    importing: readonly HostRecord[],
    active: readonly HostRecord[],
    reports: AsyncGenerator<ImportedScanPart>,
  ): AsyncGenerator<ImportedScanPart> {
    const { request, read } = this;
    const { start, sources } = request;
    const rollups = await this.#rollupScan(replica, importing, ImportedRollups);
    const expiryOf = (host: HostRecord): Expiry => read.expiryOf(replica, host, replica.nowMs);
    const imported = new ImportedScan({
      replica,
      request,
      filter: this.#filter,
      rollups,
      expiryOf,
      wants: this.#wants,
      pause: read.pause,
    });
    const recent = importing.filter(({ samples }) => (samples?.lastMs ?? 0) / 1_000 >= start);
    yield* imported.interleave(recent, active, reports);
    // With `samples`, the caller may have rollups of the metric, so other hosts' samples are no gap of it.
    const hasExpired = (host: HostRecord): boolean =>
      (host.samples?.firstMs ?? 0) / 1_000 < Math.min(request.end, expiredUntil(expiryOf(host)));
    await this.#addExpiry(replica, sources === 'samples' ? imported.matched : importing, rollups, hasExpired);
  }

  async #rollupScan(
    replica: ReplicaReader,
    [host]: readonly HostRecord[],
    Source: new (options: RollupScanOptions) => RollupSource,
  ): Promise<RollupScan | undefined> {
    const { request, read } = this;
    if (host === undefined || request.rollups === undefined || !isRollupUse(request.rollups.use))
      return undefined;
    const evictedUntil = await evictedUntilOf(replica, host, request.start);
    const options = {
      ...request.rollups,
      evictedUntil,
      replica,
      request,
      read,
      filter: this.#filter,
      wants: this.#wants,
    };
    return new RollupScan(options, new Source(options));
  }

  async *#reportParts(
    replica: ReplicaReader,
    hosts: readonly HostRecord[],
    rollups: RollupScan | undefined,
  ): AsyncGenerator<ImportedScanPart> {
    const { request, read } = this;
    if (request.content === 'latest') return yield* latestParts(hosts, request);
    const cached = read.chunkCache?.begin(replica, this.chunkCache);
    const parts = replica.scan({
      hosts,
      start: request.start,
      end: request.end,
      wants: this.#wants,
      wantsOf: rollups?.wantsOf,
      columnsOf: request.content === 'schemas' ? () => [] : (schema) => this.#filter.columnsOf(schema),
      pause: read.pause,
      cacheOf: cached?.cacheOf,
      blocks: {
        skips: request.skipsBlocks,
        names: this.#filter.names,
        isSchemasOnly: request.content === 'schemas',
      },
    });
    for await (const part of cached?.confirming(parts) ?? parts) {
      if (part.kind === 'host' && part.isLast && rollups?.concerns(part.host) === true)
        yield* this.#rollupParts(part, rollups);
      yield part;
    }
  }

  async *#rollupParts(last: HostPart, scan: RollupScan): AsyncGenerator<ImportedScanPart> {
    const { host } = last;
    if (this.request.content === 'schemas')
      for await (const schema of scan.schemasOf(host)) yield { ...last, schemas: [schema], isLast: false };
    else for await (const rollups of scan.partsOf(host)) yield { kind: 'rollups', host, rollups };
  }

  /** Reports the parts of the scanned range in which data of any of the hosts may have expired. */
  async #addExpiry(
    replica: ReplicaReader,
    hosts: readonly HostRecord[],
    rollups: RollupScan | undefined,
    counts: (host: HostRecord) => boolean,
  ): Promise<void> {
    this.batcher.addGaps(rollups?.gaps ?? []);
    const { request, read } = this;
    if (request.content === 'latest' || request.content === 'schemas' || request.ignoresExpiry === true)
      return;
    const { nowMs } = replica;
    const gaps = new MissingParts();
    for (const [i, host] of hosts.entries()) {
      if (i % HOSTS_PER_STEP === 0) await read.pause();
      if (counts(host))
        gaps.add(rollups?.uncoveredOf(host) ?? expiredGaps(read.expiryOf(replica, host, nowMs), request));
    }
    this.batcher.addGaps(gaps.all);
  }
}

function* latestParts(hosts: readonly HostRecord[], { start, end, pasts }: ScanRequest): Generator<ScanPart> {
  for (const host of hosts) {
    if (pasts !== undefined && !isNeeded(pastOf(host), pasts)) continue;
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

/** A partition gathers its imported samples from the log before its first part, and holds them meanwhile. */
function hasHeavyLog({ flush, state }: ReplicaReader): boolean {
  return flush.retainedBytes > HEAVY_LOG.bytes && state.series.size > HEAVY_LOG.series;
}

async function* concat<T>(sources: readonly AsyncGenerator<T>[]): AsyncGenerator<T> {
  for (const source of sources) yield* source;
}

function estimateBytes(part: ImportedScanPart | { readonly kind: 'partition' }): number {
  if (part.kind === 'imported') return HOST_BYTES + sizeOfPart(part.imported);
  if (part.kind === 'rollups') return HOST_BYTES + sizeOfRollups(part.rollups);
  if (part.kind !== 'host') return HOST_BYTES;
  const chunkBytes = part.chunks.reduce((sum, { length }) => sum + length, 0);
  const cellCount = part.runs.reduce((sum, { cells }) => sum + cells.length, 0);
  return HOST_BYTES + chunkBytes + cellCount * Float64Array.BYTES_PER_ELEMENT;
}
