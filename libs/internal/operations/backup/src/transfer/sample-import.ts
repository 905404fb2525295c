/**
 * Sends the sample lines of an import in batches. Each batch waits for the previous one's acknowledgement.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { PushedSamples } from '@ringwatch/broker-client/internal';
import { Fault } from '@ringwatch/kernel';
import { addSampleLine, encodeSampleBatch, SampleBatch, splitSamples } from '@ringwatch/samples';

export interface SampleImportOptions {
  /** Resolves when the brokers have stored or refused each sample of an encoded batch. */
  readonly push: (batch: Buffer) => Promise<PushedSamples>;
  /** Maximum lines per second. */
  readonly rate: number;
  /** A batch reports only its first fault, with the number of all its refused samples. */
  readonly onRefused: (fault: Fault, line: number | undefined, count: number) => void;
}

const BATCH_SAMPLES = 20_000;

export class SampleImport {
  /** Includes samples that were already stored. Undefined until the first line. */
  accepted: number | undefined;
  #batch = new SampleBatch();
  #pending = { lines: 0, samples: 0 };

  constructor(private readonly options: SampleImportOptions) {}

  /** @param line the position of `json` in its file, for errors. */
  async add(json: Parameters<typeof addSampleLine>[1], line: number | undefined): Promise<void> {
    this.accepted ??= 0;
    try {
      this.#pending.samples += addSampleLine(this.#batch, json);
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      this.options.onRefused(error, line, 1);
    }
    if (++this.#pending.lines >= this.options.rate || this.#pending.samples >= BATCH_SAMPLES)
      await this.flush();
  }

  async flush(): Promise<void> {
    const [{ hosts }, { lines }] = [this.#batch, this.#pending];
    if (lines === 0) return;
    [this.#batch, this.#pending] = [new SampleBatch(), { lines: 0, samples: 0 }];
    await Promise.all([this.#send(hosts), delay((lines * 1_000) / this.options.rate)]);
  }

  async #send(hosts: SampleBatch['hosts']): Promise<void> {
    for (const portion of splitSamples(hosts, [])) {
      const { written, refused, firstFault } = await this.options.push(encodeSampleBatch(portion.hosts, []));
      this.accepted = (this.accepted ?? 0) + written;
      if (firstFault !== undefined) this.options.onRefused(firstFault, undefined, refused);
    }
  }
}
