/** Previous names of renamed exports. */
import type { DeleteHosts } from './entry.ts';
import { DeleteStatus } from './partition-state.ts';
import { packedTierOf } from './storage-routes.ts';
import type { ReportLocation } from './timeline.ts';

/** @deprecated Use {@link DeleteHosts}. */
export type ForgetHosts = DeleteHosts;
/** @deprecated Use {@link DeleteStatus}. */
export const ForgetStatus = DeleteStatus;
/** @deprecated Use {@link packedTierOf}. */
export const packedPlaceOf = packedTierOf;
/** @deprecated Use {@link ReportLocation}. */
export type Place = ReportLocation;
