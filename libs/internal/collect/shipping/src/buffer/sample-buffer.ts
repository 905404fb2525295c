/** The disk queue of unacknowledged samples. A record is a deflated sample batch that fits one message. */
import { constants, deflateRawSync, inflateRawSync } from 'node:zlib';
import { decodeSampleBatch, encodeSampleBatch, splitSamples } from '@ringwatch/samples';
import type { Scrape } from '@ringwatch/scrape';
import { SegmentQueue, type SegmentFormat, type SegmentQueueOptions } from './segment-queue.ts';
import type { TakenRecords } from './segment-queue.ts';

/** Small records are sent together, up to these limits. The bytes are counted after compression. */
const TAKE_SAMPLES_MAX = 5_000;
const TAKE_BYTES_MAX = 128 * 1024;

const SAMPLE_SEGMENTS: SegmentFormat<Buffer> = {
  magic: 'RWSMP\0\0',
  version: 1,
  noun: 'samples',
  codecOf: () => ({
    encode: (batch) => deflateRawSync(batch, { level: constants.Z_BEST_SPEED }),
    decode: (payload) => inflateRawSync(payload),
  }),
};

export class SampleBuffer extends SegmentQueue<Buffer> {
  /** Recovers existing segments. @throws {Fault} `failed_precondition` for an unsupported format version. */
  constructor(options: SegmentQueueOptions) {
    super(SAMPLE_SEGMENTS, options);
  }

  /** @throws the disk error. */
  append({ hosts, metadata }: Scrape): void {
    for (const portion of splitSamples(hosts, metadata))
      this.appendRecord(
        encodeSampleBatch(portion.hosts, portion.metadata),
        portion.hosts.reduce((sum, { size }) => sum + size, 0),
      );
  }

  /** Returns the oldest waiting samples as few encoded batches, or undefined if none is waiting. */
  take(): TakenRecords<Buffer> | undefined {
    const taken = this.takeRecords(TAKE_SAMPLES_MAX, TAKE_BYTES_MAX);
    if (taken === undefined || taken.contents.length === 1) return taken;
    const requests = taken.contents.map((batch) => decodeSampleBatch(batch, { isTrusted: true }));
    const portions = splitSamples(
      requests.flatMap(({ batch }) => batch.hosts),
      requests.flatMap(({ metadata }) => metadata),
    );
    return { ...taken, contents: portions.map(({ hosts, metadata }) => encodeSampleBatch(hosts, metadata)) };
  }
}
