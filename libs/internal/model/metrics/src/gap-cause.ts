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

/** A gap as it arrives from a broker. */
interface ReceivedGap {
  readonly cause?: string | undefined;
}

/** Returns undefined for a cause that this release does not know. */
export function causeOfGap(gap: ReceivedGap): GapCause | undefined {
  return GAP_CAUSES.find((cause) => cause === gap.cause);
}

/** Whether retention by age or by size removed the data. Such a gap is not a failure. */
export function isRetentionGap(gap: ReceivedGap): boolean {
  const cause = causeOfGap(gap);
  return cause === 'expired' || cause === 'evicted';
}
