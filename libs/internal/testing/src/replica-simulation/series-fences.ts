/** The fences of series deletions in a simulated shared store. See `FENCE_SERIES`. */
import { Fault } from '@ringwatch/kernel';
import type { Tombstone } from '@ringwatch/partition';
import type { LogPosition } from '@ringwatch/replica';

/** Changes a map in a way that a failover can undo. */
export type Put = <T>(map: Map<string, T>, key: string, value: T | undefined) => void;

export class SeriesFences {
  /** By host, the index of its last step. */
  readonly #steps = new Map<string, number>();

  constructor(private readonly put: Put) {}

  /** @throws {Fault} if the writer did not know the host's last step. */
  check(hostId: string, logged: LogPosition | undefined): void {
    if (logged !== undefined && (logged.maskedIndex ?? logged.index) < (this.#steps.get(hostId) ?? 0))
      throw new Fault('unavailable', 'FENCED');
  }

  /** Returns the hosts that lack the step. @param step undefined for a local store, which has no fences. */
  raise(tombstones: readonly Tombstone[], step: LogPosition | undefined): string[] {
    const all = [...new Set(tombstones.flatMap(({ hostIds = [] }) => hostIds))];
    if (step === undefined) return all;
    const open = all.filter((hostId) => (this.#steps.get(hostId) ?? 0) < step.index);
    for (const hostId of open) this.put(this.#steps, hostId, step.index);
    return open;
  }

  remove(hostId: string): void {
    this.put(this.#steps, hostId, undefined);
  }

  clear(): void {
    this.#steps.clear();
  }
}
