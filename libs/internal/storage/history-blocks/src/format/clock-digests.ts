/**
 * Identifies the clocks of a block by their content. The series of a target have equal clocks, so nearly
 * every clock is recognised by a comparison, which costs a small part of a hash.
 */
import { createHash } from 'node:crypto';

/** Further clocks are hashed each time. A block cycles through its hosts, so eviction would gain nothing. */
const KEPT_BYTES_MAX = 16 * 1024 * 1024;
/** The estimated size of a kept clock without its content. */
const ENTRY_BYTES = 400;

export class ClockDigests {
  /** The latest clock of each host and first time. */
  readonly #kept = new Map<string, { readonly content: Buffer; readonly digest: string }>();
  #keptBytes = 0;

  /** @param shared the columns that are stored with the times. */
  digestOf(hostId: string, times: Float64Array, shared: readonly Float64Array[]): string {
    const content = shared.length === 0 ? toBytes(times) : Buffer.concat([times, ...shared].map(toBytes));
    const key = `${times[0]} ${hostId}`;
    const kept = this.#kept.get(key);
    if (kept?.content.equals(content)) return kept.digest;
    const digest = createHash('sha256').update(content).digest('base64');
    const growth = kept === undefined ? ENTRY_BYTES + content.length : content.length - kept.content.length;
    if (this.#keptBytes + growth > KEPT_BYTES_MAX) return digest;
    this.#keptBytes += growth;
    this.#kept.set(key, { content: Buffer.from(content), digest });
    return digest;
  }
}

function toBytes({ buffer, byteOffset, byteLength }: Float64Array): Buffer {
  return Buffer.from(buffer, byteOffset, byteLength);
}
