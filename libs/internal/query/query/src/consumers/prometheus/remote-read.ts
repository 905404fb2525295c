/**
 * The query `remote_read`, whose result is the body of Prometheus' response.
 *
 * Clients merge responses by label order, whereas `select` yields hosts. The series are therefore held in
 * their encoded form until they are sorted. All queries of a request share the limits of one query.
 *
 * Only a sampled response has native histograms. A response of chunks starts again as a sampled one when it
 * meets a histogram, or omits the histogram if the client accepts only chunks.
 */
import type { QueryRequest } from '@ringwatch/contracts';
import { formatLabels, METRIC_NAME, sortByLabels, type Labels, type Series } from '@ringwatch/promql';
import { acceptsAbsent } from '@ringwatch/promql/internal';
import {
  compressPieces,
  decodeChunkedSeries,
  decodeReadRequest,
  decodeSampledSeries,
  decodeXorChunk,
  encodeChunkFields,
  encodeFieldHeader,
  encodeFrame,
  encodeHistogramField,
  encodeLabelFields,
  encodeSampleFields,
  splitSamples,
  type ReadQuery,
  type ResponseType,
  type Samples,
} from '@ringwatch/remote-read';
import { mayBeReportJob, mergeSeries, samplesWithin, type SampleSeries } from '@ringwatch/samples';
import type { Steps, TimeSpan } from '@ringwatch/series-index';
import { floatsOf } from '../../model/float-samples.ts';
import { UP } from '../../model/up.ts';
import { selectDistinct } from '../../select/select.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import { listSeries } from '../listings/series-listings.ts';
import { END_OF_TIME } from './gap-warnings.ts';
import { PieceBuffer } from './piece-buffer.ts';

/** The estimated size of the objects of a held series. */
const SERIES_BYTES = 400;
const SERIES_WORK = 500;
const SAMPLE_WORK = 10;
/** The estimated size of the objects of a held histogram. */
const HISTOGRAM_BYTES = 200;
const MATCHER_WORK = 2_000;
/** A whole number of chunks. */
const SAMPLES_PER_STEP = 4_800;
const NO_SAMPLES: SampleSeries = { key: '', timestamps: new Float64Array(), values: new Float64Array() };

interface EncodedSeries {
  readonly labels: Labels;
  /** The labels and the floats. */
  readonly message: Buffer;
  /** The field of each histogram, by its time. */
  readonly histograms?: Map<number, Uint8Array> | undefined;
}

export interface RemoteReadResult {
  readonly data: Uint8Array[];
  readonly isSampledFallback: boolean;
}

/** Ends the attempt at a response of chunks. */
class HistogramsFound extends Error {}

/** @throws {Fault} if the request is invalid, or passes a limit. */
export async function runRemoteRead(request: QueryRequest, context: QueryContext): Promise<RemoteReadResult> {
  const {
    queries,
    responseType,
    hasSampledFallback = false,
  } = decodeReadRequest(request.readRequest ?? new Uint8Array());
  const respond = async (response: ReadResponse): Promise<Uint8Array[]> => {
    for (const [index, query] of queries.entries()) {
      await addSelected(response, query, request.onlyHosts?.patterns, context);
      await context.run(response.endQuery(index));
    }
    return response.finish();
  };
  const hasFallback = hasSampledFallback && (request.allowsSampledFallback ?? false);
  try {
    return {
      data: await respond(new ReadResponse(context, responseType, hasFallback)),
      isSampledFallback: false,
    };
  } catch (error) {
    if (!(error instanceof HistogramsFound)) throw error;
    context.resetSeries();
    context.resetSamples();
    return { data: await respond(new ReadResponse(context, 'samples', false)), isSampledFallback: true };
  }
}

async function addSelected(
  response: ReadResponse,
  query: ReadQuery,
  scope: readonly string[] | undefined,
  context: QueryContext,
): Promise<void> {
  const { matchers, isListing = false } = query;
  for (const matcher of matchers) {
    // Validates a regular expression.
    acceptsAbsent(matcher);
    await context.checkpoint(MATCHER_WORK);
  }
  const startMs = Math.max(0, query.startMs);
  const endMs = Math.min(END_OF_TIME * 1_000, query.endMs);
  if (endMs < startMs) return;
  if (isListing) {
    for (const labels of await listSeries(
      context,
      { selectors: [matchers], startMs, endMs, scope },
      Infinity,
    ))
      await context.run(response.add(labels, NO_SAMPLES));
    return;
  }
  for await (const batches of selectDistinct(context, {
    matchers,
    startMs,
    endMs,
    scope,
    needsMarkers: true,
  })) {
    for (const series of batches.flatMap((batch) => batch.series)) {
      const { labels } = series;
      // The computed `up` continues with 0 after the last report, which must not be copied as history.
      const isComputed = labels[METRIC_NAME] === UP && mayBeReportJob(labels['job']);
      const lastMs = isComputed ? Math.min(endMs, context.nowMs()) : endMs;
      const span = { startMs, endMs: lastMs + 1 };
      const samples = samplesWithin(floatsOf(series), span);
      if (samples !== undefined) await context.run(response.add(labels, samples));
      if (series.histograms !== undefined) await context.run(response.addHistograms(series, span));
    }
  }
}

