/** Exports of earlier releases that have a replacement. */
import { COMMAND_OPTIONS, type Redis } from '@ringwatch/redis-client';
import type { WindowSummaryRequest, HourRollupRequest } from '../summaries/summaries.ts';
import type { SummaryRead, SummaryWrite, SummaryKey } from '../summaries/summary-values.ts';

/** @deprecated Use `openRedis` or `COMMAND_OPTIONS` of `@ringwatch/redis-client`. */
export const REDIS_OPTIONS: Redis['options'] = { ...COMMAND_OPTIONS, lazyConnect: true };

/** @deprecated Use {@link WindowSummaryRequest}. */
export type MadeWindow = WindowSummaryRequest;
/** @deprecated Use {@link HourRollupRequest}. */
export type MadeHour = HourRollupRequest;
/** @deprecated Use {@link SummaryRead}. */
export type AskedValue = SummaryRead;
/** @deprecated Use {@link SummaryWrite}. */
export type PlacedValue = SummaryWrite;
/** @deprecated Use {@link SummaryKey}. */
export type SummaryPlace = SummaryKey;
