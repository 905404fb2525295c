/** A routed read at another broker, and the server side of it. The transport is `PeerService.Read`. */
import type { ReadFrame, ReadRequest } from '@ringwatch/contracts';
import { Fault, type Clock } from '@ringwatch/kernel';
import { withHeartbeats } from '../../runtime/heartbeats.ts';
import type { ReadContext, ReadKind } from '../partition-reader.ts';
import { checkedRead, framesOf, messagesOf, type ReadCall } from '../read-frames.ts';
import type { ReplicaSource, RoutedRead, SourceMessage } from '../replica-source.ts';
import { decodeWire, encodeWire } from '../wire-format.ts';
import { untilSilent } from './silence.ts';

/** The last message. A stream that ends without it is truncated. */
const END = { isEnd: true } as const;
export const HEARTBEAT: ReadFrame = { bytes: Buffer.alloc(0), last: false };

export class PeerSource implements ReplicaSource {
  constructor(
    private readonly call: ReadCall,
    private readonly clock: Clock,
  ) {}

  async *serve<K extends ReadKind>(
    { kind, partitions, request, lastResortGaps }: RoutedRead<K>,
    { signal }: ReadContext,
  ): AsyncGenerator<SourceMessage<K>> {
    const routing = encodeWire({ lastResortGaps });
    const wire = { kind, partitions: [...partitions], request: encodeWire(request), routing };
    const frames = untilSilent((until) => this.call(wire, until), this.clock, signal);
    let hasEnded = false;
    // The loop outlasts the last message, because leaving it would reset the HTTP/2 stream.
    for await (const message of messagesOf(frames, signal)) {
      hasEnded = 'isEnd' in message;
      if (!hasEnded) yield message as SourceMessage<K>;
    }
    if (!hasEnded) throw new Fault('unavailable', 'the broker ended a read before its last batch');
  }
}

/** Serves `PeerService.Read`. @throws {Fault} as {@link checkedRead}. */
export function servePeerRead(
  { local, partitionCount, clock }: { local: ReplicaSource; partitionCount: number; clock: Clock },
  wire: ReadRequest,
  signal: AbortSignal,
): AsyncGenerator<ReadFrame> {
  const frames = framesOf(async function* (work) {
    const { lastResortGaps } = (
      wire.routing === undefined ? {} : decodeWire(wire.routing)
    ) as Partial<RoutedRead>;
    yield* local.serve({ ...checkedRead(wire, partitionCount), lastResortGaps }, { signal, work });
    yield END;
  });
  return withHeartbeats(frames, HEARTBEAT, clock);
}
