/**
 * Reads series as chunks. After the first response in an unknown encoding, it requests plain samples, which
 * every server supports, and compresses their floats itself.
 */
import { Fault } from '@ringwatch/kernel';
import { sortByLabels, type Matcher } from '@ringwatch/promql';
import {
  decodeSampledResponse,
  encodeReadRequest,
  encodeXorChunk,
  HISTOGRAM_ENCODINGS,
  readSeries,
  splitSamples,
  XOR_ENCODING,
  type ChunkedSeries,
  type ResponseType,
  type SampledSeries,
} from '@ringwatch/remote-read';
import type { SourceClient } from './source-client.ts';

/** Unix milliseconds. The end is exclusive. */
export interface TimeRange {
  readonly startMs: number;
  readonly endMs: number;
}

const KNOWN_ENCODINGS = new Set([XOR_ENCODING, ...Object.values(HISTOGRAM_ENCODINGS)]);
/** A sampled response is one message, so its range is halved until it fits. */
const SAMPLED_BYTES_MAX = 64 * 1024 * 1024;
const SAMPLED_SPAN_MS = { min: 60_000, max: 2 * 3_600_000 };
/** The limit on the chunks that one read makes from samples. */
const HELD_BYTES_MAX = 512 * 1024 * 1024;
/** The estimated size of the objects of a chunk or a histogram. */
const CHUNK_BYTES = 200;
const CHUNK_SAMPLES = 10_000;

export class RemoteReader {
  #needsSamples = false;

  constructor(private readonly client: SourceClient) {}

  /**
   * Yields each series once, in label order. Each chunk is XOR or has native histograms.
   * @param needsHistograms false if the first histogram of a series is enough.
   * @throws {Fault}
   */
  async *read(
    matchers: readonly Matcher[],
    range: TimeRange,
    needsHistograms: boolean,
  ): AsyncGenerator<ChunkedSeries> {
    const yielded = new Set<string>();
    try {
      if (!this.#needsSamples) return yield* this.#readChunks(matchers, range, yielded);
    } catch (error) {
      if (!(error instanceof Fault) || error.code !== 'unimplemented') throw error;
      this.#needsSamples = true;
    }
    for (const series of await this.#readSamples(matchers, range, needsHistograms))
      if (!yielded.has(identify(series))) yield series;
  }

  /** A series is held until its last frame, because a rollup would count a repeated part twice. */
  async *#readChunks(
    matchers: readonly Matcher[],
    range: TimeRange,
    yielded: Set<string>,
  ): AsyncGenerator<ChunkedSeries> {
    let open: { readonly id: string; readonly series: ChunkedSeries } | undefined;
    for await (const series of readSeries(this.client.read(encodeQuery(matchers, range, 'chunks')))) {
      if (series.chunks.some(({ encoding }) => !KNOWN_ENCODINGS.has(encoding)))
        throw new Fault('unimplemented', 'a chunk has an unknown encoding');
      const id = identify(series);
      if (open?.id === id) {
        for (const chunk of series.chunks) open.series.chunks.push(chunk);
        continue;
      }
      if (open !== undefined) {
        yielded.add(open.id);
        yield open.series;
      }
      open = { id, series };
    }
    if (open !== undefined) yield open.series;
  }

  async #readSamples(
    matchers: readonly Matcher[],
    range: TimeRange,
    needsHistograms: boolean,
  ): Promise<ChunkedSeries[]> {
    const held = new Map<string, ChunkedSeries>();
    let bytes = 0;
    for await (const part of this.#readSpans(matchers, range)) {
      const id = identify(part);
      const series = held.getOrInsertComputed(id, () => ({ labels: part.labels, chunks: [] }));
      const histograms = needsHistograms ? part.histograms : part.histograms.slice(0, 1);
      series.histograms = [...(series.histograms ?? []), ...histograms];
      for (const { field } of histograms) bytes += CHUNK_BYTES + field.length;
      for (const samples of splitSamples(part, CHUNK_SAMPLES)) {
        const data = encodeXorChunk(samples);
        series.chunks.push({ encoding: XOR_ENCODING, data });
        bytes += CHUNK_BYTES + data.length;
      }
      if (bytes <= HELD_BYTES_MAX) continue;
      const problem = `the samples of one instance need more than ${HELD_BYTES_MAX} bytes`;
      throw new Fault('out_of_range', `cannot import: ${problem}; import its metrics in parts with --match`);
    }
    return sortByLabels([...held.values()], ({ labels }) => Object.fromEntries(labels));
  }

  async *#readSpans(matchers: readonly Matcher[], range: TimeRange): AsyncGenerator<SampledSeries> {
    let spanMs = SAMPLED_SPAN_MS.max;
    let { startMs } = range;
    while (startMs < range.endMs) {
      const endMs = Math.min(range.endMs, startMs + spanMs);
      try {
        const request = encodeQuery(matchers, { startMs, endMs }, 'samples');
        const body = await this.client.readSamples(request, SAMPLED_BYTES_MAX);
        yield* decodeSampledResponse(body, SAMPLED_BYTES_MAX).flat();
        startMs = endMs;
      } catch (error) {
        if (!mayBeTooLarge(error) || spanMs <= SAMPLED_SPAN_MS.min) throw error;
        spanMs = Math.ceil(spanMs / 2);
      }
    }
  }
}

function encodeQuery(matchers: readonly Matcher[], range: TimeRange, responseType: ResponseType): Uint8Array {
  const query = { matchers, startMs: range.startMs, endMs: range.endMs - 1 };
  return encodeReadRequest({ queries: [query], responseType });
}

function identify({ labels }: Pick<ChunkedSeries, 'labels'>): string {
  return JSON.stringify([...labels]);
}

/** Prometheus reports its own sample limit only as status 400, which is `failed_precondition`. */
function mayBeTooLarge(error: unknown): boolean {
  if (!(error instanceof Fault)) return false;
  return (
    error.reason === 'body_too_large' || error.code === 'out_of_range' || error.code === 'failed_precondition'
  );
}
