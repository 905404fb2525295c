/** The violations of the replica simulation that several planted bugs cause. */

export const STORE_LACKS_REPORT = /: the store lacks \S+ at /;
export const PACKED_TIER_LACKS_REPORT = /\/packed: the store lacks \S+ at /;
export const STORE_HAS_DELETED_HOST = /: the store has .*, deleted by entry /;
export const STORE_HAS_DELETED_SERIES = /: the store has (deleted series of|the deleted sample) /;
/** A response without a gap omits an acknowledged report or sample. */
export const QUERY_MISSES_REPORT = / at [\d.]+, entry \d+, is missing/;
export const QUERY_MISSES_SAMPLE = /\} \d+, entry \d+, is missing/;
/** A response has values that were deleted. */
export const QUERY_HAS_DELETED_DATA = /has the wrong content|has \d+ (reports instead of|samples, not) /;
export const REPLICAS_DISAGREE = /entry \d+ has different (outcomes|samples)/;
export const GAP_AFTER_RECOVERY = /gap (in samples )?after recovery/;
export const CONFLICT_WITH_ITSELF = /is in conflict with itself/;
