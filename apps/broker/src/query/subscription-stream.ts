/**
 * One gateway's subscription: the events of all partitions on one stream, with backpressure. A slow reader
 * delays only its own cursors. If a cursor falls behind the retained log, its partition gets a reset.
 */
import { once } from 'node:events';
import type { ServerWritableStream } from '@grpc/grpc-js';
import type { Partitions } from '@ringwatch/cluster-node';
import type { Applied, Cursor, SubscribeEvent, SubscribeRequest } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import {
  encodeBlock,
  keyBytesOf,
  PAGE_BYTES_MAX,
  toWire,
  wirePages,
  type Report,
  type Schema,
} from '@ringwatch/metrics';
import {
  blockOf,
  IDLE_MS,
  reportsOf,
  type FeedCursor,
  type FeedEvent,
  type Replica,
  type RetainedEntry,
} from '@ringwatch/replica';
import { FROM_RESET, readMergedFeed } from './merged-feed.ts';

/** Limit on concurrent subscriptions. Each may buffer one or two unread messages. */
const SUBSCRIPTIONS_MAX = 64;

/** Counts the subscriptions of one broker. */
export class SubscriptionLimit {
  #open = 0;

  /**
   * Runs `serve` in a subscription slot.
   * @throws {Fault} `resource_exhausted` / `too_many_subscriptions`.
   */
  async hold(serve: () => Promise<void>): Promise<void> {
    if (this.#open >= SUBSCRIPTIONS_MAX) {
      const detail = `this broker has reached its limit of ${SUBSCRIPTIONS_MAX} subscriptions`;
      throw new Fault('resource_exhausted', detail, {
        reason: 'too_many_subscriptions',
        retryAfterMs: 5_000,
      });
    }
    this.#open++;
    try {
      await serve();
    } finally {
      this.#open--;
    }
  }
}

export interface SubscriptionSource {
  readonly partitions: Partitions;
  /** Returns the port of this broker's HTTP listener, for display; 0 before it listens. */
  readonly httpPort: () => number;
}

/**
 * Serves until the client disconnects.
 * @throws {Fault} `unavailable` / `draining` on shutdown.
 */
export async function serveSubscription(
  { cursors, blocks }: SubscribeRequest,
  call: ServerWritableStream<SubscribeRequest, SubscribeEvent>,
  { partitions, httpPort }: SubscriptionSource,
  draining: AbortSignal,
): Promise<void> {
  const gone = new AbortController();
  call.once('cancelled', () => gone.abort());
  const signal = AbortSignal.any([gone.signal, draining]);
  const sent = new SentSchemas();
  let drained = Promise.resolve();
  let lastMs = 0;
  const write = async (messages: Iterator<SubscribeEvent>): Promise<void> => {
    for (;;) {
      // All partitions wait for the same drain event, then continue one at a time.
      for (let before = drained; ; before = drained) {
        await before;
        if (before === drained) break;
      }
      if (signal.aborted) return;
      // Encode just before sending, so that any schema keys that the message omits were already sent.
      const next = messages.next();
      if (next.done === true) return;
      lastMs = performance.now();
      if (!call.write(next.value)) drained = once(call, 'drain', { signal }).then(noop, noop);
    }
  };
  const serve = async (partition: number): Promise<void> => {
    let cursor: FeedCursor = cursors.find((one) => one.partition === partition) ?? FROM_RESET;
    const resetFields = { partition, partitions: partitions.count, httpPort: httpPort() };
    let replica: Replica | undefined;
    // Installing a snapshot replaces the replica and ends the previous replica's feed.
    while (!signal.aborted && replica !== partitions.replicas[partition]) {
      // A stopped partition sends the events that it has, and the other partitions continue.
      replica = partitions.replicas[partition] as Replica;
      for await (const event of replica.feed.read(cursor, signal)) {
        const next = { partition, logId: partitions.clusterId, fromIndex: event.index + 1 };
        if (event.kind !== 'idle') await write(messagesOf(event, sent, resetFields, blocks));
        else if (blocks && next.fromIndex > cursor.fromIndex) await write([idleAt(next)].values());
        else if (performance.now() - lastMs >= IDLE_MS) await write([IDLE].values());
        cursor = next;
      }
    }
  };
  const serveMerged = async (): Promise<void> => {
    const resetFields = { partition: 0, partitions: 1, httpPort: httpPort() };
    for await (const event of readMergedFeed(partitions, signal)) {
      const idle = { $case: 'idle', value: { index: event.index } } as const;
      if (event.kind !== 'idle') await write(messagesOf(event, sent, resetFields, blocks));
      else if (performance.now() - lastMs >= IDLE_MS) await write([{ event: idle }].values());
    }
  };
  // Clients of release 529322a send this request, and expect every reset to cover all hosts.
  if (cursors.length === 0 && !blocks) await serveMerged();
  else await Promise.all(Array.from({ length: partitions.count }, (_, partition) => serve(partition)));
  if (draining.aborted)
    throw new Fault('unavailable', 'this broker is stopping', { reason: 'draining', retryAfterMs: 100 });
}

