/** Handles a decoded export request: translates it, writes it, and builds the response with its warnings. */
import type { Clock } from '@ringwatch/kernel';
import type { HistogramLimits, SampleRequest } from '@ringwatch/samples';
import { ConcurrentWriters, type ReadValues } from './concurrent-writers.ts';
import type { ExportRequest } from './messages.ts';
import { ResourceCollisions, type Collision } from './resource-collisions.ts';
import { responseOf, sumOutcomes, type ExportResponse, type Stored } from './response.ts';
import { StartZeros, type AcceptsTime } from './start-zeros.ts';
import { translate } from './translate.ts';

export interface OtlpSettings {
  readonly promotedKeys?: readonly string[] | undefined;
  readonly histogramLimits: HistogramLimits;
  readonly countsFromStart: boolean;
  readonly keepsAttributes: boolean;
}

export interface OtlpReceiverOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  /** Called for each request. */
  readonly settings: () => OtlpSettings;
  readonly acceptsTime: AcceptsTime;
  readonly readValues: ReadValues;
}

export interface Receipt {
  readonly response: ExportResponse;
  readonly stored: Stored;
  readonly collision: Collision | undefined;
}

export class OtlpReceiver {
  readonly #settings: () => OtlpSettings;
  readonly #resources: ResourceCollisions;
  readonly #writers: ConcurrentWriters;
  readonly #zeros: StartZeros;

  constructor({ clock, settings, acceptsTime, readValues }: OtlpReceiverOptions) {
    this.#settings = settings;
    this.#resources = new ResourceCollisions(clock);
    this.#writers = new ConcurrentWriters(clock, readValues);
    this.#zeros = new StartZeros(acceptsTime);
  }

  /** @throws {Fault} that of `write`, or the first refusal if no sample is stored. */
  async receive(
    decoded: ExportRequest,
    write: (request: SampleRequest) => Promise<Stored>,
  ): Promise<Receipt> {
    const { promotedKeys, histogramLimits, countsFromStart, keepsAttributes } = this.#settings();
    const zeros = countsFromStart ? this.#zeros.forRequest() : undefined;
    const request = translate(decoded, promotedKeys, { histogramLimits, keepsAttributes, zeros });
    const stored = await write(request);
    const isAccepted = sumOutcomes(stored).firstFault === undefined;
    if (isAccepted) zeros?.commit();
    // Distinct resources have distinct start times too, and their message is more specific.
    let collision = this.#resources.find(request.resources, isAccepted);
    collision ??= await this.#writers.find(request.totals, isAccepted);
    const warnings = [collision?.detail, request.warning].filter((warning) => warning !== undefined);
    const response = responseOf(request, stored, warnings.length > 0 ? warnings.join('; ') : undefined);
    return { response, stored, collision };
  }
}
