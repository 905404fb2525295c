/**
 * Finds the late reports whose content is unknown until the store has applied a series deletion.
 *
 * A reader learns of a store's progress with a delay, so it may mask a late report that the store received
 * after the step. That copy outranks the log's, and looks like an earlier report whose values were deleted.
 */
import type { Report } from '@ringwatch/metrics';
import { Mask, type SeriesDeletions } from '@ringwatch/partition';
import { appliedIndexOf } from '../ports.ts';
import type { Missing } from '../read/missing.ts';
import type { History } from '../target.ts';

const WHY = 'a late report has series whose deletion is not finished; retry in a few seconds';
const MARGIN_SECONDS = 0.001;

/** Returns the masks of a host's steps that one of its stores may have yet to apply, newest first. */
export function pendingSteps(
  deletions: SeriesDeletions,
  hostId: string,
  histories: readonly History[],
): Mask[] {
  const appliedIndex = Math.min(...histories.map(({ mark }) => appliedIndexOf(mark())));
  const steps = [...deletions.stepsBetween(appliedIndex, Infinity).values()];
  return steps.flatMap((tombstones) => Mask.of(tombstones, hostId, 'reported') ?? []).reverse();
}

/** The newest step that changes the report decides, because it is the last one that readers mask. */
export function gapOfLateReport(steps: readonly Mask[], report: Report): Missing | undefined {
  const { timestamp } = report;
  const step = steps.find((mask) => mask.report(report) !== report);
  // A mask that hides the whole stored copy leaves the log's copy as the winner.
  if (step === undefined || step.deletesReport(timestamp)) return undefined;
  return { what: 'recent', from: timestamp, to: timestamp + MARGIN_SECONDS, why: WHY, cause: 'behind' };
}
