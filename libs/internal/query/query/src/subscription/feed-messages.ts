/** Encodes the events of partitions as the messages of a subscription or a relay. */
import type { Applied, Cursor, SubscribeEvent } from '@ringwatch/contracts';
import {
  encodeBlock,
  keyBytesOf,
  KeyPool,
  PAGE_BYTES_MAX,
  toWire,
  wirePages,
  type Report,
  type Schema,
} from '@ringwatch/metrics';
import { blockOf, reportsOf, type RetainedEntry } from '@ringwatch/replica';
import type { PartitionEvent } from './feed/partition-feed.ts';
import { samplePages } from './sample-pages.ts';

export const IDLE: SubscribeEvent = { event: { $case: 'idle', value: {} } };
export const STREAMS_SAMPLES: SubscribeEvent = { event: { $case: 'idle', value: { streamsSamples: true } } };
export const idleAt = (cursor: Cursor): SubscribeEvent => ({ event: { $case: 'idle', value: { cursor } } });
export const unreachableAt = (unreachablePartition: number): SubscribeEvent => ({
  event: { $case: 'idle', value: { unreachablePartition } },
});

/** The fields of a reset event other than its reports. */
interface ResetFields {
  readonly partition: number;
  readonly partitions: number;
  readonly httpPort: number;
}

/** The reports of an event: as messages, or as a block if the subscriber requested blocks. */
type Contents = Pick<Applied, 'schemas' | 'reports' | 'block'>;

/** Splits an event into messages that fit the transport. Only the last message is marked complete. */
export function* messagesOf(
  event: Exclude<PartitionEvent, { kind: 'idle' | 'unreachable' }>,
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
  if (kind === 'samples') {
    const pages = samplePages(event.series);
    for (const series of pages) {
      const complete = series === pages.at(-1);
      const value = { partition, index, schemas: [], reports: [], samples: { series }, complete };
      yield { event: { $case: 'applied', value } };
    }
    return;
  }
  if (kind === 'applied' && blocks && fitsMessage(event.entry, sent)) {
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
    if (kind !== 'reset') {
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

/** Returns true if the entry fits one message together with the keys that the subscriber lacks. */
function fitsMessage({ entry, schemas }: RetainedEntry, sent: SentSchemas): boolean {
  const recordBytes = entry.kind === 'reports' ? entry.block.bytes.length : 0;
  const unsent = schemas.filter(({ hash }) => !sent.hashes.has(hash));
  return unsent.reduce((bytes, schema) => bytes + keyBytesOf(schema), recordBytes) <= PAGE_BYTES_MAX;
}

/** The schemas and key bytes that a subscriber is expected to cache: half the size of its table. */
const SENT_SCHEMAS_MAX = 50_000;
const SENT_KEY_BYTES_MAX = 16 * 1024 * 1024;

/** Tracks the schemas sent on a stream. Keys are sent once, and again after SENT_KEY_BYTES_MAX of others. */
export class SentSchemas {
  readonly hashes = new Set<string>();
  #keyBytes = 0;
  #pool: KeyPool | undefined;

  /** @param sharesKeys as in the subscriber's `SchemaTable`. */
  constructor(sharesKeys = false) {
    this.#pool = sharesKeys ? new KeyPool() : undefined;
  }

  add(schema: Schema): void {
    if (this.hashes.has(schema.hash)) return;
    if (this.#keyBytes > SENT_KEY_BYTES_MAX || this.hashes.size >= SENT_SCHEMAS_MAX) {
      this.hashes.clear();
      this.#keyBytes = 0;
      this.#pool &&= new KeyPool();
    }
    this.hashes.add(schema.hash);
    this.#pool?.acquire(schema.keys);
    this.#keyBytes = this.#pool?.bytes ?? this.#keyBytes + keyBytesOf(schema);
  }
}
