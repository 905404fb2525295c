/**
 * Keeps pruning from deleting the objects of a running backup, without conditional writes.
 *
 * 1. Each command writes its lease before it looks for others, so two commands cannot miss each other.
 * 2. A command that could not renew its lease stops long before others ignore that lease.
 */
import { isCorruption, type StoredObject } from '@ringwatch/history-blocks';
import { Failure } from '@ringwatch/operator-client';
import type { Repository } from './repository.ts';

/** The difference between `valid` and `ignored` covers a slow request and the offset between clocks. */
export const LEASE_MS = { renewed: 60_000, valid: 300_000, ignored: 900_000 };
const LEASE_NAME = /^leases\/[\dTZ]+-[\da-f]+\.(backup|prune)$/;
/** The length of a time in ISO 8601. */
const LEASE_BYTES = 24;

type LeaseKind = 'backup' | 'prune';

export class Lease {
  readonly #name: string;
  /** Wall time, because the monotonic clock stops while a machine is suspended. */
  #writtenMs: number;
  #renewal: Promise<unknown> = Promise.resolve();
  #cancelRenewal: (() => void) | undefined;

  private constructor(
    private readonly repository: Repository,
    kind: LeaseKind,
  ) {
    this.#name = `leases/${repository.createId()}.${kind}`;
    this.#writtenMs = repository.clock.nowMs();
  }

  static async hold<T>(
    repository: Repository,
    kind: LeaseKind,
    work: (lease: Lease) => Promise<T>,
  ): Promise<T> {
    const lease = new Lease(repository, kind);
    try {
      await lease.#write();
      lease.#scheduleRenewal();
      return await work(lease);
    } finally {
      await lease.#release();
    }
  }

  /** @throws {Failure} if other commands may soon ignore this lease. */
  check(): void {
    const { clock, name } = this.repository;
    if (clock.nowMs() - this.#writtenMs <= LEASE_MS.valid) return;
    throw new Failure(
      `cannot renew the lease in ${name} within ${LEASE_MS.valid / 1_000} s; run the command again`,
    );
  }

  /** Whether a command of that kind holds a lease. Expired leases are deleted. */
  async isRunning(kind: LeaseKind): Promise<boolean> {
    const { bucket, clock } = this.repository;
    const expiredMs = clock.nowMs() - LEASE_MS.ignored;
    for (const object of await bucket.list('leases')) {
      if (LEASE_NAME.exec(object.name)?.[1] !== kind) continue;
      if ((await this.#readTimeMs(object)) > expiredMs) return true;
      await bucket.delete(object.name);
    }
    return false;
  }

  async #readTimeMs({ name }: StoredObject): Promise<number> {
    try {
      const content = await this.repository.readRange(name, { offset: 0, size: LEASE_BYTES });
      return Date.parse(Buffer.from(content).toString());
    } catch (error) {
      if (!isCorruption(error)) throw error;
      // The lease was released after the listing.
      return -Infinity;
    }
  }

  async #write(): Promise<void> {
    const { bucket, clock } = this.repository;
    const nowMs = clock.nowMs();
    this.check();
    await bucket.put(this.#name, [Buffer.from(new Date(nowMs).toISOString())]);
    this.check();
    this.#writtenMs = nowMs;
  }

  #scheduleRenewal(): void {
    this.#cancelRenewal = this.repository.clock.after(LEASE_MS.renewed, () => {
      this.#renewal = this.#renewal.then(() => this.#write()).catch(() => undefined);
      this.#scheduleRenewal();
    });
  }

  /** Never rejects: a lease that cannot be deleted expires. */
  async #release(): Promise<void> {
    this.#cancelRenewal?.();
    await this.#renewal;
    await Promise.allSettled([this.repository.bucket.delete(this.#name)]);
  }
}
