/**
 * The keyed wire format of samples, which docs/internals/formats/sample-batch.md specifies. Agents send it to
 * brokers and buffer it on disk, and brokers forward it to leaders.
 */
import { isUtf8 } from 'node:buffer';
import { Fault } from '@ringwatch/kernel';
import { checkSampleKeys } from './check-keys.ts';
import type { MetricMetadata } from './metric-metadata.ts';
import { SampleBatch, type HostSamples } from './sample-batch.ts';
import { RequestBudget, type SampleRequest } from './sample-request.ts';

const VERSION = 1;
/** A timestamp and a value. */
const SAMPLE_BYTES = 16;

/** The keys must be canonical, so that none contains a line feed. */
export function encodeSampleBatch(
  hosts: readonly HostSamples[],
  metadata: readonly MetricMetadata[],
): Buffer {
  const fields = metadata.flatMap(({ name, type, help, unit }) => [name, type, help, unit]);
  const keyLists = hosts.map(({ keys }) => keys.map((key, i) => (key === keys[i - 1] ? '' : key)).join('\n'));
  const texts = [...fields, ...keyLists, ...hosts.map(({ hostId }) => hostId)];
  const size =
    texts.reduce((sum, text) => sum + 4 + Buffer.byteLength(text), 9) +
    hosts.reduce((sum, host) => sum + 8 + SAMPLE_BYTES * host.size + 4 * (host.stale?.size ?? 0), 0);
  const bytes = Buffer.allocUnsafe(size);
  const view = new DataView(bytes.buffer, bytes.byteOffset, size);
  let at = bytes.writeUInt8(VERSION);
  const u32 = (value: number): void => void (at = bytes.writeUInt32LE(value, at));
  const text = (value: string): void => {
    const length = bytes.write(value, at + 4);
    at = bytes.writeUInt32LE(length, at) + length;
  };
  u32(metadata.length);
  fields.forEach(text);
  u32(hosts.length);
  for (const [i, { hostId, size: count, timesMs, values, stale }] of hosts.entries()) {
    text(hostId);
    u32(count);
    text(keyLists[i] as string);
    for (let sample = 0; sample < count; sample++, at += SAMPLE_BYTES) {
      view.setFloat64(at, timesMs[sample] as number, true);
      view.setFloat64(at + 8, values[sample] as number, true);
    }
    u32(stale?.size ?? 0);
    stale?.forEach(u32);
  }
  return bytes;
}

/**
 * Decodes a batch. Each key is checked and made canonical, and each series is assigned to its host by its
 * labels, so a sender cannot file a series under another host.
 * @param options.isTrusted skips that, for a batch that another broker has validated.
 * @throws {Fault} `invalid_argument`: `malformed_sample_batch`, `too_many_samples`.
 */
export function decodeSampleBatch(
  bytes: Uint8Array,
  options?: { readonly isTrusted?: boolean },
): SampleRequest {
  const reader = new Reader(bytes);
  if (bytes[0] !== VERSION) throw malformed(`the format version is ${bytes[0] ?? 'missing'}, not ${VERSION}`);
  const metadata: MetricMetadata[] = [];
  for (let left = reader.u32(); left > 0; left--)
    metadata.push({ name: reader.text(), type: reader.text(), help: reader.text(), unit: reader.text() });
  const batch = new SampleBatch();
  const budget = new RequestBudget();
  for (let left = reader.u32(); left > 0; left--) readHost(reader, batch.of(reader.text()), budget);
  if (reader.left > 0) throw malformed(`${reader.left} bytes follow the last host`);
  const checked = options?.isTrusted === true ? { batch, invalid: undefined } : checkSampleKeys(batch);
  return { ...checked, metadata, unsupported: {} };
}

function readHost(reader: Reader, host: HostSamples, budget: RequestBudget): void {
  const count = reader.u32();
  const keyList = reader.text();
  const from = reader.skip(count * SAMPLE_BYTES);
  budget.charge(count, 0);
  const keys = count === 0 && keyList === '' ? [] : keyList.split('\n', count + 1);
  if (keys.length !== count) throw malformed(`a host has ${count} samples, but another number of keys`);
  const stale = new Set<number>();
  for (let left = reader.u32(); left > 0; left--) {
    const position = reader.u32();
    if (position >= count) throw malformed(`staleness marker ${position} is not one of ${count} samples`);
    stale.add(position);
  }
  const { view } = reader;
  for (let i = 0, at = from, key = ''; i < count; i++, at += SAMPLE_BYTES) {
    key = (keys[i] as string) || key;
    host.add(key, view.getFloat64(at, true), view.getFloat64(at + 8, true), stale.size > 0 && stale.has(i));
  }
}

class Reader {
  readonly view: DataView;
  readonly #bytes: Buffer;
  /** After the version. */
  #at = 1;

  constructor({ buffer, byteOffset, length }: Uint8Array) {
    this.#bytes = Buffer.from(buffer, byteOffset, length);
    this.view = new DataView(buffer, byteOffset, length);
  }

  get left(): number {
    return this.#bytes.length - this.#at;
  }

  /** @returns the offset of the skipped bytes. */
  skip(length: number): number {
    if (length > this.left) throw malformed(`it is truncated after byte ${this.#at}`);
    this.#at += length;
    return this.#at - length;
  }

  u32(): number {
    return this.view.getUint32(this.skip(4), true);
  }

  text(): string {
    const from = this.skip(this.u32());
    const text = this.#bytes.subarray(from, this.#at);
    if (!isUtf8(text)) throw malformed(`the string at byte ${from} is not valid UTF-8`);
    return text.toString();
  }
}

function malformed(problem: string): Fault {
  return new Fault('invalid_argument', `cannot decode the sample batch: ${problem}`, {
    reason: 'malformed_sample_batch',
  });
}
