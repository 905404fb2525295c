/**
 * Constructs a Buffer over existing memory. Use it instead of `subarray` on per-report paths: `subarray`
 * spends most of its time fetching the underlying ArrayBuffer from the engine.
 */
export const BufferView = Reflect.get(Buffer, Symbol.species) as new (
  memory: ArrayBufferLike,
  byteOffset: number,
  length: number,
) => Buffer;
