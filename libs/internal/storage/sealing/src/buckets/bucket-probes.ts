/** Lists the folders of each bucket once for all partitions, so that an outage costs one timeout per pass. */
import type { Bucket, BucketAddress, BucketSet } from '@ringwatch/history-blocks';
import type { Clock } from '@ringwatch/kernel';
import type { BucketFolder } from '@ringwatch/partition';
import { listFolders, type FolderName } from './folder-objects.ts';

/** S3 charges for each listing. */
const PROBE_EVERY_MS = 30_000;

export type BucketLocation = Pick<BucketFolder, 'bucket' | 'document'>;

interface Probe {
  readonly folders: Promise<readonly FolderName[]>;
  /** A monotonic time. */
  validUntilMs: number;
}

export class BucketProbes {
  /** By the JSON of an address. */
  readonly #probes = new Map<string, Probe>();

  constructor(
    private readonly buckets: BucketSet,
    readonly addressOf: (location: BucketLocation) => BucketAddress,
    private readonly clock: Clock,
  ) {}

  open(location: BucketLocation): Bucket {
    return this.buckets.open(this.addressOf(location));
  }

  /** @throws {Fault} if the bucket was unavailable at its latest probe. */
  async check(location: BucketLocation): Promise<readonly FolderName[]> {
    const key = JSON.stringify(this.addressOf(location));
    const known = this.#probes.get(key);
    if (known !== undefined) return known.folders;
    const probe = { folders: listFolders(this.open(location)), validUntilMs: -Infinity };
    this.#probes.set(key, probe);
    const folders = await probe.folders;
    probe.validUntilMs = this.clock.monotonicMs() + PROBE_EVERY_MS;
    return folders;
  }

  /** Drops the failed and the old results. */
  expire(): void {
    for (const [key, { validUntilMs }] of this.#probes)
      if (validUntilMs <= this.clock.monotonicMs()) this.#probes.delete(key);
  }

  clear(): void {
    this.#probes.clear();
  }
}
