import type { SealingGuards } from './sealed-store.ts';

/** The guards of a broker that has read and flushed all its logs. A test may replace a method. */
export function createOpenGuards(): SealingGuards {
  return {
    isAllowed: () => true,
    unflushedFrom: () => Infinity,
    knowsRoutes: () => true,
  };
}
