/** The disk queue of unacknowledged reports. segment-queue.ts states its guarantees. */
import { decodeBlock, encodeBlock, LIMITS_CEILING, SchemaTable, type Report } from '@ringwatch/metrics';
import { decodeBatchPayload } from './batch-payload.ts';
import {
  SegmentQueue,
  type SegmentFormat,
  type SegmentQueueOptions,
  type TakenRecords,
} from './segment-queue.ts';

export type DiskBufferOptions = SegmentQueueOptions;

/** Reports handed out for sending. Call `done` when their outcome is known, so that they can be deleted. */
export interface BufferedBatch extends Pick<TakenRecords<unknown>, 'done' | 'hold' | 'isLastAttempt'> {
  readonly reports: readonly Report[];
}

/** The version whose payload is a protobuf `Batch`. */
const BATCH_VERSION = 1;
/** Keeps a batch, including its schema keys, well below the 4 MiB message limit. */
const TAKE_BYTES_MAX = 1024 * 1024;

/** The keys of a schema are in the first record of the segment that uses it. */
const REPORT_SEGMENTS: SegmentFormat<readonly Report[]> = {
  magic: 'RWBUF\0\0',
  version: 2,
  noun: 'reports',
  codecOf(version) {
    const [read, written] = [new SchemaTable(), new Set<string>()];
    return {
      encode(reports) {
        const block = encodeBlock(reports, (hash) => written.has(hash));
        for (const { schema } of reports) written.add(schema.hash);
        return block;
      },
      decode: (payload) =>
        version === BATCH_VERSION
          ? decodeBatchPayload(payload, read)
          : decodeBlock(payload, read, LIMITS_CEILING),
    };
  },
};

export class DiskBuffer extends SegmentQueue<readonly Report[]> {
  /** Recovers existing segments. @throws {Fault} `failed_precondition` for an unsupported format version. */
  constructor(options: DiskBufferOptions) {
    super(REPORT_SEGMENTS, options);
  }

  /** Appends the reports of one measurement. @throws the disk error; a partial record is never read back. */
  append(reports: readonly Report[]): void {
    this.appendRecord(reports, reports.length);
  }

  /** Returns the reports of the oldest waiting records, or undefined if none is waiting. */
  take(reportsMax: number, bytesMax = TAKE_BYTES_MAX): BufferedBatch | undefined {
    const taken = this.takeRecords(reportsMax, bytesMax);
    return (
      taken && {
        reports: taken.contents.flat(),
        done: taken.done,
        hold: taken.hold,
        isLastAttempt: taken.isLastAttempt,
      }
    );
  }
}
