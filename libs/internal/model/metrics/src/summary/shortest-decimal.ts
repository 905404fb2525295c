/** Returns the number with the fewest decimals (up to 15) within `error` of `value`, or else `value`. */
export function shortestDecimal(value: number, error: number): number {
  for (let scale = 1; scale <= 1e15; scale *= 10) {
    const rounded = Math.round(value * scale) / scale;
    if (Math.abs(rounded - value) <= error) return rounded + 0; // Adding 0 turns -0 into 0.
  }
  return value;
}
