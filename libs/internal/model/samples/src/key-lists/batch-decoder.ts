/**
 * Decodes the sample batches of clients, and keeps their key lists, so that a known series is not validated
 * again.
 *
 * 1. A list is kept only after its hash is verified, so a client cannot change the list of another.
 * 2. The keys of a list stay unpacked from its second use. A list that changes with every scrape therefore
 *    costs only its compressed size.
 * 3. A full cache admits nothing, and its senders include their lists in every batch. A sweep drops the lists
 *    that were not used since the previous sweep.
 *
 * Tested by batch-decoder.spec.ts.
 */
import { Fault, type Clock } from '@ringwatch/kernel';
import { malformedBatch } from '../batch-reader.ts';
import { checkSeriesKey, InvalidSeries, isPart } from '../check-keys.ts';
import { SampleBatch } from '../sample-batch.ts';
import type { SampleRequest } from '../sample-request.ts';
import { decodeSampleBatch } from '../sample-wire.ts';
import type { KeyList } from './key-list.ts';
import { timeAt, type ListedSamples } from './listed-samples.ts';
import { decodeListedBatch, LISTED_VERSION } from './listed-wire.ts';

/** Returns the copy of a key that the process already holds, if there is one. */
export type FindKey = (hostId: string, key: string) => string | undefined;

export interface BatchDecoderOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  /** The broker's series budget. */
  readonly budgetBytes: number;
  readonly findKey?: FindKey;
}

/** Consecutive keys that belong to one host, or are invalid. The run ends before position `end`. */
interface Run {
  readonly owner: string | Fault;
  end: number;
}

interface CheckedKeys {
  readonly keys: readonly string[];
  readonly runs: readonly Run[];
  readonly hasParts: boolean;
}

interface Entry {
  readonly list: KeyList;
  checked: CheckedKeys | undefined;
  bytes: number;
  isUsed: boolean;
}

/** Longer than common scrape intervals. */
export const SWEEP_MS = 150_000;
/** The lists may have refused series, so they must stay small compared with the series budget. */
const BUDGET_SHARE = 0.2;
const BYTES_MAX = 512 * 1024 * 1024;
const ENTRY_BYTES = 400;
const KEY_BYTES = 24;
const RUN_BYTES = 64;

export class BatchDecoder {
  readonly #entries = new Map<string, Entry>();
  /** The estimated size of the entries. */
  #bytes = 0;
  #sweptMs: number;

  constructor(private readonly options: BatchDecoderOptions) {
    this.#sweptMs = options.clock.monotonicMs();
  }

  /**
   * Checks each key, makes it canonical, and assigns its series to a host by its labels.
   * @returns undefined if the batch omits a list that is not kept. The sender must then include its lists.
   * @throws {Fault} `invalid_argument`: `malformed_sample_batch`, `too_many_samples`.
   */
  decode(bytes: Uint8Array): SampleRequest | undefined {
    if (bytes[0] !== LISTED_VERSION) return decodeSampleBatch(bytes);
    this.#sweepIfDue();
    const listed = decodeListedBatch(bytes, (id) => this.#entries.get(id)?.list);
    if (listed === undefined) return undefined;
    const batch = new SampleBatch();
    const invalid = new InvalidSeries();
    let hasParts = false;
    for (const group of listed.groups) {
      const keys = this.#keysOf(group);
      hasParts ||= keys.hasParts;
      addGroup(batch, invalid, group, keys);
    }
    const request = { batch, invalid: invalid.summary, metadata: listed.metadata };
    return hasParts ? { ...request, hasParts } : request;
  }

  #keysOf({ list, values: { length } }: ListedSamples): CheckedKeys {
    const entry = this.#entries.get(list.id);
    if (entry === undefined) {
      const checked = checkKeys(list, length);
      const bytes = ENTRY_BYTES + list.packed.length;
      if (this.#reserve(bytes))
        this.#entries.set(list.id, { list: list.detach(), checked: undefined, bytes, isUsed: true });
      return checked;
    }
    entry.isUsed = true;
    if (entry.checked?.keys.length === length) return entry.checked;
    const checked = checkKeys(entry.list, length, this.options.findKey);
    const bytes = entry.list.textBytes + KEY_BYTES * checked.keys.length + RUN_BYTES * checked.runs.length;
    const isValid = checked.runs.every(({ owner }) => typeof owner === 'string');
    // A fault is much larger than its key.
    if (isValid && this.#reserve(bytes)) Object.assign(entry, { checked, bytes: entry.bytes + bytes });
    return checked;
  }

  #reserve(bytes: number): boolean {
    if (this.#bytes + bytes > Math.min(BYTES_MAX, this.options.budgetBytes * BUDGET_SHARE)) return false;
    this.#bytes += bytes;
    return true;
  }

  #sweepIfDue(): void {
    const nowMs = this.options.clock.monotonicMs();
    if (nowMs - this.#sweptMs < SWEEP_MS) return;
    this.#sweptMs = nowMs;
    for (const [id, entry] of this.#entries) {
      if (!entry.isUsed) {
        this.#entries.delete(id);
        this.#bytes -= entry.bytes;
      }
      entry.isUsed = false;
    }
  }
}

/** @throws {Fault} `malformed_sample_batch` unless the list is intact and has `count` keys. */
function checkKeys(list: KeyList, count: number, findKey?: FindKey): CheckedKeys {
  const texts = list.readKeys(count + 1);
  if (texts.length !== count)
    throw malformedBatch(`a group has ${count} samples, but another number of keys`);
  const runs: Run[] = [];
  let hasParts = false;
  const keys = texts.map((text, position) => {
    const series = checkSeriesKey(text);
    hasParts ||= isPart(series);
    const owner = series instanceof Fault ? series : series.hostId;
    const last = runs.at(-1);
    if (last?.owner === owner) last.end++;
    else runs.push({ owner: typeof owner === 'string' ? detach(owner) : owner, end: position + 1 });
    return series instanceof Fault ? '' : (findKey?.(series.hostId, series.key) ?? detach(series.key));
  });
  return { keys, runs, hasParts };
}

/** Copies a string. A substring keeps its whole list in memory, and the partition may keep a key for long. */
function detach(text: string): string {
  return Buffer.from(text).toString();
}

/** Hot path. */
function addGroup(
  batch: SampleBatch,
  invalid: InvalidSeries,
  group: ListedSamples,
  { keys, runs }: CheckedKeys,
): void {
  const { values, isStale } = group;
  let at = 0;
  for (const { owner, end } of runs) {
    if (typeof owner === 'string') {
      const host = batch.of(owner);
      for (; at < end; at++) host.add(keys[at] as string, timeAt(group, at), values[at] as number, isStale);
    } else invalid.add(owner, batch);
    at = end;
  }
}
