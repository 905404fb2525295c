/**
 * The events of one partition, from this broker's replica or relayed from another broker's.
 *
 * 1. All replicas have the same log indexes, so the feed resumes at its cursor when a replica fails or moves.
 *    It has no gaps and no duplicates, or else a reset.
 * 2. A relay is one `PeerService.Relay` stream, which is read only at the subscriber's pace.
 * 3. While no replica is reachable, the feed yields heartbeats and retries every second.
 * 4. A replica that lags or knows no leader serves a reset, and then counts as unreachable. A broker that
 *    uses no relay keeps reading it. It names a lag at once, and a missing leader after LEADERLESS_GRACE_MS.
 * 5. Samples are selected by the broker that has the replica. A peer that cannot do so counts as unreachable.
 */
import type { Applied, Cursor, RelayRequest, SampleFilter, SubscribeEvent } from '@ringwatch/contracts';
import { Fault, sleep, type Clock } from '@ringwatch/kernel';
import { decodeBlock, LIMITS_CEILING, SchemaTable, type Report } from '@ringwatch/metrics';
import type { FeedCursor, FeedEvent, ReplicaReader, SampleSelection } from '@ringwatch/replica';
import type { ReplicaAddress } from '../../port/routing/replica-choice.ts';
import { untilSilent } from '../../port/routing/silence.ts';
import { compileSelection } from './sample-selection.ts';

export const FROM_RESET: FeedCursor = { logId: '', fromIndex: 0 };
const RETRY_MS = 1_000;
/** An ordinary election is shorter, and is not reported. */
const LEADERLESS_GRACE_MS = 3_000;
/** A partition is named when its relays fail for this long, which is longer than the timeout of one relay. */
const RELAY_GRACE_MS = 5_000;

export type PartitionEvent =
  | FeedEvent
  /** As `applied`, for an entry of another broker's replica. */
  | { readonly kind: 'relayed'; readonly index: number; readonly reports: readonly Report[] }
  /** As `idle`, after every replica has failed. */
  | { readonly kind: 'unreachable'; readonly index: number };

export interface LocalFeeds {
  /** Returns undefined unless this broker serves the partition. A snapshot restore replaces the feed. */
  readonly feedOf: (partition: number) => ReplicaReader['feed'] | undefined;
  /** Whether this broker's replica knows no leader. Default: false. */
  readonly isLeaderless?: (partition: number) => boolean;
  /** Whether this broker's replica receives no entries. Each heartbeat calls it. Default: false. */
  readonly isLagging?: (partition: number) => boolean;
  /** Makes the feeds yield these samples instead of reports. */
  readonly selection?: SampleSelection | undefined;
  /** Makes the feeds yield periodic resets instead of entries. */
  readonly onlySnapshots?: boolean | undefined;
}

export interface FeedSource extends LocalFeeds {
  readonly partitionCount: number;
  /** Whether this broker serves every partition. It then uses no relay. */
  readonly servesAll: () => boolean;
  /** Returns the replicas that are fit to serve, the preferred replica first. */
  readonly replicasOf: (partition: number) => readonly ReplicaAddress[];
  /** Calls `PeerService.Relay`. It throws a `Fault` if the call fails, and stops when the signal aborts. */
  readonly relay: (
    address: string,
    cursor: Cursor,
    signal: AbortSignal,
    content?: Omit<RelayRequest, 'cursor'>,
  ) => AsyncIterable<SubscribeEvent>;
  readonly clock: Clock;
}

/** Returns a source whose feeds and relays yield samples. @throws {Fault} as {@link compileSelection}. */
export function sampleSource(source: FeedSource, filter: SampleFilter): FeedSource {
  return {
    ...source,
    selection: compileSelection(filter, source.clock),
    relay: (address, cursor, signal) =>
      skipOpening(source.relay(address, cursor, signal, { samples: filter })),
  };
}

/** Returns a source whose feeds and relays yield periodic resets instead of entries. */
export function snapshotSource(source: FeedSource): FeedSource {
  return {
    ...source,
    onlySnapshots: true,
    relay: (address, cursor, signal) => source.relay(address, cursor, signal, { onlySnapshots: true }),
  };
}

/** The first event of a relay of samples has no position and no data. */
async function* skipOpening(messages: AsyncIterable<SubscribeEvent>): AsyncGenerator<SubscribeEvent> {
  for await (const message of messages) {
    const { event } = message;
    const isOpening = event?.$case === 'idle' && event.value.streamsSamples === true;
    if (!isOpening) yield message;
  }
}

/** Returns the position after an event. */
export function cursorAfter({ logId }: FeedCursor, event: PartitionEvent): FeedCursor {
  if (event.kind !== 'reset') return { logId, fromIndex: event.index + 1 };
  return event.complete ? { logId: event.logId, fromIndex: event.index + 1 } : FROM_RESET;
}

/** Yields this broker's own events, until its replica stops, lags, loses its leader or no longer serves. */
export async function* readLocalFeed(
  { feedOf, isLeaderless = () => false, isLagging = () => false, selection, onlySnapshots }: LocalFeeds,
  partition: number,
  from: FeedCursor,
  signal: AbortSignal,
): AsyncGenerator<FeedEvent> {
  const isCutOff = (): boolean => isLagging(partition) || isLeaderless(partition);
  if (from.fromIndex > 0 && isCutOff()) return;
  let [cursor, feed] = [from, feedOf(partition)];
  while (feed !== undefined && !signal.aborted) {
    const events = onlySnapshots === true ? feed.readSnapshots(signal) : feed.read(cursor, signal, selection);
    for await (const event of events) {
      // A replica that has left its group, or is cut off from it, only idles.
      if (event.kind === 'idle' && (feedOf(partition) === undefined || isCutOff())) return;
      cursor = cursorAfter(cursor, event);
      yield event;
    }
    const next = feedOf(partition);
    feed = next === feed ? undefined : next;
  }
}

