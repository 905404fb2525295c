/**
 * A confirmation is the relay's statement, stored in the Redis copy, that the copy matches the source of
 * truth. It has no timestamp, so clock skew cannot affect it.
 *
 * 1. A reader takes a confirmation as recent only if it saw the serial number of the same relay increase,
 * and measures the time since then on its own monotonic clock. A restored Redis shows no increase.
 * 2. A confirmation summarizes each family. A reader checks the summary against the documents that it read
 * from the copy, so a confirmation that was written to an emptied or stale Redis is not accepted.
 *
 * Tested by redis-first.spec.ts.
 */
import { z } from 'zod';
import type { ConfigDocument } from '../document.ts';
import { READ_MODES } from './read-mode.ts';

/** The interval of confirmations in `redis-first`. */
export const CONFIRM_INTERVAL_MS = 1_000;
/** How long a confirmation stays recent. */
export const CONFIRMED_MS = 15_000;
/** The number of relays whose serial numbers a reader remembers. */
const RELAYS_MAX = 16;

const summary = z.object({ count: z.number(), indexSum: z.number() });
const confirmation = z.object({
  format: z.literal(1),
  mode: z.enum(READ_MODES),
  /** The random ID of the relay's process. */
  relay: z.string(),
  serial: z.number(),
  epoch: z.number(),
  /** Only the families that the relay confirms. */
  families: z.record(z.string(), summary),
});

export type Confirmation = z.output<typeof confirmation>;
/** The number of a family's documents, and the sum of their versions' indexes. Writes only increase both. */
export type FamilySummary = z.output<typeof summary>;

/** Returns undefined for absent or invalid text. */
export function decodeConfirmation(text: string | undefined): Confirmation | undefined {
  try {
    return text === undefined ? undefined : confirmation.parse(JSON.parse(text));
  } catch {
    return undefined;
  }
}

/** Summarizes the documents of one epoch. */
export function summarize(documents: Iterable<ConfigDocument>, epoch: number): FamilySummary {
  const total = { count: 0, indexSum: 0 };
  for (const { version } of documents) {
    if (version.epoch !== epoch) continue;
    total.count += 1;
    total.indexSum += version.index;
  }
  return total;
}

/** True if `documents` are at least as recent as the confirmed state of `family` (invariant 2). */
export function covers(
  documents: Iterable<ConfigDocument>,
  family: string,
  confirmed: Confirmation,
): boolean {
  const expected = confirmed.families[family];
  const { count, indexSum } = summarize(documents, confirmed.epoch);
  return expected !== undefined && count >= expected.count && indexSum >= expected.indexSum;
}

/** Dates confirmations by their serial numbers (invariant 1). */
export class ConfirmationSerials {
  readonly #relays = new Map<string, { readonly serial: number; readonly seenAtMs: number }>();

  /**
   * Records a confirmation that was requested at the monotonic time `atMs`. If it is new, returns the
   * earliest time at which it can have been written.
   */
  observe({ relay, serial }: Confirmation, atMs: number): number | 'unchanged' | 'regressed' {
    const last = this.#relays.get(relay);
    if (last === undefined && this.#relays.size >= RELAYS_MAX) this.#relays.clear();
    this.#relays.set(relay, { serial, seenAtMs: atMs });
    if (last === undefined || serial === last.serial) return 'unchanged';
    return serial > last.serial ? last.seenAtMs : 'regressed';
  }

  clear(): void {
    this.#relays.clear();
  }
}
