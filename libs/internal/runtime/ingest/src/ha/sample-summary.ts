/** Summarises the samples of one replica, for its lease and its status. */
import { crc32 } from 'node:zlib';
import { HA_HASHES_MAX, type ReplicaActivity } from '@ringwatch/cluster';

/** Only `up` shows the replica's clock. An exporter's own timestamps must not delay a failover for long. */
const EXPOSED_AHEAD_MS_MAX = 60_000;
/** CRC-32 is linear, so similar keys need further mixing. */
const HASH_MULTIPLIER = 0x9e37_79b1;

export class SampleSummary {
  oldestMs = Infinity;
  newestMs = 0;
  #upMs = 0;
  readonly #hashes: number[] = [];

  get activity(): ReplicaActivity {
    return { newestMs: this.newestMs, upMs: this.#upMs, hashes: [...this.#hashes] };
  }

  /** Hot path. @param key without the replica label. */
  add(key: string, timeMs: number, value: number, nowMs: number): void {
    const isUp = key.startsWith('up{');
    const clockMs = isUp ? timeMs : Math.min(timeMs, nowMs + EXPOSED_AHEAD_MS_MAX);
    this.oldestMs = Math.min(this.oldestMs, timeMs);
    this.newestMs = Math.max(this.newestMs, clockMs);
    if (isUp && value === 1) this.#upMs = Math.max(this.#upMs, timeMs);
    this.#addHash(Math.imul(crc32(key), HASH_MULTIPLIER) >>> 0);
  }

  merge({ newestMs, upMs, hashes }: ReplicaActivity): void {
    this.newestMs = Math.max(this.newestMs, newestMs);
    this.#upMs = Math.max(this.#upMs, upMs);
    for (const hash of hashes) this.#addHash(hash);
  }

  #addHash(hash: number): void {
    const hashes = this.#hashes;
    if (hash >= (hashes[HA_HASHES_MAX - 1] ?? Infinity) || hashes.includes(hash)) return;
    hashes.push(hash);
    hashes.sort((a, b) => a - b);
    hashes.splice(HA_HASHES_MAX);
  }
}
