/** Applies the feed to the heads of the partitions. Hot path, in the query thread. */
import { upgradeSeriesKey, type SeriesKey } from '@ringwatch/metrics';
import { parseStoredKey } from '../../model/host-labels.ts';
import { labelsOfKey } from '../../model/key-labels.ts';
import { Operation, type FeedBatch, type FeedEvent, type OriginEvent } from './feed-protocol.ts';
import { HostedHead, HostOrigin, NO_SERIES } from './host-origin.ts';

interface ParsedSchema {
  readonly texts: readonly string[];
  /** Several times larger than the texts, so no origin keeps them. */
  readonly keys: readonly SeriesKey[];
}

interface ParsedKey {
  readonly text: string;
  readonly key: SeriesKey;
}

export class FeedReader {
  /** By partition. */
  readonly heads = new Map<number, HostedHead>();
  /** The serial number of the newest head. */
  serial = 0;
  readonly #origins = new Map<number, HostOrigin>();
  readonly #schemas = new Map<number, ParsedSchema>();
  /** The keys of all schemas, which a fleet mostly shares. */
  readonly #keys = new Map<string, ParsedKey>();

  /**
   * @param onIntroduced called when a head has all origins of its partition.
   * @param onNewHost called with the origins of each later host.
   */
  constructor(
    private readonly onIntroduced: (head: HostedHead) => void,
    private readonly onNewHost: (origin: HostOrigin) => void,
  ) {}

  /** @param floorMs the floor of a new head. */
  apply({ cells, events }: FeedBatch, floorMs: number): void {
    let nextEvent = 0;
    for (let at = 0; at < cells.length;) {
      const operation = cells[at];
      if (operation === Operation.event) {
        this.#applyEvent(events[nextEvent] as FeedEvent, floorMs);
        nextEvent++;
        at++;
        continue;
      }
      const origin = this.#originOf(cells[at + 1] as number);
      if (operation === Operation.samples) at = addSamples(origin, cells, at + 2);
      else {
        this.#useSchema(origin, cells[at + 2] as number);
        at =
          operation === Operation.report ? addReport(origin, cells, at + 3) : addLate(origin, cells, at + 3);
      }
    }
  }

  #originOf(number: number): HostOrigin {
    return this.#origins.get(number) as HostOrigin;
  }

  #applyEvent(event: FeedEvent, floorMs: number): void {
    switch (event.type) {
      case 'attach':
        this.serial++;
        this.heads.set(event.partition, new HostedHead(event.partition, floorMs, this.serial));
        return;
      case 'ready':
        return this.onIntroduced(this.heads.get(event.partition) as HostedHead);
      case 'detach':
        return this.#detach(this.heads.get(event.partition) as HostedHead);
      case 'origin':
        return this.#addOrigin(event);
      case 'remove':
        return this.#remove(event.origin);
      case 'past':
        return this.#originOf(event.origin).setPast(event.past);
      case 'older':
        return setOldest(this.#originOf(event.origin), event.oldestMs);
      case 'keys':
        return setKeys(this.#originOf(event.origin), event.numbers, event.keys);
      case 'schema': {
        const parsed = event.keys.map((stored) => this.#parseKey(stored));
        const texts = parsed.map(({ text }) => text);
        this.#schemas.set(event.schema, { texts, keys: parsed.map(({ key }) => key) });
        return;
      }
      case 'drop-schemas':
        this.#keys.clear();
        return this.#schemas.clear();
    }
  }

  #parseKey(stored: string): ParsedKey {
    const known = this.#keys.get(stored);
    if (known !== undefined) return known;
    const text = upgradeSeriesKey(stored);
    const parsed = { text, key: parseStoredKey(text) };
    this.#keys.set(stored, parsed);
    return parsed;
  }

  #addOrigin(event: OriginEvent): void {
    const origin = new HostOrigin(this.heads.get(event.partition) as HostedHead, event);
    this.#origins.set(event.origin, origin);
    if (origin.head.isReady && event.fromMs <= event.retention.firstSeenMs + 1) this.onNewHost(origin);
  }

  #detach(head: HostedHead): void {
    head.isReady = false;
    this.heads.delete(head.partition);
    for (const [number, origin] of this.#origins) if (origin.head === head) this.#origins.delete(number);
  }

  #remove(number: number): void {
    const origin = this.#originOf(number);
    origin.isRemoved = true;
    origin.head.removedOrigins++;
    origin.ids = [];
    if (origin.kind === 'reported') origin.head.pasts.delete(origin.hostId);
    origin.schema = undefined;
    origin.head.resetBounds();
    this.#origins.delete(number);
  }

  #useSchema(origin: HostOrigin, number: number): void {
    if (origin.schema?.number === number) return;
    const { texts, keys } = this.#schemas.get(number) as ParsedSchema;
    origin.schema = { number, texts };
    origin.ids = keys.map((key) => origin.internReported(key));
  }
}

function setOldest(origin: HostOrigin, oldestMs: number): void {
  origin.oldestMs = oldestMs;
  origin.invalidate(Math.floor(origin.retention.firstSeenMs), 'series');
  origin.head.resetBounds();
}

function setKeys(origin: HostOrigin, numbers: readonly number[], keys: readonly string[]): void {
  const { head, ids } = origin;
  for (const [i, number] of numbers.entries()) {
    while (ids.length < number) ids.push(NO_SERIES);
    ids[number] = head.intern(origin, labelsOfKey(keys[i] as string));
  }
}

// Each of the following functions returns the position of the next operation.

function addSamples({ head, ids, pages }: HostOrigin, cells: Float64Array, start: number): number {
  const end = start + 1 + 3 * (cells[start] as number);
  for (let at = start + 1; at < end; at += 3) {
    const code = cells[at] as number;

    head.append(ids[code >> 1] as number, cells[at + 1] as number, cells[at + 2] as number, (code & 1) === 1);
  }
  for (const cached of pages)
    for (let at = start + 2; at < end; at += 3) cached.invalidateFrom(cells[at] as number);
  return end;
}

/** NaN means that the report lacks the value. */
function addReport(origin: HostOrigin, cells: Float64Array, start: number): number {
  const { head, ids } = origin;
  const timestamp = cells[start] as number;
  const timeMs = Math.round(timestamp * 1_000);
  if (timeMs / 1_000 !== timestamp) origin.isVerbatim = false;
  // A load in flight would remove a report that its scan has missed.
  if (timeMs < origin.completeFromMs) origin.invalidate(timeMs, 'samples');
  origin.extendPast(timeMs);
  head.appendRow(ids, timeMs, cells, start + 1);
  return start + 1 + ids.length;
}

/** A report wins or loses its timestamp as a whole. A scan decides that when the host is loaded again. */
function addLate(origin: HostOrigin, cells: Float64Array, start: number): number {
  const { head, ids } = origin;
  const timeMs = Math.round((cells[start] as number) * 1_000);
  for (const id of ids) head.observe(id, timeMs);
  origin.extendPast(timeMs);
  origin.invalidate(timeMs, 'samples');
  return start + 1 + ids.length;
}
