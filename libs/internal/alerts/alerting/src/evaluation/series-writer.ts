/**
 * Writes the series of rules during one leadership term, and a staleness marker for each series that ends.
 *
 * 1. A series belongs to the rule that wrote it last, and only that rule ends it. A series therefore has no
 *    gap when its rule gets another key.
 * 2. A failed write is not repeated, but its markers are written with the rule's next evaluation.
 * 3. A rule has at most one write in flight, so a stalled partition builds no backlog.
 */
import { Fault, toFault, type Clock } from '@ringwatch/kernel';
import {
  DEFAULT_HISTOGRAM_LIMITS,
  HistogramWriter,
  SampleBatch,
  type HistogramLimits,
  type RequestHistograms,
} from '@ringwatch/samples';
import type { DerivedSeries } from '../derived-series.ts';
import type { WriteSamples } from './ports.ts';

/** How long a caller waits for a write. The write itself may still succeed. */
export const WRITE_TIMEOUT_MS = 10_000;
/** A batch has 2,000 floats or 100 histograms. */
const BATCH_WEIGHT_MAX = 2_000;
const HISTOGRAM_WEIGHT = 20;
/** PromQL's lookback, after which a series ends without a marker. It bounds the markers that are retried. */
const LOOKBACK_MS = 5 * 60_000;

interface OpenSeries {
  readonly hostId: string;
  /** The time of the series' latest sample, in Unix milliseconds. */
  lastMs: number;
}

export class SeriesWriter {
  /** By rule key and series key: the series that may have a sample and no later marker. */
  readonly #open = new Map<string, Map<string, OpenSeries>>();
  /** The rule key by series key. */
  readonly #owners = new Map<string, string>();
  readonly #inFlight = new Set<string>();

  constructor(
    private readonly store: WriteSamples,
    private readonly clock: Clock,
    private readonly histogramLimits?: () => HistogramLimits | undefined,
  ) {}

  /** The keys of the rules that have open series. */
  get rules(): ReadonlySet<string> {
    return new Set(this.#open.keys());
  }

  /** Makes a rule the owner of series that have a sample at `lastMs`. */
  adopt(rule: string, series: DerivedSeries, lastMs: number): void {
    if (series.size === 0) return;
    const open = this.#open.getOrInsertComputed(rule, () => new Map<string, OpenSeries>());
    for (const [key, { hostId }] of series) {
      const known = open.get(key);
      if (known?.hostId === hostId) {
        known.lastMs = lastMs;
        continue;
      }
      const owner = this.#owners.get(key);
      if (owner !== undefined && owner !== rule) this.#close(owner, key);
      this.#owners.set(key, rule);
      open.set(key, { hostId, lastMs });
    }
  }

  /** Writes `series`, and ends the rule's other series. Never rejects. @returns the fault of a failure. */
  write(rule: string, timeMs: number, series: DerivedSeries): Promise<Fault | undefined> {
    if (this.#inFlight.has(rule)) return Promise.resolve(writeTimeout());
    if (series.size === 0 && !this.#open.has(rule)) return Promise.resolve(undefined);
    this.#inFlight.add(rule);
    return new Promise((resolve) => {
      const cancel = this.clock.after(WRITE_TIMEOUT_MS, () => resolve(writeTimeout()));
      const settle = (fault: Fault | undefined): void => {
        this.#inFlight.delete(rule);
        cancel();
        resolve(fault);
      };
      this.#write(rule, timeMs, series).then(settle, (error: unknown) => settle(toFault(error)));
    });
  }

  async #write(rule: string, timeMs: number, series: DerivedSeries): Promise<Fault | undefined> {
    this.adopt(rule, series, timeMs);
    const open = this.#open.get(rule);
    const ended = open?.size === series.size ? [] : [...(open ?? [])].filter(([key]) => !series.has(key));
    let [refusal, failure] = [] as (Fault | undefined)[];
    const limits = this.histogramLimits?.() ?? DEFAULT_HISTOGRAM_LIMITS;
    for (const { batch, histograms } of batchesOf(series, ended, timeMs, limits)) {
      try {
        const fault = await this.store(batch, rule, histograms);
        refusal ??= fault;
      } catch (error) {
        failure ??= toFault(error);
      }
    }
    for (const [key, { lastMs }] of ended)
      if (failure === undefined || timeMs - lastMs > LOOKBACK_MS) this.#close(rule, key);
    const fault = failure ?? refusal;
    return fault && notStored(fault);
  }

  #close(rule: string, key: string): void {
    const open = this.#open.get(rule);
    if (open?.delete(key) !== true) return;
    this.#owners.delete(key);
    if (open.size === 0) this.#open.delete(rule);
  }
}

/** A histogram is never cut. Its marker is that of a float, because only its anchor needs one. */
function* batchesOf(
  series: DerivedSeries,
  ended: readonly (readonly [key: string, OpenSeries])[],
  timeMs: number,
  limits: HistogramLimits,
): Generator<{ readonly batch: SampleBatch; readonly histograms: RequestHistograms | undefined }> {
  const all = [...series, ...ended];
  for (let next = 0; next < all.length;) {
    const batch = new SampleBatch();
    const histograms = new HistogramWriter(limits);
    for (let weight = 0; next < all.length && weight < BATCH_WEIGHT_MAX; next++) {
      const [key, item] = all[next] as (typeof all)[number];
      const histogram = 'value' in item ? item.histogram : undefined;
      if (histogram !== undefined) histograms.add(item.hostId, key, timeMs, histogram);
      else if ('value' in item) batch.of(item.hostId).add(key, timeMs, item.value);
      else batch.of(item.hostId).add(key, timeMs, Number.NaN, true);
      weight += histogram === undefined ? 1 : HISTOGRAM_WEIGHT;
    }
    yield { batch, histograms: histograms.finish() };
  }
}

function notStored({ code, detail, reason }: Fault): Fault {
  return new Fault(code, `cannot store the rule's series: ${detail}`, reason === undefined ? {} : { reason });
}

function writeTimeout(): Fault {
  const detail =
    `cannot store the rule's series: a write was not acknowledged in time (limit ${WRITE_TIMEOUT_MS} ms); ` +
    'check the cluster with "ringwatch health"';
  return new Fault('deadline_exceeded', detail, { reason: 'write_timeout' });
}
