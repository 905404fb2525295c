/**
 * A sum without rounding errors, held as a floating-point expansion (Shewchuk, 1997): parts of ascending
 * magnitude whose bits do not overlap. Values must be finite, and their sum must not overflow.
 */
export class ExactSum {
  #parts: number[] = [];

  /** Hot path. Values of similar magnitude need two or three parts. */
  add(value: number): void {
    const parts = this.#parts;
    let [carry, kept] = [value, 0];
    for (const part of parts) {
      const sum = carry + part;
      const error = Math.abs(carry) >= Math.abs(part) ? carry - sum + part : part - sum + carry;
      if (error !== 0) parts[kept++] = error;
      carry = sum;
    }
    parts[kept++] = carry;
    if (kept < parts.length) parts.length = kept;
  }

  /**
   * The nearest float64 to the sum, and the nearest to the remainder. Neither depends on the values' order.
   */
  terms(): readonly [high: number, low: number] {
    const high = this.#nearest();
    const remainder = new ExactSum();
    remainder.#parts = [...this.#parts];
    remainder.add(-high);
    const low = remainder.#nearest();
    // A remainder that was rounded up to half a unit would round the sum a second time.
    return [high, high + low === high ? low : 0];
  }

  #nearest(): number {
    const parts = this.#parts.filter((part) => part !== 0);
    let [high, error] = [parts.pop() ?? 0, 0];
    while (error === 0 && parts.length > 0) {
      const part = parts.pop() as number;
      const sum = high + part;
      [high, error] = [sum, high - sum + part];
    }
    // An error of exactly half a unit was rounded to even, but a smaller part of its sign breaks the tie.
    const isTie = high + 2 * error - high === 2 * error;
    return isTie && Math.sign(error) === Math.sign(parts.at(-1) ?? 0) ? high + 2 * error : high;
  }
}
