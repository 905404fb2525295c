/** Reads the series of a Prometheus server, with the labels that its own queries return. */
import { Fault, toFault } from '@ringwatch/kernel';
import { formatSeriesKey, type Labels } from '@ringwatch/metrics';
import { parseSelector, type Matcher } from '@ringwatch/promql';
import {
  decodeHistogramChunk,
  decodeXorChunk,
  XOR_ENCODING,
  type ChunkedSeries,
  type HistogramSample,
} from '@ringwatch/remote-read';
import {
  hostOfSeries,
  mergeSeries,
  samplesWithin,
  type MetricMetadata,
  type SampleSeries,
} from '@ringwatch/samples';
import { YamlTree } from '@ringwatch/yaml-tree';
import { BOUND_LABELS, BoundSpellings, type ListLiveMetrics } from './bound-spellings.ts';
import { RemoteReader, type TimeRange } from './remote-read.ts';
import { SourceClient } from './source-client.ts';

export interface SourceOptions {
  /** May contain a user and a password. */
  readonly url: string;
  readonly token?: string | undefined;
  /** A series selector. */
  readonly match?: string | undefined;
  /** The external labels that become labels of the series. */
  readonly keptLabels?: readonly string[] | undefined;
  /** As in remote_write, a series that gets the cluster label loses the replica label. */
  readonly readHaSettings?: () => Promise<
    { readonly clusterLabel: string; readonly replicaLabel: string } | undefined
  >;
  /** Without it, `le` and `quantile` keep the source's spelling. */
  readonly listLiveMetrics?: ListLiveMetrics | undefined;
}

/** Its columns have the floats, and may be empty. */
export interface SourceSeries extends SampleSeries {
  readonly hostId: string;
  /** The samples are decoded as they are read, once. */
  readonly histograms?: { readonly labels: Labels; readonly samples: Iterable<HistogramSample> };
}

/** Series to which remote read adds the same external labels. */
interface Selection {
  readonly matchers: readonly Matcher[];
  readonly added: readonly (readonly [name: string, value: string])[];
}

/** Each such label doubles the number of requests. */
const AMBIGUOUS_LABELS_MAX = 6;
const NO_FLOATS = { timestamps: new Float64Array(), values: new Float64Array() };

export class PrometheusSource {
  readonly #reader: RemoteReader;

  private constructor(
    private readonly client: SourceClient,
    private readonly selections: readonly Selection[],
    private readonly bounds: BoundSpellings | undefined,
    readonly externalLabels: ReadonlyMap<string, string>,
  ) {
    this.#reader = new RemoteReader(client);
  }

  /** @throws {Fault} if an option is invalid, or the server does not respond as Prometheus does. */
  static async open(options: SourceOptions): Promise<PrometheusSource> {
    const { url, token, match, keptLabels = [], readHaSettings, listLiveMetrics } = options;
    const client = new SourceClient(url, token);
    const matchers = match === undefined ? [] : matchersOf(match);
    const external = await externalLabelsOf(client);
    const unknown = keptLabels.find((name) => !external.has(name));
    if (unknown !== undefined) {
      const known = [...external.keys()].join(', ') || 'none';
      throw new Fault(
        'invalid_argument',
        `cannot keep the label "${unknown}": the external labels are ${known}`,
      );
    }
    const haPairs = await readHaSettings?.();
    const isPaired = haPairs !== undefined && keptLabels.includes(haPairs.clusterLabel);
    const replicaLabel = isPaired ? haPairs.replicaLabel : undefined;
    let selections: Selection[] = [{ matchers, added: [] }];
    for (const [name, value] of external) {
      if (keptLabels.includes(name) && name !== replicaLabel) continue;
      const stored = await listValues(client, name);
      selections = selections.flatMap((one) => splitByLabel(one, name, value, stored.includes(value)));
      if (selections.length <= 2 ** AMBIGUOUS_LABELS_MAX) continue;
      const problem = `more than ${AMBIGUOUS_LABELS_MAX} external labels also occur in stored series`;
      throw new Fault('out_of_range', `cannot import: ${problem}; pass --keep-label ${name}`);
    }
    const bounds = listLiveMetrics && (await openBounds(client, listLiveMetrics));
    return new PrometheusSource(client, selections, bounds, external);
  }

  /** Without credentials. */
  get url(): string {
    return this.client.url;
  }

  /** The values of `instance` that may have samples in the range. The empty value selects the rest. */
  async instances({ startMs, endMs }: TimeRange): Promise<string[]> {
    const path = `label/instance/values?start=${startMs / 1_000}&end=${endMs / 1_000}`;
    return ['', ...((await this.client.get<string[] | null>(path)) ?? [])];
  }

