/**
 * The read port over another broker, and the server side of it. The transport is the rpc `PeerService.Read`.
 */
import type { ReadFrame, ReadRequest } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { isReadKind } from './local-reader.ts';
import type { PartitionReader, Read, ReadContext, ReadKind, Reads } from './partition-reader.ts';
import { decodeWire, encodeWire } from './wire-format.ts';

/** A quarter of gRPC's message limit. A larger batch is split. */
const FRAME_BYTES_MAX = 1024 * 1024;

/** Calls the rpc. Aborting the signal, or leaving the iteration, cancels the call. */
export type ReadCall = (request: ReadRequest, signal: AbortSignal) => AsyncIterable<ReadFrame>;

export class RemoteReader implements PartitionReader {
  constructor(private readonly call: ReadCall) {}

  async *read<K extends ReadKind>(
    { kind, partitions, request }: Read<K>,
    { signal }: ReadContext,
  ): AsyncGenerator<Reads[K]['batch']> {
    const pieces: Buffer[] = [];
    const wire = { kind, partitions: [...partitions], request: encodeWire(request) };
    for await (const { bytes, last } of this.call(wire, signal)) {
      signal.throwIfAborted();
      pieces.push(bytes);
      if (last) yield decodeWire(Buffer.concat(pieces.splice(0))) as Reads[K]['batch'];
    }
  }
}

/**
 * Serves a read of another broker from `reader`.
 * @throws {Fault} `unimplemented` for an unknown kind, `invalid_argument` for a partition that does not
 *   exist.
 */
export async function* serveRead(
  reader: PartitionReader,
  partitionCount: number,
  { kind, partitions, request }: ReadRequest,
  signal: AbortSignal,
): AsyncGenerator<ReadFrame> {
  if (kind === '') throw new Fault('invalid_argument', 'the read has no kind; set `kind`');
  if (!isReadKind(kind))
    throw new Fault(
      'unimplemented',
      `this broker has no read of the kind ${JSON.stringify(kind)}; upgrade it`,
    );
  const invalid = partitions.find((partition) => partition >= partitionCount);
  if (invalid !== undefined)
    throw new Fault(
      'invalid_argument',
      `cannot read partition ${invalid}: the cluster has ${partitionCount}`,
    );
  let sentBytes = 0;
  const read = { kind, partitions, request: decodeWire(request) } as Read;
  for await (const batch of reader.read(read, { signal, work: () => sentBytes / 8 })) {
    const bytes = encodeWire(batch);
    sentBytes += bytes.length;
    for (let at = 0; at < bytes.length; at += FRAME_BYTES_MAX)
      yield { bytes: bytes.subarray(at, at + FRAME_BYTES_MAX), last: at + FRAME_BYTES_MAX >= bytes.length };
  }
}
