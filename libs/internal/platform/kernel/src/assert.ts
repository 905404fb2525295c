/**
 * A failed assertion, which indicates a bug in ringwatch. It is never caught: the process exits and restarts.
 */
export class AssertionError extends Error {
  override readonly name = 'AssertionError';
}

/**
 * Throws an {@link AssertionError} unless `condition` holds. Use it for invariants, not to validate input.
 */
export function assert(condition: unknown, message: string): asserts condition {
  if (!condition) throw new AssertionError(message);
}

/** Makes the compiler check that a switch is exhaustive. Throws if it is reached at run time. */
export function unreachable(value: never): never {
  throw new AssertionError(`unreachable: ${JSON.stringify(value)}`);
}
