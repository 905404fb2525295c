/** Previous names of renamed exports. */
import type { WindowSummaryRequest, HourRollupRequest } from '../ports.ts';
import type { HostStorage } from '../flush/host-storage.ts';
import { CLOCK_JUMP_MS } from '../log/leader-clock.ts';

/** @deprecated Use {@link WindowSummaryRequest}. */
export type MadeWindow = WindowSummaryRequest;
/** @deprecated Use {@link HourRollupRequest}. */
export type MadeHour = HourRollupRequest;
/** @deprecated Use {@link HostStorage}. */
export type HostPlaces = HostStorage;
/** @deprecated Use {@link CLOCK_JUMP_MS}. */
export const LEAP_MS = CLOCK_JUMP_MS;
