/** Detects that the source of truth was restored or wiped, and starts a new epoch. */
import type { ConfigDocument } from '../document.ts';
import type { FamilyView } from '../read/family-view.ts';
import { compareVersions } from '../version.ts';
import type { RelayContext } from './relay-context.ts';

/** True if any document seen is newer than the epoch, or than its version in `truths`. */
export function isAhead(
  seen: readonly ConfigDocument[],
  truths: readonly FamilyView[],
  epoch: number | undefined,
): boolean {
  const families = new Map(truths.map(({ family, documents }) => [family, documents]));
  return seen.some(({ family, key, version }) => {
    const known = families.get(family)?.get(key);
    return (
      version.epoch > (epoch ?? 0) || (known !== undefined && compareVersions(version, known.version) > 0)
    );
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
