/**
 * Spells `le` and `quantile` as the live series do. Scraping stores `1.0`, as Prometheus 3 does,
 * whereas Prometheus 2 stores and forwards `1`.
 */
import type { ChunkedSeries } from '@ringwatch/remote-read';
import type { MetricMetadata } from '@ringwatch/samples';
import { normalizeBound } from '@ringwatch/scrape';

export const BOUND_LABELS = ['le', 'quantile'] as const;

/** Returns the names of the metrics that currently have this label value in ringwatch. */
export type ListLiveMetrics = (label: string, value: string) => Promise<readonly string[]>;

export class BoundSpellings {
  readonly #types: ReadonlyMap<string, string>;
  readonly #live = new Map<string, ReadonlySet<string>>();
  /** The normalised bounds that have several spellings in the source. */
  readonly #ambiguous = new Set<string>();

  /** @param stored the values of each of {@link BOUND_LABELS} in the source. */
  constructor(
    stored: readonly (readonly string[])[],
    metadata: readonly MetricMetadata[],
    private readonly listLive: ListLiveMetrics,
  ) {
    this.#types = new Map(metadata.map(({ name, type }) => [name, type]));
    for (const values of stored) {
      const seen = new Set<string>();
      for (const bound of values.map(normalizeBound)) {
        if (seen.has(bound)) this.#ambiguous.add(bound);
        seen.add(bound);
      }
    }
  }

  /**
   * Respells a sorted stream, and joins the spellings of each series, so that an hour gets one rollup. It
   * holds the compressed chunks of one metric's ambiguous bounds.
   */
  async *join(stream: AsyncIterable<ChunkedSeries>): AsyncGenerator<ChunkedSeries> {
    const held = new Map<string, ChunkedSeries>();
    let metric: string | undefined;
    for await (const series of stream) {
      const { labels, chunks } = series;
      if (labels.get('__name__') !== metric) {
        yield* held.values();
        held.clear();
        metric = labels.get('__name__');
      }
      const isRespelt = await this.respell(labels);
      if (!this.#mayJoin(labels)) {
        yield series;
        continue;
      }
      const id = JSON.stringify([...labels]);
      const earlier = held.get(id)?.chunks ?? [];
      const histograms = [...(held.get(id)?.histograms ?? []), ...(series.histograms ?? [])];
      // The first chunk wins a timestamp, and the old spelling may end with a staleness marker.
      held.set(id, {
        labels,
        chunks: isRespelt ? [...earlier, ...chunks] : [...chunks, ...earlier],
        histograms,
      });
    }
    yield* held.values();
  }

  /** Whether another series of the source may get the same labels. */
  #mayJoin(labels: ReadonlyMap<string, string>): boolean {
    return BOUND_LABELS.some((label) => this.#ambiguous.has(normalizeBound(labels.get(label) ?? '')));
  }

  /** Changes `labels` in place. @returns whether a value has changed. */
  async respell(labels: Map<string, string>): Promise<boolean> {
    let isChanged = false;
    for (const label of BOUND_LABELS) {
      const value = labels.get(label) ?? '';
      const normalised = normalizeBound(value);
      if (normalised === value) continue;
      const metric = labels.get('__name__') ?? '';
      const isNormalisedLive = await this.#isLive(metric, label, normalised);
      const isKept = (await this.#isLive(metric, label, value)) || !this.#isBound(metric, label);
      if (isKept && !isNormalisedLive) continue;
      labels.set(label, normalised);
      isChanged = true;
    }
    return isChanged;
  }

  /** Scraping normalises only histograms and summaries. A rule inherits `le`, but usually sets `quantile`. */
  #isBound(metric: string, label: string): boolean {
    const type = this.#types.get(metric);
    if (type === undefined) return label === 'le' || !metric.includes(':');
    return type === (label === 'le' ? 'histogram' : 'summary');
  }

  async #isLive(metric: string, label: string, value: string): Promise<boolean> {
    const id = `${label}=${value}`;
    const metrics = this.#live.get(id) ?? new Set(await this.listLive(label, value));
    this.#live.set(id, metrics);
    return metrics.has(metric);
  }
}
