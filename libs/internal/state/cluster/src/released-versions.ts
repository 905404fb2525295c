/**
 * The rows of the feature table that releases export as constants. Each repeats its number, which the
 * compiler checks, because only a literal widens to `number` in `let version = ROUNDING_VERSION`.
 */
import type { FEATURE_VERSIONS } from '@ringwatch/kernel/internal/cluster-features';

type Versions = typeof FEATURE_VERSIONS;

/** The first version in which partitions support several storage clusters. */
export const STORAGE_ROUTES_VERSION = 4 satisfies Versions['storageRoutes'];
/** The first version in which partitions support the packed storage tier. */
export const PACKED_HISTORY_VERSION = 5 satisfies Versions['packedHistory'];
/** The first version in which leaders round values as routes specify. */
export const ROUNDING_VERSION = 6 satisfies Versions['rounding'];
/** The first version with committed alert state and the extended fields of alerting rules. */
export const ALERTING_VERSION = 7 satisfies Versions['committedAlerts'];
/** The first version in which a broker holds only the partitions that the map assigns to it. */
export const PARTIAL_PLACEMENT_VERSION = 7 satisfies Versions['partialPlacement'];
/** The cluster version from which the log and the stores hold imported samples. */
export const SAMPLES_VERSION = 7 satisfies Versions['samples'];
