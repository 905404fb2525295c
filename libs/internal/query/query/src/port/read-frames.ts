/** The frames of the rpc `PeerService.Read`, which carries reads between brokers. */
import type { ReadFrame, ReadRequest } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { isReadKind, type Read } from './partition-reader.ts';
import { decodeWire, encodeWire } from './wire-format.ts';

/** A larger batch is split. grpc-js reads 16 frames ahead, so this also bounds the memory of a call. */
const FRAME_BYTES_MAX = 256 * 1024;

/** Calls the rpc. Aborting the signal, or leaving the iteration, cancels the call. */
export type ReadCall = (request: ReadRequest, signal: AbortSignal) => AsyncIterable<ReadFrame>;

/**
 * @throws {Fault} `unimplemented` for an unknown kind, `invalid_argument` for a partition that does not
 *   exist.
 */
export function checkedRead({ kind, partitions, request }: ReadRequest, partitionCount: number): Read {
  if (kind === '') throw new Fault('invalid_argument', 'the read has no kind; set `kind`');
  if (!isReadKind(kind))
    throw new Fault('unimplemented', `this broker has no read of the kind ${JSON.stringify(kind)}`);
  const invalid = partitions.find((partition) => partition >= partitionCount);
  if (invalid !== undefined)
    throw new Fault(
      'invalid_argument',
      `cannot read partition ${invalid}: the cluster has ${partitionCount}`,
    );
  return { kind, partitions, request: decodeWire(request) } as Read;
}

/** Encodes messages as frames. `work` returns the work of the read so far, estimated from its bytes. */
export async function* framesOf(
  produce: (work: () => number) => AsyncIterable<object>,
): AsyncGenerator<ReadFrame> {
  let sentBytes = 0;
  for await (const message of produce(() => sentBytes / 8)) {
    const bytes = encodeWire(message);
    sentBytes += bytes.length;
    for (let at = 0; at < bytes.length; at += FRAME_BYTES_MAX)
      yield { bytes: bytes.subarray(at, at + FRAME_BYTES_MAX), last: at + FRAME_BYTES_MAX >= bytes.length };
  }
}

export async function* messagesOf(
  frames: AsyncIterable<ReadFrame>,
  signal: AbortSignal,
): AsyncGenerator<object> {
  const pieces: Buffer[] = [];
  for await (const { bytes, last } of frames) {
    signal.throwIfAborted();
    pieces.push(bytes);
    if (last) yield decodeWire(Buffer.concat(pieces.splice(0))) as object;
  }
}
