/** Keeps a gateway available for tests of receivers, through a stream from one broker at a time. */
import type { ChannelCredentials } from '@grpc/grpc-js';
import { sleep, type Clock, type Random } from '@ringwatch/kernel';
import { brokersIn, retryDelayMs, type BrokerList } from './channel.ts';
import type { CallObserver, Connect, MonitorConnection, MonitorMethod } from './monitor-connection.ts';

export interface TestWatchOptions {
  readonly brokers: BrokerList;
  readonly credentials: ChannelCredentials;
  /** Its connections must serve the methods of `AlertService`. */
  readonly connect: Connect;
  readonly tester: { readonly process: string; test(name: string, signal: AbortSignal): Promise<object> };
  readonly clock: Clock;
  readonly random: Random;
  readonly signal: AbortSignal;
}

const WATCH = 'watchReceiverTests' as MonitorMethod;
const REPORT = 'reportReceiverTest' as MonitorMethod;
/** A stream that lasts this long resets the backoff. */
const STABLE_MS = 5_000;
/** The broker announces a report that it does not receive. */
const IGNORE: CallObserver = { next: () => undefined, error: () => undefined, complete: () => undefined };

/** Resolves when the signal aborts. */
export async function watchReceiverTests(options: TestWatchOptions): Promise<void> {
  const { connect, credentials, clock, random, signal } = options;
  let failures = 0;
  for (let turn = 0; !signal.aborted; turn++) {
    const brokers = brokersIn(options.brokers);
    const connection = connect(brokers[turn % brokers.length] as string, credentials);
    const startMs = clock.monotonicMs();
    await serveTests(connection, options);
    connection.close();
    failures = clock.monotonicMs() - startMs < STABLE_MS ? failures + 1 : 0;
    await sleep(clock, retryDelayMs(random, failures), signal);
  }
}

/** Resolves when the stream has ended. */
async function serveTests(
  connection: MonitorConnection,
  { tester, signal }: TestWatchOptions,
): Promise<void> {
  const ended = new AbortController();
  const end = (): void => ended.abort();
  const done = new Promise((resolve) => ended.signal.addEventListener('abort', resolve));
  const runTest = async (message: unknown): Promise<void> => {
    const { id, name } = message as { readonly id: number; readonly name: string };
    const test = await tester.test(name, ended.signal);
    if (!ended.signal.aborted) connection.call(REPORT, { id, test }, {}, IGNORE);
  };
  const observer: CallObserver = { next: (message) => void runTest(message), error: end, complete: end };
  const cancel = connection.call(WATCH, { process: tester.process }, {}, observer);
  signal.addEventListener('abort', end);
  await done;
  signal.removeEventListener('abort', end);
  cancel();
}