class ReadResponse {
  /** The series of the current query. */
  readonly #held = new Map<string, EncodedSeries>();
  readonly #out = new PieceBuffer((bytes) => this.context.checkMemory(bytes));
  #bytes = 0;

  constructor(
    private readonly context: QueryContext,
    private readonly type: ResponseType,
    private readonly hasFallback: boolean,
  ) {}

  *add(labels: Labels, added: SampleSeries): Steps<void> {
    const key = formatLabels(labels);
    // `selectDistinct` joins the series that two hosts store only up to a fixed size.
    const known = this.#held.get(key);
    const samples = known === undefined ? added : mergeSeries([...this.#decode(known, added.key), added]);
    const parts = [encodeLabelFields(labels)];
    // The labels are held three times: as the key, as an object, and in the message.
    this.#reserve(SERIES_BYTES + 3 * key.length);
    for (const some of splitSamples(samples, SAMPLES_PER_STEP)) {
      const fields = this.#encode(some);
      this.#reserve(fields.length);
      parts.push(fields);
      yield some.values.length * SAMPLE_WORK;
    }
    this.#held.set(key, { labels, message: Buffer.concat(parts), histograms: known?.histograms });
    yield SERIES_WORK;
  }

  /** @param span its end is exclusive. @throws {HistogramsFound} if the response must be a sampled one. */
  *addHistograms({ labels, timestamps, histograms = [] }: Series, span: TimeSpan): Steps<void> {
    const key = formatLabels(labels);
    const fields = this.#held.get(key)?.histograms ?? new Map<number, Uint8Array>();
    for (const [row, histogram] of histograms.entries()) {
      const timeMs = timestamps[row] as number;
      if (histogram === undefined || timeMs < span.startMs || timeMs >= span.endMs) continue;
      if (this.hasFallback) throw new HistogramsFound();
      if (this.type === 'chunks') return;
      const field = fields.getOrInsertComputed(timeMs, () => encodeHistogramField(timeMs, histogram));
      this.#reserve(HISTOGRAM_BYTES + field.length);
      yield SERIES_WORK + field.length;
    }
    if (fields.size === 0) return;
    if (!this.#held.has(key)) yield* this.add(labels, NO_SAMPLES);
    this.#held.set(key, { ...(this.#held.get(key) as EncodedSeries), histograms: fields });
  }

  /** Moves the held series to the response. Each series is released as soon as it is written. */
  *endQuery(index: number): Steps<void> {
    const pending = sortByLabels([...this.#held.values()], ({ labels }) => labels)
      .reverse()
      .map(toMessage);
    this.#held.clear();
    if (this.type === 'samples') {
      let bytes = 0;
      for (const message of pending) {
        bytes += encodeFieldHeader(1, message.length).length + message.length;
        yield SAMPLE_WORK;
      }
      this.#out.writeBytes(encodeFieldHeader(1, bytes));
    }
    while (pending.length > 0) {
      const message = pending.pop() as Buffer;
      const parts =
        this.type === 'chunks'
          ? encodeFrame(message, index)
          : [encodeFieldHeader(1, message.length), message];
      for (const part of parts) this.#out.writeBytes(part);
      yield SERIES_WORK + message.length;
    }
  }

  async finish(): Promise<Uint8Array[]> {
    const pieces = this.#out.finish();
    if (this.type === 'chunks') return pieces;
    const compressed: Uint8Array[] = [];
    for (const piece of compressPieces(pieces)) {
      compressed.push(piece);
      await this.context.checkpoint(piece.length);
    }
    return compressed;
  }

  #reserve(bytes: number): void {
    this.#bytes += bytes;
    this.context.checkMemory(this.#bytes);
  }

  #encode(samples: Samples): Uint8Array {
    return this.type === 'chunks' ? encodeChunkFields(samples) : encodeSampleFields(samples);
  }

  #decode({ message }: EncodedSeries, key: string): SampleSeries[] {
    if (this.type === 'samples') return [{ key, ...decodeSampledSeries(message) }];
    return decodeChunkedSeries(message).chunks.map(({ data }) => decodeXorChunk(key, data));
  }
}

function toMessage({ message, histograms }: EncodedSeries): Buffer {
  if (histograms === undefined) return message;
  const fields = [...histograms].sort(([a], [b]) => a - b).map(([, field]) => field);
  return Buffer.concat([message, ...fields]);
}
