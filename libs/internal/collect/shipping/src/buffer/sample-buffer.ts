/** The disk queue of unacknowledged samples. A record is a deflated sample batch that fits one message. */
import { constants, deflateRawSync, inflateRawSync } from 'node:zlib';
import { Fault } from '@ringwatch/kernel';
import {
  countListed,
  decodeListedBatch,
  decodeSampleBatch,
  encodeListedBatch,
  listSamples,
  splitListed,
  type KeyList,
  type ListedBatch,
} from '@ringwatch/samples';
import {
  SegmentQueue,
  type PayloadCodec,
  type SegmentFormat,
  type SegmentQueueOptions,
  type TakenRecords,
} from './segment-queue.ts';

/** Small records are sent together, up to these limits. The bytes are counted after compression. */
const TAKE_SAMPLES_MAX = 5_000;
const TAKE_BYTES_MAX = 128 * 1024;
/** The version whose records have the key of every sample. */
const KEYED_VERSION = 1;

/** A key list is in the first record of the segment that uses it. */
class SampleCodec implements PayloadCodec<ListedBatch> {
  definitionBytes = 0;
  readonly #lists = new Map<string, KeyList>();

  constructor(private readonly version: number) {}

  encode(batch: ListedBatch): Uint8Array {
    const bytes = encodeListedBatch(batch, ({ id }) => this.#lists.has(id));
    for (const { list } of batch.groups) {
      if (!this.#lists.has(list.id)) this.definitionBytes += list.packed.length;
      this.#lists.set(list.id, list);
    }
    return deflateRawSync(bytes, { level: constants.Z_BEST_SPEED });
  }

  decode(payload: Buffer): ListedBatch {
    const bytes = inflateRawSync(payload);
    if (this.version === KEYED_VERSION) {
      const { batch, metadata } = decodeSampleBatch(bytes, { isTrusted: true });
      return { groups: batch.hosts.flatMap(listSamples), metadata };
    }
    const batch = decodeListedBatch(bytes, (id) => this.#lists.get(id));
    if (batch === undefined)
      throw new Fault('data_loss', 'the record with the keys of these samples is lost');
    return { ...batch, groups: batch.groups.map((group) => ({ ...group, list: this.#keep(group.list) })) };
  }

  /** Returns one object for each id. The sender remembers the objects that it has sent. */
  #keep(list: KeyList): KeyList {
    const kept = this.#lists.get(list.id) ?? list.detach();
    this.#lists.set(list.id, kept);
    return kept;
  }
}

const SAMPLE_SEGMENTS: SegmentFormat<ListedBatch> = {
  magic: 'RWSMP\0\0',
  version: 2,
  noun: 'samples',
  codecOf: (version) => new SampleCodec(version),
};

export class SampleBuffer extends SegmentQueue<ListedBatch> {
  /** Recovers existing segments. @throws {Fault} `failed_precondition` for an unsupported format version. */
  constructor(options: SegmentQueueOptions) {
    super(SAMPLE_SEGMENTS, options);
  }

  /** @throws the disk error. */
  append(batch: ListedBatch): void {
    for (const portion of splitListed(batch)) this.appendRecord(portion, countListed(portion.groups));
  }

  /** Returns the oldest waiting samples as few batches, or undefined if none is waiting. */
  take(): TakenRecords<ListedBatch> | undefined {
    const taken = this.takeRecords(TAKE_SAMPLES_MAX, TAKE_BYTES_MAX);
    if (taken === undefined || taken.contents.length === 1) return taken;
    const groups = taken.contents.flatMap((batch) => batch.groups);
    const metadata = taken.contents.flatMap((batch) => batch.metadata);
    return { ...taken, contents: splitListed({ groups, metadata }) };
  }
}
