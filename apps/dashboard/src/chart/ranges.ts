/** How far back the charts reach. */
export type Range = keyof typeof RANGES;

/** The length of each range in seconds. `15d` equals the default history retention. */
export const RANGES = {
  '1m': 60,
  '5m': 300,
  '15m': 900,
  '30m': 1_800,
  '1h': 3_600,
  '6h': 21_600,
  '24h': 86_400,
  '7d': 604_800,
  '15d': 1_296_000,
  '90d': 7_776_000,
} as const;

/** Returns the shortest preset range that covers `seconds`, or the longest. */
export function rangeCovering(seconds: number): Range {
  return (Object.keys(RANGES) as Range[]).find((range) => RANGES[range] >= Math.round(seconds)) ?? '90d';
}
