/** The transport of `PeerService.ReadHistory`. A page is sent in frames, because one piece may be large. */
import { faultOfGrpc } from '@ringwatch/broker-client';
import { HistoryPage, type HistoryRequest, type ReadFrame } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import type { PeerChannels } from '../routing/peer-channels.ts';

/** Requests a page from the broker at a gRPC `host:port`. */
export type HistoryCall = (
  address: string,
  request: HistoryRequest,
  signal: AbortSignal,
) => Promise<HistoryPage>;

const FRAME_BYTES = 1024 * 1024;
const TIMEOUT_MS = 30_000;

export function* framesOf(page: HistoryPage): Generator<ReadFrame, void, undefined> {
  const encoded = HistoryPage.encode(page).finish();
  const bytes = Buffer.from(encoded.buffer, encoded.byteOffset, encoded.length);
  for (let at = 0; at === 0 || at < bytes.length; at += FRAME_BYTES)
    yield { bytes: bytes.subarray(at, at + FRAME_BYTES), last: at + FRAME_BYTES >= bytes.length };
}

export function historyCallOver(channels: Pick<PeerChannels, 'clientOf'>): HistoryCall {
  return async (address, request, signal) => {
    signal.throwIfAborted();
    const deadline = systemClock.nowMs() + TIMEOUT_MS;
    const call = channels.clientOf(address).readHistory(request, { deadline });
    const cancel = (): void => call.cancel();
    call.on('error', () => undefined);
    signal.addEventListener('abort', cancel);
    const frames: ReadFrame[] = [];
    try {
      for await (const frame of call as AsyncIterable<ReadFrame>) frames.push(frame);
    } catch (error) {
      throw faultOfGrpc(error, address);
    } finally {
      signal.removeEventListener('abort', cancel);
    }
    if (frames.at(-1)?.last !== true)
      throw new Fault('unavailable', `${address} ended a page of history early`);
    return HistoryPage.decode(Buffer.concat(frames.map(({ bytes }) => bytes)));
  };
}
