/** Handles a decoded export request: translates it, writes it, and builds the response with its warnings. */
import type { Clock } from '@ringwatch/kernel';
import type { HistogramLimits, SampleRequest } from '@ringwatch/samples';
import { ConcurrentWriters, type Collision, type ReadValues } from './concurrent-writers.ts';
import type { ExportRequest } from './messages.ts';
import { responseOf, sumOutcomes, type ExportResponse, type Stored } from './response.ts';
import { formatStart, StartZeros, type AcceptsTime, type ReadSamples } from './start-zeros.ts';
import { translate, type TranslatedRequest } from './translate.ts';

export interface OtlpSettings {
  readonly promotedKeys?: readonly string[] | undefined;
  readonly histogramLimits: HistogramLimits;
}

export interface OtlpReceiverOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  /** Called for each request. */
  readonly settings: () => OtlpSettings;
  readonly acceptsTime: AcceptsTime;
  readonly readSamples: ReadSamples;
  readonly readValues: ReadValues;
}

export interface Receipt {
  readonly response: ExportResponse;
  readonly stored: Stored;
  readonly collision: Collision | undefined;
}

export class OtlpReceiver {
  readonly #settings: () => OtlpSettings;
  readonly #writers: ConcurrentWriters;
  readonly #zeros: StartZeros;

  constructor({ clock, settings, acceptsTime, readSamples, readValues }: OtlpReceiverOptions) {
    this.#settings = settings;
    this.#writers = new ConcurrentWriters(clock, readValues);
    this.#zeros = new StartZeros(acceptsTime, readSamples);
  }

  /** @throws {Fault} that of `write`, or the first refusal if no sample is stored. */
  async receive(
    decoded: ExportRequest,
    write: (request: SampleRequest) => Promise<Stored>,
  ): Promise<Receipt> {
    const { promotedKeys, histogramLimits } = this.#settings();
    const translateWithout = (omitted?: ReadonlySet<string>): TranslatedRequest =>
      translate(decoded, promotedKeys, {
        histogramLimits,
        needsZero: (total) => this.#zeros.isDue(total) && !omitted?.has(formatStart(total)),
      });
    const draft = translateWithout();
    const preceded = await this.#zeros.findPreceded(draft.starts);
    const request = preceded.size === 0 ? draft : translateWithout(preceded);
    const stored = await write(request);
    const isAccepted = sumOutcomes(stored).firstFault === undefined;
    if (isAccepted) this.#zeros.commit(draft.starts);
    const collision = await this.#writers.find(request.totals, isAccepted);
    return { response: responseOf(request, stored, collision?.detail), stored, collision };
  }
}
