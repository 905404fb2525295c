/**
 * Version 1 of the sample batch, which docs/internals/formats/sample-batch.md specifies. It has the key of
 * every sample. Brokers forward it to leaders, and clients without key lists send it.
 */
import { BatchReader, malformedBatch } from './batch-reader.ts';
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
  const reader = new BatchReader(bytes, VERSION);
  const metadata = reader.metadata();
  const batch = new SampleBatch();
  const budget = new RequestBudget();
  for (let left = reader.u32(); left > 0; left--) readHost(reader, batch.of(reader.text()), budget);
  reader.expectEnd('host');
  const checked = options?.isTrusted === true ? { batch, invalid: undefined } : checkSampleKeys(batch);
  return { ...checked, metadata };
}

function readHost(reader: BatchReader, host: HostSamples, budget: RequestBudget): void {
  const count = reader.u32();
  const keyList = reader.text();
  const from = reader.skip(count * SAMPLE_BYTES);
  budget.charge(count, 0);
  const keys = count === 0 && keyList === '' ? [] : keyList.split('\n', count + 1);
  if (keys.length !== count) throw malformedBatch(`a host has ${count} samples, but another number of keys`);
  const stale = new Set<number>();
  for (let left = reader.u32(); left > 0; left--) {
    const position = reader.u32();
    if (position >= count)
      throw malformedBatch(`staleness marker ${position} is not one of ${count} samples`);
    stale.add(position);
  }
  const { view } = reader;
  for (let i = 0, at = from, key = ''; i < count; i++, at += SAMPLE_BYTES) {
    key = (keys[i] as string) || key;
    host.add(key, view.getFloat64(at, true), view.getFloat64(at + 8, true), stale.size > 0 && stale.has(i));
  }
}
