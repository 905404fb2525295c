/**
 * Returns the utilization (0 to 1) of memory or a file system, as `df` computes it: space reserved for root
 * counts as neither used nor available. Undefined if the capacity is zero.
 * @param available the space still usable. A value above `size` means that nothing is used.
 * @param free the unused space including the reserve for root. Defaults to `available`.
 */
export function usedShare(size: number, available: number, free = available): number | undefined {
  const used = Math.max(0, size - free);
  const whole = used + Math.max(0, available);
  return whole > 0 ? used / whole : undefined;
}

/** The PromQL for one minus {@link usedShare}. The arguments are instant vectors with equal labels. */
export function availableShareExpr(size: string, available: string, free?: string): string {
  if (free === undefined) return `${available} / (${size} > 0)`;
  // This equals available / (used + available), but selects fewer series.
  return `1 / (1 + ((${size} > 0) - (${free} or ${available})) / ${available})`;
}
