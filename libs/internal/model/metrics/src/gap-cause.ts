/** The coded cause of a gap in a response. Programs read the cause; the text `why` is for people. */

/** The values are part of the gRPC and HTTP APIs. docs/guides/queries.md defines them. */
export const GAP_CAUSES = [
  'expired',
  'evicted',
  'lost',
  'corrupt',
  'conflict',
  'unreachable',
  'unavailable',
  'behind',
  'limit',
] as const;

export type GapCause = (typeof GAP_CAUSES)[number];

/** A gap from a broker of any release. */
interface ReceivedGap {
  readonly what?: string;
  readonly from?: number | undefined;
  readonly why: string;
  readonly cause?: string | undefined;
}

/** Returns undefined for a cause that this release does not know. */
export function causeOfGap(gap: ReceivedGap): GapCause | undefined {
  if (gap.cause === undefined) return inferLegacyCause(gap);
  return GAP_CAUSES.find((cause) => cause === gap.cause);
}

/** Whether retention by age or by size removed the data. Such a gap is not a failure. */
export function isRetentionGap(gap: ReceivedGap): boolean {
  const cause = causeOfGap(gap);
  return cause === 'expired' || cause === 'evicted';
}

/** Brokers up to release 0eb16cb send no cause. No other function may read the text of a gap. */
function inferLegacyCause({ what, from, why }: ReceivedGap): GapCause | undefined {
  if (what === 'dropped') return 'evicted';
  if (/^reports (are kept for|have expired under) /.test(why)) return 'expired';
  if (/^partitions? [\d, ]+ (has|have) no reachable replica/.test(why)) return 'unreachable';
  // A range that is only temporarily unreadable has a start.
  return what === 'history' && from === undefined ? 'lost' : undefined;
}
