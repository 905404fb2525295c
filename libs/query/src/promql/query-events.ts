/** The stream of the rpc `MonitorService.Query`: heartbeats while the query runs, then its result. */
import type { QueryEvent, QueryRequest } from '@ringwatch/contracts';
import { sleep, type Clock } from '@ringwatch/kernel';
import type { QueryThread } from '../thread/query-thread.ts';

const HEARTBEAT_MS = 1_000;
const NO_DATA = Buffer.alloc(0);

export async function* queryEvents(
  thread: Pick<QueryThread, 'run'>,
  request: QueryRequest,
  clock: Clock,
  signal: AbortSignal,
): AsyncGenerator<QueryEvent> {
  const settled = new AbortController();
  const running = thread.run('prometheus', request, signal);
  const onSettled = (): void => settled.abort();
  running.then(onSettled, onSettled);
  for (;;) {
    await sleep(clock, HEARTBEAT_MS, settled.signal);
    if (settled.signal.aborted) break;
    yield { data: NO_DATA };
  }
  const { data, end } = await running;
  for (const [i, piece] of data.entries())
    yield {
      data: Buffer.from(piece.buffer, piece.byteOffset, piece.length),
      ...(i === data.length - 1 && { end }),
    };
  if (data.length === 0) yield { data: NO_DATA, end };
}
