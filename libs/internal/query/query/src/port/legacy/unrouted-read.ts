/** Serves a read without routing. Earlier releases define it, and this broker never sends it. */
import type { ReadFrame, ReadRequest } from '@ringwatch/contracts';
import type { PartitionReader } from '../partition-reader.ts';
import { checkedRead, framesOf } from '../read-frames.ts';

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
