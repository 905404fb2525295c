/** A read without routing, and its server side. Earlier releases accept it; this broker never sends it. */
import type { ReadFrame, ReadRequest } from '@ringwatch/contracts';
import type { PartitionReader, Read, ReadContext, ReadKind, Reads } from '../partition-reader.ts';
import { checkedRead, framesOf, messagesOf, type ReadCall } from '../read-frames.ts';
import { encodeWire } from '../wire-format.ts';

/** Reads from one broker, which must serve all requested partitions. */
export class RemoteReader implements PartitionReader {
  constructor(private readonly call: ReadCall) {}

  read<K extends ReadKind>(
    { kind, partitions, request }: Read<K>,
    { signal }: ReadContext,
  ): AsyncGenerator<Reads[K]['batch']> {
    const frames = this.call({ kind, partitions: [...partitions], request: encodeWire(request) }, signal);
    return messagesOf(frames, signal) as AsyncGenerator<Reads[K]['batch']>;
  }
}

/**
 * Serves a read of another broker from `reader`.
 * @throws {Fault} as {@link checkedRead}.
 */
export function serveRead(
  reader: PartitionReader,
  partitionCount: number,
  wire: ReadRequest,
  signal: AbortSignal,
): AsyncGenerator<ReadFrame> {
  return framesOf((work) => reader.read(checkedRead(wire, partitionCount), { signal, work }));
}
