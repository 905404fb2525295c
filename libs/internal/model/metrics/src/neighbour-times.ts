/** Returns a float64 just above `timestamp` (Unix seconds), to convert inclusive and exclusive bounds. */
export function justAfter(timestamp: number): number {
  return timestamp + Math.max(Math.abs(timestamp), 1) * Number.EPSILON;
}

/** Returns a float64 just below `timestamp` (Unix seconds). */
export function justBefore(timestamp: number): number {
  return timestamp - Math.max(Math.abs(timestamp), 1) * Number.EPSILON;
}