  metadata(): Promise<MetricMetadata[]> {
    return readMetadata(this.client);
  }

  /** @param needsHistograms false if the first histogram of a series is enough. @throws {Fault} */
  async *read(instance: string, range: TimeRange, needsHistograms = true): AsyncGenerator<SourceSeries> {
    for (const { matchers, added } of this.selections) {
      const stored = this.#reader.read(
        [storedValueMatcher('instance', instance), ...matchers],
        range,
        needsHistograms,
      );
      for await (const chunked of this.bounds?.join(stored) ?? stored) {
        for (const [name, value] of added)
          if (chunked.labels.get(name) === value) chunked.labels.delete(name);
        const series = decodeSeries(chunked, range);
        if (series !== undefined) yield series;
      }
    }
  }
}

function decodeSeries(series: ChunkedSeries, range: TimeRange): SourceSeries | undefined {
  const labels = Object.fromEntries(series.labels);
  const { __name__: name = '', ...others } = labels;
  const key = formatSeriesKey(name, others);
  const hostId = hostOfSeries((label) => series.labels.get(label));
  const { chunks, histograms = [] } = series;
  const parts = chunks
    .filter(({ encoding }) => encoding === XOR_ENCODING)
    .map(({ data }) => decodeXorChunk(key, data));
  const floats = parts.length === 0 ? undefined : samplesWithin(mergeSeries(parts), range);
  if (parts.length === chunks.length && histograms.length === 0) return floats && { ...floats, hostId };
  const samples = decodeHistograms(series).filter(
    ({ timeMs }) => timeMs >= range.startMs && timeMs < range.endMs,
  );
  return { key, ...NO_FLOATS, ...floats, hostId, histograms: { labels, samples } };
}

function* decodeHistograms({ chunks, histograms = [] }: ChunkedSeries): Generator<HistogramSample> {
  for (const { encoding, data } of chunks)
    if (encoding !== XOR_ENCODING) yield* decodeHistogramChunk(encoding, data);
  yield* histograms;
}

async function listValues(client: SourceClient, label: string): Promise<string[]> {
  return (await client.get<string[] | null>(`label/${encodeURIComponent(label)}/values`)) ?? [];
}

async function readMetadata(client: SourceClient): Promise<MetricMetadata[]> {
  const byName = await client.get<Record<string, Omit<MetricMetadata, 'name'>[]>>('metadata');
  return Object.entries(byName).flatMap(([name, all]) =>
    all.map((description) => ({ ...description, name })),
  );
}

async function openBounds(client: SourceClient, listLive: ListLiveMetrics): Promise<BoundSpellings> {
  const stored = await Promise.all(BOUND_LABELS.map((label) => listValues(client, label)));
  return new BoundSpellings(stored, await readMetadata(client), listLive);
}

function matchersOf(selector: string): readonly Matcher[] {
  try {
    return parseSelector(selector);
  } catch (error) {
    throw new Fault('invalid_argument', `--match is not a series selector: ${toFault(error).detail}`);
  }
}

async function externalLabelsOf(client: SourceClient): Promise<Map<string, string>> {
  const { yaml = '' } = await client.get<{ readonly yaml?: string }>('status/config');
  const tree = new YamlTree(yaml);
  const [error] = tree.errors;
  if (error !== undefined) {
    const problem = `cannot read the configuration of ${client.url}: line ${error.line}: ${error.message}`;
    throw new Fault('failed_precondition', `${problem}; check that the server is Prometheus`);
  }
  const config = tree.fields(tree.roots[0], 'the configuration');
  const global = tree.fields(config.get('global'), 'global');
  const labels = tree.fields(global.get('external_labels'), 'external_labels');
  return new Map(Array.from(labels, ([name, value]) => [name, tree.text(value, name)]));
}

/** A series that has an external label of its own keeps it, so such series are read separately. */
function splitByLabel(
  { matchers, added }: Selection,
  name: string,
  value: string,
  isStored: boolean,
): Selection[] {
  const withLabel = [...added, [name, value] as const];
  if (!isStored) return [{ matchers, added: withLabel }];
  return [
    { matchers: [...matchers, { name, type: '!=', value }], added: withLabel },
    { matchers: [...matchers, storedValueMatcher(name, value)], added },
  ];
}

/** Remote read rewrites an equality matcher of an external label, but not a regular expression. */
function storedValueMatcher(name: string, value: string): Matcher {
  if (value === '') return { name, type: '=', value };
  return { name, type: '=~', value: value.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&') };
}
