/** Builds the storage target of a partition: the windows of a store inside every wrapper, in their order. */
import { withSummaries, type SummarisedStore, type TargetScope } from '@ringwatch/metrics-store';
import type { PackedTarget, Target } from '@ringwatch/replica';
import { withRestartGap } from './restart-gap.ts';
import { withBlocks, type SealedTargetOptions } from './sealed-target.ts';
import { withBackpressure, withReadBarrier, type ReadBarrier } from './window-guards.ts';

/** The parts that a store supplies for a partition. */
export interface TargetParts {
  /** The store's own ports, without summaries and blocks. */
  readonly windows: Target;
  /** Absent if the store has no summaries. */
  readonly summaries?: { readonly store: SummarisedStore; readonly scope: TargetScope };
  /** Absent if the store seals no windows. Blocks require summaries. */
  readonly blocks?: BlockParts;
}

export interface SealedParts extends TargetParts {
  readonly blocks: BlockParts;
}

interface BlockParts extends SealedTargetOptions {
  /** Runs before each write of windows. @throws {Fault} `resource_exhausted` if the store is full. */
  readonly checkCapacity?: () => void;
  readonly afterRead?: ReadBarrier;
}

interface TargetObserver {
  observe(target: Target): Target;
}

/** The parts that a broker supplies for a partition. */
export interface TargetMonitoring {
  readonly readFailures: TargetObserver;
  readonly metrics: TargetObserver;
  /** Returns the time at which a recovery last restarted the partition empty. */
  readonly restartedAtMs: () => number | undefined;
}

export function buildTarget(parts: SealedParts): PackedTarget;
export function buildTarget(parts: TargetParts, monitoring?: TargetMonitoring): Target;
export function buildTarget(
  { windows, summaries, blocks }: TargetParts,
  monitoring?: TargetMonitoring,
): Target {
  let target = windows;
  // Summaries cover the sealed reports too.
  const reports: Pick<Target, 'range'> | undefined = blocks && {
    range: (...request) => history.range(...request),
  };
  if (summaries !== undefined) target = withSummaries(target, summaries.store, summaries.scope, reports);
  if (blocks !== undefined) {
    let packed = target as PackedTarget;
    if (blocks.checkCapacity !== undefined) packed = withBackpressure(packed, blocks.checkCapacity);
    if (blocks.afterRead !== undefined) packed = withReadBarrier(packed, blocks.afterRead);
    target = withBlocks(packed, blocks);
  }
  const history = target;
  if (monitoring === undefined) return target;
  target = monitoring.readFailures.observe(target);
  target = monitoring.metrics.observe(target);
  return withRestartGap(target, monitoring.restartedAtMs);
}
