/** Publishes the mode and the relay's confirmations in the Redis copy. See mode/confirmation.ts. */
import { randomBelow, toFault, type Random } from '@ringwatch/kernel';
import { isExpired } from '../document-table.ts';
import {
  CONFIRM_INTERVAL_MS,
  decodeConfirmation,
  summarize,
  type Confirmation,
} from '../mode/confirmation.ts';
import { readMode, type ReadMode } from '../mode/read-mode.ts';
import type { FamilySync } from './family-sync.ts';
import type { RelayContext } from './relay-context.ts';

export class Confirmer {
  mode: ReadMode = 'dual';
  readonly #id: string;
  #last: { readonly mode: ReadMode; readonly serial: number; readonly atMs: number } | undefined;

  constructor(
    private readonly context: RelayContext,
    random: Random,
  ) {
    this.#id = randomBelow(random, 2 ** 32).toString(16);
  }

  /**
   * Confirms those of `families` that match the source of truth: after a full comparison, after a change of
   * mode, and every second in `redis-first`. Returns `copy-lost` instead if the copy lost its last
   * confirmation and must be compared first.
   */
  async confirm(
    epoch: number,
    families: readonly FamilySync[],
    isCompared: boolean,
  ): Promise<'copy-lost' | undefined> {
    const { copy, clock, logger } = this.context;
    const atMs = clock.monotonicMs();
    const isDue =
      this.mode === 'redis-first' && atMs - (this.#last?.atMs ?? -Infinity) >= CONFIRM_INTERVAL_MS / 2;
    if (!isCompared && !isDue && this.mode === this.#last?.mode) return undefined;
    try {
      if (!isCompared && (await this.#isLost())) return 'copy-lost';
      // A blocked watch can be silent for 15 s, so this read proves that Consul responds.
      const mode = this.mode === 'dual' ? 'dual' : (await readMode(this.context)).mode;
      const nowMs = clock.nowMs();
      const summaries = families
        .filter(
          ({ isHeld, fault, mirror }) => !isHeld && fault === undefined && (mirror.epoch ?? 0) === epoch,
        )
        .map(({ family, mirror }) => {
          const kept = [...mirror.documents.values()].filter((document) => !isExpired(document, nowMs));
          return [family, summarize(kept, epoch)] as const;
        });
      const serial = (this.#last?.serial ?? 0) + 1;
      const confirmed = { mode, relay: this.#id, serial, epoch, families: Object.fromEntries(summaries) };
      await copy.confirm?.(JSON.stringify({ format: 1, ...confirmed } satisfies Confirmation));
      this.#last = { mode, serial, atMs };
    } catch (error) {
      // Readers fall back to Consul without confirmations, so nothing else depends on this write.
      logger.debug({ detail: toFault(error).detail }, 'cannot confirm the configuration copy');
    }
    return undefined;
  }

  async #isLost(): Promise<boolean> {
    const state = await this.context.copy.readState?.();
    if (state === undefined || this.#last === undefined) return false;
    const stored = decodeConfirmation(state.confirmation);
    return stored === undefined || (stored.relay === this.#id && stored.serial < this.#last.serial);
  }
}
