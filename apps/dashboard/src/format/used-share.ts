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
