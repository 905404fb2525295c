/** The stream of the rpc `MonitorService.Query`: heartbeats while the query runs, then its result. */
import type { QueryEvent, QueryRequest } from '@ringwatch/contracts';
import type { Clock } from '@ringwatch/kernel';
import type { PrometheusResult } from '../consumers/prometheus/prometheus-query.ts';
import type { QueryThread } from '../thread/query-thread.ts';

const HEARTBEAT_MS = 1_000;
const NO_DATA = Buffer.alloc(0);

export async function* queryEvents(
  thread: Pick<QueryThread, 'run'>,
  request: QueryRequest,
  clock: Clock,
  signal: AbortSignal,
): AsyncGenerator<QueryEvent> {
  const running = thread.run('prometheus', request, signal);
  while (!(await settlesWithin(running, clock, HEARTBEAT_MS))) yield { data: NO_DATA };
  yield* resultEvents(await running);
}

/** The messages that carry a result. The last has its `end`. */
export function resultEvents({ data, end }: PrometheusResult): QueryEvent[] {
  if (data.length === 0) return [{ data: NO_DATA, end }];
  return data.map((piece, i) => ({
    data: Buffer.from(piece.buffer, piece.byteOffset, piece.length),
    end: i === data.length - 1 ? end : undefined,
  }));
}

function settlesWithin(running: Promise<unknown>, clock: Clock, delayMs: number): Promise<boolean> {
  return new Promise((resolve) => {
    const stopTimer = clock.after(delayMs, () => resolve(false));
    const onSettled = (): void => {
      stopTimer();
      resolve(true);
    };
    running.then(onSettled, onSettled);
  });
}
