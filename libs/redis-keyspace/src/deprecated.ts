/** Previous names of renamed exports. */
import { DELETE_CHUNKS, deleteChunksCall } from './delete-chunks.ts';
import { DELETE_HOST, deleteHostCall } from './delete-host.ts';
import { PURGE_TOMBSTONE, purgeTombstoneCall } from './purge-tombstone.ts';
import { REPAIR_INDEX, repairIndexCall } from './repair-index.ts';

/** @deprecated Use {@link DELETE_HOST}. */
export const FORGET_HOST = DELETE_HOST;
/** @deprecated Use {@link deleteHostCall}. */
export const forgetHostCall = deleteHostCall;
/** @deprecated Use {@link DELETE_CHUNKS}. */
export const FORGET_CHUNKS = DELETE_CHUNKS;
/** @deprecated Use {@link deleteChunksCall}. */
export const forgetChunksCall = deleteChunksCall;
/** @deprecated Use {@link PURGE_TOMBSTONE}. */
export const FORGET_CONFIG = PURGE_TOMBSTONE;
/** @deprecated Use {@link purgeTombstoneCall}. */
export const forgetConfigCall = purgeTombstoneCall;
/** @deprecated Use {@link REPAIR_INDEX}. */
export const MEND_INDEX = REPAIR_INDEX;
/** @deprecated Use {@link repairIndexCall}. */
export const mendIndexCall = repairIndexCall;
