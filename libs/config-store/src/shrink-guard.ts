/**
 * A listing that lacks much of a family is more likely an accident than intended: an empty response during a
 * leader change, a wiped server or a faulty script. Readers and the relay then keep their last good copy.
 * Deletions through config-sync leave tombstones, which do not count as missing.
 */

/** The fraction of a family that may be missing without tombstones. */
export const SHRINK_SHARE_MAX = 0.3;
/** Smaller families are exempt, because one document of three would already exceed the fraction. */
export const SHRINK_GUARD_MIN = 4;

/** True if a listing that lacks `lost` of `live` documents must be held. */
export function shrinksTooMuch(live: number, lost: number): boolean {
  return live >= SHRINK_GUARD_MIN && lost > live * SHRINK_SHARE_MAX;
}