const IDLE: SubscribeEvent = { event: { $case: 'idle', value: {} } };
const idleAt = (cursor: Cursor): SubscribeEvent => ({ event: { $case: 'idle', value: { cursor } } });
const noop = (): void => undefined;

/** The fields of a reset event other than its reports. */
interface ResetFields {
  readonly partition: number;
  readonly partitions: number;
  readonly httpPort: number;
}

/** The reports of an event: as messages, or as a block if the subscriber requested blocks. */
type Contents = Pick<Applied, 'schemas' | 'reports' | 'block'>;

/** Splits an event into messages that fit the transport. Only the last message is marked complete. */
function* messagesOf(
  event: Exclude<FeedEvent, { kind: 'idle' }>,
  sent: SentSchemas,
  resetFields: ResetFields,
  blocks: boolean,
): Generator<SubscribeEvent> {
  const { kind, index } = event;
  const { partition } = resetFields;
  if (kind === 'forgotten') {
    yield { event: { $case: 'forgotten', value: { partition, index, hostIds: [...event.hostIds] } } };
    return;
  }
  if (kind === 'applied' && blocks && fitsMessage(event.entry)) {
    // Schemas that only duplicates use are not in the block, so they must not be marked as sent.
    const named = new Set<string>();
    const knows = (hash: string): boolean => {
      named.add(hash);
      return sent.hashes.has(hash);
    };
    const block = blockOf(event.entry, knows);
    for (const schema of event.entry.schemas) if (named.has(schema.hash)) sent.add(schema);
    const value = { partition, index, schemas: [], reports: [], block, complete: true };
    yield { event: { $case: 'applied', value } };
    return;
  }
  const reports = kind === 'applied' ? reportsOf(event.entry) : event.reports;
  const pages = reports.length === 0 ? [[]] : [...wirePages(reports, sent.hashes)];
  for (const [i, page] of pages.entries()) {
    const contents = contentsOf(page, sent, blocks);
    const last = i === pages.length - 1;
    if (kind === 'applied') {
      yield { event: { $case: 'applied', value: { partition, index, ...contents, complete: last } } };
    } else {
      const { logId, complete } = event;
      const value = { ...resetFields, logId, index, ...contents, complete: complete && last };
      yield { event: { $case: 'reset', value } };
    }
  }
}

function contentsOf(page: readonly Report[], sent: SentSchemas, blocks: boolean): Contents {
  const contents = blocks
    ? { schemas: [], reports: [], block: encodeBlock(page, (hash) => sent.hashes.has(hash)) }
    : { ...toWire(page, sent.hashes), block: undefined };
  for (const { schema } of page) sent.add(schema);
  return contents;
}

/** Returns true if the entry fits one message together with the keys of all its schemas. */
function fitsMessage({ entry, schemas }: RetainedEntry): boolean {
  const recordBytes = entry.kind === 'reports' ? entry.block.bytes.length : 0;
  return schemas.reduce((bytes, schema) => bytes + keyBytesOf(schema), recordBytes) <= PAGE_BYTES_MAX;
}

/** Bytes of schema keys that a subscriber is expected to cache: half the size of its table. */
const SENT_KEY_BYTES_MAX = 16 * 1024 * 1024;

/** Tracks the schemas sent on a stream. Keys are sent once, and again after SENT_KEY_BYTES_MAX of others. */
class SentSchemas {
  readonly hashes = new Set<string>();
  #keyBytes = 0;

  add(schema: Schema): void {
    if (this.hashes.has(schema.hash)) return;
    if (this.#keyBytes > SENT_KEY_BYTES_MAX) {
      this.hashes.clear();
      this.#keyBytes = 0;
    }
    this.hashes.add(schema.hash);
    this.#keyBytes += keyBytesOf(schema);
  }
}
