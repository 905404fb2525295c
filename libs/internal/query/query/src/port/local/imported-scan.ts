/**
 * Adds the imported series of a partition's hosts to a scan. It runs on the main thread and decodes nothing.
 */
import type { Schema } from '@ringwatch/metrics';
import type { HostRecord } from '@ringwatch/partition';
import type { SamplePart, Scan, ScanPart, ReplicaReader } from '@ringwatch/replica';
import { firstMsFrom, samplesWithin, type SampleSeries } from '@ringwatch/samples';
import type { Expiry } from '../../model/expiry.ts';
import type { RollupPart } from '../../model/rollup-request.ts';
import { sortHosts } from '../../model/scan-order.ts';
import type { SeriesFilter } from '../../model/series-filter.ts';
import { ImportedEncoder, keysOnly, type ImportedPart } from '../imported-part.ts';
import type { ScanRequest } from '../scan-batch.ts';
import type { RollupScan } from './rollup-scan.ts';

/** A part has at most this many pages or series, so that encoding it fits in a few time slices. */
const PART_PAGES_MAX = 16;
const PART_SERIES_MAX = 2_048;

export type ImportedScanPart =
  | ScanPart
  | { readonly kind: 'imported'; readonly host: HostRecord; readonly imported: ImportedPart }
  | { readonly kind: 'rollups'; readonly host: HostRecord; readonly rollups: RollupPart }
  /** Ends a host that has imported parts and no parts of reports. */
  | { readonly kind: 'close'; readonly host: HostRecord };

export interface ImportedScanOptions extends Pick<Scan, 'wants' | 'pause'> {
  readonly replica: ReplicaReader;
  readonly request: ScanRequest;
  readonly filter: SeriesFilter;
  readonly rollups: RollupScan | undefined;
  readonly expiryOf: (host: HostRecord) => Expiry;
}

export class ImportedScan {
  /** The hosts that had a matching series. */
  readonly matched: HostRecord[] = [];

  constructor(private readonly options: ImportedScanOptions) {}

  /**
   * Yields each host's imported parts directly before the parts of its reports.
   * @param reports the parts of `reportHosts`, in their order.
   */
  async *interleave(
    sampleHosts: readonly HostRecord[],
    reportHosts: readonly HostRecord[],
    reports: AsyncGenerator<ImportedScanPart>,
  ): AsyncGenerator<ImportedScanPart> {
    const [importing, reporting] = [new Set(sampleHosts), new Set(reportHosts)];
    const hosts = [...new Set([...reportHosts, ...sampleHosts])];
    if (this.options.request.sortsHosts === true) sortHosts(hosts);
    const samples = this.#scanSamples(hosts.filter((host) => importing.has(host)));
    try {
      for (const host of hosts) {
        for await (const part of importing.has(host) ? this.#partsOf(host, samples) : []) {
          if (this.matched.at(-1) !== host) this.matched.push(host);
          yield part;
        }
        if (reporting.has(host)) yield* partsOfNextHost(reports);
        else if (this.matched.at(-1) === host) yield { kind: 'close', host };
      }
      for await (const part of samples) if (part.kind === 'end') yield part;
      yield* reports;
    } finally {
      await Promise.all([samples.return(undefined), reports.return(undefined)]);
    }
  }

  #scanSamples(hosts: readonly HostRecord[]): AsyncGenerator<SamplePart> {
    const { replica, request, filter, wants, pause } = this.options;
    const matchesKey = (key: string): boolean => filter.matchesFullKey(key);
    return replica.scanSamples({
      hosts: request.content === 'latest' ? [] : hosts,
      start: request.start,
      end: request.end,
      wants,
      wantsOf: this.options.rollups?.wantsOf,
      pause,
      selects: (schema) => filter.matchingColumnsOf(schema).length > 0,
      matchesKey,
      blocks: { skips: request.skipsBlocks, names: filter.names, matchesKey },
      isSchemasOnly: request.content === 'schemas',
      skipsLog: request.skipsLog,
    });
  }

  async *#partsOf(host: HostRecord, samples: AsyncGenerator<SamplePart>): AsyncGenerator<ImportedScanPart> {
    const { rollups: scan, request } = this.options;
    for await (const imported of this.#importedPartsOf(host, samples))
      yield { kind: 'imported', host, imported };
    if (request.content !== 'samples' || scan?.concerns(host) !== true) return;
    for await (const rollups of scan.partsOf(host)) yield { kind: 'rollups', host, rollups };
  }

  async *#importedPartsOf(
    host: HostRecord,
    samples: AsyncGenerator<SamplePart>,
  ): AsyncGenerator<ImportedPart> {
    const { replica, request, filter, pause } = this.options;
    if (request.content === 'latest') {
      const span = host.samples && { firstMs: host.samples.firstMs, lastMs: host.samples.lastMs };
      for (const active of slicesOf(replica.state.series.keysOf(host.hostId), PART_SERIES_MAX)) {
        const keys = active.filter((key) => filter.matchesFullKey(key));
        if (keys.length > 0) yield { ...keysOnly(keys), span };
        await pause();
      }
      return;
    }
    const columnsOf = (schema: Schema): readonly number[] => filter.matchingColumnsOf(schema);
    const encoder = new ImportedEncoder(columnsOf, request.content === 'schemas');
    for await (const part of partsOfNextHost(samples)) {
      if (part.kind === 'end') continue;
      for (const pages of slicesOf(part.pages, PART_PAGES_MAX)) yield encoder.encode(pages, []);
      const unflushed = this.#withoutExpired(host, part.series);
      for (const series of slicesOf(unflushed, PART_SERIES_MAX)) yield encoder.encode([], series);
    }
    const { rollups } = this.options;
    if (request.content !== 'schemas' || rollups?.concerns(host) !== true) return;
    for await (const schema of rollups.schemasOf(host))
      yield encoder.encode([{ schema, firstMs: 0, lastMs: 0, bytes: new Uint8Array() }], []);
  }

  /**
   * An import or a restore writes a few expired samples to the log: see `HostAnchors`. Without the rollups
   * around them, a function such as `changes` would take them for the whole series.
   */
  #withoutExpired(host: HostRecord, unflushed: readonly SampleSeries[]): readonly SampleSeries[] {
    const { request, rollups, expiryOf } = this.options;
    if (request.content !== 'samples' || request.ignoresExpiry === true) return unflushed;
    if (rollups !== undefined || unflushed.length === 0) return unflushed;
    const [expired] = expiryOf(host);
    if (expired.end <= request.start) return unflushed;
    const kept = { startMs: firstMsFrom(expired.end), endMs: Infinity };
    return unflushed.flatMap((series) => samplesWithin(series, kept) ?? []);
  }
}

/** Unlike a loop over `parts`, this leaves the generator open. */
async function* partsOfNextHost<T extends ImportedScanPart | SamplePart>(
  parts: AsyncIterator<T>,
): AsyncGenerator<T> {
  for (let next = await parts.next(); next.done !== true; next = await parts.next()) {
    yield next.value;
    if (next.value.kind === 'host' && next.value.isLast) return;
  }
}

function* slicesOf<T>(items: readonly T[], size: number): Generator<readonly T[]> {
  for (let from = 0; from < items.length; from += size) yield items.slice(from, from + size);
}
