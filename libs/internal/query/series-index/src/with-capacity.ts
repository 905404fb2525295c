const GROWTH = 1.5;

/** Returns `array` if it has `length` elements, and otherwise a longer copy. */
export function withCapacity<T extends Uint8Array | Int32Array | Float64Array>(array: T, length: number): T {
  if (length <= array.length) return array;
  const Type = array.constructor as new (length: number) => T;
  const grown = new Type(Math.ceil(length * GROWTH));
  grown.set(array);
  return grown;
}
