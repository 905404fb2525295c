/**
 * The client of the rpc `MonitorService.StreamMetrics`.
 *
 * 1. Each call has its own connection, so an unread stream cannot delay other queries.
 * 2. grpc-js reads at most 16 messages ahead of the consumer. HTTP/2 flow control then stops the broker.
 * 3. After a retryable fault, the stream resumes behind its last report, without gaps or duplicates.
 * 4. So does a stream whose broker is behind or cannot reach a partition, up to DETOURS_MAX times.
 */
import type { ChannelCredentials } from '@grpc/grpc-js';
import {
  MonitorServiceClient,
  type Completeness,
  type StreamMetricsEvent,
  type StreamMetricsRequest,
} from '@ringwatch/contracts';
import { Fault, randomBelow, sleep, startWatchdog, type Clock, type Random } from '@ringwatch/kernel';
import { causeOfGap, reportsOfResponse, type Report } from '@ringwatch/metrics';
import type { BreakerState } from './breaker.ts';
import { BROKER_SILENT, cancelledFault } from './broker-link.ts';
import { brokersIn, CHANNEL_OPTIONS, retryDelayMs, type BrokerList } from './channel.ts';
import { faultOfGrpc, isTransportError } from './grpc-fault.ts';

/** The gaps and warnings of a stream so far. */
interface Summary {
  readonly completeness: Completeness;
  readonly warnings: readonly string[];
}

/** The last event of a stream has the kind `end`. */
export type MetricsStreamEvent = Summary &
  ({ readonly kind: 'reports'; readonly reports: readonly Report[] } | { readonly kind: 'end' });

export interface StreamLink {
  readonly brokers: BrokerList;
  readonly credentials: ChannelCredentials;
  readonly createClient:
    | ((address: string, credentials: ChannelCredentials) => MonitorServiceClient)
    | undefined;
  readonly states: () => Readonly<Record<string, BreakerState>>;
  readonly clock: Clock;
  readonly random: Random;
}

type Status = Pick<StreamMetricsEvent, 'completeness' | 'warnings'>;

const DEFAULTS: StreamMetricsRequest = { hostIds: [], labels: {}, metrics: [], range: undefined };
/** Brokers send a heartbeat each second. */
const SILENCE_MS = 5_000;
/** Consecutive calls without a report before the stream fails. With more brokers, each is tried once. */
const ATTEMPTS_MIN = 3;
/** After this many brokers with a gap, all brokers are assumed to have it, and the stream reports it. */
const DETOURS_MAX = 2;

export async function* streamMetrics(
  given: Partial<StreamMetricsRequest>,
  link: StreamLink,
  signal: AbortSignal,
): AsyncGenerator<MetricsStreamEvent> {
  let request = { ...DEFAULTS, ...given };
  const brokers = preferredBrokers(link);
  /** The last status of each call. */
  const statuses: Status[] = [];
  /** The positions in `brokers` that were left because of a gap. */
  const detours = new Set<number>();
  const detoursMax = Math.min(DETOURS_MAX, brokers.length - 1);
  for (let call = 0, failures = 0; ; call++) {
    const position = statuses.length;
    try {
      for await (const event of readEvents(brokers[call % brokers.length] as string, request, link, signal)) {
        const { completeness, warnings } = event;
        const last = event.reports.at(-1);
        if (last === undefined && !event.end) continue;
        const mayDetour = detours.size < detoursMax && !detours.has(call % brokers.length);
        if (mayDetour && isCutOff(completeness)) {
          detours.add(call % brokers.length);
          // This call does not count as a failure, so the stream returns here if all other brokers fail.
          failures = -1;
          throw new Fault('unavailable', 'the broker is cut off from a partition', { reason: 'behind' });
        }
        statuses[position] = { completeness, warnings };
        if (last === undefined) return yield { kind: 'end', ...summaryOf(statuses) };
        request = { ...request, after: { hostId: last.hostId, timestamp: last.timestamp } };
        failures = 0;
        yield { kind: 'reports', reports: reportsOfResponse(event), ...summaryOf(statuses) };
      }
      throw new Fault('unavailable', 'the broker ended the stream before its last event');
    } catch (error) {
      if (signal.aborted) throw cancelledFault(signal);
      // A proxy before one broker may not route the rpc.
      const mayRetry = error instanceof Fault && (error.retryable || error.code === 'unimplemented');
      if (!mayRetry || ++failures >= Math.max(ATTEMPTS_MIN, brokers.length)) throw error;
    }
    if (failures > 0)
      await sleep(link.clock, retryDelayMs(link.random, Math.min(failures, ATTEMPTS_MIN) - 1), signal);
  }
}

/** Whether a response has a gap that another broker may not have. */
function isCutOff(completeness: Completeness | undefined): boolean {
  const causes = (completeness?.missing ?? []).map((gap) => causeOfGap(gap));
  return causes.includes('behind') || causes.includes('unreachable');
}

/** All brokers from a random start. Brokers whose circuit breaker is not closed come last. */
function preferredBrokers({ brokers, states, random }: StreamLink): string[] {
  const all = brokersIn(brokers);
  const start = randomBelow(random, all.length);
  const known = states();
  const rank = (address: string): number => ((known[address] ?? 'closed') === 'closed' ? 0 : 1);
  return [...all.slice(start), ...all.slice(0, start)].sort((a, b) => rank(a) - rank(b));
}

/** Yields the messages of one call. Time that the consumer takes does not count as silence. */
async function* readEvents(
  address: string,
  request: StreamMetricsRequest,
  { createClient, credentials, clock }: StreamLink,
  signal: AbortSignal,
): AsyncGenerator<StreamMetricsEvent> {
  signal.throwIfAborted();
  const client =
    createClient?.(address, credentials) ?? new MonitorServiceClient(address, credentials, CHANNEL_OPTIONS);
  const call = client.streamMetrics(request);
  // Cancellation emits an error, also after the iteration has ended.
  call.on('error', () => undefined);
  const close = (): void => {
    call.cancel();
    call.destroy();
    client.close();
  };
  const onSilence = (): void => {
    const detail = `broker ${address} has not responded for ${SILENCE_MS} ms; check that it is running`;
    call.destroy(new Fault('unavailable', detail, { reason: BROKER_SILENT }));
  };
  signal.addEventListener('abort', close);
  let stopWatchdog = startWatchdog(clock, SILENCE_MS, onSilence);
  try {
    for await (const event of call) {
      stopWatchdog();
      yield event as StreamMetricsEvent;
      stopWatchdog = startWatchdog(clock, SILENCE_MS, onSilence);
    }
  } catch (error) {
    const fault = error instanceof Fault ? error : faultOfGrpc(error, address);
    throw isTransportError(error) ? new Fault('unavailable', fault.detail, { cause: error }) : fault;
  } finally {
    stopWatchdog();
    signal.removeEventListener('abort', close);
    close();
  }
}

function summaryOf(statuses: readonly Status[]): Summary {
  const gaps = statuses.flatMap(({ completeness }) => completeness?.missing ?? []);
  const missing = [...new Map(gaps.map((gap) => [JSON.stringify(gap), gap])).values()];
  const stalenessMs = Math.max(...statuses.map(({ completeness }) => completeness?.stalenessMs ?? 0));
  const warnings = [...new Set(statuses.flatMap((status) => status.warnings?.messages ?? []))];
  return { completeness: { partial: missing.length > 0, missing, stalenessMs }, warnings };
}
