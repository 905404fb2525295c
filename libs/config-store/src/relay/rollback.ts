/** Detects that the source of truth was restored or wiped, and starts a new epoch. */
import type { ConfigDocument } from '../document.ts';
import { isExpired } from '../document-table.ts';
import type { FamilyView } from '../read/family-view.ts';
import { compareVersions } from '../version.ts';
import type { RelayContext } from './relay-context.ts';

/** A relay whose clock is ahead by this much may already have purged a tombstone. */
const CLOCK_SKEW_MS = 3_600_000;

/**
 * True if any document seen is newer than the epoch, or than its version in `truths`. A tombstone of this
 * epoch that vanished before it expired counts too: it would fence the next version, whose index can be
 * lower.
 */
export function isAhead(
  seen: readonly ConfigDocument[],
  truths: readonly FamilyView[],
  epoch: number | undefined,
  nowMs: number,
): boolean {
  const families = new Map(truths.map((truth) => [truth.family, truth]));
  return seen.some((document) => {
    const { family, key, version, text } = document;
    if (version.epoch > (epoch ?? 0)) return true;
    const truth = families.get(family);
    if (truth === undefined || truth.unreadable.has(key)) return false;
    const known = truth.documents.get(key);
    if (known !== undefined) return compareVersions(version, known.version) > 0;
    return text === undefined && version.epoch === epoch && !isExpired(document, nowMs + CLOCK_SKEW_MS);
  });
}

/** An epoch after `own` and after those of all documents seen. */
export function nextEpoch(seen: readonly ConfigDocument[], own = 0): number {
  return seen.reduce((max, { version }) => Math.max(max, version.epoch), own) + 1;
}

export async function beginEpoch({ authority, stats, logger }: RelayContext, next: number): Promise<void> {
  const epoch = await authority.raiseEpoch(next);
  stats.recordMismatch('.meta');
  logger.warn({ epoch }, 'the configuration store was rolled back; starting a new epoch');
}
