export { overlap } from './block-transfer.ts';
export { BLOCKS_FOLDER, SealedStore } from './sealed-store.ts';
export type { SealedHistory } from './sealed-history.ts';
export { openSharedHistory } from './shared/open-shared-history.ts';
export { redisTargetOf } from './shared/redis-target.ts';
export type { SharedHistory } from './shared/shared-history.ts';
