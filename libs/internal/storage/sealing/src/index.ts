export { overlap } from './block-transfer.ts';
export { BLOCKS_FOLDER, SealedStore } from './sealed-store.ts';
export type { SealedHistory } from './sealed-history.ts';
export { openSharedHistory } from './buckets/open-shared-history.ts';
export { redisTargetOf } from './buckets/redis-target.ts';
export type { SharedHistory } from './buckets/shared-history.ts';
export { RetentionApplier } from './retention/retention-applier.ts';
export { RetentionEffects, type RetentionEffect } from './retention/retention-preview.ts';
