/** The client of reads without routing, with which tests keep their server side working. */
import type { PartitionReader, Read, ReadContext, ReadKind, Reads } from '../partition-reader.ts';
import { messagesOf, type ReadCall } from '../read-frames.ts';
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
