/**
 * Reads imported series from the brokers, one host at a time and oldest first.
 *
 * 1. Each query covers a time slice of one host. The slice grows while responses are small, and shrinks when
 *    a response is large or exceeds a query limit. Memory therefore does not grow with the range.
 * 2. Consecutive slices neither overlap nor leave a gap.
 */
import type { BrokerQueries } from '@ringwatch/broker-client';
import type { QueryRequest } from '@ringwatch/contracts';
import type { RangeSeconds } from '@ringwatch/history-blocks';
import { compileGlob, toFault } from '@ringwatch/kernel';
import { metricName, SeriesSelector } from '@ringwatch/metrics';
import type { SampleLine } from '@ringwatch/samples';
import { HostExport, type ExportSelection } from './host-export.ts';

/** An element of the query `sample_hosts`. */
interface SampleHost {
  readonly hostId: string;
  readonly firstMs: number;
  readonly lastMs: number;
}

/** The first slice is a window of the store. */
const SLICE_MS = { first: 600_000, min: 1_000, max: 6 * 3_600_000 };
const SLICE_SAMPLES = 500_000;

export class StoredSamples extends HostExport {
  /** The metric names of the series that were read. */
  readonly names = new Set<string>();
  readonly #selectors: readonly SeriesSelector[];

  constructor(
    private readonly queries: Pick<BrokerQueries, 'query'>,
    private readonly wanted: ExportSelection,
    log: (line: string) => void,
  ) {
    super('sample', log);
    this.#selectors = wanted.metrics.map((metric) => new SeriesSelector(metric));
  }

  get samples(): number {
    return this.count;
  }

  /** The selected hosts that have samples in the range, with their timestamps clamped to it. */
  async hosts(): Promise<SampleHost[]> {
    const { hosts, from, to } = this.wanted;
    const isWanted = compileGlob(hosts);
    const all = await this.#query<SampleHost>({ kind: 'sample_hosts' }, 'the list of hosts with samples');
    return all
      .map((host) => clampSpan(host, { start: from, end: to }))
      .filter(({ hostId, firstMs, lastMs }) => isWanted(hostId) && firstMs <= lastMs);
  }

  /** Yields JSON texts without line ends. @throws {Fault} the last attempt's error, if a query fails. */
  async *lines(): AsyncGenerator<string[]> {
    const hosts = await this.hosts();
    const slices = this.readHosts(hosts, {
      pagesOf: (host) => this.#slicesOf(host),
      sizeOf: countSamples,
      prefetchHosts: 0,
    });
    for await (const lines of slices) {
      for (const { series } of lines) this.names.add(metricName(series));
      if (lines.length > 0) yield lines.map((line) => JSON.stringify(line));
    }
  }

  async *#slicesOf(host: SampleHost): AsyncGenerator<readonly SampleLine[]> {
    const { from, to, rangesOf } = this.wanted;
    for (const range of rangesOf?.(host.hostId) ?? [{ start: from, end: to }])
      yield* this.#slicesIn(clampSpan(host, range));
  }

  async *#slicesIn({ hostId, firstMs, lastMs }: SampleHost): AsyncGenerator<readonly SampleLine[]> {
    const pattern = this.#selectors
      .map(({ name }) => name.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&'))
      .join('|');
    const selectors = pattern === '' ? [] : [`{__name__=~${JSON.stringify(pattern)}}`];
    let startMs = firstMs;
    let widthMs = SLICE_MS.first;
    while (startMs <= lastMs) {
      const endMs = Math.min(lastMs, startMs + widthMs - 1);
      let lines: SampleLine[];
      try {
        lines = await this.#query({ kind: 'samples', name: hostId, startMs, endMs, selectors }, hostId);
      } catch (error) {
        if (toFault(error).code !== 'out_of_range' || widthMs === SLICE_MS.min) throw error;
        widthMs = clampSlice((endMs - startMs) / 4);
        continue;
      }
      yield lines.filter(({ series }) => this.#isSelected(series));
      startMs = endMs + 1;
      widthMs = clampSlice(widthMs * Math.min(4, SLICE_SAMPLES / countSamples(lines)));
    }
  }

  #isSelected(key: string): boolean {
    const matches = (one: SeriesSelector): boolean =>
      one.name === metricName(key) && one.select([key]).length > 0;
    return this.#selectors.length === 0 || this.#selectors.some(matches);
  }

  async #query<Item>(request: Partial<QueryRequest>, subject: string): Promise<Item[]> {
    const result = await this.runQuery(subject, () => this.queries.query(request));
    return result.json() as Item[];
  }
}

function clampSpan({ hostId, firstMs, lastMs }: SampleHost, { start, end }: RangeSeconds): SampleHost {
  return {
    hostId,
    firstMs: Math.max(firstMs, Math.ceil(start * 1_000)),
    lastMs: Math.min(lastMs, Math.ceil(end * 1_000) - 1),
  };
}

function countSamples(lines: readonly SampleLine[]): number {
  return lines.reduce((sum, { values }) => sum + values.length, 0);
}

function clampSlice(widthMs: number): number {
  return Math.min(SLICE_MS.max, Math.max(SLICE_MS.min, Math.round(widthMs)));
}