/**
 * Yields events until `signal` aborts, or until the partition stops on a broker that serves all partitions.
 * @throws {Fault} `unavailable` if a relay fails during a reset, which a subscriber must then start over.
 */
export async function* readPartitionFeed(
  source: FeedSource,
  partition: number,
  from: FeedCursor,
  signal: AbortSignal,
): AsyncGenerator<PartitionEvent> {
  let cursor = from;
  /** The peers that have failed since the last event. */
  const failed = new Set<string>();
  let lastEventMs = source.clock.monotonicMs();
  const local: LocalFeeds = {
    feedOf: source.feedOf,
    selection: source.selection,
    onlySnapshots: source.onlySnapshots,
    // A broker that uses no relay has no better source than its own replica.
    isLeaderless: (at) => source.isLeaderless?.(at) === true && !source.servesAll(),
    isLagging: (at) => source.isLagging?.(at) === true && !source.servesAll(),
  };
  while (!signal.aborted) {
    const events = readLocalFeed(local, partition, cursor, signal);
    for await (const event of markStalled(events, source, partition)) {
      cursor = cursorAfter(cursor, event);
      yield event;
      lastEventMs = source.clock.monotonicMs();
    }
    if (signal.aborted || source.servesAll()) return;
    const peer = source.replicasOf(partition).find(({ id, isLocal }) => !isLocal && !failed.has(id));
    if (peer === undefined || source.clock.monotonicMs() - lastEventMs >= RELAY_GRACE_MS) {
      yield { kind: 'unreachable', index: cursor.fromIndex - 1 };
      lastEventMs = source.clock.monotonicMs();
    }
    if (peer === undefined) {
      await sleep(source.clock, RETRY_MS, signal);
      failed.clear();
      continue;
    }
    for await (const event of readRelay(source, peer.address, { ...cursor, partition }, signal)) {
      failed.clear();
      cursor = cursorAfter(cursor, event);
      yield event;
      lastEventMs = source.clock.monotonicMs();
    }
    failed.add(peer.id);
  }
}

/** Turns the heartbeats of a replica that lags, or has long had no leader, into `unreachable` events. */
async function* markStalled(
  events: AsyncIterable<FeedEvent>,
  { isLeaderless, isLagging = () => false, clock }: FeedSource,
  partition: number,
): AsyncGenerator<PartitionEvent> {
  let sinceMs = Infinity;
  for await (const event of events) {
    const nowMs = clock.monotonicMs();
    const isStalled = event.kind === 'idle' && isLeaderless?.(partition) === true;
    sinceMs = isStalled ? Math.min(sinceMs, nowMs) : Infinity;
    const lags = event.kind === 'idle' && isLagging(partition);
    yield lags || nowMs - sinceMs >= LEADERLESS_GRACE_MS
      ? { kind: 'unreachable', index: event.index }
      : event;
  }
}

/** Yields the events of one relay until it ends or fails. The parts of an entry are joined. */
async function* readRelay(
  { relay, clock }: FeedSource,
  address: string,
  from: Cursor,
  signal: AbortSignal,
): AsyncGenerator<PartitionEvent> {
  const schemas = new SchemaTable();
  const reportsIn = ({ block }: { readonly block?: Buffer | undefined }): readonly Report[] =>
    block === undefined ? [] : decodeBlock(block, schemas, LIMITS_CEILING);
  const parts: Applied[] = [];
  let [index, isInReset] = [from.fromIndex - 1, false];
  try {
    for await (const { event } of untilSilent((until) => relay(address, from, until), clock, signal)) {
      if (event?.$case === 'reset') {
        const { logId, complete } = event.value;
        const reports = reportsIn(event.value);
        [index, isInReset] = [event.value.index, !complete];
        yield { kind: 'reset', logId, index, reports, complete };
      } else if (event?.$case === 'applied') {
        parts.push(event.value);
        if (!event.value.complete) continue;
        ({ index } = event.value);
        const entry = parts.splice(0);
        yield event.value.samples === undefined
          ? { kind: 'relayed', index, reports: entry.flatMap(reportsIn) }
          : { kind: 'samples', index, series: entry.flatMap(({ samples }) => samples?.series ?? []) };
      } else if (event?.$case === 'forgotten') {
        ({ index } = event.value);
        yield { kind: 'forgotten', index, hostIds: event.value.hostIds };
      } else if (event?.$case === 'idle' && !isInReset) {
        index = (event.value.cursor?.fromIndex ?? index + 1) - 1;
        yield { kind: 'idle', index };
      }
    }
  } catch (error) {
    if (!signal.aborted && !(error instanceof Fault)) throw error;
  }
  if (!isInReset || signal.aborted) return;
  const detail = `broker ${address} failed during the reset of partition ${from.partition}; subscribe again`;
  throw new Fault('unavailable', detail, { reason: 'reset_interrupted', retryAfterMs: 100 });
}
